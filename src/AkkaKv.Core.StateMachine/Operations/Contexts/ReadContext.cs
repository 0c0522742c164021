using AkkaKv.Core.Modules;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// What a read outside the log works with: one item, a read set, or the live state. It only refers to its inputs, because copying them
/// would take longer than the lookup of a key.
/// </summary>
internal readonly ref struct ReadContext
{
    private static readonly ReadEnvironment NoInputs = new(ReplyBytesMax: 0);

    private readonly ref readonly ReadEnvironment _inputs;
    private readonly Item? _item;
    private readonly ReadSet? _readSet;

    /// <summary>Creates the context of a single-key read whose key has been looked up.</summary>
    public ReadContext(in ReadEnvironment environment, Item? item)
    {
        _inputs = ref environment;
        _item = item;
    }

    public ReadContext(in ReadEnvironment environment, ReadSet readSet)
    {
        _inputs = ref environment;
        _readSet = readSet;
        State = readSet.State;
    }

    /// <summary>Creates the context of the commands that a read-only script calls.</summary>
    public ReadContext(in ReadEnvironment environment, KeyValueState? state)
    {
        _inputs = ref environment;
        State = state;
    }

    /// <summary>The context of a command in the log.</summary>
    public static ReadContext Empty => new(in NoInputs, item: null);

    public ref readonly ReadEnvironment Inputs => ref _inputs;

    /// <summary>The live state, for a read whose keys are not known in advance; otherwise null.</summary>
    public KeyValueState? State { get; }

    public PointInTimeView? View => _readSet?.View;

    public IDerivedView? Derived => _readSet?.Derived;

    public bool IsInPinnedTransaction => _readSet?.IsInTransaction == true;

    public int Database => _readSet?.Database ?? Inputs.Database;

    /// <summary>True if the read counts as an access to the keys that it finds.</summary>
    public bool CountsAsAccess { get; init; }

    /// <summary>Returns the seed of the command whose reply begins at an offset, so that those of a transaction differ.</summary>
    public long SeedAt(int replyOffset) => new DeterministicRandom(Inputs.RandomSeed ^ replyOffset).NextBelow(long.MaxValue);

    /// <summary>Returns the item of a key, or null if the key is absent.</summary>
    /// <param name="inner">The current command of a script or transaction; otherwise null.</param>
    public Item? Find(RequestArguments arguments, ReadOnlySpan<byte> key, int database, Operation? inner, bool needsElements)
    {
        // A read of the live state on the thread pool is not validated, so it cannot use views.
        var access = _readSet is { IsInline: false } ? ItemAccess.Copy : needsElements ? ItemAccess.Open : ItemAccess.View;
        var item = State is not null ? State.Find(key, database, access)
            : _readSet is null ? _item
            : _readSet.Find(arguments, key, needsElements);
        if (item is ColdItem cold && State is not null && inner?.IgnoresValues(arguments) != true)
            item = Inputs.Values is { } values ? values.Find(cold, access) : cold.Load(access);
        if (CountsAsAccess && item is not null && inner?.CountsAsAccess != false)
            Inputs.Reads?.Record(item, database, Inputs.UsageClock, (ulong)Inputs.RandomSeed);
        return item;
    }
}
