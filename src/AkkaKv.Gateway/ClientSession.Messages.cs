using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Tracking;

namespace AkkaKv.Gateway;

/// <summary>Push messages: pub/sub, invalidations and MONITOR lines. Messages are sent between replies, never inside one.</summary>
internal sealed partial class ClientSession
{
    /// <summary>A larger message is sent from its shared buffer instead of being copied for each receiver.</summary>
    private const int CopiedBytesMax = 16 * 1024;

    /// <summary>Delivering a message to this many receivers costs as much as one command.</summary>
    private const int ReceiversOfAnswer = 4;

    /// <summary>
    /// The maximum time that a command waits for earlier invalidations, in milliseconds. Other clients may keep the publisher busy.
    /// </summary>
    internal const int InvalidationsLateMax = 100;

    /// <summary>The <see cref="ChangeRelay.Mark"/> whose invalidations must precede the next reply; null once they do.</summary>
    private long? _changesBefore;

    /// <summary>When the session stops waiting for invalidations; <see cref="Never"/> while it is not waiting.</summary>
    private long _hearsUntil = Never;

    /// <summary>The large message at the end of the output that is being sent, if any.</summary>
    private ClientMessage? _long;

    /// <summary>False if the client never expected messages, or its queue was closed.</summary>
    public bool TakesMessages => Client.Messages is { IsClosed: false };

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
    public void Tell(ClientMessage message, bool isMemoryShort)
    {
        switch (Client.Messages?.Add(message, isMemoryShort ? 0 : Gateway.Settings.MessageBytesMax))
        {
            case MessageQueue.Outcome.First:
                Post(Signals.Message);
                break;
            case MessageQueue.Outcome.TooMuch:
                Gateway.Figures.CountOutputDisconnection();
                Abort();
                break;
        }
    }

    /// <summary>Returns true if a change was made by a request of this session.</summary>
    public bool IsOrigin(IClientReplySink? sink) => sink == _call;

    /// <summary>The tracker that records the keys of the current read; null if they are not tracked.</summary>
    private Tracker? Remembering => Client.Tracker is { Remembers: true } tracker ? tracker : null;

    /// <summary>
    /// Returns false if the command must wait for the next batch: the reads of a batch's scripts and transactions are either all tracked or
    /// all untracked.
    /// </summary>
    private bool IsObservedLikeRun()
    {
        if (_run.Count == 0)
            _call.Observer = Remembering;
        return _call.Observer == Remembering;
    }

    /// <summary>
    /// Records the current change mark. Called after input or write results arrive, because the client's next request may depend on any
    /// change so far.
    /// </summary>
    private void MarkChanges() => _changesBefore = Gateway.TrackedKeys?.Mark;

    /// <summary>
    /// Delays a command until earlier invalidations are written. As in Redis, a tracking client receives the invalidation for a write
    /// before the reply to any request sent after that write was acknowledged. Returns null when the command may run.
    /// </summary>
    private Step? HearInvalidations(Declaration command)
    {
        if (_changesBefore is not { } mark || !_run.IsEmpty || IsAwaiting)
            return null;
        if (Client.Tracker is null && command != CommandTable.Tracking)
            return null;
        _hearsUntil = Math.Min(_hearsUntil, Loop.Now + InvalidationsLateMax);
        if (Loop.Now < _hearsUntil && !Gateway.TrackedKeys!.HasTold(mark, this))
        {
            Volatile.Write(ref _looksAt, _hearsUntil);
            return Step.Wait;
        }

        (_changesBefore, _hearsUntil) = (null, Never);
        WriteMessages();
        return _long is null ? null : Step.Send;
    }

    /// <summary>Charges the receivers of a published message to the time slice, and returns their number.</summary>
    public int CountReceivers(int receivers)
    {
        _answersLeft -= Math.Min(receivers / ReceiversOfAnswer, AnswersOfTurn);
        return receivers;
    }

    /// <summary>True if <c>keymiss</c> notifications are enabled.</summary>
    private bool TellsOfMisses => (Gateway.NotifiedEvents.Kinds & KeyEvents.Missed) != 0;

    /// <summary>Publishes <c>keymiss</c> notifications for the keys that the current command did not find.</summary>
    private void TellOfMisses()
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
            LeaveIfUnwanted();
        if (_phase is Phase.Receiving or Phase.Waiting)
            LookAgain();
    }

    /// <summary>Appends as many messages as one time slice may send. The reply buffer must end with a complete reply.</summary>
    private void WriteMessages()
    {
        if (Client.Messages is not { } messages)
            return;

        while (Replies.Length < OutputBytesMax && messages.Take() is { } message)
        {
            message.Begin(Replies);
            if (message.Bytes > CopiedBytesMax)
            {
                _long = message;
                Replies.RawBorrowed(message.Rest);
                break;
            }

            Replies.Raw(message.Rest.Span);
            Gateway.Channels.Release(message);
        }

        if (messages.Count > 0)
            _loop.Deliveries.Add(this);
    }

    private void LetLongMessageGo()
    {
        if (_long is not null)
            Gateway.Channels.Release(_long);
        _long = null;
    }

    private void LetMessagesGo()
    {
        if (Client.Tracker is { } tracker)
            Gateway.TrackedKeys!.End(tracker);
        Gateway.Monitors.Remove(this);
        Client.Messages?.Close();
        LetLongMessageGo();
        if (Client.Subscriptions is not { Total: > 0 } subscriptions)
            return;
        if (subscriptions.Total <= Findings.QuickKeysMax)
            subscriptions.Clear();
        else
            ThreadPool.UnsafeQueueUserWorkItem(static all => all.Clear(), subscriptions, preferLocal: false);
    }

    /// <summary>
    /// True if the reply confirms a subscription change. CLIENT REPLY does not suppress these, as it does not suppress messages.
    /// </summary>
    private bool IsMessage =>
        _current!.Is(CommandFlags.PubSub) && _current.Is(CommandFlags.WhileSubscribed) && Replies.From(_mark).Span[0] != (byte)'-';
}
