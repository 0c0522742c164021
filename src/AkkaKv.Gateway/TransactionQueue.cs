using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Tracking;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>
/// The keys that a client watches and, after MULTI, the commands that it has queued: what one EXEC will carry out. Other sessions read its
/// figures for CLIENT LIST.
/// </summary>
internal sealed class TransactionQueue(GatewaySettings settings)
{
    /// <summary>
    /// Commands about the connection or the server in one transaction. They run one after another while the replies are written, and others
    /// wait for their turn.
    /// </summary>
    private const int LocalCommandsMax = 512;

    /// <summary>What a watched key takes beside its bytes.</summary>
    private const int WatchBytes = 64;

    private readonly OperationWriter _commands = new();
    private readonly List<Watched> _watched = [];
    private long _watchedBytes;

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

    public int WatchedCount => _watched.Count;

    /// <summary>Bytes that are held for the client.</summary>
    public long Bytes => _commands.Length + _watchedBytes;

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
            return operation.Misfit(arguments, settings.KeyBytesMax, settings.ValueBytesMax);
        return LocalCommands?.Count == LocalCommandsMax
            ? $"ERR a transaction cannot have more than {LocalCommandsMax} commands that are not about data"
            : null;
    }

    /// <summary>Adds a command to which there is no <see cref="Objection"/>.</summary>
    /// <param name="command">What it is.</param>
    /// <param name="arguments">What the client sent; copied.</param>
    /// <param name="requestBytes">How long that is.</param>
    /// <param name="user">Whose rights a script has; null for all.</param>
    public void Add(Declaration command, RequestArguments arguments, int requestBytes, string? user)
    {
        if (command is Operation operation)
        {
            if (operation is ScriptOperation && user is not null)
                ScriptOnAnyKeys.Write(_commands, operation, arguments, settings.ValueBytesMax, _database, user);
            else
                _commands.Write(operation, arguments, settings.ValueBytesMax, _database);
            OnlyReads &= operation.OnlyReads(arguments);
            Writes |= Pause.IsWrite(operation, arguments);
            NeedsMemory |= operation.Is(CommandFlags.DenyOutOfMemory | CommandFlags.Grows);
            return;
        }

        LocalCommands ??= [];
        if (command == CommandTable.Select && DatabaseIndex.Check(arguments, 1) is null)
            _database = int.Parse(arguments[1], CultureInfo.InvariantCulture);
        LocalCommands.Add(new QueuedCommand(Count, (LocalCommand)command, arguments));
        _watchedBytes += requestBytes;
        OnlyReads = false;
        Writes |= Pause.IsWrite(command, arguments);
    }

    /// <summary>Notes a key as it is now.</summary>
    /// <param name="key">The key; copied.</param>
    /// <param name="version">That of its item, or <see cref="Transaction.Absent"/>.</param>
    /// <param name="database">Where the key is.</param>
    /// <param name="lastWrite">What <see cref="KeyValueState.LastWriteTo"/> said before the version was looked up.</param>
    /// <returns>False when that would be too many.</returns>
    public bool Watch(ReadOnlySpan<byte> key, long version, int database, LogIndex lastWrite)
    {
        if (Bytes + key.Length + WatchBytes > BytesMax)
            return false;

        _watched.Add(new Watched(key.ToArray(), version, database, lastWrite));
        _watchedBytes += key.Length + WatchBytes;
        return true;
    }

    /// <summary>Forgets the keys that were watched behind the first so many.</summary>
    public void Unwatch(int count = 0)
    {
        for (var i = count; i < _watched.Count; i++)
            _watchedBytes -= _watched[i].Key.Length + WatchBytes;
        _watched.RemoveRange(count, _watched.Count - count);
    }

    /// <summary>
    /// True if a key that was absent may have been there since. It has no version by which the log could tell: it may be absent once more,
    /// and what the client saw of it meanwhile is gone.
    /// </summary>
    public bool IsTouched(KeyValueState state)
    {
        foreach (var watched in _watched)
        {
            if (watched.Version == Transaction.Absent && state.LastWriteTo(watched.Key) != watched.LastWrite)
                return true;
        }

        return false;
    }

    /// <summary>Why a user may not do it, or not any more; null when he may.</summary>
    public Denial? Refusal(User user)
    {
        var reader = new OperationReader();
        var commands = _commands.Written;
        while (!user.MayDoAll && reader.TryRead(ref commands, out var command))
        {
            if (command.Operation is ScriptOnAnyKeys)
                command = ScriptOnAnyKeys.ScriptIn(command.Arguments);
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
        Transaction.Begin(writer, _commands, _watched.Count);
        foreach (var watched in _watched)
            Transaction.Watch(writer, watched.Key, watched.Version, watched.Database);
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
    private long BytesMax => Math.Min(settings.RespLimits.RequestBytesMax, Limits.TransactionWorkBytesMax);

    private readonly record struct Watched(byte[] Key, long Version, int Database, LogIndex LastWrite);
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
