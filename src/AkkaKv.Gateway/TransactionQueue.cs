using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Tracking;
using AkkaKv.Gateway.Transactions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>
/// The keys that a client watches and, after MULTI, the commands that it has queued: what one EXEC will carry out. Other sessions read its
/// figures for CLIENT LIST.
/// </summary>
internal sealed class TransactionQueue(GatewayContext gateway)
{
    /// <summary>
    /// Commands about the connection or the server in one transaction. They run one after another while the replies are written, and others
    /// wait for their turn.
    /// </summary>
    private const int LocalCommandsMax = 512;

    /// <summary>The size to which envelopes may grow a transaction: above the limit for queued bytes, below that of a log entry.</summary>
    public const int PreparedBytesMax = Limits.TransactionWorkBytesMax + (Limits.TransactionWorkBytesMax / 2);

    private readonly OperationWriter _commands = new();
    private long _localBytes;
    private bool _hasScripts;

    /// <summary>The commands with their scripts in envelopes, see <see cref="TryPrepare"/>; null if no script needs one.</summary>
    private OperationWriter? _prepared;

    /// <summary>The database that the next command will find chosen.</summary>
    private int _database;

    /// <summary>MULTI was said.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>A command was refused, so EXEC will be.</summary>
    public bool IsRefused { get; private set; }

    /// <summary>Nothing is queued that changes the data or is answered here: the map as of one moment has all answers.</summary>
    public bool OnlyReads { get; private set; } = true;

    /// <summary>See <see cref="Pause.IsWrite"/>.</summary>
    public bool Writes { get; private set; }

    /// <summary>A command is queued that may be refused for want of room.</summary>
    public bool NeedsMemory { get; private set; }

    /// <summary>Commands about the connection or the server; null when there are none.</summary>
    public List<QueuedCommand>? LocalCommands { get; private set; }

    public int Count => _commands.Count + (LocalCommands?.Count ?? 0);

    public WatchList Watched { get; } = new(gateway.View, gateway.AbsentKeys);

    /// <summary>Bytes that are held for the client.</summary>
    public long Bytes => (_prepared ?? _commands).Length + _localBytes + Watched.Bytes;

    /// <param name="database">The one that is chosen now.</param>
    public void Open(int database)
    {
        IsOpen = true;
        _database = database;
    }

    public void Refuse() => IsRefused = true;

    /// <summary>Bytes that have to move before there is room for so many more.</summary>
    public int MovedFor(int bytes) => _commands.Free < bytes ? _commands.Length : 0;

    /// <summary>Makes room for the command that comes next.</summary>
    public Span<byte> Reserve(int bytes) => _commands.Reserve(bytes);

    /// <summary>Why a command of so many bytes cannot be a part of it, or null; others may follow all the same.</summary>
    public string? Objection(Declaration command, RequestArguments arguments, int requestBytes)
    {
        if (Bytes + requestBytes > BytesMax)
            return $"ERR a transaction cannot have more than {BytesMax} bytes";
        if (Count == Limits.CommandsPerRequestMax)
            return $"ERR a transaction cannot have more than {Limits.CommandsPerRequestMax} commands";
        if (command is Operation operation)
            return operation.Misfit(arguments, gateway.Settings.KeyBytesMax, gateway.Settings.ValueBytesMax);
        return LocalCommands?.Count == LocalCommandsMax
            ? $"ERR a transaction cannot have more than {LocalCommandsMax} commands that are not about data"
            : null;
    }

    /// <summary>Adds a command to which there is no <see cref="Objection"/>.</summary>
    /// <param name="command">What it is.</param>
    /// <param name="arguments">What the client sent; copied.</param>
    /// <param name="requestBytes">How long that is.</param>
    public void Add(Declaration command, RequestArguments arguments, int requestBytes)
    {
        if (command is Operation operation)
        {
            _commands.Write(operation, arguments, gateway.Settings.ValueBytesMax, _database);
            _hasScripts |= operation is ScriptOperation;
            OnlyReads &= operation.OnlyReads(arguments);
            Writes |= Pause.IsWrite(operation, arguments);
            NeedsMemory |= operation.Is(CommandFlags.DenyOutOfMemory | CommandFlags.Grows);
            return;
        }

        LocalCommands ??= [];
        if (command == CommandTable.Select && DatabaseIndex.Check(arguments, 1) is null)
            _database = int.Parse(arguments[1], CultureInfo.InvariantCulture);
        LocalCommands.Add(new QueuedCommand(Count, (LocalCommand)command, arguments));
        _localBytes += requestBytes;
        OnlyReads = false;
        Writes |= Pause.IsWrite(command, arguments);
    }

