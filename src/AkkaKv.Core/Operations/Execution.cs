using AkkaKv.Core.Access;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// What an operation gets to work with: its arguments, the map, and where its reply goes. In the log it may write. On the threads of
/// sessions an operation that reads runs over what may be changing under it, perhaps several times, and only the last run counts: so it
/// looks at a value once, and does not throw on one that is half of one value and half of the next.
/// </summary>
internal ref partial struct Execution
{
    /// <summary>Keys of one step of a walk.</summary>
    private const int WalkStep = 1024;

    /// <summary>Empty parts of the table that a walk passes in the time of a look at an element.</summary>
    private const int ShardsOfElement = 16;

    private readonly Databases? _databases;
    private readonly KeyValueState? _state;
    private readonly Item? _item;
    private readonly Findings? _findings;

    /// <summary>Null when nobody wants to know what is written, as usual.</summary>
    private readonly ChangeNotes? _notes;
    private readonly IReadObserver? _observer;
    private readonly long _replyEnd;
    private readonly long _madeEnd;
    private readonly long? _chance;
    private long _made;
    private long _workEnd = long.MaxValue;
    private Operation? _operation;
    private ItemStore? _store;

    /// <summary>In the log: the commands of one request, one after another.</summary>
    public Execution(Databases databases, SessionTable sessions, LogIndex index, long stamp, ReplyWriter reply)
    {
        _databases = databases;
        _store = databases.First;
        _notes = databases.Notes.IsOpen ? databases.Notes : null;
        _replyEnd = _madeEnd = long.MaxValue;
        Sessions = sessions;
        Index = index;
        Now = stamp;
        Reply = reply;
    }

    /// <summary>A read outside the log: of one key that was looked up already, or of more.</summary>
    public Execution(RequestArguments arguments, ReplyWriter reply, in Circumstances circumstances, Item? item, Findings? findings)
    {
        _item = item;
        _findings = findings;
        _state = findings?.State;
        Level = _state?.Level ?? 0;
        Database = findings?.Database ?? 0;
        _replyEnd = reply.Length + (long)circumstances.ReplyBytesMax;
        _madeEnd = circumstances.WorkBytesMax;
        UsageClock = circumstances.UsageClock;
        Policy = circumstances.Policy;
        _observer = circumstances.Observer;
        Arguments = arguments;
        _chance = circumstances.Chance;
        Now = circumstances.Now;
        Reply = reply;
    }

    /// <summary>What the client sent; the command's name is at 0 and may be empty.</summary>
    public RequestArguments Arguments { get; private set; }

    public readonly int Count => Arguments.Count;

    /// <summary>The longest value that the client's server allows, for operations that declare <see cref="CommandFlags.Grows"/>.</summary>
    public int ValueBytesMax { get; private set; }

    public readonly ReplyWriter Reply { get; }

    /// <summary>The feature level of the cluster (rule R22), which a request in the log may raise; 0 in a read of named keys.</summary>
    public int Level { get; set; }

    /// <summary>The level whose command behaviour applies. A read outside the log is not replicated, so it uses the newest.</summary>
    public readonly int RulesLevel => IsInLog ? Level : FeatureLevel.Current;

    /// <summary>True if the command must behave as it was released, see <c>Operations/Legacy</c>.</summary>
    public readonly bool IsLegacy => RulesLevel < FeatureLevel.V3;

    /// <summary>Who may do what. In the log.</summary>
    public UserList? Users { get; set; }

    /// <summary>What a script calls is held against the rights of this user; null when it may do everything.</summary>
    public User? Caller { get; set; }

    /// <summary>The entry's place in the log: what is written now has it as its version.</summary>
    public readonly LogIndex Index { get; }

    /// <summary>Unix milliseconds: in the log the entry's stamp, which is the present of every command in it.</summary>
    public readonly long Now { get; }

    /// <summary>
    /// Keys and fields whose expiry is at or before this time are gone. It is <see cref="Now"/>, or 0 while expiry is held (rule R26).
    /// Outside the log it is 0 too, because a read is given items from which everything expired has been removed.
    /// </summary>
    public readonly long ExpiryTime => _databases is { IsExpiryHeld: false } ? Now : 0;

    /// <summary>The staging state; null outside the log and in scripts.</summary>
    public readonly StagingState? Staging { get; init; }

    /// <summary>
    /// A number of 0 or more for <see cref="CommandFlags.Varies"/>. Outside the log nobody foresees it; in the log it follows from the
    /// command's position in its entry. Below level 3 it follows from the length of the request's earlier replies.
    /// </summary>
    public readonly long Chance => _chance ?? Scatter(Index, Level >= FeatureLevel.V3 ? _databases!.Outcomes.Next : Reply.Length);

    /// <summary>The present by which uses of keys are counted. Outside the log.</summary>
    public readonly uint UsageClock { get; }

    /// <summary>What goes when memory is short. Outside the log: each server has its own.</summary>
    public readonly EvictionPolicy Policy { get; }

    /// <summary>What a read outside the log finds is used by it.</summary>
    public readonly bool IsUse { get; init; }

    /// <summary>For <see cref="CommandFlags.Walks"/> outside transactions.</summary>
    public readonly Capture? Capture => _findings?.Capture;

    /// <summary>The reply will be refused for its size, or for what it took: the rest of it need not be written.</summary>
    public readonly bool IsReplyTooLarge => IsTooMuch(0);

    /// <summary>True if the reply would be refused with so many bytes more.</summary>
    public readonly bool IsTooMuch(long bytes) => Reply.Length + bytes > _replyEnd || Work + bytes > _workEnd || _made > _madeEnd;

    /// <summary>
    /// What happens by the next writes of the command, in Redis's words for keyspace notifications; null for what the operation says of
    /// itself. That a key came, went or got another expiry follows from what is written.
    /// </summary>
    public string? Event { private get; set; }

    /// <summary>Reads of all keys wait for the command: a script may write to keys that it does not name.</summary>
    public bool MayWriteAnyKey { get; set; }

    /// <summary>
    /// The command counts as not executed, like all that follow it in its request, and has no reply: <see cref="Scripts.ScriptOnAnyKeys"/>.
    /// </summary>
    public bool IsPutOff { get; set; }

    /// <summary>All replicas do it, and nothing else meanwhile.</summary>
    public readonly bool IsInLog => _store is not null;

    /// <summary>True in the log, and on threads that serve clients: what takes long belongs elsewhere, or is too much.</summary>
    public readonly bool OthersWait => IsInLog || _madeEnd < long.MaxValue;

    /// <summary>Keys that are there.</summary>
    public readonly long KeyCount => _store?.Table.Count ?? _state!.CountOf(Database).Keys;

    /// <summary>Where keys are looked for.</summary>
    public int Database { get; private set; }

    /// <summary>For the operations of servers; they are only in the log.</summary>
    public readonly SessionTable? Sessions { get; }

    /// <summary>
    /// What the commands of the request have done so far, in bytes made of values and replies: what rule R18 bounds. The same on every
    /// replica.
    /// </summary>
    public readonly long Work => _made + Reply.Length;

    public readonly ReadOnlySpan<byte> this[int index] => Arguments[index];

    /// <summary>The number that an argument is, as the operation checked before; 0 when it is none.</summary>
    public readonly long Integer(int index) => RespNumber.TryParse(Arguments[index], out var number) ? number : 0;

    /// <summary>Goes on to the next command of the request.</summary>
    public void Enter(in OperationFrame frame)
    {
        Arguments = frame.Arguments;
        ValueBytesMax = frame.ValueBytesMax;
        _operation = frame.Operation;
        Event = null;
        Use(frame.Database);
    }

    /// <summary>The same for one that has a place of its own in the log, and not in a script.</summary>
    public void EnterNext(in OperationFrame frame)
    {
        _store?.Changes.Outcomes.Enter();
        Enter(frame);
    }

    /// <summary>Looks for keys in another database, until the next command.</summary>
    public void Use(int database)
    {
        if (database == Database) return;
        Database = database;
        _store = _databases?.Open(database);
    }

    /// <summary>What a key holds; null when it is absent.</summary>
    public readonly Item? Find(ReadOnlySpan<byte> key)
    {
        if (_store is not null)
        {
            // What a writing command finds may become a part of what it writes.
            var found = _store.Aim(key, ExpiryTime).Item;
            return found is CollectionItem && _operation?.Is(CommandFlags.ReadOnly) != true ? found.Keep() : found;
        }

        var item = _state is not null ? _state.Find(key, Database) : _findings is null ? _item : _findings.Find(Arguments, key);
        if (IsUse && item is not null) item.Usage = item.Usage.Used(UsageClock, (ulong)Chance);
        return item;
    }

    /// <summary>The same for a key that must hold a string or nothing; on false the error is answered.</summary>
    public readonly bool TryFindString(ReadOnlySpan<byte> key, out Item? item)
    {
        item = Find(key);
        return IsString(item);
    }

    /// <summary>True for a string and for nothing. For another type the error is answered.</summary>
    public readonly bool IsString(Item? item)
    {
        if (item is null || item.Type == ItemType.String) return true;
        Reply.Error(Errors.WrongType);
        return false;
    }

    /// <summary>Walks over the keys in pieces, see <see cref="KeyValueState.Scan"/>.</summary>
    public long Scan(long cursor, int count, List<Item> into)
    {
        var next = _store is null ? _state!.Scan(cursor, count, into, Database) : _store.Table.Scan(cursor, count, ExpiryTime, into);
        var passed = (next == 0 ? KeyValueState.ScanCursors : next) - cursor;
        Visit(into.Count + (Math.Max(0, passed) / ShardsOfElement));
        if (_store is null) return next;
        into.Sort(static (left, right) => left.Key.SequenceCompareTo(right.Key)); // How they lie in the table is not the same everywhere.
        return next;
    }

    /// <summary>The next keys of a walk over all of them; false at the end.</summary>
    /// <param name="cursor">0 to begin, then what the last call made of it.</param>
    public bool TryWalk(ref long cursor, out ReadOnlyMemory<Item> items)
    {
        items = default;
        if (Capture is not null) return Capture.TryNext(out items);
        if (cursor < 0) return false;
        var found = new List<Item>();
        cursor = Scan(cursor, WalkStep, found);
        if (cursor == 0) cursor = -1;
        items = found.ToArray();
        return true;
    }

    /// <summary>Looks a key up that is to be written. What it finds is good until the next change of the same key.</summary>
    public readonly Target Aim(ReadOnlySpan<byte> key) => _store!.Aim(key, ExpiryTime);

    /// <summary>The same for a key that must hold a string or nothing; on false the error is answered.</summary>
    public readonly bool TryAimString(ReadOnlySpan<byte> key, out Target target)
    {
        target = Aim(key);
        return IsString(target.Item);
    }

    /// <summary>Gives a key a value. If the expiry has passed already, the key goes.</summary>
    public void Write(scoped in Target target, scoped ReadOnlySpan<byte> value, long expireAt) => Write(target, value, null, expireAt);

    /// <summary>The same with an array that nobody else has.</summary>
    public void Write(scoped in Target target, byte[] value, long expireAt) => Write(target, value, value, expireAt);

    /// <summary>The same with the value of another item, or of the same one before.</summary>
    public void Write(scoped in Target target, Item source, long expireAt)
    {
        _made += source.Value.Length;
        if (expireAt <= ExpiryTime)
        {
            Remove(target.Item);
            return;
        }

        _store!.Write(target, source, Index, expireAt);
        if (_notes is null) return;
        if (ReferenceEquals(source, target.Item))
        {
            Tell(target.Key, expireAt == Item.NoExpiry ? KeyEvent.LostExpiry : KeyEvent.GotExpiry, source.Type);
            return;
        }

        Tell(target, source.Type);
        TellOverwritten(target, source.Type);
    }

    /// <summary>
    /// Opens the value of a key for changes in place, see <see cref="ItemStore.Edit"/>. Good until anything else is written; a key that was
    /// absent exists from now on.
    /// </summary>
    /// <param name="target">The key.</param>
    /// <param name="length">Of the new value, at least that of the old one. What is new is zero.</param>
    public Span<byte> Edit(scoped in Target target, int length)
    {
        // A replica copies what a capture or a patient reader has, but once an entry at most, and seldom: an eighth of it counts for that.
        var old = target.Item;
        _made += old is null || old.Value.Length < length || _store!.Changes.Keep(old) ? length : old.Version < Index ? length / 8 : 0;
        if (_notes is not null) Tell(target, ItemType.String);
        return _store!.Edit(target, length, Index);
    }

    /// <summary>
    /// Counts what a command looks at without making anything of it. Each says so for itself, by what all replicas agree on.
    /// </summary>
    /// <param name="elements">Members of a collection, or pieces of <see cref="Limits.ElementBytes"/> of a string.</param>
    public void Visit(long elements) => _made += elements * Limits.ElementWorkBytes;

    /// <summary>The same for what a command is about to look at. False when that is too much: it has its answer, or needs none.</summary>
    public bool TryVisit(long elements)
    {
        if (elements > Limits.CommandElementsMax && _madeEnd == long.MaxValue) // Or it has its answer elsewhere.
        {
            Reply.Error(Errors.TooMuchWork);
            return false;
        }

        Visit(elements);
        return !IsReplyTooLarge;
    }

    /// <summary>Answers what an item holds.</summary>
    public readonly void Value(Item? item)
    {
        if (item is null) Reply.Null();
        else if (Reply.IsChunked && item.IsLong) Reply.Bulk(item.Keep().ValueMemory);
        else Reply.Bulk(item.Value);
    }

    /// <summary>The finalizer of SplitMix64.</summary>
    private static long Scatter(LogIndex index, int place)
    {
        var bits = unchecked(((ulong)index.Value << 32) + (ulong)place + 0x9E3779B97F4A7C15);
        bits = unchecked((bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9);
        bits = unchecked((bits ^ (bits >> 27)) * 0x94D049BB133111EB);
        return (long)((bits ^ (bits >> 31)) >> 1);
    }

    private void Write(scoped in Target target, scoped ReadOnlySpan<byte> value, byte[]? array, long expireAt)
    {
        _made += value.Length;
        if (expireAt <= ExpiryTime)
        {
            Remove(target.Item);
            return;
        }

        _store!.Write(target, value, array, Index, expireAt);
        if (_notes is null) return;
        if (What.Name == "set") TellOverwritten(target, ItemType.String); // The others make a new value of the old one.
        Tell(target, ItemType.String);
        var isTimed = expireAt != Item.NoExpiry && expireAt != target.Item?.ExpireAt && _operation!.Event.Kind == KeyEvents.String;
        if (isTimed) Tell(target.Key, KeyEvent.GotExpiry, ItemType.String);
    }
}
