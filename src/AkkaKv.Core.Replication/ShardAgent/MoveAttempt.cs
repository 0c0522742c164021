using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Resp;
using static AkkaKv.Core.Operations.Sharding.ShardOperation;

namespace AkkaKv.Core.Sharding;

/// <summary>Drives one move up to the release of its slots. After a failure, the <see cref="SlotSender"/> aborts it.</summary>
internal sealed class MoveAttempt(AgentContext context, MoveLimits limits, int target, SlotSet slots, SlotKeyIndex index)
{
    /// <summary>A round counts as shorter than the previous one below this share of its time, which bounds the number of rounds.</summary>
    private const double ShrinkFactor = 0.9;

    private readonly int _source = context.Shard.Id;
    private long _number;

    /// <summary>True once the target has ignored a chunk that overtook another, or has ended one early.</summary>
    private bool _sendsSingleChunks;

    /// <summary>The integer reply to the last call; the highest, if there were several.</summary>
    private long _result;

    /// <summary>The time at which frozen slots must be served again.</summary>
    private Instant _freezeEnd = Instant.Never;

    public bool HasFailed { get; private set; }

    /// <summary>The cause of a failure for the operator; null if the cause is ordinary and passes by itself.</summary>
    public string? Problem { get; private set; }

    /// <summary>The slot of a key that changes too fast to be moved, that is damaged, or whose type the target lacks.</summary>
    public int? StuckSlot { get; private set; }

    /// <summary>True if the move has failed because the target lacks memory.</summary>
    public bool IsTargetFull { get; private set; }

    /// <summary>Runs the steps until one of them fails.</summary>
    public IEnumerable<Suspension> Run() => Steps().SelectMany(static step => step).TakeWhile(_ => !HasFailed);

    private IEnumerable<IEnumerable<Suspension>> Steps()
    {
        yield return Call(_source, Request<ShardExport>(target, slots));
        _number = _result;

        // The target would serve the slots only once its time has passed the last fencing token (rule S5).
        var scripts = context.Inputs.State.Parts.ScriptClock;
        if (scripts.IsSetBack && (scripts.Last / 1000) - context.Inputs.ClusterTime is > 0 and var ahead)
        {
            var wait = DurationText.Of(TimeSpan.FromMilliseconds(ahead));
            yield return [Fail($"the time of shard {_source} was reset, and reaches its fencing tokens only in {wait}")];
        }

        var before = context.Inputs.ClusterTime;
        yield return Call(target, Request<ShardImport>(_source, _number, slots));
        var skew = Math.Max(before - _result, _result - context.Inputs.ClusterTime);
        if (skew > limits.ClockSkew.TotalMilliseconds)
            yield return [Fail($"the clocks of shards {_source} and {target} differ by {skew} ms")];

        yield return Call(target, Request<ShardAppend>(_source, _number, 0, Array.Empty<byte>()));
        var targetFeatures = Features.At((int)_result);

        yield return Scan();
        using var copy = new SlotCopy(index, slots, targetFeatures, limits.PatchedBytesMin);
        yield return SendRound(copy);
        yield return CatchUp(copy);
        _freezeEnd = context.Now + limits.Freeze;
        yield return Call(_source, Request<ShardFreeze>(_number));
        yield return SendRound(copy);
        yield return Call(target, Request<ShardSeal>(_source, _number, copy.Offset, copy.Checksum, copy.Keys));
        yield return Call(_source, Request<ShardRelease>(_number));
    }

    private IEnumerable<Suspension> Scan()
    {
        var read = new StateRead(index.Attach);
        yield return new Suspension(Deadline, read);
        if (!read.HasSucceeded) yield return Fail();
        while (index.ScanNext()) yield return context.Sleep(TimeSpan.Zero);
    }

    /// <summary>Sends rounds of written keys until few are left. Fails the move if the rest would not fit into the freeze.</summary>
    private IEnumerable<Suspension> CatchUp(SlotCopy copy)
    {
        var time = TimeSpan.MaxValue;
        var bytes = 0L;
        var isShrinking = true;
        for (var round = 0; time > limits.ShortRound && (round < limits.Rounds || isShrinking); round++)
        {
            var (start, offset) = (context.Now, copy.Offset);
            foreach (var wait in SendRound(copy)) yield return wait;
            isShrinking = round > 0 && context.Now - start < time * ShrinkFactor;
            (time, bytes) = (context.Now - start, copy.Offset - offset);
        }

        if (time <= limits.Freeze) yield break;
        var cause = TimeFor(bytes) > limits.Freeze
            ? $"keys change faster than the rate of {Rate} bytes per second can copy them, so raise --rate"
            : TooSlow;
        yield return FailWithHotKey(copy, cause);
    }

    private IEnumerable<Suspension> SendRound(SlotCopy copy)
    {
        do
        {
            var read = new StateRead(copy.Read);
            yield return new Suspension(Deadline, read);
            if (!read.HasSucceeded || !copy.IsValid) yield return Fail();
            if (copy.Unsupported is { Key: var key })
                yield return FailInSlotOf(key, $"upgrade all servers of shard {target}, which cannot store the type of");
            if (copy.Unreadable is { } unreadable)
                yield return FailInSlotOf(unreadable.Key, $"check the disk of the leader of shard {_source}, which cannot read");
            foreach (var wait in SendKeys(copy)) yield return wait;
            foreach (var wait in LoadValues(copy)) yield return wait;
        }
        while (copy.HasUnreadKeys);
    }

