using AkkaKv.Core.Access;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// A running command: its arguments, its database, its budget and its reply. <see cref="StringAccess"/>, <see cref="CollectionAccess"/> and
/// <see cref="KeyAccess"/> read and write keys for it.
/// </summary>
/// <remarks>
/// A command runs either in the log, with an <see cref="ApplyContext"/>, or as a read on a client's thread, with a
/// <see cref="ReadContext"/>. Only the former may write. A read runs optimistically over data that may change, perhaps several times, and
/// only its last run counts. It must therefore read each value once, and must not throw on a torn value.
/// </remarks>
internal ref struct Execution
{
    /// <summary>The work and memory that the command has used, and may still use.</summary>
    public CommandBudget Budget;

    /// <summary>Null if nothing listens to keyspace events, which is the usual case.</summary>
    private readonly ChangeNotifier? _notifier;

    /// <summary>The seed of a command that a script calls.</summary>
    private readonly long? _scriptSeed;
    private ReadContext _read;
    private Operation? _operation;

    /// <summary>Creates the execution for the commands of one request in the log.</summary>
    public Execution(ApplyContext context, ReplyWriter reply)
        : this(context, ReadContext.Empty, reply)
    {
    }

    /// <summary>Creates the execution of a read outside the log.</summary>
    public Execution(ReadContext context, RequestArguments arguments, ReplyWriter reply)
        : this(null, context, reply)
    {
        Budget.LimitRead(context.Inputs);
        (Database, Caller) = (context.Database, context.Inputs.Caller);
        Arguments = arguments;
    }

    /// <summary>Creates the execution of a command that a script calls, in the context of the script's own command.</summary>
    public Execution(ScriptContext context, Operation operation, RequestArguments arguments, ReplyWriter reply)
        : this(context.Apply, context.Read, reply)
    {
        (Budget.WorkEnd, Caller) = (context.WorkLeft, context.Caller);
        Budget.ScriptBytes = context.HeldBytes;
        _scriptSeed = context.Random.NextBelow(long.MaxValue);
        Enter(new OperationFrame(operation, arguments, context.ValueBytesMax, context.Database));
    }

    private Execution(ApplyContext? log, ReadContext read, ReplyWriter reply)
    {
        Log = log!;
        IsInLog = log is not null;
        Reply = reply;
        Budget = new CommandBudget(log, reply);
        _read = read;
        _notifier = log?.Databases.Notifier is { HasListeners: true } notifier ? notifier : null;
        Keyspace = log?.Databases.First!;
    }

    /// <summary>True if the command is being applied from the log, as it is on every replica.</summary>
    public readonly bool IsInLog { get; }

    /// <summary>True if a script has called the command.</summary>
    public readonly bool IsInScript => _scriptSeed is not null;

    /// <summary>True if the command is in the log, or gets there whenever its script or transaction exceeds the budget of a read.</summary>
    public readonly bool MayEnterLog => IsInLog || IsInScript || _read.Inputs.MayEnterLog;

    /// <summary>The context of a command in the log. Only commands that write may use it.</summary>
    public readonly ApplyContext Log { get; }

    /// <summary>The writer's side of the current database. Only commands that write may use it.</summary>
    public Keyspace Keyspace { readonly get; private set; }

    /// <summary>The context of a read outside the log. In the log it is empty, because its inputs differ between servers.</summary>
    public readonly ReadContext Read => _read;

    /// <summary>The state beyond the keys that the command names; null in a read of named keys outside the log.</summary>
    public readonly IWholeState? State => IsInLog ? Log : _read.State;

    /// <summary>The client's arguments. Index 0 is the command's name, which may be empty.</summary>
    public RequestArguments Arguments { get; private set; }

    public readonly int Count => Arguments.Count;

    /// <summary>The total length of the arguments.</summary>
    public readonly long InputBytes
    {
        get
        {
            var bytes = 0L;
            for (var i = 1; i < Count; i++) bytes += Arguments[i].Length;
            return bytes;
        }
    }

    /// <summary>The current database.</summary>
    public int Database { get; private set; }

    /// <summary>The value size limit of the client's server, for commands with <see cref="CommandFlags.GrowsValue"/>.</summary>
    public int ValueBytesMax { get; private set; }

    public readonly ReplyWriter Reply { get; }

    /// <summary>The rules by which the command behaves. A read outside the log is not replicated, so it uses the newest.</summary>
    public readonly Features Features => IsInLog ? Log.Features : Features.Current;

    /// <summary>The settings that CONFIG SET replicates.</summary>
    public readonly ClusterSettings Settings => State?.Settings ?? _read.Inputs.Settings ?? ClusterSettings.Default;

    /// <summary>The state of the shard; null outside a deployment, and in a read of named keys.</summary>
    public readonly ShardState? Shard => _read.View is { } view ? view.Shard : State?.Shard;

    /// <summary>The index of the entry, which becomes the version of every item that it writes.</summary>
    public readonly LogIndex Index => IsInLog ? Log.Index : default;

    /// <summary>The current time in Unix milliseconds. In the log it is the entry's timestamp.</summary>
    public readonly long Now => IsInLog ? Log.Timestamp : _read.Inputs.Now;

    /// <summary>
    /// Keys and fields whose expiry is at or before this time are gone. Outside the log it is 0, because a read is given items from which
    /// everything expired has been removed.
    /// </summary>
    public readonly long ExpiryTime => IsInLog ? Log.ExpiryTime : 0;

    /// <summary>A non-negative seed for <see cref="CommandFlags.Nondeterministic"/> commands; the same on all replicas.</summary>
    public readonly long RandomSeed => _scriptSeed ?? (IsInLog ? Log.RandomSeed(Reply.Length) : _read.SeedAt(Reply.Length));

    /// <summary>The user whose permissions limit a command that <see cref="Operation.NeedsCaller"/>; null for no limit.</summary>
    public User? Caller { get; set; }

    /// <summary>True if the entry has marked all keys, so that a script may write keys that it does not declare.</summary>
    public bool MayWriteAnyKey { get; set; }

    /// <summary>
    /// True if the command has no effect and no reply, and must be submitted again with the rest of its request. See
    /// <see cref="ScriptOnAnyKeys"/>.
    /// </summary>
    public bool IsDeferred { get; set; }

    /// <summary>
    /// The keyspace event of the command's next writes; null for the command's default. Events for creation, deletion and expiry changes
    /// are derived from the writes themselves.
    /// </summary>
    public string? Event { private get; set; }

    /// <summary>The current command; null in a single read outside the log.</summary>
    public readonly Operation? Operation => _operation;

    /// <summary>Raises the keyspace events of the command's writes; null if nothing listens.</summary>
    public readonly CommandEvents? Events => _notifier is null ? null : new CommandEvents(_notifier, Database, _operation!, Event);

    /// <summary>Is notified of the keys that a script or transaction reads; may be null.</summary>
    public readonly IReadObserver? Observer => _read.Inputs.Observer ?? _notifier?.Origin?.Observer;

    public readonly ReadOnlySpan<byte> this[int index] => Arguments[index];

    /// <summary>Parses an argument that <see cref="Operation.Check"/> has validated. Returns 0 if it is not an integer.</summary>
    public readonly long Integer(int index) => RespNumber.TryParse(Arguments[index], out var number) ? number : 0;

    /// <summary>Switches to the next command. The items that earlier commands have found are no longer valid.</summary>
    public void Enter(in OperationFrame frame)
    {
        if (IsInLog) Log.Databases.BeginCommand();
        Arguments = frame.Arguments;
        ValueBytesMax = frame.ValueBytesMax;
        _operation = frame.Operation;
        Event = null;
        SelectDatabase(frame.Database);
    }

    /// <summary>Switches to the next command of a read outside the log, which has its own context. The budget continues.</summary>
    public void Enter(in OperationFrame frame, ReadContext read)
    {
        _read = read;
        Enter(frame);
    }

    /// <summary>Switches to the next command and gives it a number in the entry. Commands that a script calls have none.</summary>
    public void EnterNext(in OperationFrame frame)
    {
        if (IsInLog) Log.Databases.Outcomes.Enter();
        Enter(frame);
    }

    /// <summary>Selects another database until the next command.</summary>
    public void SelectDatabase(int database)
    {
        if (database == Database) return;
        Database = database;
        if (IsInLog) Keyspace = Log.Databases.Open(database);
    }

    /// <summary>Returns the item of a key, or null if the key is absent.</summary>
    public readonly Item? Find(ReadOnlySpan<byte> key)
    {
        if (!IsInLog) return _read.Find(Arguments, key, Database, _operation, needsElements: true);

        // A write command may reuse what it finds in the value that it writes, so the item must not change in place.
        var found = LookupForWrite(key).Item;
        return found is CollectionItem && _operation?.Is(CommandFlags.ReadOnly) != true ? found.Pin() : found;
    }

    /// <summary>Returns the item of a key like <see cref="Find"/>, without copying or giving access to a collection.</summary>
    public readonly Item? Peek(ReadOnlySpan<byte> key) => IsInLog
        ? LookupForWrite(key, ItemAccess.View).Item
        : _read.Find(Arguments, key, Database, _operation, needsElements: false);

    /// <summary>Like <see cref="LookupForWrite"/>, for a key whose value the command does not read. A cold one is not loaded.</summary>
    public readonly WriteTarget LookupToReplace(ReadOnlySpan<byte> key) => Keyspace.LookupStored(key, Log.ExpiryTime, ItemAccess.Open);

    /// <summary>Looks up a key that the command will write. The result is valid until that key changes.</summary>
    /// <param name="access"><see cref="ItemAccess.View"/> if the command does not need the elements of a collection.</param>
    public readonly WriteTarget LookupForWrite(ReadOnlySpan<byte> key, ItemAccess access = ItemAccess.Open)
    {
        var target = Keyspace.LookupStored(key, Log.ExpiryTime, access);
        return target.Item is ColdItem stub && _operation?.IgnoresValueOf(stub, Arguments, Features) != true
            ? target.Loaded(access)
            : target;
    }
}
