using AkkaKv.Core.Modules;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// The items that a read needs, looked up at one instant. The lookup is fast; a slow read then runs on any thread, while the data continues
/// to change.
/// </summary>
internal sealed class ReadSet : IPinnedRead
{
    /// <summary>The most keys that an inline read may name.</summary>
    public const int InlineKeysMax = 64;

    /// <summary>The most bytes of values that an inline read may process: about 20 microseconds.</summary>
    public const int InlineBytesMax = 256 * 1024;

    /// <summary>A read of this many bytes takes 10 milliseconds or more.</summary>
    private const int SlowBytesMin = 16 * 1024 * 1024;

    /// <summary>The work budget of an inline read (see <see cref="Limits.ElementWorkBytes"/>): about 300 microseconds.</summary>
    internal const int InlineWorkMax = 1024 * 1024;

    /// <summary>The most bytes of records that are pinned by copying them. Beyond it a <see cref="BlockHold"/> is cheaper.</summary>
    private const int CopiedBytesMax = 1024 * 1024;

    private readonly Item?[] _items = [];
    private readonly KeyValueState? _source;
    private readonly KeySpec _keys;
    private readonly DeferredValues? _deferred;
    private int _lastFound;

    /// <summary>Counts what the items keep alive; null if they are small. The reads of a transaction share it.</summary>
    private SlowRead? _slowRead;

    private ReadSet(Operation operation, Item item, KeyValueState state, int database)
    {
        Database = database;
        _keys = operation.Keys;
        _items = [item.Pin()];
        if (item.MemoryBytes > CopiedBytesMax) (_slowRead = new SlowRead(state, tables: [])).Items.Add(database, item);
        IsSlow = BytesOf(operation, item) >= SlowBytesMin;
    }

    private ReadSet(IDerivedView derived) => (Derived, IsSlow) = (derived, true);

    private ReadSet(
        Operation operation, RequestArguments arguments, KeyValueState state, int database, IDerivedView? derived, LoadedValues? values)
    {
        Database = database;
        _keys = operation.Keys;
        IsInline = !operation.Is(CommandFlags.Slow | CommandFlags.IteratesKeys);
        if (operation.Is(CommandFlags.IteratesKeys)) View = state.OpenView(database);
        Derived = derived ?? operation.OpenDerived(state, arguments);
        IsSlow = Derived is not null;
        if (IsSlow && state.HasColdValues) IsInline = false;
        if (!NamesItsKeys(operation))
        {
            State = state;
            return;
        }

        _source = state;
        var first = _keys.FirstIn(arguments);
        _items = new Item?[first == 0 ? 0 : ((_keys.LastIn(arguments) - first) / _keys.Step) + 1];
        var bytes = 0L;
        for (var i = 0; i < _items.Length; i++)
        {
            _items[i] = state.Find(arguments[first + (i * _keys.Step)], database, ItemAccess.View);
            if (_items[i] is ColdItem cold && !operation.IgnoresValues(arguments))
            {
                if (values is null) (_deferred ??= new DeferredValues(operation.ValueUse)).Add(cold);
                else _items[i] = values.Find(cold, ItemAccess.View);
            }

            bytes += BytesOf(operation, _items[i]);
        }

        IsSlow = bytes >= SlowBytesMin || _deferred is not null;
        IsInline &= !IsSlow && _items.Length <= InlineKeysMax && bytes <= InlineBytesMax;
    }

    /// <summary>True if the read must run immediately, because its items are not pinned and may change.</summary>
    public bool IsInline { get; private set; }

    public bool IsSlow { get; }

    /// <summary>True for a command of a pinned transaction.</summary>
    internal bool IsInTransaction { get; private init; }

    internal int Database { get; }

    /// <summary>The view for a command that iterates over all keys as of one instant.</summary>
    internal PointInTimeView? View { get; }

    /// <summary>The reader whose abandonment fails this read; null if there is none.</summary>
    internal OldVersionReader? Reader => (OldVersionReader?)View ?? _slowRead;

    internal IDerivedView? Derived { get; }

    /// <summary>
    /// The live state, for other reads of keys that are not known in advance. It keeps changing, which SCAN allows; a transaction runs
    /// inline and is validated afterwards.
    /// </summary>
    internal KeyValueState? State { get; }

    /// <summary>Looks up the keys of a valid request. The caller ensures that the state may be read now.</summary>
    /// <param name="values">Collects the cold values; null to defer them. The read must not run if any is missing.</param>
    public static ReadSet Of(
        Operation operation, RequestArguments arguments, KeyValueState state, int database = 0, LoadedValues? values = null)
    {
        var readSet = new ReadSet(operation, arguments, state, database, derived: null, values);
        if (!readSet.IsInline) readSet.Pin();
        return readSet;
    }

    /// <summary>Looks up the keys of a valid command. Its transaction owns the view, and must call <see cref="PinAll"/>.</summary>
    public static ReadSet InTransaction(in OperationFrame command, KeyValueState state, IDerivedView? derived, LoadedValues? values) =>
        new(command.Operation, command.Arguments, state, command.Database, derived, values) { IsInTransaction = true };

    /// <summary>Pins the items of several reads. Returns what counts them, which the caller disposes, or null.</summary>
    public static SlowRead? PinAll(ReadOnlySpan<ReadSet> readSets, KeyValueState? state)
    {
        var (recordBytes, objectBytes, needsFiles) = (0L, 0L, false);
        foreach (var readSet in readSets)
        {
            readSet.CountBytes(ref recordBytes, ref objectBytes);
            needsFiles |= readSet._deferred is not null;
        }

        var slowRead = recordBytes > CopiedBytesMax ? new SlowRead(state!, TablesOf(readSets.ToArray(), state!))
            : objectBytes > CopiedBytesMax || needsFiles ? new SlowRead(state!, tables: [])
            : null;
        foreach (var readSet in readSets) readSet.PinItems(slowRead);
        return slowRead;
    }

