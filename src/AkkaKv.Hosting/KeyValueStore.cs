using System.ComponentModel;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;
using AkkaKv.Gateway;
using AkkaKv.Gateway.Health;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Polling;
using AkkaKv.Resp;
using AkkaKv.Storage;
using AkkaKv.Storage.Checkpoints;
using static AkkaKv.Hosting.CommandArgument;

namespace AkkaKv.Hosting;

/// <summary>
/// One AkkaKv server in this process. It runs in an actor system
/// (<see cref="HostingExtensions.WithKeyValueStore(Akka.Hosting.AkkaConfigurationBuilder, KeyValueStore)"/>), and can be reused by a new
/// actor system after the previous one has terminated.
/// </summary>
public sealed class KeyValueStore : IKeyValueStore, IStoreHost, IDisposable
{
    /// <summary>The name of the meter that publishes the metrics in <see cref="Figure.All"/>.</summary>
    public const string MeterName = "AkkaKv";

    /// <summary>
    /// The name of the source that emits one activity for each <see cref="IKeyValueStore"/> call, named after its command. A write other
    /// than through <see cref="ExecuteAsync"/> has the child activities <c>queue</c>, <c>replicate</c>, <c>sync</c> (this server's disk,
    /// concurrent with <c>replicate</c>) and <c>apply</c>.
    /// </summary>
    public const string ActivitySourceName = CallActivities.SourceName;

    /// <summary>The name of the source that emits activities for the commands of TCP clients connected to this server.</summary>
    public const string ClientActivitySourceName = CommandActivities.SourceName;

    /// <summary>Terminating an actor system needs memory, which other threads may hold for a moment.</summary>
    private const int TerminationAttempts = 50;

    private static readonly TimeSpan TerminationPause = TimeSpan.FromMilliseconds(100);

    private readonly Action<Exception>? _onFatal;
    private readonly ValueCommands _values;
    private readonly AnyShardClient _anyShard;
    private readonly KeyWatches _watches = new();
    private readonly StoreMeter _meter;
    private readonly TaskCompletionSource _removed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private StorageLoader? _opening;
    private ActorSystem? _failedSystem;
    private volatile ServerList _servers;

    /// <summary>Creates a server without starting it.</summary>
    /// <param name="options">The cluster's settings and this server's id.</param>
    /// <param name="onFatal">
    /// Called if the server cannot continue: its data is damaged, its disk has failed, the heap has run out or an invariant is violated.
    /// The callback runs on the thread that detected the failure and may end the process. If it returns, the actor system terminates
    /// without leaving the cluster gracefully, and Akka.Hosting stops the application.
    /// </param>
    /// <exception cref="ConfigurationProblemException">The options are invalid.</exception>
    public KeyValueStore(KeyValueStoreOptions options, Action<Exception>? onFatal = null)
    {
        if (LuceneStemmers.FindVersionProblem() is { } problem) throw new ConfigurationProblemException(problem);
        options = options.WithFreePorts();

        // An invalid list of servers is the better explanation of an unknown server id.
        Options = options = StartingRoster.Apply(RosterFile.ExistsIn(options.DataDirectory) ? options : options.Validate()).Validate();
        Heap = new HeapTable(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, options.MaxMemory, options.Tiering);
        _servers = new ServerList(options.Roster);
        Peers = new PeerAddresses(options.Roster, RosterAddress.ToPeer);
        PortGuard = new ClusterPortGuard(options);
        Certificate = options.Tls.Open();
        if (options.UsesPeerTls)
            PeerCertificate = new PeerCertificate(Certificate!, Peers);
        View = new ReplicaView(options.Self.Ordinal);
        View.OutOfMemory.Heap = Heap;
        View.OutOfMemory.Advice = StepReporter.AdviceFor(options);
        View.Changes.Add(_watches);
        Startup = new StartupGate(View, options.StartupTimeout);
        _values = new ValueCommands(new LocalClient(Startup, options, View).CallAsync);
        Commands = new GatewayClient(Startup, options.RequestTimeout);
        _anyShard = new AnyShardClient(Startup, Commands, View);
        _meter = new StoreMeter(this);
        Members = new StoreMembers(new LocalMemberChannel(this), () => Startup.Stopping);
        _onFatal = onFatal;
        ConfiguredUsers = InitialUsers.Read(options);
    }

