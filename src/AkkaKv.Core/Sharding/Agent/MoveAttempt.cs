using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Resp;
using static AkkaKv.Core.Operations.Sharding.ShardOperation;

namespace AkkaKv.Core.Sharding;

/// <summary>Drives one move up to the release of its slots. After a failure, the <see cref="SlotSender"/> aborts it.</summary>
internal sealed class MoveAttempt(AgentContext context, MoveLimits limits, int target, SlotSet slots, SlotKeyIndex index)
{
    private readonly int _source = context.Shard.Id;
    private long _number;

    /// <summary>The integer reply to the last call.</summary>
    private long _result;

    /// <summary>The time at which frozen slots must be served again.</summary>
    private Instant _freezeEnd = Instant.Never;

    /// <summary>Why the move has failed: null if it has not, and empty if the cause is ordinary and passes by itself.</summary>
    public string? Problem { get; private set; }

    /// <summary>The slot of a key that is too large and changes too often to be moved.</summary>
    public int? HotSlot { get; private set; }

    /// <summary>Runs the steps until one of them fails.</summary>
    public IEnumerable<Suspension> Run() => Steps().SelectMany(static step => step).TakeWhile(_ => Problem is null);

    private IEnumerable<IEnumerable<Suspension>> Steps()
    {
        yield return Call(_source, Request<ShardExport>(target, slots));
        _number = _result;
        var before = context.Inputs.ClusterTime;
        yield return Call(target, Request<ShardImport>(_source, _number, slots));
        if (Math.Max(before - _result, _result - context.Inputs.ClusterTime) is var skew && skew > limits.ClockSkew.TotalMilliseconds)
            yield return Fail($"the clocks of shards {_source} and {target} differ by {skew} ms");

        yield return Scan();
        var copy = new SlotCopy(index, slots);
        while (copy.HasScannedKeys) yield return SendRound(copy, isThrottled: true);
        var lastRound = TimeSpan.MaxValue;
        for (var round = 0; round < limits.Rounds && lastRound > limits.ShortRound; round++)
        {
            // These rounds are not throttled, because they must outrun the writes.
            var start = context.Now;
            yield return SendRound(copy, isThrottled: false);
            lastRound = context.Now - start;
        }

        if (lastRound > limits.Freeze) yield return FailAsTooSlow(copy);
        _freezeEnd = context.Now + limits.Freeze;
        yield return Call(_source, Request<ShardFreeze>(_number));
        yield return SendRound(copy, isThrottled: false);
        yield return Call(target, Request<ShardSeal>(_source, _number, copy.Offset, copy.Checksum, copy.Keys));
        yield return Call(_source, Request<ShardRelease>(_number));
    }

    private IEnumerable<Suspension> Scan()
    {
        var read = new StateRead(index.Attach);
        yield return new Suspension(Deadline, read);
        foreach (var wait in read.HasSucceeded ? [] : Fail("")) yield return wait;
        while (index.ScanNext()) yield return context.Sleep(TimeSpan.Zero);
    }

    private IEnumerable<Suspension> SendRound(SlotCopy copy, bool isThrottled)
    {
        var read = new StateRead(copy.BeginRound);
        yield return new Suspension(Deadline, read);
        var isValid = read.HasSucceeded && copy.IsValid;
        while (isValid && !copy.IsRoundOver && context.Now < _freezeEnd)
        {
            copy.Fill(limits.ChunkBytes);
            var (start, chunk) = (context.Now, copy.Unsent[..Math.Min(copy.Unsent.Length, limits.ChunkBytes)].ToArray());
            foreach (var wait in Call(target, Request<ShardAppend>(_source, _number, copy.Offset, chunk))) yield return wait;
            isValid = copy.TryAdvanceTo(_result);
            var rate = context.Shard.Directory.Plan.BytesPerSecond;
            yield return new Suspension(start + TimeSpan.FromSeconds(isThrottled ? (double)chunk.Length / rate : 0));
        }

        foreach (var wait in !isValid ? Fail("") : !copy.IsRoundOver ? FailAsTooSlow(copy) : []) yield return wait;
    }

    private Instant Deadline => Instant.Min(context.Now + AgentContext.CallTimeout, _freezeEnd);

    /// <summary>Repeats a call until it has a reply, which outlasts a failover. Fails the move at an error or at the deadline.</summary>
    private IEnumerable<Suspension> Call(int shard, OwnedRequest request)
    {
        var (call, deadline) = (new ShardCall(shard, request), Deadline);
        yield return new Suspension(deadline, call);
        for (var failures = 0; call.Reply is null && context.BackOff(failures) is var pause && pause.Until < deadline; failures++)
        {
            yield return pause;
            yield return new Suspension(deadline, call = new ShardCall(shard, request));
        }

        _result = call.Reply?.Integer ?? 0;
        if (call.HasSucceeded) yield break;
        var problem = call.Reply is not { Text: var error } ? $"shard {shard} does not reply"
            : error.StartsWith("TRYAGAIN", StringComparison.Ordinal) ? ""
            : $"shard {shard} replied '{error}'";
        foreach (var wait in Fail(problem)) yield return wait;
    }

    private IEnumerable<Suspension> FailAsTooSlow(SlotCopy copy)
    {
        if (copy.Largest is not { } item) return Fail("");
        HotSlot = HashSlot.Of(item.Key);
        return Fail($"copying the changed keys takes over {(long)limits.Freeze.TotalMilliseconds} ms; "
            + $"the largest is '{Errors.Quote(item.Key)}' in slot {HotSlot}");
    }

    /// <summary>Ends <see cref="Run"/>: no code after the returned step is executed.</summary>
    private IEnumerable<Suspension> Fail(string problem)
    {
        Problem = problem;
        yield return Suspension.Idle;
    }
}
