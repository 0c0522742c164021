using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>A command of a run was answered with an error.</summary>
/// <param name="place">Its place in the run.</param>
/// <param name="error">As it is on the wire.</param>
/// <param name="isRefused">It was not even tried.</param>
internal delegate void CommandFailed(int place, ReadOnlySpan<byte> error, bool isRefused);

/// <summary>
/// Write commands that follow each other in one connection's input, encoded into one submission. A command that turned out to be wrong, or
/// is answered already, keeps its place in the row of replies and is never submitted.
/// </summary>
/// <param name="gateway">Provides the limits and encodes scripts.</param>
/// <param name="failed">Is told of every error among the replies.</param>
/// <param name="read">Is told of every read among them whether it found anything.</param>
internal sealed class WriteRun(GatewayContext gateway, CommandFailed failed, Action<bool> read)
{
    /// <summary>A run of at least so many commands ends before it would become a long request, which is throttled (rule R18).</summary>
    private const int SharingCommandsMin = 8;

    private readonly OperationWriter _commands = new();

    /// <summary>The commands that are answered otherwise than by their reply, in their order. Most runs have none.</summary>
    private readonly List<Exception> _exceptions = [];
    private int _length;

    /// <summary>What was submitted, or of that what is to be submitted anew.</summary>
    private ReadOnlyMemory<byte> _submitted;
    private int _submittedCount;

    /// <summary>Commands of the run that have their replies already.</summary>
    private int _answered;
    private int _rest;

    /// <summary>Bytes of input that were received while the run was open.</summary>
    private int _gatheredBytes;

    public bool IsEmpty => _length == 0;

    /// <summary>What was submitted last, for <see cref="OperationReader"/>.</summary>
    public ReadOnlyMemory<byte> Submitted => _submitted;

    /// <summary>Commands to submit; those that are wrong do not count.</summary>
    public int Count => HasRest ? _rest : _commands.Count;

    /// <summary>
    /// Some commands asked for too much at once and are still to be executed: submit them, before others join, when the client has taken
    /// the replies of those before them.
    /// </summary>
    public bool HasRest => _rest > 0;

    /// <summary>
    /// True when a request of so many bytes should wait for the next submission. One alone always fits. What follows a transaction that has
    /// commands about the connection waits for them.
    /// </summary>
    public bool IsFull(int requestBytes) =>
        _length > 0 && (_length >= Limits.CommandsPerRequestMax || _commands.Length + requestBytes > BytesMax
            || (_exceptions.Count > 0 && _exceptions[^1].Transaction is not null));

    /// <summary>The size of the encoded commands.</summary>
    public int Bytes => _commands.Length;

    /// <summary>True while the run has writes and may take in more input before it is submitted.</summary>
    public bool MayGather => _commands.Count > 0 && _gatheredBytes < Limits.EntryBytesTarget;

    private int BytesMax => _commands.Count >= SharingCommandsMin && _commands.Length <= Limits.ShortRequestBytesMax
        ? Limits.ShortRequestBytesMax - RequestCodec.HeaderBytes
        : Limits.EntryBytesTarget;

    /// <summary>Counts input that was received for this run, see <see cref="MayGather"/>.</summary>
    public void CountGathered(int bytes) => _gatheredBytes += bytes;

    /// <summary>See <see cref="OperationWriter.Frame"/>; to be asked before <see cref="Take"/>.</summary>
    public Memory<byte> Frame => _commands.Count > 0 ? _commands.Frame : default;

    /// <summary>Makes room for a long request, which comes next and alone.</summary>
    public Span<byte> Reserve(int bytes) => _commands.Reserve(bytes);

    /// <summary>Gives up that room, unless something was written to it.</summary>
    public void Unreserve()
    {
        if (_commands.Count == 0)
            _commands.Reset();
    }

