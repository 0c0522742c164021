using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Figures;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Tracking;
using AkkaKv.Gateway.Transactions;
using AkkaKv.Polling;

namespace AkkaKv.Gateway;

/// <summary>What all sessions of a gateway share: the replica, the settings that can change at run time, figures, each other.</summary>
internal sealed class GatewayContext
{
    /// <summary>Milliseconds. Each loop looks at the clock once a turn, and whoever gets a reply just now does take some.</summary>
    private const int ClockSlack = 100;

    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly Lock _backupLock = new();
    private long _backups;
    private long _nextClientId;
    private long _heldBytes;

    /// <summary>Those of them that belong to sessions that were told to end.</summary>
    private long _leavingBytes;
    private int _maxClients;
    private long _idleTimeoutMilliseconds;
    private volatile NotifiedEvents _notifiedEvents;
    private volatile Pause? _pause;

    public GatewayContext(GatewaySettings settings, IReplicaView view, IActorRef keyValue)
    {
        (Settings, View, KeyValue) = (settings, view, keyValue);
        _maxClients = settings.MaxClients;
        _idleTimeoutMilliseconds = (long)settings.IdleTimeout.TotalMilliseconds;
        _notifiedEvents = settings.NotifiedEvents;
        Channels = new Channels(this);
        settings.Figures.CountFor(this);
        Monitors = new Monitors(this);
        Publications = new Publications(keyValue);
        Log = new RecentLog(view);
        Scripts = new ScriptEncoder(this);
        AbsentKeys = new AbsentKeyMonitor(view);
    }

    public GatewaySettings Settings { get; }

    public IReplicaView View { get; }

    /// <summary>For who follows the changes.</summary>
    public ILogView Log { get; }

    public IActorRef KeyValue { get; }

    /// <summary>Who may do what: as the log says, or the configuration as long as nobody has changed it.</summary>
    public UserList Users => View.State.Users ?? Settings.Users;

    /// <summary>Who a client is that has not said so; null when it must.</summary>
    public User? FirstUser => Users.Find(User.DefaultName) is { IsOpen: true } user ? user : null;

    /// <summary>What was denied to clients.</summary>
    public DenialLog Denials { get; } = new();

    /// <summary>What clients listen to.</summary>
    public Channels Channels { get; }

    /// <summary>What clients say to those of the other servers.</summary>
    public Publications Publications { get; }

    /// <summary>Connected clients by their number. Sessions read it (CLIENT LIST, KILL); the actor alone adds and removes.</summary>
    public ConcurrentDictionary<long, ClientSession> Sessions { get; } = new();

    /// <summary>Scripts that write to keys which they do not name.</summary>
    public WideScripts WideScripts { get; } = new();

    public ScriptEncoder Scripts { get; }

    /// <summary>The watched keys that were absent at WATCH.</summary>
    public AbsentKeyMonitor AbsentKeys { get; }

    /// <summary>Clients that wait for keys.</summary>
    public WaitingRoom Waiting { get; } = new();

    /// <summary>What clients did.</summary>
    public ServerFigures Figures { get; } = new();

    public SlowLog SlowLog { get; } = new();

    public LatencyLog Latency { get; } = new();

    /// <summary>Clients that see what others say.</summary>
    public Monitors Monitors { get; }

    /// <summary>For what may take a tenth of a second and more. Half of the processors are for all others.</summary>
    public LongLine LongLine { get; } = new(Math.Max(1, Environment.ProcessorCount / 2));

    /// <summary>
    /// For writes of more than a megabyte, until they are answered. So many keep the leader busy (rule R18); more of them would
    /// only be copied, to wait there or be refused.
    /// </summary>
    public LongLine LongWrites { get; } = new(4);

    /// <summary>Does the arithmetic of TLS for clients that connect.</summary>
    public Greeter Greeter { get; } = Greeter.ForThisMachine();

    /// <summary>The copy of the data that a client is making; null when there is none.</summary>
    public Backup? Backup { get; private set; }

    /// <summary>Where the gateway listens, once it does.</summary>
    public int Port { get; set; }

