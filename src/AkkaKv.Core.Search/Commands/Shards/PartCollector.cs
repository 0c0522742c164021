using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>
/// Collects the parts of one <see cref="ShardedRead"/> until they cover every slot exactly once (rule S8). Its host asks the shards in
/// rounds. A later round asks only for the missing slots, so a query ends although some slot is always moving.
/// </summary>
internal sealed class PartCollector
{
    /// <summary>The longest wait, as for an index that the client's own server is building.</summary>
    private const int WaitMillisecondsMax = 30_000;

    private const int PollMillisecondsMax = 50;

    private readonly List<(int Shard, ReadOnlyMemory<byte> Body)> _parts = [];

    /// <summary>The errors of the current round; null for a shard that has not replied.</summary>
    private readonly Dictionary<int, string?> _errors = [];

    private ShardDirectory? _directory;
    private SlotSet _missing = SlotSet.All;
    private long? _waitingSince;
    private int _level = FeatureLevel.Current;

    /// <summary>The lowest level that has the command.</summary>
    private int _levelMin;

    /// <summary>The end of the last round that added a part, or in which a shard was building the index.</summary>
    private long? _stalledSince;

    /// <summary>The index as the asking server has it. Every part is from the same definition.</summary>
    public ListedIndex? Index { get; private set; }

    /// <summary>The setting of the asking server. All shards use it, so that they read the query alike.</summary>
    public int DefaultDialect { get; init; } = QueryContext.Default.DefaultDialect;

    /// <summary>
    /// What all parts and their merge go by. A shard that does not know the level replies with a syntax error, and the query starts over
    /// at the level below.
    /// </summary>
    public QueryContext Context => new(Features.At(_level), DefaultDialect);

    public bool IsComplete => _missing.IsEmpty;

    /// <summary>The size of the parts.</summary>
    public long Bytes { get; private set; }

    /// <summary>The error for the client if no further round follows an incomplete one.</summary>
    public string Error
    {
        get
        {
            var shard = Owners.OrderBy(IsWorthAsking).First();
            var name = BoundedText.Quote(Index!.Name);
            return !_errors.TryGetValue(shard, out var error) ? $"TRYAGAIN slots of shard {shard} are moving, or it is being replaced"
                : error is null ? $"TRYAGAIN shard {shard} cannot be reached, and a query needs all shards"
                : error == Errors.Syntax ? $"ERR shard {shard} runs a release without this command; upgrade all its servers"
                : error == FtPart.Differs ? $"TRYAGAIN shard {shard} has another definition of the index '{name}' than this server"
                : error == FtPart.Behind ? $"LOADING the index '{name}' is being built in shard {shard}; FT.INFO shows the progress"
                : IsWorthAsking(shard) ? $"{error} (in shard {shard})"
                : error;
        }
    }

    /// <summary>The shards that have the missing slots, as far as the asking server knows.</summary>
    private SortedSet<int> Owners => ShardsOfMissing(_directory!.Slots);

    /// <summary>Begins a round. Returns the request, and the shards to which the host must send it.</summary>
    /// <param name="index">The index that the command now names. If it has changed, the earlier parts are dropped.</param>
    public (OwnedRequest Request, List<int> Shards) BeginRound(ShardDirectory directory, ListedIndex index, RequestArguments command)
    {
        _levelMin = OperationTable.Find(command)!.Level;
        var isTooNew = _level > _levelMin && _errors.ContainsValue(Errors.Syntax);
        if (isTooNew) _level--;
        if (isTooNew || Index is null || !Index.Name.SequenceEqual(index.Name) || !Index.Index.Encoded.SequenceEqual(index.Index.Encoded))
        {
            _parts.Clear();
            Index = index;
            _missing = SlotSet.All;
            Bytes = 0;
        }

        // A missing slot may be at the target of its move before this server knows that.
        var targets = _directory is null ? [] : ShardsOfMissing(directory.Plan.Goal);
        _directory = directory;
        _errors.Clear();
        return (FtPart.Request(index, _missing, Context, command), [.. Owners.Union(targets)]);
    }

    /// <summary>Takes a shard's reply to the request of the current round.</summary>
    /// <param name="reply">Null if the shard was unreachable.</param>
    public void Add(int shard, RespValue? reply)
    {
        var part = new PartReader(shard, reply?.Bytes ?? default);
        var slots = reply is { IsError: false } ? SlotSet.Parse(part.TakeText().Span) : null;
        if (slots is null || part.IsMalformed)
        {
            _errors[shard] = reply is { IsError: false } ? PartReader.MalformedError(shard) : reply?.Text;
            return;
        }

        // A slot that has moved between the reads of two shards is in both parts.
        if (slots.IsEmpty || !slots.Except(_missing).IsEmpty) return;
        _parts.Add((shard, part.Rest));
        _missing = _missing.Except(slots);
        Bytes += part.Rest.Length;
        _stalledSince = null;
    }

    /// <summary>Ends an incomplete round. Returns when the next begins; null if the client gets <see cref="Error"/>.</summary>
    /// <param name="now">The time in milliseconds.</param>
    /// <param name="timeout">How long slots may stay missing for another reason than a build.</param>
    public long? NextRound(long now, TimeSpan timeout)
    {
        if (Owners.All(shard => _errors.GetValueOrDefault(shard) == FtPart.Behind)) _stalledSince = null;
        var (waited, stalled) = (now - (_waitingSince ??= now), now - (_stalledSince ??= now));
        var isOver = !Owners.All(IsWorthAsking) || waited >= WaitMillisecondsMax || stalled >= timeout.TotalMilliseconds;
        return isOver ? null : now + Math.Clamp(waited / 8, 1, PollMillisecondsMax);
    }

    /// <summary>Returns the parts in the order of their shards, and charges for their memory.</summary>
    public List<PartReader> Open(WorkBudget budget)
    {
        Invariant.Holds(IsComplete);
        budget.Allocate(Bytes);
        return [.. _parts.OrderBy(static part => part.Shard).Select(static part => new PartReader(part.Shard, part.Body))];
    }

    private SortedSet<int> ShardsOfMissing(SlotMap map)
    {
        var shards = new SortedSet<int>();
        foreach (var (first, last) in _missing.Ranges)
        {
            for (var slot = first; slot <= last; slot = map.RangeOf(slot).Last + 1) shards.Add(map[slot].Shard);
        }

        return shards;
    }

    /// <summary>Returns false if a shard's error will not pass. Eviction may make room for an index.</summary>
    private bool IsWorthAsking(int shard) => _errors.GetValueOrDefault(shard) is not { } error
        || error is FtPart.Differs or FtPart.Behind || error.StartsWith("OOM ", StringComparison.Ordinal)
        || (error == Errors.Syntax && _level > _levelMin);
}