    /// <summary>An iterator keeps its locals until it ends, so the values would outlive their batch in that of a round.</summary>
    private IEnumerable<Suspension> LoadValues(SlotCopy copy)
    {
        if (copy.Values is not { IsIncomplete: true } values) yield break;
        var load = new ValueRead(values);
        yield return new Suspension(Deadline, load);
        if (!load.IsDone) yield return Fail("reading cold values from the disk takes too long");
    }

    /// <summary>Sends the keys that have been read, at the planned rate unless clients are waiting for the slots.</summary>
    private IEnumerable<Suspension> SendKeys(SlotCopy copy)
    {
        while (copy.HasUnsentKeys && context.Now < _freezeEnd)
        {
            if (copy.AbandonedBecause is { } reason) yield return Fail($"a move to shard {target} was given up: {reason}");
            var window = _sendsSingleChunks ? limits.ChunkBytes : limits.WindowBytes(Rate, context.Inputs.State.DataBytes);
            copy.Fill(window);
            var (start, bytes) = (context.Now, Math.Min(copy.Unsent.Length, window));
            foreach (var wait in Call(target, AppendsOf(copy.Offset, copy.Unsent[..bytes]))) yield return wait;

            // Chunks that are sent in vain count against the rate, so a target that has ignored any gets one at a time.
            _sendsSingleChunks |= _result < copy.Offset + bytes;
            if (!copy.TryAdvanceTo(_result)) yield return Fail();
            yield return new Suspension(_freezeEnd == Instant.Never ? start + TimeFor(bytes) : start);
        }

        if (copy.HasUnsentKeys) yield return FailWithHotKey(copy, TooSlow);
    }

    /// <summary>
    /// Cuts bytes of the stream into chunks. The target ignores a chunk that overtakes an earlier one, and its replies tell where to
    /// continue.
    /// </summary>
    private OwnedRequest[] AppendsOf(long offset, ReadOnlySpan<byte> bytes)
    {
        var appends = new List<OwnedRequest>();
        for (var at = 0; at < bytes.Length; at += limits.ChunkBytes)
        {
            var chunk = bytes.Slice(at, Math.Min(limits.ChunkBytes, bytes.Length - at));
            appends.Add(Request<ShardAppend>(_source, _number, offset + at, chunk.ToArray()));
        }

        return [.. appends];
    }

    private long Rate => context.Shard.Directory.Plan.BytesPerSecond;

    private TimeSpan TimeFor(long bytes) => TimeSpan.FromSeconds((double)bytes / Rate);

    private string TooSlow => $"copying the changed keys takes over {(long)limits.Freeze.TotalMilliseconds} ms";

    private Instant Deadline => Instant.Min(context.Now + AgentContext.CallTimeout, _freezeEnd);

    /// <summary>
    /// Makes calls at the same time, and repeats each until it has a reply, which outlasts a failover. Fails the move at an error or at the
    /// deadline.
    /// </summary>
    private IEnumerable<Suspension> Call(int shard, params OwnedRequest[] requests)
    {
        var (calls, deadline) = (Array.ConvertAll(requests, request => new ShardCall(shard, request)), Deadline);
        yield return new Suspension(deadline, new ConcurrentCalls(calls));
        for (var failures = 0; Array.Exists(calls, static call => call.Reply is null); failures++)
        {
            var pause = context.BackOff(failures);
            if (pause.Until >= deadline) break;
            yield return pause;
            calls = Array.ConvertAll(calls, call => call.Reply is null ? new ShardCall(shard, call.Request) : call);
            yield return new Suspension(deadline, new ConcurrentCalls(Array.FindAll(calls, static call => call.Reply is null)));
        }

        _result = calls.Max(static call => call.Reply?.Integer ?? 0);
        if (Array.Find(calls, static call => !call.HasSucceeded) is not { } failed) yield break;
        var error = failed.Reply?.Text;
        IsTargetFull = shard == target && error?.StartsWith("OOM ", StringComparison.Ordinal) == true;
        if (error is null) yield return Fail($"shard {shard} does not reply");
        else if (error.StartsWith("TRYAGAIN", StringComparison.Ordinal)) yield return Fail();
        else yield return Fail($"shard {shard} replied '{error}'");
    }

    private Suspension FailWithHotKey(SlotCopy copy, string cause) =>
        copy.Largest is { Key: var key } ? FailInSlotOf(key, $"{cause}; the largest is") : Fail();

    /// <param name="cause">The words before the key.</param>
    private Suspension FailInSlotOf(byte[] key, string cause)
    {
        StuckSlot = HashSlot.Of(key);
        return Fail($"{cause} '{BoundedText.Quote(key)}' in slot {StuckSlot}");
    }

    /// <summary>Ends <see cref="Run"/>: no code is executed after the result has been yielded.</summary>
    private Suspension Fail(string? problem = null)
    {
        (HasFailed, Problem) = (true, problem);
        return Suspension.Idle;
    }
}
