using System.Net;
using AkkaKv.Core.Access;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Tracking;
using AkkaKv.Polling;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>What is known of one client: who it says it is, and what it asked for. Other sessions read it for CLIENT LIST.</summary>
internal sealed class ClientInfo(long id, EndPoint? remote, EndPoint? local, User? user)
{
    private bool _skips;
    private MessageQueue? _messages;

    public long Id { get; } = id;

    /// <summary>Milliseconds of <see cref="EventLoop.Clock"/>.</summary>
    public long Connected { get; } = EventLoop.Clock;

    /// <summary>Null when it had left already.</summary>
    public EndPoint? Remote => remote;

    public string Address { get; } = remote?.ToString() ?? "?:0";

    public string LocalAddress { get; } = local?.ToString() ?? "?:0";

    /// <summary>Who it has said it is, and so what it may do; null before that.</summary>
    public User? User { get; set; } = user;

    public string Name { get; set; } = "";

    public string LibraryName { get; set; } = "";

    public string LibraryVersion { get; set; } = "";

    public bool IsResp3 { get; set; }

    public long LastActive { get; set; } = EventLoop.Clock;

    public long AgeSeconds => (EventLoop.Clock - Connected) / 1000;

    public long IdleSeconds => Math.Max(0, EventLoop.Clock - LastActive) / 1000;

    public bool NoEvict { get; set; }

    /// <summary>What it reads does not count as used.</summary>
    public bool NoTouch { get; set; }

    /// <summary>CLIENT REPLY OFF: answers are not sent until it says ON.</summary>
    public bool IsSilent { get; set; }

    /// <summary>CLIENT REPLY SKIP: the answer to the next command, whatever it is, is not sent.</summary>
    public bool SkipsNext { get; set; }

    /// <summary>The one that it has chosen.</summary>
    public int Database { get; set; }

    /// <summary>Null while it watches no key and has not said MULTI. Replacing a transaction releases its watched keys.</summary>
    public TransactionQueue? Transaction
    {
        get;
        set
        {
            field?.Watched.Truncate(0);
            field = value;
        }
    }

    /// <summary>What it listens to; null before it ever subscribed.</summary>
    public Subscriptions? Subscriptions { get; set; }

    /// <summary>Messages that wait for it; null when it never asked for any.</summary>
    public MessageQueue? Messages => Volatile.Read(ref _messages);

    /// <summary>Null while it keeps no copies of what it reads.</summary>
    public Tracker? Tracker { get; set; }

    /// <summary>The scripts that it wants to end; null when it does not.</summary>
    public ScriptKill? ScriptKill { get; set; }

    /// <summary>RESP2 has no other way to tell messages from replies than to allow hardly any commands while subscribed.</summary>
    public bool IsSubscriber => !IsResp3 && Subscriptions is { Total: > 0 };

    /// <summary>From now on there may be messages for it. Callable from any thread.</summary>
    public void ExpectMessages(Channels channels)
    {
        if (Messages is null)
            Interlocked.CompareExchange(ref _messages, new MessageQueue(channels), null);
    }

    /// <summary>To be called once after each command: whether its answer is kept back.</summary>
    public bool TakeSilence()
    {
        var isSilent = IsSilent || _skips;
        _skips = SkipsNext;
        SkipsNext = false;
        return isSilent;
    }

    /// <summary>CLIENT REPLY ON: this command is answered already.</summary>
    public void Speak() => IsSilent = SkipsNext = _skips = false;

    /// <summary>Forgets what was asked for, as RESET does.</summary>
    public void Reset(ReplyWriter replies)
    {
        Name = "";
        IsResp3 = replies.IsResp3 = false;
        NoEvict = NoTouch = false;
        Transaction = null;
        Database = 0;
        Speak();
        Subscriptions?.Clear();
    }
}