    public KeyValueStoreOptions Options { get; }

    /// <summary>A thread-safe view of the replica's status and data.</summary>
    public ReplicaView View { get; }

    /// <summary>The cluster's current servers: those of the newest roster that is known to be committed. Thread-safe.</summary>
    internal ServerList Servers => _servers;

    /// <summary>False for a read replica, which must not host the leader singleton.</summary>
    internal bool MayLead => _servers.MayLead(Options.Self.Ordinal);

    /// <summary>Where the servers reach each other.</summary>
    internal PeerAddresses Peers { get; }

    /// <summary>Lists, adds, removes and replaces the cluster's servers.</summary>
    public StoreMembers Members { get; }

    internal ClusterPortGuard PortGuard { get; }

    internal StartupGate Startup { get; }

    internal GatewayClient Commands { get; }

    /// <summary>The log of the actor system that runs the server, or ran it last.</summary>
    internal ILoggingAdapter? Log { get; private set; }

    /// <summary>The users of <c>requirepass</c> or <c>users-file</c>.</summary>
    internal UserList ConfiguredUsers { get; }

    /// <summary>This server's TLS certificate; null without TLS.</summary>
    internal ServerCertificate? Certificate { get; }

    /// <summary>The certificate for connections between servers; null if those are unencrypted.</summary>
    internal PeerCertificate? PeerCertificate { get; }

    /// <summary>The ACL users: the replicated ones, or the configured ones until a command has changed a user.</summary>
    public UserList Users => View.State.Users ?? ConfiguredUsers;

    /// <summary>The gateway's client statistics.</summary>
    public GatewayFigures Gateway { get; } = new();

    /// <summary>The fatal error that stopped the server; null if there was none.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>
    /// Completes when this server has been removed from the cluster and has stopped serving. The actor system keeps running, and the
    /// application should stop when it can. The data directory cannot be used again.
    /// </summary>
    public Task WhenRemoved => _removed.Task;

    /// <summary>
    /// Completes when the actor system has terminated and the data files are closed, so that another actor system can open them.
    /// </summary>
    public Task WhenClosed { get; private set; } = Task.CompletedTask;

    /// <summary>
    /// Starts recovery from disk in the background. Calling this is optional, but lets a large store load while the rest of the application
    /// starts.
    /// </summary>
    public void Open()
    {
        if (WhenRemoved.IsCompleted)
            throw new ConfigurationProblemException($"Server {Options.ServerId} was removed from the cluster, and cannot start again");
        PortGuard.InspectData();
        if (_opening is not null) return;
        View.OutOfMemory.Clear();
        var files = LocalFiles.In(Options.DataDirectory);
        StartingRoster.AssignEmptyStorage(files, Options.Self.Ordinal);
        _opening = StorageLoader.Begin(
            files,
            new StorageOptions
            {
                Server = Options.Self.Ordinal,
                NewStoreId = new StoreId(Guid.NewGuid()),
                SegmentBytes = Options.LogSegmentSize,
                DataFileBytes = Math.Min(Options.LogSegmentSize / 2, StorageOptions.DataFileBytesMax),
                CommandMemoryBytes = Options.CommandMemoryBytesMax,
                CreateValueStore = CreateValueStore,
                Preload = new PreloadRule(Options.Tiering) { HeapBytes = Heap.Limit.HardBytes },
                UntieredLimits = Options.Tiering ? null : ServerLimits.Of(Options.MaxMemory, Options.LowestMaxMemory, Heap.Limit),
                PrepareInBackground = !Options.IsTemporary,
                HasDiskReserve = !Options.IsTemporary,
                KeptDataFilesMax = Options.IsTemporary ? null : StorageLoader.SpareFilesBeside(Options.MaxClients),
                LateGrowthBytesMin = LockReserve.ReserveBytes + Limits.RecentScriptsBytesMax + UserList.TextBytesMax,
                RetainedSegments = (int)((Options.LogRetention + Options.LogSegmentSize - 1) / Options.LogSegmentSize),
                DiscardDamagedInto = Options.DiscardDamaged ? $"damaged-{DateTime.UtcNow:yyyyMMdd-HHmmss}" : null,
            },
            mayBootstrapItself: Options.BootstrapMode == BootstrapMode.Automatic && Options.StoredRoster is null,
            View.OutOfMemory.Loading);

        ValueStore CreateValueStore(IDataFiles data) =>
            new(data, new ValueReaders(), Options.IsAlwaysCold ? 0 : ValueStore.CacheBytesFor(Heap.Limit.DataBytes))
            {
                SeparatesShortValues = Options.IsAlwaysCold,
            };
    }