    /// <summary>Adds a command, or what is wrong with it.</summary>
    /// <param name="level">The committed feature level: syntax of a later one must not enter the log.</param>
    /// <param name="refusal">Why commands that need memory are refused at this time; null when they are not.</param>
    /// <param name="database">Where it is done.</param>
    /// <param name="isMuted">Its answer is not sent: the client asked for silence.</param>
    /// <param name="user">The client's user, whose permissions limit a script.</param>
    public void Add(Operation operation, RequestArguments arguments, int level, string? refusal, int database, bool isMuted, User user)
    {
        var settings = gateway.Settings;
        var error = operation.Objection(arguments, settings.KeyBytesMax, settings.ValueBytesMax, level);
        if (operation.Is(CommandFlags.DenyOutOfMemory))
            error ??= refusal;
        if (error is not null)
        {
            Answer(ReadyReply.Error(error), isMuted);
            return;
        }

        var valueBytesMax = refusal is null ? settings.ValueBytesMax : 0; // A script may still delete.
        if (operation is ScriptOperation)
            gateway.Scripts.Write(_commands, new OperationFrame(operation, arguments, valueBytesMax, database), user);
        else
            _commands.Write(operation, arguments, valueBytesMax, database);
        var isRead = operation.Is(CommandFlags.ReadOnly) && operation is not ScriptOperation;
        if (isMuted || isRead)
            _exceptions.Add(new Exception(_length, null, null, isMuted, isRead));
        _length++;
    }

    /// <summary>Adds a transaction.</summary>
    /// <param name="replies">Writes its reply, if it has to be put together.</param>
    public void Add(TransactionQueue transaction, TransactionReply? replies, bool isMuted)
    {
        transaction.WriteTo(_commands);
        if (replies is not null || isMuted)
            _exceptions.Add(new Exception(_length, null, replies, isMuted));
        _length++;
    }

    /// <summary>Adds a reply to what need not be submitted.</summary>
    /// <param name="reply">See <see cref="ReadyReply"/>.</param>
    public void Answer(byte[] reply, bool isMuted) => _exceptions.Add(new Exception(_length++, reply, null, isMuted));

    /// <summary>The encoded commands, in memory of their own.</summary>
    public ReadOnlyMemory<byte> Take()
    {
        _submittedCount = Count;
        _gatheredBytes = 0;
        if (!HasRest)
            _submitted = _commands.Take();
        return _submitted;
    }

    /// <summary>
    /// Writes the replies in the order of the commands, and starts anew; or, when there are fewer replies than commands, those that are
    /// due, and then <see cref="HasRest"/>.
    /// </summary>
    /// <param name="replies">Those of the commands that were executed.</param>
    public void WriteReplies(ReplyWriter writer, ReplyStatus status, ReadOnlySpan<byte> replies)
    {
        var (place, exceptions, executed) = (0, 0, 0);
        for (; place < _length; place++)
        {
            var isException = exceptions < _exceptions.Count && _exceptions[exceptions].Place == place;
            var exception = isException ? _exceptions[exceptions] : default;
            var isSubmitted = exception.Ready is null;
            if (isSubmitted && status == ReplyStatus.Committed && (replies.IsEmpty || replies.SequenceEqual(ScriptOnAnyKeys.Mark)))
                break;

            var mark = writer.Length;
            if (!isSubmitted)
                ReadyReply.Write(exception.Ready, writer);
            else if (status != ReplyStatus.Committed)
                writer.Error(ReplyTable.Refusal(status));
            else if (exception.Transaction is { } transaction)
                transaction.Write(ref replies, writer);
            else
                ReplyTranscoder.Copy(ref replies, writer);

            var reply = writer.From(mark).Span;
            if (!reply.IsEmpty && reply[0] == (byte)'-')
                failed(_answered + place, reply, !isSubmitted);
            else if (exception.IsRead)
                read(!reply.StartsWith("$-1"u8) && !reply.StartsWith("_"u8) && !reply.StartsWith(":0\r"u8));
            if (isSubmitted)
                executed++;
            if (exception.IsMuted)
                writer.Truncate(mark);
            if (isException)
                exceptions++;
        }

        Forget(place, exceptions);
        _rest = IsEmpty ? 0 : _submittedCount - executed;
        _submitted = IsEmpty ? default : new OperationReader().RestOf(_submitted, executed, replies, gateway.WideScripts);
    }

    private void Forget(int commands, int exceptions)
    {
        _length -= commands;
        _answered = IsEmpty ? 0 : _answered + commands;
        _exceptions.RemoveRange(0, exceptions);
        for (var i = 0; i < _exceptions.Count; i++)
            _exceptions[i] = _exceptions[i] with { Place = _exceptions[i].Place - commands };
    }

    /// <param name="Place">Which command it is about.</param>
    /// <param name="Ready">The reply to what was not submitted.</param>
    /// <param name="Transaction">Writes the reply to what was.</param>
    /// <param name="IsMuted">The reply is not sent.</param>
    /// <param name="IsRead">It writes nothing, and counts as a search.</param>
    private readonly record struct Exception(
        int Place, byte[]? Ready, TransactionReply? Transaction, bool IsMuted, bool IsRead = false);
}
