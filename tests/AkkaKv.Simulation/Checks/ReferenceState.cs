using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Search;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checks;

/// <summary>
/// The canonical log applied to a state machine that never crashes, with the history of every key. The history determines the correct
/// result of a read at an index, and the lowest index at which a read is not stale.
/// </summary>
/// <param name="budget">The work budget of one entry.</param>
/// <param name="operations">The commands that the log may contain.</param>
internal sealed class ReferenceState(EntryBudget budget, OperationSet operations) : IResultSink
{
    private readonly SortedDictionary<string, List<(LogIndex Index, string? Value)>> _history = new(StringComparer.Ordinal);
    private readonly HashSet<(long Session, long Sequence)> _executed = [];
    private readonly OperationReader _reader = new(operations);
    private long _timestamp;

    /// <summary>Raised after each request, in the middle of its entry, with the entry's timestamp.</summary>
    public event Action<long>? RequestApplied;

    /// <summary>Raised for each request that has found its slot paused.</summary>
    public event Action? RequestPaused;

    /// <summary>The state machine; null before the first entry.</summary>
    public KeyValueState? State { get; private set; }

    /// <summary>The messages that scripts in the canonical log have published.</summary>
    public PublishRecorder Published { get; } = new(visible: null);

    public void Apply(Entry entry, ClusterId cluster)
    {
        State ??= new KeyValueState(cluster)
        {
            Budget = budget,
            Operations = operations,
            Feed = new ChangeFeed { Subscribers = Published },
        };
        _timestamp = entry.Timestamp;
        State.MarkPending(entry);
        State.Apply(entry, this);
        if (entry.Kind == EntryKind.Requests) CheckRequests(entry.Payload.Span);
        foreach (var (key, history) in _history)
        {
            var register = Register.Of(key);
            var value = register.ValueOf(State.Find(register.KeyOf(key)), key);
            if (history.Count == 0 ? value is not null : history[^1].Value != value) history.Add((entry.Index, value));
        }
    }

    /// <summary>Starts recording the history of a key, which must not have been written yet.</summary>
    public void Watch(string key) => _history.TryAdd(key, []);

    /// <summary>The index of the newest visible change of a key.</summary>
    public LogIndex LastChange(string key) => _history[key] is { Count: > 0 } history ? history[^1].Index : LogIndex.Zero;

    /// <summary>Returns the value of a key after the entry at an index was applied.</summary>
    public string? ValueAt(string key, LogIndex index) => _history[key].FindLast(change => change.Index <= index).Value;

