using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Scripting;
using AkkaKv.Gateway.Transactions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Pipelining;

/// <summary>Reports that a command of a write batch got an error reply.</summary>
/// <param name="index">The command's index in the batch.</param>
/// <param name="error">The RESP-encoded error.</param>
/// <param name="isRejected">True if the command was rejected without being submitted.</param>
internal delegate void CommandFailed(int index, ReadOnlySpan<byte> error, bool isRejected);

/// <summary>
/// Consecutive write commands of one connection, encoded into one submission. A command that is invalid or already has its reply is not
/// submitted, but keeps its position among the replies.
/// </summary>
/// <param name="onFailed">Called for every error reply.</param>
/// <param name="onRead">Called for every read in the batch, with whether it found its key.</param>
internal sealed class WriteBatch(
    IReplicaView view, RequestLimits limits, ClientMemory clientMemory, ScriptEncoder scripts, CommandFailed onFailed, Action<bool> onRead)
{
    /// <summary>
    /// A batch of at least this many commands ends before it would become a long request, which has low priority (rule R18).
    /// </summary>
    private const int SplitCommandsMin = 8;

    /// <summary>The size of a <see cref="SpecialReply"/>.</summary>
    private const int SpecialBytes = 32;

    /// <summary>The most special replies whose space an empty batch retains, so that a mixed pipeline does not allocate.</summary>
    private const int RetainedSpecialsMax = 1024;

    private readonly OperationWriter _commands = new();

    /// <summary>The commands whose replies are not simply copied from the results, in order. Most batches have none.</summary>
    private readonly List<SpecialReply> _specials = [];
    private int _length;

    /// <summary>The submitted commands, or the remainder that must be resubmitted.</summary>
    private ReadOnlyMemory<byte> _submitted;
    /// <summary>The buffer of the first submission of these commands. A remainder may be a part of it.</summary>
    private ReadOnlyMemory<byte> _buffer;

    private int _submittedCount;

    /// <summary>The number of commands in the batch whose replies have been written.</summary>
    private int _replied;
    private int _deferred;

    /// <summary>The bytes of input that were received while the batch was open.</summary>
    private int _gatheredBytes;

    public bool IsEmpty => _length == 0;

    /// <summary>The most recent submission, for <see cref="OperationReader"/>.</summary>
    public ReadOnlyMemory<byte> Submitted => _submitted;

    /// <summary>The number of commands to submit, which excludes rejected ones.</summary>
    public int Count => HasDeferred ? _deferred : _commands.Count;

    /// <summary>
    /// True if the replica deferred some commands, because the batch exceeded its budget or reached a paused slot. They are resubmitted
    /// once the client has read the earlier replies, and before any new command joins.
    /// </summary>
    public bool HasDeferred => _deferred > 0;

    /// <summary>
    /// Returns true if a request of this size must wait for the next submission. A single request always fits. A transaction with local
    /// commands ends the batch, because they may affect what follows.
    /// </summary>
    public bool IsFull(int requestBytes) =>
        _length > 0 && (_length >= Limits.CommandsPerRequestMax || _commands.Length + requestBytes > BytesMax
            || (_specials.Count > 0 && _specials[^1].Transaction is not null));

    /// <summary>The size of the encoded commands.</summary>
    public int Bytes => _commands.Length;

    /// <summary>The memory of the commands that are collected or submitted. A special reply may have an error text.</summary>
    public long MemoryBytes => _commands.GrownBytes + SubmittedBytes + (_specials.Count * 2L * SpecialBytes);

    /// <summary>The memory of the submitted commands' array, which may be much longer than they are.</summary>
    public int SubmittedBytes { get; private set; }

    /// <summary>The memory that the batch retains for the next one.</summary>
    public long RetainedBytes => (long)_specials.Capacity * SpecialBytes;

    /// <summary>True while the batch has writes and may take in more input before it is submitted.</summary>
    public bool MayGather => _commands.Count > 0 && _gatheredBytes < Limits.EntryBytesTarget;

    private int BytesMax => _commands.Count >= SplitCommandsMin && _commands.Length <= Limits.ShortRequestBytesMax
        ? Limits.ShortRequestBytesMax - RequestCodec.HeaderBytes
        : Limits.EntryBytesTarget;

    /// <summary>Counts input that was received for this batch; see <see cref="MayGather"/>.</summary>
    public void CountGathered(int bytes) => _gatheredBytes += bytes;

    /// <summary>Reserves buffer space for a large request, which will be the only command of the batch.</summary>
    public Span<byte> Reserve(int bytes) => _commands.Reserve(bytes);

    /// <inheritdoc cref="OperationWriter.Adopt"/>
    public void Adopt(byte[] request) => _commands.Adopt(request);

    /// <summary>Releases the reserved space, unless a command was written to it.</summary>
    public void CancelReservation()
    {
        if (_commands.Count == 0)
            _commands.Reset();
    }

    /// <summary>Adds a command, or its error reply if it is invalid.</summary>
    /// <param name="features">The features of the committed level. Syntax of a later level must not enter the log.</param>
    /// <param name="shortage">Null if commands may add data.</param>
    /// <param name="database">The command's database.</param>
    /// <param name="isSuppressed">True if CLIENT REPLY suppresses the reply.</param>
    /// <param name="user">The client's user, whose permissions limit a script.</param>
    public void Add(
        Operation operation, RequestArguments arguments, Features features, Shortage? shortage, int database, bool isSuppressed, User user)
    {
        if (shortage is not null)
            operation = CachedScriptLoad.InPlaceOf(operation, features);
        var settings = limits.Current;
        var error = operation.Validate(arguments, settings.KeyBytesMax, settings.ValueBytesMax, features);
        if (shortage?.Refuses(operation) == true)
            error ??= StatusErrors.For(shortage.Status);
        if (error is not null)
        {
            AddReply(ImmediateReply.Error(error), isSuppressed);
            return;
        }

        if (operation is ScriptOperation)
        {
            // During a shortage a script may still delete.
            var valueBytesMax = shortage is null || LockReserve.FitsReserve(operation, arguments, view.State)
                ? settings.ValueBytesMax
                : LoggedValueLimit.During(shortage, features).Encoded;
            scripts.Write(_commands, new OperationFrame(operation, arguments, valueBytesMax, database), user);
            HasScripts = true;
        }
        else if (operation.NeedsCaller && !user.IsUnrestricted)
        {
            scripts.Write(_commands, new OperationFrame(operation, arguments, settings.ValueBytesMax, database), user);
        }
        else
        {
            _commands.Write(operation, arguments, settings.ValueBytesMax, database);
        }

        var isRead = operation.Is(CommandFlags.ReadOnly) && operation is not ScriptOperation;
        if (isSuppressed || isRead)
            _specials.Add(new SpecialReply(_length, null, null, isSuppressed, isRead));
        _length++;
    }

    /// <summary>True if the batch contains a transaction with <see cref="TransactionQueue.HasSlowReply"/>.</summary>
    public bool HasSlowTransaction { get; private set; }

    /// <summary>True if the batch contains a script, alone or in a transaction.</summary>
    public bool HasScripts { get; private set; }

    /// <summary>Adds a transaction.</summary>
    /// <param name="replies">Builds the reply if the transaction has local commands; otherwise null.</param>
    /// <param name="hidesRedirect">True to reply <see cref="StatusErrors.TransactionMoved"/> instead of MOVED.</param>
    public void Add(TransactionQueue transaction, TransactionReply? replies, bool isSuppressed, bool hidesRedirect)
    {
        transaction.WriteTo(_commands);
        HasSlowTransaction |= transaction.HasSlowReply;
        HasScripts |= transaction.HasScripts;
        if (replies is not null || isSuppressed || hidesRedirect)
            _specials.Add(new SpecialReply(_length, null, replies, isSuppressed, HidesRedirect: hidesRedirect));
        _length++;
    }

    /// <summary>Adds the reply of a command that is not submitted.</summary>
    /// <param name="reply">See <see cref="ImmediateReply"/>.</param>
    public void AddReply(byte[] reply, bool isSuppressed) => _specials.Add(new SpecialReply(_length++, reply, null, isSuppressed));

    /// <summary>Returns the encoded commands, which are valid until <see cref="ReleaseSubmitted"/>.</summary>
    public ReadOnlyMemory<byte> Take()
    {
        _submittedCount = Count;
        _gatheredBytes = 0;
        if (HasDeferred)
            return _submitted;
        SubmittedBytes = _commands.GrownBytes;
        _submitted = _buffer = _commands.TakePooled();
        return _submitted;
    }

    /// <summary>Gives up the buffer of the submitted commands, if all have their replies.</summary>
    /// <param name="mayBeInUse">True if the replica has not replied, and may still read the commands.</param>
    public void ReleaseSubmitted(bool mayBeInUse)
    {
        if (!IsEmpty)
            return;
        if (!mayBeInUse)
            PooledBuffer.Release(_buffer);
        _buffer = default;
        SubmittedBytes = 0;
    }

    /// <summary>
    /// Leaves the submitted commands to the replica, because the connection has ended. The chunks of an upload refer to the connection,
    /// and may outlast their request and its charge.
    /// </summary>
    public void ForgetSubmitted() => _submitted = _buffer = default;

    /// <summary>Keeps the whole submission for another attempt, because none of it was executed.</summary>
    public void DeferAll() => _deferred = _submittedCount;

    /// <summary>
    /// Writes the replies in command order, and empties the batch. If there are fewer replies than commands, the remaining commands stay in
    /// the batch and <see cref="HasDeferred"/> becomes true.
    /// </summary>
    /// <param name="replies">The replies of the executed commands.</param>
    /// <param name="replica">Explains a refusal, or null.</param>
    public void WriteReplies(ReplyWriter writer, ReplyStatus status, ReadOnlySpan<byte> replies, IReplicaView? replica = null)
    {
        var index = 0;
        var specials = 0;
        var executed = 0;
        for (; index < _length; index++)
        {
            var isSpecial = specials < _specials.Count && _specials[specials].Index == index;
            var special = isSpecial ? _specials[specials] : default;
            var isSubmitted = special.Immediate is null;
            if (isSubmitted && status == ReplyStatus.Committed && (replies.IsEmpty || replies.SequenceEqual(ScriptOnAnyKeys.Mark)))
                break;

            var mark = writer.Length;
            if (!isSubmitted)
                ImmediateReply.Write(special.Immediate, writer);
            else if (status != ReplyStatus.Committed)
                writer.Error(StatusErrors.For(status, replica));
            else if (special.Transaction is { } transaction)
                transaction.Write(ref replies, writer);
            else
                ReplyTranscoder.Copy(ref replies, writer);

            if (special.HidesRedirect && writer.From(mark).Span.StartsWith("-MOVED "u8))
            {
                writer.Truncate(mark);
                writer.Error(StatusErrors.TransactionMoved);
            }

            var reply = writer.From(mark).Span;
            if (!reply.IsEmpty && reply[0] == (byte)'-')
                onFailed(_replied + index, reply, !isSubmitted);
            else if (special.IsRead)
                onRead(!reply.StartsWith("$-1"u8) && !reply.StartsWith("_"u8) && !reply.StartsWith(":0\r"u8));
            if (isSubmitted)
                executed++;
            if (special.IsSuppressed)
                writer.Truncate(mark);
            if (isSpecial)
                specials++;
        }

        RemoveReplied(index, specials);
        _deferred = IsEmpty ? 0 : _submittedCount - executed;
        _submitted = IsEmpty ? default : new OperationReader().RemainderOf(_submitted, executed, replies, scripts.WideScripts);
    }

    private void RemoveReplied(int commands, int specials)
    {
        _length -= commands;
        HasSlowTransaction &= !IsEmpty;
        HasScripts &= !IsEmpty;
        _replied = IsEmpty ? 0 : _replied + commands;
        _specials.RemoveRange(0, specials);
        if (specials > 0 && IsEmpty && (_specials.Capacity > RetainedSpecialsMax || clientMemory.IsShort))
            _specials.Capacity = 0;
        for (var i = 0; i < _specials.Count; i++)
            _specials[i] = _specials[i] with { Index = _specials[i].Index - commands };
    }

    /// <summary>A command whose reply needs special handling.</summary>
    /// <param name="Index">The command's index in the batch.</param>
    /// <param name="Immediate">The reply, if the command was not submitted.</param>
    /// <param name="Transaction">Builds the reply of a transaction with local commands.</param>
    /// <param name="IsSuppressed">True if the reply is suppressed.</param>
    /// <param name="IsRead">True for a read, which counts as a keyspace hit or miss.</param>
    /// <param name="HidesRedirect">True for a transaction whose client must not get MOVED.</param>
    private readonly record struct SpecialReply(
        int Index, byte[]? Immediate, TransactionReply? Transaction, bool IsSuppressed, bool IsRead = false, bool HidesRedirect = false);
}