    /// <summary>Names this run of the server, as Redis does: 40 hexadecimal digits.</summary>
    public string RunId { get; } = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(20));

    public TimeSpan Uptime => Stopwatch.GetElapsedTime(_started);

    /// <summary>New connections are asked for a sign of life when they were silent for so long; 0 for never.</summary>
    public int KeepAliveSeconds { get; set; } = 300;

    public int MaxClients
    {
        get => Volatile.Read(ref _maxClients);
        set => Volatile.Write(ref _maxClients, value);
    }

    /// <summary>Of which changes to keys clients are notified.</summary>
    public NotifiedEvents NotifiedEvents
    {
        get => _notifiedEvents;
        set => _notifiedEvents = value;
    }

    /// <summary>Null until the gateway has started.</summary>
    public KeyspaceNotifier? Notifier { get; set; }

    /// <summary>Keys of which clients keep copies. Null until the gateway has started.</summary>
    public TrackedKeys? TrackedKeys { get; set; }

    /// <summary>Null while clients need not wait.</summary>
    public Pause? Pause => _pause;

    /// <summary>0 for never.</summary>
    public long IdleTimeoutMilliseconds
    {
        get => Volatile.Read(ref _idleTimeoutMilliseconds);
        set => Volatile.Write(ref _idleTimeoutMilliseconds, value);
    }

    /// <summary>Begins another backup in the place of the one before.</summary>
    public Backup BeginBackup()
    {
        var backup = new Backup(Interlocked.Increment(ref _backups));
        lock (_backupLock)
        {
            Backup?.Dispose();
            Backup = backup;
        }

        KeyValue.Tell(new ClientRead(ReadScope.WholeStore, default, backup), ActorRefs.NoSender);
        return backup;
    }

    /// <summary>Gives up a backup that nobody asks for any more.</summary>
    public void ForgetBackup(long now)
    {
        lock (_backupLock)
        {
            if (Backup?.IsForgotten(now) != true)
                return;
            Backup.Dispose();
            Backup = null;
        }
    }

    /// <summary>Bytes that are held for clients, see <see cref="MayHold"/>.</summary>
    public long HeldBytes => Volatile.Read(ref _heldBytes);

    /// <summary>Requests that cannot be used yet may be taken in: up to half of the bound, and the other half stays for replies.</summary>
    public bool HasRoomAhead => HeldBytes < Settings.OutputBytesMax / 2;

    /// <summary>Where clients reach the server beside the leader; null while no leader is known.</summary>
    public string? LeaderEndpoint =>
        View.Status.Leader is { } leader && leader.Slot < Settings.ClientEndpoints.Length ? Settings.ClientEndpoints[leader.Slot] : null;

    /// <summary>Has all other servers notify their clients of the same as this one.</summary>
    public void TellNotifiedEvents() =>
        Publications.TryAdd(PublicationKind.Events, default, Encoding.ASCII.GetBytes(NotifiedEvents.Text));

    /// <summary>
    /// Has the clients of this server wait. A pause that is under way never becomes shorter or milder by another one; to end it, say so.
    /// </summary>
    /// <param name="isOfAll">Also those who only read.</param>
    public void PauseClients(long milliseconds, bool isOfAll)
    {
        var now = EventLoop.Clock;
        var before = _pause is { } pause && pause.Until > now ? pause : new Pause(0, false);
        var until = milliseconds > long.MaxValue - now ? long.MaxValue : now + milliseconds;
        _pause = new Pause(Math.Max(before.Until, until), before.IsOfAll || isOfAll);
    }

    public void UnpauseClients()
    {
        if (_pause is null)
            return;
        _pause = null;
        foreach (var session in Sessions)
            session.Value.Wake();
    }

    /// <summary>A client that can still be told something; null when there is none of that number.</summary>
    public ClientSession? Find(long id) =>
        Sessions.TryGetValue(id, out var session) && !session.IsGone && !session.IsClosing ? session : null;

    public long NextClientId() => Interlocked.Increment(ref _nextClientId);

    /// <summary>
    /// Counts replies and messages that wait for their clients, commands that wait for their EXEC, and what clients listen to, or no longer
    /// do. When they are too many, somebody who holds much is hung up on: a hundred clients that ask for large values and never read would
    /// otherwise take all memory from those who do. It is the one who has taken nothing for longest, so those who read stay.
    /// </summary>
    /// <param name="session">Whose they are; null for a message, which may be many clients'.</param>
    /// <param name="change">Bytes more than before, or less.</param>
    /// <returns>False when the session itself must give way.</returns>
    public bool MayHold(ClientSession? session, long change)
    {
        var held = Interlocked.Add(ref _heldBytes, change) - Volatile.Read(ref _leavingBytes);
        if (change <= 0 || held <= Settings.OutputBytesMax)
            return true;

        var most = session?.HeldBytes ?? 0;
        foreach (var (_, other) in Sessions)
            most = other.IsLeaving ? most : Math.Max(most, other.HeldBytes);
        var worst = 2 * (session?.HeldBytes ?? 0) >= most ? session : null;
        foreach (var (_, other) in Sessions)
        {
            var holdsMuch = other.HeldBytes > 0 && 2 * other.HeldBytes >= most && !other.IsLeaving;
            var slack = worst == session ? ClockSlack : 0;
            if (holdsMuch && other != session && (worst is null || other.TookAt - slack < worst.TookAt))
                worst = other;
        }

        // Another one is on another thread, or later on this one: it lets go soon, but not at once. What it holds counts no more.
        if (worst != session && worst is not null && worst.TryDismiss(out var leaving))
            Interlocked.Add(ref _leavingBytes, leaving);
        return worst != session;
    }

    /// <summary>Somebody who was hung up on has let go of what he held then.</summary>
    public void CountLeft(long bytes) => Interlocked.Add(ref _leavingBytes, -bytes);
}