    /// <summary>Checks R9: a request is executed once, however often it appears in the log.</summary>
    public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work)
    {
        RequestApplied?.Invoke(_timestamp);
        if (outcome == RequestOutcome.SlotPaused) RequestPaused?.Invoke();
        if (sessionId == 0 || outcome is not (RequestOutcome.Executed or RequestOutcome.SlotPaused or RequestOutcome.WaitsForEviction))
            return;
        if (!_executed.Add((sessionId, sequence)))
            throw new SafetyViolationException($"R9: request {sequence} of session {sessionId} was executed twice");
    }

    /// <summary>Describes the first difference between two states, or returns null if they are equal.</summary>
    public static string? Difference(KeyValueState one, KeyValueState other)
    {
        if (one.Applied != other.Applied) return $"one is at {one.Applied}, the other at {other.Applied}";
        if (one.Timestamp != other.Timestamp) return $"timestamps {one.Timestamp} and {other.Timestamp}";
        if (!one.Stores.Encode().SequenceEqual(other.Stores.Encode())) return "the store registries differ";
        if (one.Settings.ToString() != other.Settings.ToString()) return $"settings '{one.Settings}' and '{other.Settings}'";
        var left = Describe(one);
        var right = Describe(other);
        for (var i = 0; i < Math.Min(left.Count, right.Count); i++)
            if (left[i] != right[i]) return $"{left[i]} and {right[i]}";
        if (left.Count != right.Count) return $"{left.Count} and {right.Count} items and sessions";
        if (StateDigest.Of(one).FindDifference(StateDigest.Of(other)) is { } part) return $"they differ in their {part}";
        var countsIndexes = HasCurrentIndexes(one) && HasCurrentIndexes(other);
        var (bytes, otherBytes) = (MemoryOf(one, countsIndexes), MemoryOf(other, countsIndexes));
        return bytes == otherBytes ? null : $"one uses {bytes} bytes, the other {otherBytes}";
    }

    /// <summary>
    /// Returns a check that throws if any current collection of the state has been modified in place since this call. The collections are
    /// not pinned, so the check does not affect the state.
    /// </summary>
    public static Action WatchCollections(KeyValueState state)
    {
        var items = new List<Item>();
        state.Scan(0, int.MaxValue, items);
        items.RemoveAll(static item => item is not CollectionItem);
        var before = items.ConvertAll(Describe);
        return () =>
        {
            if (!before.SequenceEqual(items.Select(Describe)))
                throw new SafetyViolationException("a collection changed while a point-in-time view was open");
        };
    }

    /// <summary>Checks the requests of the entry that has just been applied.</summary>
    private void CheckRequests(ReadOnlySpan<byte> payload)
    {
        for (var isFirst = true; RequestCodec.TryRead(ref payload, out var request); isFirst = false)
        {
            var commands = request.Commands;
            if (!isFirst && _reader.BeginsLarge(commands))
                throw new SafetyViolationException("R38: a large command does not begin its entry");
            if (_reader.FirstOf(commands) is RaiseLevel && _reader.TryRead(ref commands, out var raise)
                && RespNumber.TryParse(raise.Arguments[1], out var level) && State!.Level < level)
            {
                throw new SafetyViolationException($"R22: the command that raises the level to {level} is skipped");
            }
        }
    }

    /// <summary>An index takes memory as far as it is built, and each server builds at its own pace (rule R34).</summary>
    private static bool HasCurrentIndexes(KeyValueState state) =>
        state.Indexes.Catalog.IsPublished && state.Indexes.Catalog.All.All(static listed => listed.Index.IsCurrent);

    private static long MemoryOf(KeyValueState state, bool countsIndexes) =>
        state.MemoryBytes - (countsIndexes ? 0 : state.Indexes.MemoryBytes);

    private static string Describe(Item item)
    {
        if (item is not CollectionItem collection) return System.Text.Encoding.ASCII.GetString(item.Value);
        var index = (collection.Index as SortedOrder)?.Members ?? collection.Index?.AuxiliaryElements ?? default;
        return $"{item.Type} {Describe(collection.Elements)} index {Describe(index)}";
    }

    private static string Describe(Tree elements)
    {
        var text = new System.Text.StringBuilder();
        for (var offset = elements.First; offset.IsFound; offset.MoveNext())
            text.Append(Convert.ToHexString(offset.Key)).Append(':').Append(Convert.ToHexString(offset.Value)).Append(' ');
        return text.ToString();
    }

    private static List<string> Describe(KeyValueState state)
    {
        var lines = new List<string>();
        using var view = state.OpenView();
        while (view.TryNext(out var items))
        {
            foreach (var item in items.Span)
            {
                var key = System.Text.Encoding.ASCII.GetString(item.Key);
                lines.Add($"{key}={Describe(item)} in {view.Database} version {item.Version} expires {item.ExpireAt}");
            }
        }

        lines.Sort(StringComparer.Ordinal);
        lines.Add($"last session {view.LastSessionId}");
        if (view.Shard is { } shard) lines.Add($"shard {Convert.ToHexString(ShardEncoder.Encode(shard))}");
        if (state.Staging.Area is { } area) lines.Add($"staged {area.Offset} bytes with checksum {area.Checksum}");
        foreach (var upload in view.Uploads)
            lines.Add($"{upload} {Convert.ToHexString(upload.Buffer.AsSpan(0, upload.Received))}");
        foreach (var session in view.Sessions)
        {
            var results = session.Results.Select(static result => $"{result.Sequence}:{Convert.ToHexString(result.Results.Span)}");
            lines.Add($"session {session.Id} of {session.Ordinal} run {session.Incarnation} low {session.Low} {string.Join(' ', results)}");
        }

        return lines;
    }
}
