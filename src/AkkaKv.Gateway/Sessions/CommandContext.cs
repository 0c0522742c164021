using AkkaKv.Core;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Transactions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// What a running command works with: the server, its client, its reply and its time slice. Command handlers receive it. Used by the thread
/// that owns the <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class CommandContext : IDisposable
{
    /// <summary>The number of commands in a time slice, about 100 microseconds of work. The client then yields to the others.</summary>
    private const int CommandsPerTimeSlice = 512;

    /// <summary>The units of read work that count as one more command, about a microsecond.</summary>
    private const int WorkPerCommand = 4096;

    /// <summary>Delivering a message to this many receivers costs as much as one command.</summary>
    private const int ReceiversPerCommand = 4;

    private readonly ILoopResources _loop;
    private ReplyWriter? _replies;
    private int _replyStart;
    private int _commandsLeft;
    private bool _isLocalReplyTooLarge;
    private LogIndex? _waitIndex;

    public CommandContext(GatewayContext gateway, ClientState client, ILoopResources loop)
    {
        Gateway = gateway;
        View = gateway.View;
        Settings = gateway.Settings;
        Client = client;
        Reservation = new MemoryReservation(Settings, gateway.ClientMemory, client, Timer);
        _loop = loop;
    }

    /// <summary>The server's services, for the static handlers of <see cref="LocalCommand"/>s.</summary>
    public GatewayContext Gateway { get; }

    public IReplicaView View { get; }

    /// <inheritdoc cref="GatewayContext.Settings"/>
    public GatewaySettings Settings { get; }

    public ClientState Client { get; }

    /// <inheritdoc cref="ILoopResources.Now"/>
    public long Now => _loop.Now;

    /// <summary>The unsent replies. The writer exists from <see cref="BeginTimeSlice"/> until <see cref="ReleaseReplies"/>.</summary>
    public ReplyWriter Replies => _replies!;

    /// <summary>The memory of <see cref="Replies"/>; 0 without a writer.</summary>
    public long ReplyMemoryBytes => _replies?.MemoryBytes ?? 0;

    public MemoryReservation Reservation { get; }

    public PublisherOrder Publisher =>
        field ??= new(Settings, Gateway.Publications, Gateway.Receipts, Gateway.ScriptMessages, Client, Timer);

    /// <summary>The first chunk of the current command's reply.</summary>
    public ReadOnlySpan<byte> Reply => Replies.From(_replyStart).Span;

    /// <summary>The length of the current command's reply.</summary>
    public int ReplyBytes => Replies.Length - _replyStart;

    /// <summary>True if the current reply already exceeds the size limit, so the rest need not be written.</summary>
    public bool IsReplyTooLarge => ReplyBytes > Settings.ReplyBytesMax;

    public bool IsTimeSliceOver => _commandsLeft <= 0;

    public WaitTimer Timer { get; } = new();

    /// <summary>The applied index of this server when the current command arrived.</summary>
    public LogIndex WaitIndex => _waitIndex ?? View.State.AppliedIndex;

    public TransactionQueue GetOrCreateTransaction() => Client.Transaction ??= Gateway.CreateTransaction();

    /// <summary>Renews the time slice, and borrows a reply writer if there is none. Runs on the loop's thread.</summary>
    public void BeginTimeSlice()
    {
        _commandsLeft = CommandsPerTimeSlice;
        if (_replies is not null)
            return;
        _replies = _loop.Replies.Take();
        _replies.IsResp3 = Client.IsResp3;
    }

    /// <summary>Returns the reply writer to the loop, if it is empty. Runs on the loop's thread.</summary>
    public void ReleaseReplies()
    {
        if (_replies is not { Length: 0 })
            return;
        _loop.Replies.Return(_replies);
        _replies = null;
    }

    /// <summary>Continues with an empty writer, after the connection has taken the unsent replies. Runs on the loop's thread.</summary>
    public void ReplaceReplies(ReplyWriter empty)
    {
        Invariant.Holds(empty.Length == 0);
        _replies = empty;
        _replies.IsResp3 = Client.IsResp3;
    }

    /// <summary>Marks the start of the current command's reply.</summary>
    public void BeginReply()
    {
        _replyStart = Replies.Length;
        _isLocalReplyTooLarge = false;
    }

    /// <summary>
    /// Charges the reply of a local command so far, which cannot wait for memory because it cannot be repeated. Once the result is false,
    /// the command may stop, and an error replaces its reply.
    /// </summary>
    public bool TryHoldLocalReply()
    {
        _isLocalReplyTooLarge |= ReplyBytes > Settings.LocalReplyBytesMax
            || (ReplyBytes > ClientMemory.ShortBytesMax && !Client.Memory.TryHold(ReplyMemoryBytes));
        return !_isLocalReplyTooLarge;
    }

    /// <summary>Removes what the current command has written.</summary>
    public void DiscardReply() => Replies.Truncate(_replyStart);

    /// <summary>Like <see cref="DiscardReply"/>, and frees the reply's buffer, because the client is about to wait.</summary>
    public void AbandonReply()
    {
        DiscardReply();
        if (Replies.Length == 0)
            Replies.Clear();
    }

    /// <summary>Replies with the error, or with OK if it is null.</summary>
    public void ReplyOkOrError(string? error)
    {
        if (error is null)
            Replies.Ok();
        else
            Replies.Error(error);
    }

    /// <summary>Returns <see cref="WaitIndex"/>, and keeps that value until the command ends.</summary>
    public LogIndex KeepWaitIndex() => _waitIndex ??= View.State.AppliedIndex;

    /// <summary>Ends the waits of a command that has its reply or has joined the write batch.</summary>
    public void EndCommand()
    {
        _waitIndex = null;
        Timer.StopAll();
    }

    /// <summary>Charges one command to the time slice.</summary>
    public void CountCommand() => _commandsLeft--;

    /// <summary>Charges read work to the time slice, so that expensive commands with short replies also yield.</summary>
    public void CountWork(long work) => _commandsLeft -= (int)Math.Min(work / WorkPerCommand, CommandsPerTimeSlice);

    /// <summary>Charges the receivers of a published message to the time slice, and returns their number.</summary>
    public int CountReceivers(int receivers)
    {
        _commandsLeft -= Math.Min(receivers / ReceiversPerCommand, CommandsPerTimeSlice);
        return receivers;
    }

    public void Dispose() => _replies?.Dispose();
}
