using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Tracking;

namespace AkkaKv.Gateway;

/// <summary>The part of a session that sends what no request asked for: messages stand between replies, never inside of one.</summary>
internal sealed partial class ClientSession
{
    /// <summary>A longer message is sent from where it is kept, and not copied for each who gets it.</summary>
    private const int CopiedBytesMax = 16 * 1024;

    /// <summary>So many receivers of a message take as long as an answer.</summary>
    private const int ReceiversOfAnswer = 4;

    /// <summary>So long a command waits to be behind invalidations, in milliseconds: others may keep the publisher busy.</summary>
    internal const int InvalidationsLateMax = 100;

    /// <summary>The changes that the next reply is to be behind, see <see cref="ChangeRelay.Mark"/>; null when it is.</summary>
    private long? _changesBefore;

    /// <summary>Until when it waits for their invalidations; <see cref="Never"/> while it does not.</summary>
    private long _hearsUntil = Never;

    /// <summary>The long message that is the last of what is being sent.</summary>
    private ClientMessage? _long;

    /// <summary>False when it never asked for any, or had to be hung up on.</summary>
    public bool TakesMessages => Client.Messages is { IsClosed: false };

    /// <summary>From now on there may be messages for the client.</summary>
    public Subscriptions ExpectMessages()
    {
        Client.ExpectMessages(Gateway.Channels);
        return Client.Subscriptions ??= new Subscriptions(this);
    }

    /// <summary>
    /// Gives the client a message. Who takes them too slowly is hung up on, as in Redis: it learns that it missed some. Callable from any
    /// thread.
    /// </summary>
    /// <param name="message">The message.</param>
    /// <param name="isMemoryShort">All clients together hold too much: who has not even taken the one before must go.</param>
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

    /// <summary>Whether a change was made by a request of this session.</summary>
    public bool IsOrigin(IClientReplySink? sink) => sink == _call;

    /// <summary>Learns what is read now; null when the client wants nothing of it remembered.</summary>
    private Tracker? Remembering => Client.Tracker is { Remembers: true } tracker ? tracker : null;

    /// <summary>
    /// What scripts and transactions of a run read is remembered, or nothing of it: false for a command that must wait for the next run.
    /// </summary>
    private bool IsObservedLikeRun()
    {
        if (_run.Count == 0)
            _call.Observer = Remembering;
        return _call.Observer == Remembering;
    }

    /// <summary>Requests have arrived, or writes were answered: what the client sends next may rest on all changes so far.</summary>
    private void MarkChanges() => _changesBefore = Gateway.TrackedKeys?.Mark;

    /// <summary>
    /// As in Redis, a client that keeps copies is told of a write before it gets the reply to what it has sent after that write was
    /// answered. Null when the next command may begin.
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

    /// <summary>A message went to so many: who speaks to thousands has fewer answers in his turn.</summary>
    public int CountReceivers(int receivers)
    {
        _answersLeft -= Math.Min(receivers / ReceiversOfAnswer, AnswersOfTurn);
        return receivers;
    }

    /// <summary>Somebody wants to know of keys that were looked for in vain.</summary>
    private bool TellsOfMisses => (Gateway.NotifiedEvents.Kinds & KeyEvents.Missed) != 0;

    /// <summary>Notifies those who want to know of keys that the current command has read in vain.</summary>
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

    /// <summary>It is this session's turn to send messages; if it is busy otherwise, it does so when it is done.</summary>
    public void Deliver()
    {
        if (!ReferenceEquals(_users, Gateway.Users))
            LeaveIfUnwanted();
        if (_phase is Phase.Receiving or Phase.Waiting)
            LookAgain();
    }

    /// <summary>Puts as many messages as one turn may send behind the replies, which are whole.</summary>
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
                Replies.Lend(message.Rest);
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

    /// <summary>That a client listens, or does so no more, is told like what it hears: it is no answer that could be kept back.</summary>
    private bool IsMessage =>
        _current!.Is(CommandFlags.PubSub) && _current.Is(CommandFlags.WhileSubscribed) && Replies.From(_mark).Span[0] != (byte)'-';
}
