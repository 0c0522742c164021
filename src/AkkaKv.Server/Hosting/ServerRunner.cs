using System.Runtime.InteropServices;
using Akka.Actor;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Memory;
using AkkaKv.Hosting;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Http;
using AkkaKv.Storage;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Server.Hosting;

/// <summary>Runs a server process: signal handling, the HTTP endpoints, the actor systems and the exit code.</summary>
internal sealed class ServerRunner
{
    /// <summary>An environment variable for tests, which sets <see cref="KeyValueStoreOptions.IsAlwaysCold"/>.</summary>
    public const string ColdVariable = "AKKAKV_TEST_COLD";

    /// <summary>How long a stopped server waits for its leave of the Akka.NET cluster. The others remove it later in any case.</summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan ReadinessPollInterval = TimeSpan.FromMilliseconds(20);

    private readonly RecentEvents _events;
    private readonly ILoggerFactory _loggers;
    private readonly ILogger _log;
    private readonly HeapCompactor _compactor = new();
    private volatile ReplicaView? _view;

    /// <summary>The cluster address that this process has found free.</summary>
    private string? _checkedAddress;

    private ServerRunner(RecentEvents events, ILoggerFactory loggers) =>
        (_events, _loggers, _log) = (events, loggers, loggers.CreateLogger("AkkaKv.Server"));

    /// <summary>Runs until a signal requests shutdown, or the server is removed from the cluster.</summary>
    /// <param name="options">The options with which the server starts.</param>
    /// <param name="joining">
    /// For a server that has not joined yet, its search for the cluster. The server runs as configured meanwhile, so that <c>init</c> and
    /// health checks reach it, and starts anew with the roster that it finds.
    /// </param>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(KeyValueStoreOptions options, ClusterJoin? joining = null)
    {
        using var stop = new CancellationTokenSource();
        void OnSignal(PosixSignalContext context)
        {
            context.Cancel = true;
            stop.Cancel();
        }

        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal);

        if (!string.IsNullOrEmpty(Environment.GetEnvironmentVariable(ColdVariable)))
            options = options with { Tiering = true, IsAlwaysCold = true };
        using var events = new RecentEvents();
        using var loggers = LoggerFactory.Create(log => ServerLog.Configure(log, events));
        using var traces = TraceExporter.Start(options);
        var runner = new ServerRunner(events, loggers);
        IgnoredSignals.Install(line => runner._log.LogInformation("{Line}", line));
        if (Environment.GetEnvironmentVariable(ChildServer.SupervisedVariable) is not null)
        {
            StopWithParent(stop);
            new Thread(runner.NotifyParentWhenReady) { IsBackground = true, Name = "readiness" }.Start();
        }

