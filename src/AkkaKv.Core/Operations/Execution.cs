using AkkaKv.Core.Access;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// The context in which a command runs: its arguments, the data and the reply writer. Only a command in the log may write. A read on a
/// client's thread runs optimistically over data that may change, perhaps several times, and only its last run counts. It must therefore
/// read each value once, and must not throw on a torn value.
/// </summary>
internal ref partial struct Execution
{
    /// <summary>The number of keys in one batch of a full iteration.</summary>
    private const int IterationBatch = 1024;

    /// <summary>The number of empty partitions that a scan passes for the cost of one element.</summary>
    private const int PartitionsPerElement = 16;

    /// <summary>The context of a command in the log; null for a read outside it, which has <see cref="_read"/> instead.</summary>
    private readonly ApplyContext? _apply;
    private readonly ReadContext _read;

    /// <summary>Buffers keyspace events; null if nothing listens, which is the usual case.</summary>
    private readonly ChangeNotifier? _events;
    private readonly long _replyEnd = long.MaxValue;

    /// <summary>The work limit of a read outside the log. The reply does not count toward it.</summary>
    private readonly long _readWorkEnd = long.MaxValue;

    /// <summary>The seed of a command that a script calls.</summary>
    private readonly long? _scriptSeed;
    private long _charged;
    private long _workEnd = long.MaxValue;
    private bool _isOutOfMemory;
    private Operation? _operation;
    private ItemStore? _store;

    /// <summary>Creates the execution for the commands of one request in the log.</summary>
    public Execution(ApplyContext context, ReplyWriter reply)
    {
        _apply = context;
        _store = context.Databases.First;
        _events = context.Databases.Notifier.HasListeners ? context.Databases.Notifier : null;
        Reply = reply;
    }

    /// <summary>Creates the execution of a read outside the log.</summary>
    public Execution(in ReadContext context, RequestArguments arguments, ReplyWriter reply)
    {
        _read = context;
        _replyEnd = reply.Length + (long)context.Inputs.ReplyBytesMax;
        _readWorkEnd = Math.Min(context.Inputs.WorkBytesMax, Scaled(Limits.CommandElementsMax) * Limits.ElementWorkBytes);
        Database = context.Database;
        Arguments = arguments;
        Reply = reply;
    }

    /// <summary>The context of a command in the log. Only commands that write may use it.</summary>
    public readonly ApplyContext Log => _apply!;

    /// <summary>The inputs of a read outside the log. In the log they are all zero, because they differ between servers.</summary>
    public readonly ReadEnvironment Inputs => _read.Inputs;

    /// <summary>The client's arguments. Index 0 is the command's name, which may be empty.</summary>
    public RequestArguments Arguments { get; private set; }

    public readonly int Count => Arguments.Count;

    /// <summary>The value size limit of the client's server, for commands with <see cref="CommandFlags.GrowsValue"/>.</summary>
    public int ValueBytesMax { get; private set; }

    public readonly ReplyWriter Reply { get; }

    /// <summary>The rules by which the command behaves. A read outside the log is not replicated, so it uses the newest.</summary>
    public readonly Rules Rules => _apply?.Rules ?? Rules.Current;

    /// <summary>The rules of the cluster's level, which limit a script also outside the log. Not for a read of named keys.</summary>
    public readonly Rules ClusterRules => _apply?.Rules ?? _read.State!.Rules;

    /// <summary>The settings that CONFIG SET replicates.</summary>
    public readonly ClusterSettings Settings =>
        _apply?.Settings ?? _read.State?.Settings ?? _read.Inputs.Settings ?? ClusterSettings.Default;

    /// <summary>The state of the shard; null outside a deployment, and in a read of named keys.</summary>
    public readonly ShardState? Shard => _apply is not null ? _apply.Shard : View is { } view ? view.Shard : _read.State?.Shard;

    /// <summary>The user whose permissions limit the commands of a script; null for no limit.</summary>
    public User? Caller { get; set; }

    /// <summary>The index of the entry, which becomes the version of every item that it writes.</summary>
    public readonly LogIndex Index => _apply?.Index ?? default;

    /// <summary>The current time in Unix milliseconds. In the log it is the entry's timestamp.</summary>
    public readonly long Now => _apply?.Timestamp ?? _read.Inputs.Now;

    /// <summary>
    /// Keys and fields whose expiry is at or before this time are gone. It is <see cref="Now"/>, or 0 while expiry is held (rule R26).
    /// Outside the log it is 0 too, because a read is given items from which everything expired has been removed.
    /// </summary>
    public readonly long ExpiryTime => _apply is { Databases.IsExpiryHeld: false } ? _apply.Timestamp : 0;

    /// <summary>A non-negative seed for <see cref="CommandFlags.Nondeterministic"/> commands; the same on all replicas.</summary>
    public readonly long RandomSeed => _scriptSeed ?? _apply?.RandomSeed(Reply.Length) ?? _read.Inputs.RandomSeed;

    /// <summary>
    /// The point-in-time view of a command with <see cref="CommandFlags.IteratesKeys"/>; null inside transactions and scripts.
    /// </summary>
    public readonly PointInTimeView? View => _read.View;

    /// <summary>True if the reply or the work has exceeded its limit. The result will be discarded, so the command should stop.</summary>
    public readonly bool IsOverBudget => WouldExceedBudget(0);

    /// <summary>Returns true if this many more bytes of reply would exceed a limit.</summary>
    public readonly bool WouldExceedBudget(long bytes) =>
        Reply.Length + bytes > _replyEnd || Work + bytes > _workEnd || _charged > _readWorkEnd || IsRefused
        || (_apply?.LargeBudget is { } large && large.WouldExceedMemory(Reply.Length + bytes));

    /// <summary>True if the command was too large for its budget, see <see cref="RefuseAsTooLarge"/>. It has no reply.</summary>
    public bool IsRefused { get; set; }

    /// <summary>
    /// The keyspace event of the command's next writes; null for the command's default. Events for creation, deletion and expiry changes
    /// are derived from the writes themselves.
    /// </summary>
    public string? Event { private get; set; }

    /// <summary>True if the entry has marked all keys, so that a script may write keys that it does not declare.</summary>
    public bool MayWriteAnyKey { get; set; }

    /// <summary>
    /// True if the command has no effect and no reply, and must be submitted again with the rest of its request. See
    /// <see cref="Scripts.ScriptOnAnyKeys"/>.
    /// </summary>
    public bool IsDeferred { get; set; }

    /// <summary>True if the command is being applied from the log, as it is on every replica.</summary>
    public readonly bool IsInLog => _apply is not null;

    /// <summary>True in the log and on an event loop, where a long command would delay other clients.</summary>
    public readonly bool BlocksOthers => IsInLog || _read.Inputs.WorkBytesMax < long.MaxValue;

    /// <summary>The number of keys in the current database.</summary>
    public readonly long KeyCount => (_store?.Table ?? _read.State!.TableOf(Database)) is { } table
        ? Math.Max(0, table.Count - (Shard is { } shard ? table.CountIn(shard.Leftover) : 0))
        : 0;

    /// <summary>The current database.</summary>
    public int Database { get; private set; }

    /// <summary>
    /// The work of the request so far, measured in bytes of values and replies produced. Rule R18 bounds it, and all replicas agree on it.
    /// </summary>
    public readonly long Work => _charged + Reply.Length;

    public readonly ReadOnlySpan<byte> this[int index] => Arguments[index];

    /// <summary>Parses an argument that <see cref="Operation.Check"/> has validated. Returns 0 if it is not an integer.</summary>
    public readonly long Integer(int index) => RespNumber.TryParse(Arguments[index], out var number) ? number : 0;

    /// <summary>Switches to the next command.</summary>
    public void Enter(in OperationFrame frame)
    {
        Arguments = frame.Arguments;
        ValueBytesMax = frame.ValueBytesMax;
        _operation = frame.Operation;
        Event = null;
        SelectDatabase(frame.Database);
    }

    /// <summary>Switches to the next command and gives it a number in the entry. Commands that a script calls have none.</summary>
    public void EnterNext(in OperationFrame frame)
    {
        _store?.UndoLog.Outcomes.Enter();
        Enter(frame);
    }

    /// <summary>Selects another database until the next command.</summary>
    public void SelectDatabase(int database)
    {
        if (database == Database) return;
        Database = database;
        _store = _apply?.Databases.Open(database);
    }

    /// <summary>Returns the item of a key, or null if the key is absent.</summary>
    public readonly Item? Find(ReadOnlySpan<byte> key)
    {
        if (_store is not null)
        {
            // A write command may reuse what it finds in the value that it writes, so the item must not change in place.
            var found = _store.LookupForWrite(key, ExpiryTime).Item;
            return found is CollectionItem && _operation?.Is(CommandFlags.ReadOnly) != true ? found.Pin() : found;
        }

        return _read.Find(Arguments, key, Database, _operation);
    }

    /// <summary>Finds a key that must be a string or absent. For another type, it replies WRONGTYPE and returns false.</summary>
    public readonly bool TryFindString(ReadOnlySpan<byte> key, out Item? item)
    {
        item = Find(key);
        return IsString(item);
    }

    /// <summary>Returns true for a string or an absent key. For another type, it replies WRONGTYPE.</summary>
    public readonly bool IsString(Item? item)
    {
        if (item is null || item.Type == ItemType.String) return true;
        Reply.Error(Errors.WrongType);
        return false;
    }

    /// <summary>Returns the next batch of keys, see <see cref="KeyValueState.Scan"/>.</summary>
    public long Scan(long cursor, int count, List<Item> into)
    {
        var next = _store is null ? _read.State!.Scan(cursor, count, into, Database) : _store.Table.Scan(cursor, count, ExpiryTime, into);
        var passed = (next == 0 ? KeyValueState.ScanCursors : next) - cursor;
        ChargeElements(into.Count + (Math.Max(0, passed) / PartitionsPerElement));
        if (Shard is { Leftover.IsEmpty: false } shard) into.RemoveAll(item => shard.IsLeftover(item.Key));
        if (_store is null) return next;
        into.Sort(static (left, right) => left.Key.SequenceCompareTo(right.Key)); // The order within the table differs between replicas.
        return next;
    }

    /// <summary>Gets the next batch of an iteration over all keys. Returns false at the end.</summary>
    /// <param name="cursor">0 for the first call; updated for the next.</param>
    public bool TryIterate(ref long cursor, out ReadOnlyMemory<Item> items)
    {
        items = default;
        if (View is not null) return View.TryNext(out items);
        if (cursor < 0) return false;
        var found = new List<Item>();
        cursor = Scan(cursor, IterationBatch, found);
        if (cursor == 0) cursor = -1;
        items = found.ToArray();
        return true;
    }

    /// <summary>Looks up a key that the command will write. The result is valid until that key changes.</summary>
    public readonly WriteTarget LookupForWrite(ReadOnlySpan<byte> key) => _store!.LookupForWrite(key, ExpiryTime);

    /// <summary>
    /// Looks up a key for writing that must be a string or absent. For another type, it replies WRONGTYPE and returns false.
    /// </summary>
    public readonly bool TryLookupStringForWrite(ReadOnlySpan<byte> key, out WriteTarget target)
    {
        target = LookupForWrite(key);
        return IsString(target.Item);
    }

    /// <summary>Sets a key to a string. An expiry in the past removes the key.</summary>
    public void Write(scoped in WriteTarget target, scoped ReadOnlySpan<byte> value, long expireAt) => Write(target, value, null, expireAt);

    /// <summary>Sets a key to a string and takes ownership of the array.</summary>
    public void Write(scoped in WriteTarget target, byte[] value, long expireAt) => Write(target, value, value, expireAt);

    /// <summary>Sets a key to the value of an item, which may be the key's own.</summary>
    public void Write(scoped in WriteTarget target, Item source, long expireAt)
    {
        _charged += source.Value.Length;
        if (expireAt <= ExpiryTime)
        {
            Remove(target.Item);
            return;
        }

        _store!.Write(target, source, Index, expireAt);
        if (_events is null) return;
        if (ReferenceEquals(source, target.Item))
        {
            Notify(target.Key, expireAt == Item.NoExpiry ? KeyEvent.ExpiryRemoved : KeyEvent.ExpirySet, source.Type);
            return;
        }

        Notify(target, source.Type);
        NotifyOverwritten(target, source.Type);
    }

    /// <summary>
    /// Returns false if <see cref="Edit"/> would have to allocate more than the command's budget allows. The command must then return
    /// without a reply of its own.
    /// </summary>
    public bool MayEdit(scoped in WriteTarget target, int length)
    {
        var allocates = target.Item is not { } old || old.Value.Length < length || _store!.UndoLog.MustPreserve(old);
        if (!allocates || length <= MemoryLeft) return true;
        RefuseForMemory();
        return false;
    }

    /// <summary>
    /// Opens a string for changes in place, and creates the key if it is absent. The span is valid until the next write. See
    /// <see cref="ItemStore.Edit"/>.
    /// </summary>
    /// <param name="target">The key.</param>
    /// <param name="length">The new length, which is at least the old one. Added bytes are zero.</param>
    public Span<byte> Edit(scoped in WriteTarget target, int length)
    {
        // A replica copies a value that a view or a slow reader has pinned. That is rare and happens once per entry at most, so it is
        // charged at an eighth.
        var old = target.Item;
        _charged += old is null || old.Value.Length < length || _store!.UndoLog.MustPreserve(old)
            ? length
            : old.Version < Index ? length / 8 : 0;
        if (_events is not null) Notify(target, ItemType.String);
        return _store!.Edit(target, length, Index);
    }

    /// <summary>Charges for elements that a command reads without producing output. The count must be the same on all replicas.</summary>
    /// <param name="elements">Collection elements, or units of <see cref="Limits.ElementBytes"/> of a string.</param>
    public void ChargeElements(long elements) => _charged += elements * Limits.ElementWorkBytes;

    /// <summary>
    /// Charges for elements that the command is about to read. Returns false if the budget does not allow that; the command must then
    /// return without a reply of its own.
    /// </summary>
    public bool TryChargeElements(long elements)
    {
        if (elements > Scaled(Limits.CommandElementsMax))
        {
            RefuseAsTooLarge();
            return false;
        }

        ChargeElements(elements);
        return !IsOverBudget;
    }

    /// <summary>
    /// Checks, without a charge, that the command may visit this many elements and allocate this many bytes. If not, it refuses the command
    /// and returns false. Below level 3 it admits everything.
    /// </summary>
    public bool TryAdmit(long elements, long memoryBytes)
    {
        if (!Rules.HasLargeCommands) return true;
        if (memoryBytes > MemoryLeft) RefuseForMemory();
        else if (elements > Scaled(Limits.CommandElementsMax)) RefuseAsTooLarge();
        return !IsRefused;
    }

    /// <summary>True if the command runs under <c>max-command-time</c> and <c>max-command-memory</c>.</summary>
    public readonly bool IsLarge => LargeLimits is not null;

    /// <summary>The memory that the command may still allocate, for its result or temporarily.</summary>
    public readonly long MemoryLeft =>
        !Rules.HasLargeCommands ? long.MaxValue
        : _apply?.LargeBudget is { } large ? Math.Max(0, large.MemoryLeft - Reply.Length)
        : LargeLimits?.MemoryBytes ?? Limits.OrdinaryMemoryBytesMax;

    /// <summary>The error for a read outside the log that is over its budget.</summary>
    public readonly string ExceededLimit =>
        _isOutOfMemory || (!IsRefused && _charged <= _readWorkEnd) ? LargeCommandBudget.MemoryError : LargeCommandBudget.TimeError;

    private readonly LargeCommandLimits? LargeLimits => _apply?.LargeBudget?.Limits ?? _read.Inputs.LargeLimits;

    /// <summary>Raises a limit of ordinary commands in proportion to the budget of this one.</summary>
    public readonly long Scaled(long ordinaryLimit) =>
        LargeLimits is { } limits ? ordinaryLimit * LargeCommandLimits.ScaleOf(limits.WorkBytes) : ordinaryLimit;

    /// <summary>
    /// Ends a command that is too large for its budget. It must have had no effect, and must return without a reply. It is then retried as
    /// a large command, with the script or transaction that contains it (rule R27).
    /// </summary>
    /// <param name="error">The reply below level 3.</param>
    public void RefuseAsTooLarge(string error = Errors.TooMuchWork)
    {
        if (Rules.HasLargeCommands) IsRefused = true;
        else Reply.Error(error);
    }

    /// <summary>Like <see cref="RefuseAsTooLarge"/>, for a command that needs more than <see cref="MemoryLeft"/>.</summary>
    public void RefuseForMemory()
    {
        _isOutOfMemory = true;
        _apply?.LargeBudget?.IsOutOfMemory = true;
        RefuseAsTooLarge();
    }

    /// <summary>Replies with the value of a string, or nil. In the log, it sets <see cref="IsRefused"/> if the copy is too large.</summary>
    public void Value(Item? item)
    {
        if (item is { IsLong: true } && IsInLog && !TryAdmit(elements: 0, item.Value.Length)) return;
        if (item is null) Reply.Null();
        else if (Reply.IsChunked && item.IsLong) Reply.Bulk(item.Pin().ValueMemory);
        else Reply.Bulk(item.Value);
    }

    private void Write(scoped in WriteTarget target, scoped ReadOnlySpan<byte> value, byte[]? array, long expireAt)
    {
        _charged += value.Length;
        if (expireAt <= ExpiryTime)
        {
            Remove(target.Item);
            return;
        }

        _store!.Write(target, value, array, Index, expireAt);
        if (_events is null) return;
        if (CurrentEvent.Name == "set") NotifyOverwritten(target, ItemType.String); // Other commands derive the new value from the old one.
        Notify(target, ItemType.String);
        var isTimed = expireAt != Item.NoExpiry && expireAt != target.Item?.ExpireAt && _operation!.Event.Kind == KeyEvents.String;
        if (isTimed) Notify(target.Key, KeyEvent.ExpirySet, ItemType.String);
    }
}
