using System.Net;
using AkkaKv.Core.Access;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Scripting;
using AkkaKv.Gateway.Tracking;
using AkkaKv.Gateway.Transactions;
using AkkaKv.Polling;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>The identity and per-connection options of one client. Other sessions read it for CLIENT LIST.</summary>
internal sealed class ClientInfo(long id, EndPoint? remote, EndPoint? local, User? user)
{
    private bool _skipsCurrent;
    private MessageQueue? _messages;

    public long Id { get; } = id;

    /// <summary>When the client connected, in milliseconds of <see cref="EventLoop.Clock"/>.</summary>
    public long ConnectedAt { get; } = EventLoop.Clock;

    /// <summary>The client's endpoint; null if the client had already disconnected when it was accepted.</summary>
    public EndPoint? Remote => remote;

    public string Address { get; } = remote?.ToString() ?? "?:0";

    public string LocalAddress { get; } = local?.ToString() ?? "?:0";

    /// <summary>The authenticated user, which determines the permissions; null before authentication.</summary>
    public User? User { get; set; } = user;

    public string Name { get; set; } = "";

    public string LibraryName { get; set; } = "";

    public string LibraryVersion { get; set; } = "";

    public bool IsResp3 { get; set; }

    public long LastActive { get; set; } = EventLoop.Clock;

    public long AgeSeconds => (EventLoop.Clock - ConnectedAt) / 1000;

    public long IdleSeconds => Math.Max(0, EventLoop.Clock - LastActive) / 1000;

    public bool NoEvict { get; set; }

    /// <summary>CLIENT NO-TOUCH: the client's reads do not update the usage statistics of keys.</summary>
    public bool NoTouch { get; set; }

    /// <summary>CLIENT REPLY OFF: replies are suppressed until CLIENT REPLY ON.</summary>
    public bool AreRepliesOff { get; set; }

    /// <summary>CLIENT REPLY SKIP: the reply to the next command is suppressed.</summary>
    public bool SkipsNext { get; set; }

    /// <summary>The database chosen with SELECT.</summary>
    public int Database { get; set; }

    /// <summary>
    /// The transaction state; null unless the client watches keys or has sent MULTI. Replacing a transaction releases its watched keys.
    /// </summary>
    public TransactionQueue? Transaction
    {
        get;
        set
        {
            field?.Watched.Truncate(0);
            field = value;
        }
    }

    /// <summary>The client's subscriptions; null until it first subscribes.</summary>
    public Subscriptions? Subscriptions { get; set; }

    /// <summary>The messages that wait to be sent to the client; null until <see cref="ExpectMessages"/> is called.</summary>
    public MessageQueue? Messages => Volatile.Read(ref _messages);

    /// <summary>The client-side caching state; null while CLIENT TRACKING is off.</summary>
    public Tracker? Tracker { get; set; }

    /// <summary>The pending SCRIPT KILL request; null if there is none.</summary>
    public ScriptKill? ScriptKill { get; set; }

    /// <summary>
    /// True for a subscribed RESP2 client. RESP2 cannot distinguish messages from replies, so such a client may send only a few commands.
    /// </summary>
    public bool IsSubscriber => !IsResp3 && Subscriptions is { Total: > 0 };

    /// <summary>Creates the message queue if it does not exist yet. Callable from any thread.</summary>
    public void ExpectMessages(Channels channels)
    {
        if (Messages is null)
            Interlocked.CompareExchange(ref _messages, new MessageQueue(channels), null);
    }

    /// <summary>Returns true if the reply to the current command is suppressed. Must be called exactly once per command.</summary>
    public bool TakeReplySuppression()
    {
        var isSuppressed = AreRepliesOff || _skipsCurrent;
        _skipsCurrent = SkipsNext;
        SkipsNext = false;
        return isSuppressed;
    }

    /// <summary>CLIENT REPLY ON: enables replies, starting with the current command.</summary>
    public void EnableReplies() => AreRepliesOff = SkipsNext = _skipsCurrent = false;

    /// <summary>Restores the default options, as RESET does.</summary>
    public void Reset(ReplyWriter replies)
    {
        Name = "";
        IsResp3 = replies.IsResp3 = false;
        NoEvict = NoTouch = false;
        Transaction = null;
        Database = 0;
        EnableReplies();
        Subscriptions?.Clear();
    }
}