    /// <summary>Returns true if watching a key of this length stays within the limit of a transaction.</summary>
    public bool MayWatch(int keyBytes) => Bytes + keyBytes + WatchList.OverheadBytes <= BytesMax;

    /// <summary>Gives the queued scripts the permissions and subscriber counts that hold at EXEC.</summary>
    /// <returns>False if they make the transaction too large for the log.</returns>
    public bool TryPrepare(User user)
    {
        _prepared = null;
        if (!_hasScripts || gateway.Scripts.NeedsNoContext(user))
            return true;

        var (reader, prepared) = (new OperationReader(), new OperationWriter());
        var commands = _commands.Written;
        while (reader.TryRead(ref commands, out var command))
        {
            if (command.Operation is ScriptOperation)
                gateway.Scripts.Write(prepared, command, user);
            else
                prepared.Write(command.Operation, command.Arguments, command.ValueBytesMax, command.Database);
            if (prepared.Length + Watched.Bytes > PreparedBytesMax)
                return false;
        }

        _prepared = prepared;
        return true;
    }

    /// <summary>Why a user may not do it, or not any more; null when he may.</summary>
    public Denial? Refusal(User user)
    {
        var reader = new OperationReader();
        var commands = _commands.Written;
        while (!user.MayDoAll && reader.TryRead(ref commands, out var command))
        {
            if (user.Refusal(command.Operation, command.Arguments) is { } denial)
                return denial;
        }

        return LocalCommands?.Select(local => user.Refusal(local.Command, local.Arguments))
            .FirstOrDefault(static denial => denial is not null);
    }

    /// <summary>Says what it will read.</summary>
    public void Remember(TrackedKeys keys, Tracker tracker)
    {
        var reader = new OperationReader();
        var commands = _commands.Written;
        while (reader.TryRead(ref commands, out var command))
            keys.Remember(tracker, command.Operation, command.Arguments);
    }

    /// <summary>Writes all of it as one operation.</summary>
    public void WriteTo(OperationWriter writer)
    {
        Transaction.Begin(writer, _prepared ?? _commands, Watched.Count);
        Watched.WriteTo(writer);
    }

    /// <summary>Answers it from the map, see <see cref="OnlyReads"/>.</summary>
    /// <returns>What it looked at.</returns>
    public long Read(KeyValueState state, ReplyWriter replies, in Circumstances circumstances)
    {
        var writer = new OperationWriter();
        WriteTo(writer);
        var written = writer.Written;
        Invariant.Holds(new OperationReader().TryRead(ref written, out var transaction));
        using var findings = Findings.Of(transaction.Operation, transaction.Arguments, state);
        return transaction.Operation.Read(transaction.Arguments, findings, replies, circumstances);
    }

    /// <summary>One transaction may be as long as one command.</summary>
    private long BytesMax => Math.Min(gateway.Settings.RespLimits.RequestBytesMax, Limits.TransactionWorkBytesMax);
}

/// <summary>A command about the connection or the server that waits for EXEC.</summary>
internal sealed class QueuedCommand
{
    private readonly byte[] _data;
    private readonly ArgumentRange[] _ranges;

    /// <param name="place">Its place among the commands of the transaction.</param>
    /// <param name="command">What it is.</param>
    /// <param name="arguments">What the client sent; copied.</param>
    public QueuedCommand(int place, LocalCommand command, RequestArguments arguments)
    {
        Place = place;
        Command = command;
        _ranges = new ArgumentRange[arguments.Count];
        var length = 0;
        for (var i = 0; i < arguments.Count; i++)
        {
            _ranges[i] = new ArgumentRange(length, arguments[i].Length);
            length += arguments[i].Length;
        }

        _data = new byte[length];
        for (var i = 0; i < arguments.Count; i++)
            arguments[i].CopyTo(_data.AsSpan(_ranges[i].Start));
    }

    public int Place { get; }

    public LocalCommand Command { get; }

    public RequestArguments Arguments => new(_data, _ranges);
}