        return await runner.RunAsync(options, joining, stop.Token).ConfigureAwait(false);
    }

    private async Task<int> RunAsync(KeyValueStoreOptions options, ClusterJoin? joining, CancellationToken stop)
    {
        RequireOwnAddress(options.Self);
        _log.LogInformation("Server {Id} is starting with data directory {Directory}", options.ServerId, options.DataDirectory);
        if (options.Source.Variables is [_, ..] variables)
            _log.LogInformation("Settings from the environment: {Variables}", string.Join(", ", variables));
        ProcessLimits.Current.Log(options, _log);
        // DotNetty would reserve a 16 MiB buffer pool for a few small messages per second, and has no other way to configure this.
        Environment.SetEnvironmentVariable("io.netty.allocator.type", "unpooled");
        GcPauseLimiter.Start();
        CollectionCallback.Register(_compactor.CompactIfDue);
        try
        {
            while (await RunStoreAsync(options, joining, stop).ConfigureAwait(false))
            {
                // The server that has listed this one may have been out of date. Whoever adds this one must still be able to reach it.
                var hasJoined = await joining!.TryAsync(stop).ConfigureAwait(false) == JoinResult.Joined;
                if (!hasJoined && joining.CanStartUnjoined)
                {
                    _log.LogInformation("No cluster lists server {Id} any more, so it waits to be added again", options.ServerId);
                    continue;
                }

                _log.LogInformation("Server {Id} has found its cluster, and restarts as a member", options.ServerId);
                options = hasJoined ? StartingRoster.Apply(joining.Options) : await joining.RunAsync(stop).ConfigureAwait(false);
                RequireOwnAddress(options.Self);
                joining = null;
            }

            _log.LogInformation("Server {Id} has stopped", options.ServerId);
            return ExitCode.Success;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCode.Success;
        }
        catch (StorageRefusedException refused)
        {
            _log.LogCritical("{Problem}", refused.Message);
            return ExitCode.BadConfiguration;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _log.LogCritical("{Problem}", e.Message);
            return ExitCode.RuntimeFailure;
        }
    }

    /// <returns>True if the server has stopped in order to join.</returns>
    private async Task<bool> RunStoreAsync(KeyValueStoreOptions options, ClusterJoin? joining, CancellationToken stop)
    {
        using var store = new KeyValueStore(options, FatalExit.Fail);
        FatalExit.HasPeers = () => store.Servers.Members.Count(static member => member.Role != RosterRole.Learner) > 1;
        FatalExit.View = _view = store.View;
        _compactor.Limit = store.Heap.HeapBytes;
        store.Heap.CollectGarbage = _compactor.CompactIfDue;
        store.Open();
        using var idleTrimmer = new IdleMemoryTrimmer(store);
        using var shrinkTrimmer = new ShrinkTrimmer(store);
        using var hugePages = HugePages.Start(() => store.View.State.ResidentBytes);
        await using var http = await HttpEndpoints.StartAsync(store, _events, _loggers).ConfigureAwait(false);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var found = joining?.WaitForRosterAsync(store, ended.Token) ?? Task.Delay(Timeout.Infinite, ended.Token);
        try
        {
            await RunActorsAsync(store, isUnjoined: joining is not null, found).ConfigureAwait(false);
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
        }

        if (found.IsFaulted) await found.ConfigureAwait(false);
        return found.IsCompletedSuccessfully;
    }

    /// <summary>Runs the actors until a task ends or the server is removed. Their shutdown does not wait for the cluster leave.</summary>
    /// <exception cref="IOException">The cluster port is in use, or the actors have stopped without a request.</exception>
    private async Task RunActorsAsync(KeyValueStore store, bool isUnjoined, Task until)
    {
        store.PortGuard.Enforce();

        // After a restart, the earlier actor system may still be leaving. The membership then waits for the port.
        if (_checkedAddress != store.Options.Self.ClusterAddress)
            ClusterActors.RequireClusterPort(store.Options);
        _checkedAddress = store.Options.Self.ClusterAddress;
        var systems = new ActorSystemFactory(store, _loggers);
        var local = systems.CreateLocal();
        var actors = ServerActors.Start(store, local);
        using var leave = new CancellationTokenSource();
        var membership = RunMembershipAsync();
        await actors.RequireGatewayAsync().ConfigureAwait(false);

        await Task.WhenAny(local.WhenTerminated, store.WhenRemoved, until).ConfigureAwait(false);
        if (!store.WhenRemoved.IsCompleted && !until.IsCompleted)
            throw new IOException("The server's actors have stopped, although no shutdown was requested");
        await leave.CancelAsync().ConfigureAwait(false);
        await CoordinatedShutdown.Get(local).Run(CoordinatedShutdown.ClrExitReason.Instance).ConfigureAwait(false);
        await store.WhenClosed.ConfigureAwait(false);
        await membership.WaitAsync(LeaveTimeout, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A server that may be a stranger to its peers stays out of their Akka.NET cluster.
        async Task RunMembershipAsync()
        {
            while (isUnjoined && !IsConfiguredMember(store.View.Status))
                await Task.Delay(ReadinessPollInterval, leave.Token).ConfigureAwait(false);
            await new ClusterMembership(systems.CreateClustered, system => ClusterActors.StartInOwnCluster(system, actors.Leader), _log)
            {
                WhenOutdated = (system, cancellation) => ClusterActors.WhenRoleIsOutdatedAsync(store, system, cancellation),
            }.RunAsync(leave.Token).ConfigureAwait(false);
        }
    }

    private static bool IsConfiguredMember(ReplicaStatus status) =>
        status is { Stage: StoreStage.Initializing or StoreStage.Initialized }
            and ({ Roster.IsLogged: false } or { Mode: StoreMode.Voter });

    /// <summary>A name may not resolve yet during boot. Supervisors retry after a runtime failure, but not after exit code 2.</summary>
    /// <exception cref="IOException">The server's own host name does not resolve.</exception>
    private static void RequireOwnAddress(ServerEndpoint self)
    {
        try
        {
            foreach (var port in self.Ports)
                self.ResolveEndpoint(port);
        }
        catch (ConfigurationProblemException problem)
        {
            throw new IOException(problem.Message, problem);
        }
    }

    private void NotifyParentWhenReady()
    {
        while (_view?.Status.Ready != true)
            Thread.Sleep(ReadinessPollInterval);
        Console.WriteLine(ChildServer.ReadyLine);
    }

    private static void StopWithParent(CancellationTokenSource stop)
    {
        var thread = new Thread(() =>
        {
            while (Console.In.Read() >= 0)
            {
            }

            try
            {
                stop.Cancel();
            }
            catch (ObjectDisposedException)
            {
                // The server has already stopped.
            }
        })
        {
            IsBackground = true,
            Name = "parent watch",
        };
        thread.Start();
    }
}
