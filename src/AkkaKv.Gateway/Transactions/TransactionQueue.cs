using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Scripting;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Gateway.Tracking;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Transactions;

/// <summary>
/// The state of one client's transaction: the watched keys, and the commands queued since MULTI. Used by the thread that owns the
/// <see cref="CommandProcessor"/>; other threads read its counts for CLIENT LIST.
/// </summary>
internal sealed class TransactionQueue(
    IReplicaView view, RequestLimits limits, ClientMemory clientMemory, AbsentKeyMonitor absentKeys, ScriptEncoder scripts)
{
    /// <summary>The most local commands of a transaction that run on the event loop. More run on the thread pool.</summary>
    private const int InlineCommandsMax = 512;

    /// <summary>The memory of a <see cref="QueuedCommand"/>, apart from its arguments.</summary>
    private const int LocalCommandBytes = 128;

    /// <summary>The memory of an empty transaction.</summary>
    private const int ObjectBytes = 512;

    /// <summary>The bytes that an encoded command may need beyond its request.</summary>
    private const int EncodingBytesMax = 32;

    private static readonly byte[] Aborted = ImmediateReply.Error("EXECABORT Transaction discarded because of previous errors.");

    private static readonly byte[] CrossSlot = ImmediateReply.Error(CommandRouter.CrossSlotError);

    private readonly OperationWriter _commands = new();
    private long _localBytes;
    private int _expensiveCommands;

    /// <summary>The union of the flags of the queued data commands.</summary>
    private CommandFlags _flags;
    private bool _needsCaller;
    private bool _hasQueries;
    private bool _hasMessages;
    private bool _changesSubscriptions;

    /// <summary>True if a write is queued, or a local command that no read can have.</summary>
    private bool _needsLog;

    /// <summary>In cluster mode, the slot of the first queued key.</summary>
    private int? _slot;
    private bool _isCrossSlot;

    /// <summary>The commands with script envelopes and logged messages; null if <see cref="AddContext"/> changes nothing.</summary>
    private OperationWriter? _prepared;

    /// <summary>The database for the next queued command, which reflects any queued SELECT.</summary>
    private int _database;

    /// <summary>True after MULTI.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>True if a command was rejected, which makes EXEC abort.</summary>
    public bool IsAborted { get; private set; }

    /// <summary>True if the transaction is aborted, and keeps no commands because there was no memory for one of them.</summary>
    public bool IsDiscarded { get; private set; }

    /// <summary>True if EXEC can be served by one consistent read. With <see cref="LocalCommands"/>, that must be pinned.</summary>
    public bool OnlyReads => !_needsLog && (LocalCommands is null || CanBePinned);

    /// <summary>The sum of <see cref="PinnedTransaction.LookupsOf"/> of the queued reads; null if one of them cannot be pinned.</summary>
    public long? Lookups { get; private set; } = 0;

    /// <summary>True if <see cref="Pin"/> may be called, provided that the transaction <see cref="OnlyReads"/>.</summary>
    public bool CanBePinned => _hasQueries && Lookups <= PinnedTransaction.LookupsMax && _commands.Length <= PinnedTransaction.BytesMax;

    /// <summary>True if CLIENT PAUSE WRITE delays EXEC; see <see cref="ClientPause.IsWrite"/>.</summary>
    public bool Writes { get; private set; }

    /// <summary>The queued connection and server commands; null if there are none.</summary>
    public List<QueuedCommand>? LocalCommands { get; private set; }

    /// <summary>After <see cref="Prepare"/>: the <see cref="LocalCommands"/> that are not logged; null if there are none.</summary>
    public List<QueuedCommand>? UnloggedCommands { get; private set; }

    public bool HasScripts { get; private set; }

    /// <summary>True if EXEC broadcasts messages, while its reply is written.</summary>
    public bool Broadcasts => _hasMessages && !LogsMessages;

    /// <summary>
    /// True if PUBLISH goes through the log, where it keeps its position among the messages of the scripts. It would overtake a queued
    /// change of subscriptions there, which takes effect only while the reply is written.
    /// </summary>
    private bool LogsMessages => _hasMessages && HasScripts && !_changesSubscriptions && view.State.Features.OrdersAllMessages;

    /// <summary>True if the local commands, which run while the reply of EXEC is written, need the thread pool.</summary>
    public bool HasSlowReply { get; private set; }

    public int Count => _commands.Count + (LocalCommands?.Count ?? 0);

    public WatchList Watched { get; } = new(view, absentKeys);

    /// <summary>The memory that the transaction holds.</summary>
    public long MemoryBytes => ObjectBytes + _commands.GrownBytes + (_prepared?.GrownBytes ?? 0) + _localBytes + Watched.MemoryBytes;

    /// <summary>The size of the transaction, which its limit applies to.</summary>
    public long Bytes => (_prepared ?? _commands).Length + _localBytes + Watched.Bytes;

    /// <summary>Handles MULTI.</summary>
    /// <param name="database">The currently selected database.</param>
    public void Open(int database)
    {
        IsOpen = true;
        _database = database;
    }

    public void Abort() => IsAborted = true;

    /// <summary>Aborts the transaction and frees its commands, so that the transactions of other clients can be completed.</summary>
    public void Discard()
    {
        IsAborted = true;
        IsDiscarded = true;
        LocalCommands = null;
        _localBytes = 0;
        _commands.Reset();
    }

    /// <summary>Returns the <see cref="MemoryBytes"/> after <see cref="Add"/>.</summary>
    public long MemoryBytesWith(CommandSpec command, int requestBytes) => MemoryBytes + (command is Operation
        ? _commands.GrownBytesAfter(requestBytes + EncodingBytesMax) - _commands.GrownBytes
        : requestBytes + LocalCommandBytes);

    /// <summary>Records the slot of a queued command in cluster mode. As in Redis, EXEC reports that the slots differ.</summary>
    public void AddSlot(int slot)
    {
        _slot ??= slot;
        _isCrossSlot |= slot != _slot;
    }

    /// <summary>Returns the existing bytes that must be copied to grow the buffer by <paramref name="bytes"/>.</summary>
    public int BytesMovedToFit(int bytes) => _commands.Free < bytes ? _commands.Length : 0;

    /// <summary>Reserves buffer space for the next command.</summary>
    public Span<byte> Reserve(int bytes) => _commands.Reserve(bytes);

    /// <summary>
    /// Returns the error that prevents a command from being queued, or null. Later commands can still be queued after an error.
    /// </summary>
    public string? Validate(CommandSpec command, RequestArguments arguments, int requestBytes, bool isSlow)
    {
        if (Bytes + requestBytes > BytesMax)
            return $"ERR a transaction cannot have more than {BytesMax} bytes";
        var features = view.State.Features;
        if (Transaction.CommandsMaxAt(features) is var commandsMax && Count >= commandsMax)
            return $"ERR a transaction cannot have more than {commandsMax} commands";
        if (command is Operation operation)
            return operation.ValidateShape(arguments, limits.Current.KeyBytesMax, limits.Current.ValueBytesMax, features);
        return _expensiveCommands == ExpensiveCommandsMax && IsExpensive(command, isSlow)
            ? $"ERR max-command-time allows {ExpensiveCommandsMax} slow server commands, such as CLIENT LIST, in one transaction"
            : null;
    }

    /// <summary>Queues a command that has passed <see cref="Validate"/>.</summary>
    /// <param name="command">The command.</param>
    /// <param name="arguments">The request's arguments, which are copied.</param>
    /// <param name="requestBytes">The size of the request.</param>
    /// <param name="isSlow">True if a local command must not run on the event loop.</param>
    public void Add(CommandSpec command, RequestArguments arguments, int requestBytes, bool isSlow)
    {
        Invariant.Holds(IsOpen && !IsDiscarded);
        if (command is Operation operation)
        {
            _commands.Write(operation, arguments, limits.Current.ValueBytesMax, _database);
            HasScripts |= operation is ScriptOperation;
            _needsCaller |= operation.NeedsCaller;
            _hasQueries |= operation.IsQuery;
            _needsLog |= !operation.IsReadOnly(arguments);
            Lookups += _needsLog ? null : PinnedTransaction.LookupsOf(operation, arguments);
            Writes |= ClientPause.IsWrite(operation, arguments);
            _flags |= operation.Flags;
            return;
        }

        LocalCommands ??= [];
        if (command == CommandTable.Select && DatabaseIndex.Check(arguments, 1) is null)
            _database = int.Parse(arguments[1], CultureInfo.InvariantCulture);
        LocalCommands.Add(new QueuedCommand(Count, (LocalCommand)command, new OwnedRequest(arguments)));
        _hasMessages |= PubSubCommands.IsPublish(command);
        _changesSubscriptions |= PubSubCommands.ChangesSubscriptions(command);
        _localBytes += requestBytes + LocalCommandBytes;
        _expensiveCommands += IsExpensive(command, isSlow) ? 1 : 0;
        HasSlowReply |= isSlow || LocalCommands.Count > InlineCommandsMax;
        _needsLog |= !PinnedReply.Allows(command);
        Writes |= ClientPause.IsWrite(command, arguments);
    }

    private static bool IsExpensive(CommandSpec command, bool isSlow) => isSlow && !command.Is(CommandFlags.PubSub);

    /// <summary>Returns true if watching a key of this length stays within the limit of a transaction.</summary>
    public bool MayWatch(int keyBytes) => Bytes + keyBytes + WatchList.OverheadBytes <= BytesMax;

    /// <summary>Prepares for EXEC. Returns null if the transaction may run, otherwise its <see cref="ImmediateReply"/>.</summary>
    /// <param name="tracker">Tracks the keys of a transaction that is executed as a read; may be null.</param>
    public byte[]? Prepare(User user, Tracker? tracker, MemoryCharge memory)
    {
        if (OnlyReads && tracker is not null)
            Track(tracker);
        if (IsAborted)
            return Aborted;
        if (_isCrossSlot)
            return CrossSlot;
        if (HasLostShardChannel)
            return ImmediateReply.Error(StatusErrors.TransactionMoved);
        if (CheckPermissions(user) is { } denial)
            return ImmediateReply.Error(denial.ToError(user.Name));
        if (Watched.IsViolated)
            return ImmediateReply.NullArray;
        if (view.Status.Shortage is { } shortage && (_flags & (shortage.RefusedFlags | CommandFlags.GrowsValue)) != 0)
            return ImmediateReply.Error(StatusErrors.For(shortage.Status));
        return AddContext(user, memory);
    }

    /// <summary>Gives the queued scripts, and the messages among them, the permissions and subscriber counts that hold at EXEC.</summary>
    /// <returns>The error if they make the transaction too large for the log or the memory; otherwise null.</returns>
    private byte[]? AddContext(User user, MemoryCharge memory)
    {
        var logsMessages = LogsMessages;
        _prepared = null;
        UnloggedCommands = LocalCommands;
        var namesUser = _needsCaller && !user.IsUnrestricted;
        if (!namesUser && (!HasScripts || (scripts.NeedsNoContext(user) && !logsMessages)))
            return null;

        var reader = new OperationReader();
        var prepared = new OperationWriter();
        var unlogged = new List<QueuedCommand>();
        var commands = _commands.Written;
        for (int index = 0, locals = 0; index < Count; index++)
        {
            if (locals < LocalCommands?.Count && LocalCommands[locals] is var local && local.Index == index)
            {
                locals++;
                if (logsMessages && PubSubCommands.IsPublish(local.Command))
                    scripts.WriteMessage(prepared, local.Arguments, isSharded: local.Command == CommandTable.ShardPublish);
                else
                    unlogged.Add(local);
            }
            else
            {
                Invariant.Holds(reader.TryRead(ref commands, out var command));
                if (command.Operation is ScriptOperation || (namesUser && command.Operation.NeedsCaller))
                    scripts.Write(prepared, command, user);
                else
                    prepared.Write(command.Operation, command.Arguments, command.ValueBytesMax, command.Database);
            }

            if (prepared.Length + Watched.Bytes > PreparedBytesMax)
                return TooLargeWithContext;

            // The buffer is copied when it grows, and again into the batch.
            if (!memory.TryHold(2L * prepared.GrownBytes))
                return ImmediateReply.Error(clientMemory.Error);
        }

        _prepared = prepared;
        UnloggedCommands = unlogged.Count > 0 ? unlogged : null;
        return null;
    }

    /// <summary>Checks the queued commands against the user's current permissions. Returns the first denial, or null.</summary>
    private Denial? CheckPermissions(User user)
    {
        var reader = new OperationReader();
        var commands = _commands.Written;
        while (!user.IsUnrestricted && reader.TryRead(ref commands, out var command))
        {
            if (user.Authorize(command.Operation, command.Arguments) is { } denial)
                return denial;
        }

        return LocalCommands?.Select(local => user.Authorize(local.Command, local.Arguments))
            .FirstOrDefault(static denial => denial is not null);
    }

    /// <summary>Registers the keys that the transaction reads for client-side caching.</summary>
    private void Track(Tracker tracker)
    {
        var reader = new OperationReader();
        var commands = _commands.Written;
        while (reader.TryRead(ref commands, out var command))
            tracker.Track(command.Operation, command.Arguments);
    }

    /// <summary>Encodes the transaction as one command.</summary>
    public void WriteTo(OperationWriter writer)
    {
        Transaction.Begin(writer, _prepared ?? _commands, Watched.Count);
        Watched.WriteTo(writer);
    }

    /// <summary>Executes a read-only transaction against the state; see <see cref="OnlyReads"/>.</summary>
    /// <returns>The work done, in the units that reads report; null if a slot is paused.</returns>
    public long? Read(KeyValueState state, ReplyWriter replies, in ReadEnvironment environment)
    {
        var writer = new OperationWriter();
        Transaction.Begin(writer, _commands, Watched.Count); // The environment names the user, so no command needs an envelope.
        Watched.WriteTo(writer);
        var written = writer.Written;
        Invariant.Holds(new OperationReader().TryRead(ref written, out var transaction));
        if (state.Shard?.Admit(transaction.Operation, transaction.Arguments, replies) is { } access and not SlotAccess.Served)
            return access == SlotAccess.Paused ? null : 0;
        using var readSet = ReadSet.Of(transaction.Operation, transaction.Arguments, state);
        return transaction.Operation.Read(transaction.Arguments, readSet, replies, environment);
    }

    /// <summary>Pins a transaction for which <see cref="Read"/> has just checked the slot and the watched keys.</summary>
    public PinnedTransaction Pin(KeyValueState state, long now, LoadedValues? values)
    {
        Invariant.Holds(CanBePinned);
        return new(_commands.Written.ToArray(), state, now, values);
    }

    /// <summary>True if the slot of a queued SPUBLISH or SSUBSCRIBE has left. The log checks only the slots of keys.</summary>
    private bool HasLostShardChannel => _slot is { } slot && view.State.Shard?.Owns(slot) == false
        && LocalCommands?.Exists(static local => CommandRouter.RoutedArgumentsOf(local.Command).First > 0) == true;

    /// <summary>
    /// The most commands in a transaction that list or search the server's clients or statistics. Each takes about a millisecond of a pool
    /// thread, without a permit.
    /// </summary>
    private long ExpensiveCommandsMax =>
        Math.Max(InlineCommandsMax, limits.Current.TimeScale * (long)LargeCommandLimits.OrdinaryTime.TotalMilliseconds);

    /// <summary>The maximum size of a transaction, which is at most that of one request.</summary>
    private long BytesMax => Math.Min(limits.Current.RespLimits.RequestBytesMax, limits.Current.TransactionBytesMax);

    /// <summary>The size to which envelopes may grow a transaction: above the limit for queued bytes, within that of one command.</summary>
    private long PreparedBytesMax => Math.Min(Math.Max(BytesMax, Limits.TransactionWorkBytesMax) * 3 / 2, Limits.UploadedValueBytesMax);

    private byte[] TooLargeWithContext => ImmediateReply.Error(
        $"ERR the transaction exceeds {PreparedBytesMax} bytes with the permissions of its scripts; queue fewer scripts");
}

/// <summary>A connection or server command that is queued in a transaction.</summary>
/// <param name="Index">The command's index in the transaction.</param>
internal sealed record QueuedCommand(int Index, LocalCommand Command, OwnedRequest Request)
{
    /// <summary>Not public, because the record's <c>ToString</c> cannot box it.</summary>
    internal RequestArguments Arguments => Request.Arguments;
}