    /// <summary>Creates the read set of a single-key read for which <see cref="CanRunInline"/> is false.</summary>
    public static ReadSet Of(Operation operation, Item item, KeyValueState state, int database) => new(operation, item, state, database);

    /// <summary>Creates the read set of a read that needs nothing of the state.</summary>
    public static ReadSet Of(IDerivedView derived) => new(derived);

    /// <summary>Returns true if the arguments of a read name all the keys that it may access.</summary>
    public static bool NamesItsKeys(Operation operation) =>
        operation.Keys is { IsWholeStore: false, IsIncomplete: false } && !operation.Is(CommandFlags.Composed);

    /// <summary>Returns true if a valid single-key read is expected to be fast enough to run inline.</summary>
    public static bool CanRunInline(Operation operation, RequestArguments arguments, Item? item)
    {
        var bytes = BytesOf(operation, item);
        if (bytes <= InlineBytesMax) return true;
        return item is CollectionItem collection
            && operation.ElementsIn(arguments, collection) is var elements && elements < collection.Elements.Count
            && elements * (bytes / collection.Elements.Count) <= InlineBytesMax;
    }

    /// <summary>Returns false if an inline read exceeded its budget and must be repeated on the thread pool.</summary>
    /// <param name="work">The work that the read did.</param>
    /// <param name="replyBytes">The length of its reply.</param>
    public static bool FitsInlineBudget(long work, long replyBytes) => work <= InlineWorkMax && replyBytes <= InlineBytesMax;

    /// <summary>Pins the items, so that the read can continue on another thread.</summary>
    public void Pin()
    {
        if (_slowRead is null) PinAll([this], _source);
    }

    /// <summary>Runs the command of a pinned read.</summary>
    public void Run(Operation operation, ref Execution x)
    {
        if (_deferred is null) operation.Run(ref x);
        else _deferred.Run(operation, ref x);
    }

    private static KeyTable[] TablesOf(ReadSet[] readSets, KeyValueState state) =>
        [.. readSets.Select(readSet => state.TableOf(readSet.Database)).OfType<KeyTable>().Distinct()];

    private void CountBytes(ref long recordBytes, ref long objectBytes)
    {
        foreach (var item in _items)
        {
            if (item is RecordItem) recordBytes += item.MemoryBytes;
            else if (item is not ColdItem) objectBytes += item?.MemoryBytes ?? 0;
        }
    }

    private void PinItems(SlowRead? slowRead)
    {
        (IsInline, _slowRead) = (false, slowRead);
        for (var i = 0; i < _items.Length; i++)
        {
            if (_items[i] is ColdItem cold)
            {
                if (_deferred is not null) slowRead!.HoldFileOf(cold);
                continue;
            }

            if (slowRead is { HoldsRecords: true } && _items[i] is RecordItem record) record.Stamp = default;
            else _items[i] = _items[i]?.Pin();
            if (slowRead is not null && _items[i] is { } item && HeldItems.IsShared(item)) slowRead.Items.Add(Database, item);
        }
    }

    /// <summary>Estimates the cost of reading an item in bytes of a string. Collections cost about eight times as much per byte.</summary>
    private static long BytesOf(Operation operation, Item? item)
    {
        if (item is null or ColdItem || operation.Is(CommandFlags.ConstantCost)) return 0;
        if (item.Type != ItemType.String) return operation.Is(CommandFlags.ReturnsStrings) ? 0 : 8 * item.MemoryBytes;
        return item.IsLong && operation.Is(CommandFlags.ReturnsStrings) ? 0 : item.Value.Length;
    }

    /// <summary>Copies a small collection out of its record. If the record has been reused, the read will fail its validation.</summary>
    private Item? Open(Item? item)
    {
        if (item is not RecordItem { Type: not ItemType.String } record) return item;
        var copy = record.Pin();
        Volatile.ReadBarrier();
        return record.Stamp.IsCurrent && _slowRead?.IsAbandoned != true ? copy : null;
    }

    /// <summary>Counts the keys that were looked up and those that exist.</summary>
    public (int LookedUp, int Found) CountKeys()
    {
        var found = 0;
        foreach (var item in _items) found += item is null ? 0 : 1;
        return (_items.Length, found);
    }

    /// <summary>Closes a view that was not read to the end, and releases the records.</summary>
    public void Dispose()
    {
        View?.Dispose();
        Derived?.Dispose();
        _slowRead?.Dispose();
    }

    /// <summary>Returns the item of a key that the request names, or null if it was absent.</summary>
    internal Item? Find(RequestArguments arguments, ReadOnlySpan<byte> key, bool needsElements)
    {
        var first = _keys.FirstIn(arguments);

        // Most commands read their keys in order, some of them twice, so the first or second comparison matches.
        for (var tries = 0; tries < _items.Length; tries++)
        {
            var i = (_lastFound + tries) % _items.Length;
            if (!arguments[first + (i * _keys.Step)].SequenceEqual(key)) continue;
            _lastFound = i;
            var item = _deferred is not null && _items[i] is ColdItem cold ? _deferred.Load(cold) : _items[i];
            return needsElements ? Open(item) : item;
        }

        throw new InvariantException("A command read a key that it does not declare.");
    }
}
