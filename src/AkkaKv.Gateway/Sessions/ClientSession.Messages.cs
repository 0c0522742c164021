using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Tracking;

namespace AkkaKv.Gateway.Sessions;

/// <summary>Push messages: pub/sub, invalidations and MONITOR lines. Messages are sent between replies, never inside one.</summary>
internal sealed partial class ClientSession
{
    /// <summary>A larger message is sent from its shared buffer instead of being copied for each receiver.</summary>
    private const int CopiedBytesMax = 16 * 1024;

    /// <summary>Delivering a message to this many receivers costs as much as one command.</summary>
    private const int ReceiversPerCommand = 4;

    /// <summary>
    /// The maximum time that a command waits for earlier invalidations, in milliseconds. Other clients may keep the publisher busy.
    /// </summary>
    internal const int InvalidationWaitMax = 100;

    /// <summary>The <see cref="ChangeRelay.Mark"/> whose invalidations must precede the next reply; null once they do.</summary>
    private long? _invalidationMark;

    /// <summary>When the session stops waiting for invalidations; <see cref="Never"/> while it is not waiting.</summary>
    private long _invalidationDeadline = Never;

    /// <summary>The large message at the end of the output that is being sent, if any.</summary>
    private ClientMessage? _largeMessage;

    /// <summary>False if the client never expected messages, or its queue was closed.</summary>
    public bool AcceptsMessages => Client.Messages is { IsClosed: false };

    /// <summary>Prepares the client to receive messages, and returns its subscriptions.</summary>
    public Subscriptions ExpectMessages()
    {
        Client.ExpectMessages(Gateway.Channels);
        return Client.Subscriptions ??= new Subscriptions(this);
    }

    /// <summary>
    /// Queues a message for the client. As in Redis, a client that reads too slowly is disconnected, so that it knows that it missed
    /// messages. Callable from any thread.
    /// </summary>
    /// <param name="message">The message.</param>
    /// <param name="isMemoryShort">
    /// True if all clients together hold too much memory. A client with any message still queued is then disconnected.
    /// </param>
    public void EnqueueMessage(ClientMessage message, bool isMemoryShort)
    {
        switch (Client.Messages?.Add(message, isMemoryShort ? 0 : Gateway.Settings.MessageBytesMax))
        {
            case MessageQueue.AddResult.First:
                Post(Signals.Message);
                break;
            case MessageQueue.AddResult.Overflow:
                Gateway.Statistics.CountOutputDisconnection();
                Abort();
                break;
        }
    }

    /// <summary>Returns true if a change was made by a request of this session.</summary>
    public bool IsOrigin(IClientReplySink? sink) => sink == _call;

    /// <summary>The tracker that records the keys of the current read; null if they are not tracked.</summary>
    private Tracker? ActiveTracker => Client.Tracker is { TracksNextRead: true } tracker ? tracker : null;

    /// <summary>
    /// Returns false if the command must wait for the next batch: the reads of a batch's scripts and transactions are either all tracked or
    /// all untracked.
    /// </summary>
    private bool MatchesBatchTracking()
    {
        if (_batch.Count == 0)
            _call.Observer = ActiveTracker;
        return _call.Observer == ActiveTracker;
    }

    /// <summary>
    /// Records the current change mark. Called after input or write results arrive, because the client's next request may depend on any
    /// change so far.
    /// </summary>
    private void MarkChanges() => _invalidationMark = Gateway.TrackedKeys?.Mark;

    /// <summary>
    /// Delays a command until earlier invalidations are written. As in Redis, a tracking client receives the invalidation for a write
    /// before the reply to any request sent after that write was acknowledged. Returns null when the command may run.
    /// </summary>
    private SessionStep? WaitForInvalidations(CommandSpec command)
    {
        if (_invalidationMark is not { } mark || !_batch.IsEmpty || IsBlocked)
            return null;
        if (Client.Tracker is null && command != CommandTable.Tracking)
            return null;
        _invalidationDeadline = Math.Min(_invalidationDeadline, Loop.Now + InvalidationWaitMax);
        if (Loop.Now < _invalidationDeadline && !Gateway.TrackedKeys!.HasPublished(mark, this))
        {
            Volatile.Write(ref _recheckAt, _invalidationDeadline);
            return SessionStep.Wait;
        }

        (_invalidationMark, _invalidationDeadline) = (null, Never);
        WriteMessages();
        return _largeMessage is null ? null : SessionStep.Send;
    }

    /// <summary>Charges the receivers of a published message to the time slice, and returns their number.</summary>
    public int CountReceivers(int receivers)
    {
        _commandsLeft -= Math.Min(receivers / ReceiversPerCommand, CommandsPerTimeSlice);
        return receivers;
    }

    /// <summary>True if <c>keymiss</c> notifications are enabled.</summary>
    private bool NotifiesMisses => (Gateway.NotifiedEvents.Kinds & KeyEvents.Missed) != 0;

    /// <summary>Publishes <c>keymiss</c> notifications for the keys that the current command did not find.</summary>
    private void NotifyMisses()
    {
        if (_current is not Operation operation || !operation.Is(CommandFlags.ReadOnly))
            return;
        var arguments = CurrentArguments;
        var last = operation.Accepts(arguments.Count) ? operation.Keys.LastIn(arguments) : 0;
        for (var i = operation.Keys.FirstIn(arguments); i > 0 && i <= last; i += operation.Keys.Step)
        {
            if (Gateway.View.State.Peek(arguments[i], Client.Database) is null)
                Gateway.Notifier?.OnMissed(Client.Database, arguments[i]);
        }
    }

    /// <summary>Sends the queued messages. A busy session sends them when it has finished its current work.</summary>
    public void Deliver()
    {
        if (!ReferenceEquals(_users, Gateway.Users))
            DisconnectIfUnauthorized();
        if (_phase is SessionPhase.Receiving or SessionPhase.Blocked)
            Recheck();
    }

    /// <summary>Appends as many messages as one time slice may send. The reply buffer must end with a complete reply.</summary>
    private void WriteMessages()
    {
        if (Client.Messages is not { } messages)
            return;

        while (Replies.Length < OutputBytesMax && messages.Take() is { } message)
        {
            message.WriteTypeByte(Replies);
            if (message.Bytes > CopiedBytesMax)
            {
                _largeMessage = message;
                Replies.RawBorrowed(message.Body);
                break;
            }

            Replies.Raw(message.Body.Span);
            Gateway.Channels.Release(message);
        }

        if (messages.Count > 0)
            _loop.Deliveries.Add(this);
    }

    private void ReleaseLargeMessage()
    {
        if (_largeMessage is not null)
            Gateway.Channels.Release(_largeMessage);
        _largeMessage = null;
    }

    private void ReleaseMessaging()
    {
        if (Client.Tracker is { } tracker)
            Gateway.TrackedKeys!.End(tracker);
        Gateway.Monitors.Remove(this);
        Client.Messages?.Close();
        ReleaseLargeMessage();
        if (Client.Subscriptions is not { Total: > 0 } subscriptions)
            return;
        if (subscriptions.Total <= ReadSet.InlineKeysMax)
            subscriptions.Clear();
        else
            ThreadPool.UnsafeQueueUserWorkItem(static all => all.Clear(), subscriptions, preferLocal: false);
    }

    /// <summary>
    /// True if the reply confirms a subscription change. CLIENT REPLY does not suppress these, as it does not suppress messages.
    /// </summary>
    private bool IsSubscriptionReply =>
        _current!.Is(CommandFlags.PubSub) && _current.Is(CommandFlags.WhileSubscribed) && Replies.From(_replyStart).Span[0] != (byte)'-';
}
