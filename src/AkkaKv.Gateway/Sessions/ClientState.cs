using System.Net;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Blocking;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Gateway.Tracking;
using AkkaKv.Gateway.Transactions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// The identity, options and session state of one client. The thread that owns the client's <see cref="CommandProcessor"/> changes it. Any
/// thread may read it, as CLIENT LIST does, and call the members that say so.
/// </summary>
internal sealed class ClientState(
    IClientConnection connection, long id, EndPoint? remote, EndPoint? local, GatewaySettings settings, RuntimeSettings runtime,
    ServerStatistics statistics, Channels channels, Monitors monitors)
{
    private bool _skipsCurrent;
    private volatile bool _isClosing;
    private MessageQueue? _messages;
    private string? _dropReason;

    public IClientConnection Connection => connection;

    public long Id { get; } = id;

    /// <summary>When the client connected, in milliseconds of <see cref="GatewaySettings.Now"/>.</summary>
    public required long ConnectedAt { get; init; }

    /// <summary>The client's endpoint; null if the client had already disconnected when it was accepted.</summary>
    public EndPoint? Remote => remote;

    public string Address { get; } = remote?.ToString() ?? "?:0";

    public string LocalAddress { get; } = local?.ToString() ?? "?:0";

    /// <summary>The IP address at which the client has reached this server; the loopback address for a client in this process.</summary>
    public string LocalHost => $"{(IPEndPoint.TryParse(LocalAddress, out var endpoint) ? endpoint.Address : IPAddress.Loopback)}";

    /// <summary>True if the client has connected to the Sentinel port.</summary>
    public required bool IsSentinel { get; init; }

    /// <summary>True if keys only have to be in this shard: for the application that embeds the server, and for an import.</summary>
    public bool MayCrossSlots { get; set; }

    /// <summary>True for the application that embeds the server.</summary>
    public bool IsInProcess { get; } = local is null && remote is null;

    /// <summary>True once ROLE or INFO has told the client that this server is a replica.</summary>
    public bool WasToldReplicaRole { get; set; }

    public bool IsStackExchangeRedis => LibraryName.StartsWith("SE.Redis", StringComparison.Ordinal);

    /// <summary>The ID that all connections of a StackExchange.Redis multiplexer share; null until its handshake has ended.</summary>
    public Guid? MultiplexerId { get; set; }

    /// <summary>The role that INFO last reported to StackExchange.Redis outside cluster mode; null if it has reported none.</summary>
    public bool? IsReplicaInInfo { get; set; }

    public required Authentication Authentication { get; init; }

    /// <inheritdoc cref="Authentication.User"/>
    public User? User => Authentication.User;

    public required BlockingState Blocking { get; init; }

    public required MemoryCharge Memory { get; init; }

    /// <summary>The command that is running, or that ran last.</summary>
    public CommandSpec? LastCommand { get; set; }

    public long CommandsServed { get; set; }

    /// <summary>True if the connection closes after the replies written so far.</summary>
    public bool IsClosing => _isClosing;

    public string Name { get; set; } = "";

    public string LibraryName { get; set; } = "";

    public string LibraryVersion { get; set; } = "";

    public bool IsResp3 { get; set; }

    public long AgeSeconds => (settings.Now - ConnectedAt) / 1000;

    public long IdleSeconds => Math.Max(0, settings.Now - connection.Status.LastReceivedAt) / 1000;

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

    /// <summary>True between MULTI and EXEC.</summary>
    public bool IsInTransaction => Transaction is { IsOpen: true };

    /// <summary>The client's subscriptions; null until it first subscribes.</summary>
    public Subscriptions? Subscriptions { get; private set; }

    /// <summary>The messages that wait to be sent to the client; null until <see cref="ExpectMessages"/> is called.</summary>
    public MessageQueue? Messages => Volatile.Read(ref _messages);

    /// <summary>The client-side caching state; null while CLIENT TRACKING is off.</summary>
    public Tracker? Tracker { get; set; }

    /// <summary>The tracker that records the keys of the current read; null if they are not tracked.</summary>
    public Tracker? ActiveTracker => Tracker is { TracksNextRead: true } tracker ? tracker : null;

    /// <summary>The verdict that the current command, such as SCRIPT KILL, waits for; null if there is none.</summary>
    public ReplicaVerdict? Verdict { get; set; }

    /// <summary>The read that BACKUP POSITION waits for; null if there is none.</summary>
    public Backups.PositionRead? PositionRead { get; set; }

    public Backups.SyncOptions SyncOptions { get; set; }

    /// <summary>The file that SYNC is sending; null if there is none.</summary>
    public Backups.RdbTransfer? RdbTransfer { get; set; }

    /// <summary>
    /// True for a subscribed RESP2 client. RESP2 cannot distinguish messages from replies, so such a client may send only a few commands.
    /// </summary>
    public bool IsSubscriber => !IsResp3 && Subscriptions is { Total: > 0 };

    /// <summary>True while the client waits for the end of CLIENT PAUSE.</summary>
    public bool IsHeldByPause => connection.Status.Wait == WaitReason.Pause;

    public bool IsMonitor => monitors.IsActive && monitors.Has(this);

    public bool IsSubscriberOrMonitor => Subscriptions is { Total: > 0 } || IsMonitor;

    /// <summary>False if the client never expected messages, or its queue was closed.</summary>
    public bool AcceptsMessages => Messages is { IsClosed: false };

    /// <summary>The bytes of replies and messages that wait to be sent.</summary>
    public long PendingOutputBytes => connection.Status.UnsentBytes + connection.Status.BorrowedBytes + (Messages?.WireBytes ?? 0);

    /// <summary>The client's <see cref="Memory"/> and its messages, which it may share with other clients.</summary>
    public long HeldBytes => Memory.Bytes + MessageBytes;

    /// <summary>The memory of the client's names, subscriptions, tracked prefixes and blocked keys.</summary>
    public long KeptBytes => (sizeof(char) * (Name.Length + LibraryName.Length + LibraryVersion.Length))
        + (Subscriptions?.Bytes ?? 0) + (Tracker?.Bytes ?? 0) + Blocking.Bytes;

    /// <summary>True if the client's last command was part of a backup, or if it fetches an RDB file.</summary>
    public bool IsBackingUp =>
        LastCommand?.Parent == CommandTable.BeginBackup.Parent || SyncOptions.HasFlag(Backups.SyncOptions.OnlyFile);

    /// <summary>The client-output-buffer-limit of the client's class. The class normal excludes backups and this process.</summary>
    public OutputLimit OutputLimit => Subscriptions is { Total: > 0 } ? runtime.OutputLimits.PubSub
        : IsInProcess || IsBackingUp ? default
        : runtime.OutputLimits.Normal;

    /// <summary>Why the server has disconnected the client, for the log; null if it has not.</summary>
    public string? DropReason => Volatile.Read(ref _dropReason);

    private long MessageBytes => Messages is { } messages ? messages.Bytes + connection.Status.BorrowedBytes : 0;

    /// <summary>Closes the connection once the replies written so far are sent. Callable from any thread.</summary>
    public void Close() => _isClosing = true;

    /// <summary>Closes the connection immediately. Callable from any thread.</summary>
    public void Abort() => connection.Signal(ClientSignals.Abort);

    /// <summary>Makes a waiting command recheck its condition. Callable from any thread.</summary>
    public void Wake() => connection.Signal(ClientSignals.Wake);

    /// <summary>Returns true if the server waits for the client, which has made no recent progress. Takes no lock.</summary>
    /// <remarks>The messages of an idle client have not been offered to it yet, so it is the server that they wait for.</remarks>
    public bool IsStalled(long now) => connection.Status is { AwaitsClient: true } status
        && !(Memory.IsIdle && Messages?.WireBytes + status.BorrowedBytes > 0)
        && now >= Deadline.After(Memory.LastProgressAt, settings.StallTime);

    /// <summary>Lists the messages that <see cref="HeldBytes"/> includes. Callable from any thread.</summary>
    public IEnumerable<ClientMessage> HeldMessages()
    {
        if (connection.Status.Borrowed is { } borrowed)
            yield return borrowed;
        foreach (var message in Messages?.ToArray() ?? [])
            yield return message;
    }

    /// <summary>Disconnects the client, and logs the reason. Returns false if it was already dropped. Callable from any thread.</summary>
    public bool Drop(string reason)
    {
        if (Interlocked.CompareExchange(ref _dropReason, reason, null) is not null)
            return false;
        Messages?.Close(); // Frees the queued messages immediately, and lets no later one pass.
        Abort();
        return true;
    }

    /// <summary>Drops the client because others need its memory. Callable from any thread.</summary>
    public void Evict(string reason)
    {
        if (Drop($"{reason}; this client held {HeldBytes} bytes"))
            statistics.CountClientEviction();
    }

    /// <summary>Drops the client because of its <see cref="OutputLimit"/>. Callable from any thread.</summary>
    public void DropForOutput()
    {
        if (Drop($"its unread output reached client-output-buffer-limit ({OutputLimit})"))
            statistics.CountOutputDisconnection();
    }

    /// <summary>Returns true if a change was made by a request of this client. Callable from any thread.</summary>
    public bool IsOrigin(IClientReplySink? sink) => sink is ReplicaCall call && call.Client == this;

    /// <summary>
    /// Looks up the user again if that is due. Returns false if the client must be disconnected, because
    /// <see cref="Authentication.TryRefresh"/> says so or the user may no longer access a subscribed channel, or be a monitor.
    /// </summary>
    public bool TryRefreshUser(bool areUsersCurrent)
    {
        if (Authentication.IsCurrent && !(areUsersCurrent && Authentication.IsProvisional))
            return true;
        return Authentication.TryRefresh(areUsersCurrent, mayLogOut: Messages is null || IsSentinel)
            && (IsSentinel || User is not { } user || (Subscriptions?.AreAllowed(user) != false && monitors.IsAllowed(this, user)));
    }

    /// <summary>Creates the message queue if it does not exist yet. Callable from any thread.</summary>
    public void ExpectMessages()
    {
        if (Messages is null)
            Interlocked.CompareExchange(ref _messages, new MessageQueue(channels), null);
    }

    /// <summary>Prepares the client to subscribe, and returns its subscriptions.</summary>
    public Subscriptions ExpectSubscriptions()
    {
        ExpectMessages();
        return Subscriptions ??= new Subscriptions(channels, this);
    }

    /// <summary>
    /// Queues a message for the client. As in Redis, a client that reads too slowly is disconnected, so that it knows that it missed
    /// messages. Callable from any thread.
    /// </summary>
    public void EnqueueMessage(ClientMessage message)
    {
        switch (Messages?.Add(message, OutputLimit))
        {
            case MessageQueue.AddResult.First:
                connection.Signal(ClientSignals.Message);
                break;
            case MessageQueue.AddResult.Overflow:
                DropForOutput();
                break;
        }
    }

    /// <summary>Turns client-side caching off.</summary>
    public void StopTracking()
    {
        Tracker?.Stop();
        Tracker = null;
    }

    /// <summary>Removes a closing client from all sources of messages.</summary>
    public void StopMessages()
    {
        StopTracking();
        monitors.Remove(this);
        Messages?.Close();
        if (Subscriptions is { Total: > ReadSet.InlineKeysMax } many)
            ThreadPool.UnsafeQueueUserWorkItem(static all => all.Clear(), many, preferLocal: false);
        else
            Subscriptions?.Clear();
        Subscriptions = null;
    }

    /// <summary>Resets the state that lasts for one command, which has completed or joined the write batch.</summary>
    public void EndCommand(CommandSpec command)
    {
        RdbTransfer?.Cancel();
        RdbTransfer = null;
        Blocking.EndCommand();
        if (command == CommandTable.Exec)
            Transaction = null;
        if (Tracker is { } tracker && !ClientCommands.Contains(command) && !IsInTransaction)
            tracker.EndCommand();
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
        StopTracking();
        monitors.Remove(this);
        Name = "";
        IsResp3 = replies.IsResp3 = false;
        NoEvict = NoTouch = false;
        Transaction = null;
        Database = 0;
        EnableReplies();
        Subscriptions?.Clear();
    }
}