    /// <summary>
    /// Creates the cluster unless it exists, as <c>akkakv init</c> does. It connects to the client ports of all servers, so one call on
    /// any server is enough. Call it for an operator, and not at every start, where it would undo
    /// <see cref="KeyValueStoreOptions.Bootstrap"/>.
    /// </summary>
    /// <returns>True if the cluster was created; false if it existed already.</returns>
    /// <exception cref="KeyValueStoreException">A server is missing, refuses the login, or belongs to an existing store.</exception>
    public async Task<bool> InitAsync(InitOptions? options = null, CancellationToken cancellation = default)
    {
        options ??= new InitOptions();
        var timeout = options.Timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : options.Timeout;
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellation, Startup.Stopping);
        wait.Token.ThrowIfCancellationRequested();
        var login = new JoinOptions { Servers = [Options.Self.ClientAddress], User = options.User, Password = options.Password };
        return await new StoreInitializer(login.WithDefaultsOf(Options), options.Force, timeout).RunAsync(wait.Token).ConfigureAwait(false);
    }

    /// <summary>Returns the server's current statistics.</summary>
    public Moment ReadStatistics() => new(View.Status, View.State, View.DiskCounters ?? default, Gateway)
    {
        Stall = Liveness.LongestStall(View, Gateway),
        Storage = ((IReplicaView)View).ReadStorage(),
    };

    /// <summary>The former name of <see cref="ReadStatistics"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Moment Look() => ReadStatistics();

    /// <summary>The shares of the heap, which the replica and the gateway have in common.</summary>
    internal HeapTable Heap { get; }

    /// <summary>The latency of each stage of a write.</summary>
    public WriteTimes WriteTimes { get; } = new() { AreTraced = static () => CommandActivities.HasListeners || StoreClient.IsTraced };

    /// <summary>
    /// Stops publishing metrics while no actor system runs the server, which stops with that system. A host disposes the store that it has
    /// injected, so the store remains usable by the next one.
    /// </summary>
    public void Dispose() => _meter.Dispose();

    /// <inheritdoc/>
    public Task<byte[]?> GetAsync(string key, CancellationToken cancellation = default) => _values.GetAsync(key, cancellation);

    /// <inheritdoc/>
    public Task PutAsync(string key, ReadOnlyMemory<byte> value, TimeSpan? expiresAfter = null, CancellationToken cancellation = default) =>
        _values.PutAsync(key, value, expiresAfter, cancellation);

    /// <inheritdoc/>
    public Task<bool> DeleteAsync(string key, CancellationToken cancellation = default) => _values.DeleteAsync(key, cancellation);

    /// <inheritdoc/>
    public Task<bool> CompareAndSetAsync(
        string key, byte[]? expected, byte[]? value, TimeSpan? expiresAfter = null, CancellationToken cancellation = default) =>
        _values.CompareAndSetAsync(key, expected, value, expiresAfter, cancellation);

    /// <inheritdoc/>
    public Task<bool> ExpireAsync(string key, TimeSpan after, CancellationToken cancellation = default) =>
        _values.ExpireAsync(key, after, cancellation);

    /// <inheritdoc/>
    public async IAsyncEnumerable<byte[]?> WatchAsync(string key, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        using var watch = _watches.Add(Utf8.GetBytes(key));
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellation, Startup.Stopping);
        var values = ValueWatch.RunAsync(token => GetAsync(key, token), token => watch.ChangedAsync(token).AsTask(), wait.Token);
        await foreach (var value in values.ConfigureAwait(false))
            yield return value;
    }

    /// <inheritdoc/>
    public async Task<CommandReply> ExecuteAsync(
        string command, IReadOnlyList<CommandArgument> arguments, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(command);
        ReadOnlyMemory<byte>[] bytes = [.. arguments.Select(static argument => argument.Bytes)];
        StoreClient client = arguments.Any(static argument => argument.IsInAnyShard) ? _anyShard : Commands;
        return await client.CallAsync(command, bytes, cancellation).ConfigureAwait(false);
    }

    CancellationToken IStoreHost.Stopping => Startup.Stopping;

    void IStoreHost.LogError(Exception failure, string message) => Log?.Error(failure, "{0}", message);

    /// <summary>Opens the storage for the actors of one system, and closes it when that system terminates.</summary>
    internal StorageLoader OpenFor(ActorSystem system)
    {
        Open();
        var opening = _opening!;
        Log = Logging.GetLogger(system, typeof(KeyValueStore));
        _meter.OnStarted();
        var watchdog = StepReporter.Start(this, opening.Files, Log);
        WhenClosed = CloseAsync();
        return opening;

        async Task CloseAsync()
        {
            await system.WhenTerminated.ConfigureAwait(false);
            Startup.OnStopped();
            _meter.OnStopped();
            watchdog.Dispose();
            await opening.DisposeAsync().ConfigureAwait(false);
            _opening = null;
        }
    }

    /// <summary>Returns the free space of the data directory's disk; null if it is unknown, or if the storage is closed.</summary>
    internal long? FindFreeBytes() => _opening?.Files.FindFreeBytes();

    internal void OnRosterCommitted(Roster roster)
    {
        var previous = _servers;
        _servers = new ServerList(roster);
        previous.OnReplaced(_servers);
    }

    internal void OnRemoved()
    {
        Startup.OnStopped();
        _removed.TrySetResult();
    }

    /// <summary>Passes a claim to the replica, if one is running.</summary>
    internal void OnClaim(Claim claim) => Startup.Actors?.Replica.Tell(claim, ActorRefs.NoSender);

    /// <summary>Passes on <see cref="ClusterJoin.Problem"/>, which the server then gives as the reason why it is not ready.</summary>
    internal void OnJoinProblem(string? problem) =>
        Startup.Actors?.Replica.Tell(new KeyValueActor.JoinAttempted(problem), ActorRefs.NoSender);

    /// <summary>
    /// Terminates the actor system without a graceful leave, because the in-memory state can no longer be trusted (rule R13). The server
    /// stops serving and reports the failure before anything is allocated. Only the first failure in an actor system counts.
    /// </summary>
    internal void Fail(ActorSystem system, Exception reason)
    {
        if (Interlocked.Exchange(ref _failedSystem, system) == system) return;
        Failure ??= reason;
        var report = reason is OutOfMemoryException ? View.DescribeOutOfMemory() : default;
        View.OnFailure(reason);
        View.Clear();
        Exception? callbackFailure = null;
        try
        {
            _onFatal?.Invoke(reason);
        }
        catch (Exception failure)
        {
            callbackFailure = failure;
        }

        for (var attempt = 0; attempt < TerminationAttempts; attempt++)
        {
            try
            {
                if (callbackFailure is not null) system.Log.Error(callbackFailure, "The application's onFatal callback failed");
                if (!report.IsEmpty) system.Log.Error("{0}", BoundedText.Utf8(report, BoundedText.BytesMax).TrimEnd());
                if (View.FailureAdvice is { } advice) system.Log.Error("{0}", advice);
                system.Log.Error(reason, "Fatal error in the key-value store; terminating the actor system");
                _ = system.Terminate();
                return;
            }
            catch (OutOfMemoryException)
            {
                Thread.Sleep(TerminationPause);
            }
        }
    }
}
