using System.Runtime.InteropServices;
using Akka.Actor;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Hosting;
using AkkaKv.Polling;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Http;
using AkkaKv.Storage;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Server.Hosting;

/// <summary>Runs a server process: signal handling, the HTTP endpoints, the actor systems and the exit code.</summary>
internal sealed class ServerRunner
{
    /// <summary>An environment variable for tests, which sets <see cref="EventLoop.IsPortable"/>.</summary>
    public const string PortableVariable = "AKKAKV_TEST_PORTABLE";

    /// <summary>How long a stopped server waits for its leave of the Akka.NET cluster. The others remove it later in any case.</summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan ReadinessPollInterval = TimeSpan.FromMilliseconds(20);

    private readonly KeyValueStore _store;
    private readonly RecentEvents _events;
    private readonly ILoggerFactory _loggers;

    private ServerRunner(KeyValueStore store, RecentEvents events, ILoggerFactory loggers) =>
        (_store, _events, _loggers) = (store, events, loggers);

    /// <summary>Runs until a signal requests shutdown, or the server is removed from the cluster.</summary>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(KeyValueStoreOptions options)
    {
        using var stop = new CancellationTokenSource();
        void OnSignal(PosixSignalContext context)
        {
            context.Cancel = true;
            stop.Cancel();
        }

        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal);

        EventLoop.IsPortable = !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(PortableVariable));
        using var events = new RecentEvents();
        using var loggers = LoggerFactory.Create(log => ServerLog.Configure(log, events));
        using var traces = TraceExporter.Start(options);
        using var store = new KeyValueStore(options, FailFast);
        if (Environment.GetEnvironmentVariable(ChildServer.SupervisedVariable) is not null)
        {
            StopWithParent(stop);
            new Thread(() => NotifyParentWhenReady(store)) { IsBackground = true, Name = "readiness" }.Start();
        }

        return await new ServerRunner(store, events, loggers).RunAsync(stop.Token).ConfigureAwait(false);
    }

    private async Task<int> RunAsync(CancellationToken stop)
    {
        var log = _loggers.CreateLogger("AkkaKv.Server");
        var options = _store.Options;
        log.LogInformation("Server {Id} is starting with data directory {Directory}", options.ServerId, options.DataDirectory);
        if (options.Source.Variables is [_, ..] variables)
            log.LogInformation("Settings from the environment: {Variables}", string.Join(", ", variables));
        ProcessLimits.Current.Log(options, log);
        // DotNetty would reserve a 16 MiB buffer pool for a few small messages per second, and has no other way to configure this.
        Environment.SetEnvironmentVariable("io.netty.allocator.type", "unpooled");
        GcPauseLimiter.Start();
        _store.BetweenEntries = new HeapCompactor(new ManagedHeap(), new BootClock()).Step;
        try
        {
            _store.Open();
            using var trimmer = new IdleMemoryTrimmer(_store);
            await using var http = await HttpEndpoints.StartAsync(_store, _events, _loggers).ConfigureAwait(false);
            await RunActorsAsync(log, stop).ConfigureAwait(false);
            log.LogInformation("Server {Id} has stopped", options.ServerId);
            return ExitCode.Success;
        }
        catch (StoreRefusedException refused)
        {
            log.LogCritical("{Problem}", refused.Message);
            return ExitCode.BadConfiguration;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            log.LogCritical("{Problem}", e.Message);
            return ExitCode.RuntimeFailure;
        }
    }

    /// <summary>Runs the actors until cancellation or removal. Their shutdown does not wait for the leave of the cluster.</summary>
    /// <exception cref="IOException">The cluster port is in use.</exception>
    private async Task RunActorsAsync(ILogger log, CancellationToken stop)
    {
        _store.PortGuard.Enforce();
        ClusterActors.RequireClusterPort(_store.Options);
        var systems = new ActorSystemFactory(_store, _loggers);
        var local = systems.CreateLocal();
        var actors = ServerActors.Start(_store, local);
        using var leave = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var membership = new ClusterMembership(
            systems.CreateClustered, system => ClusterActors.StartInOwnCluster(system, actors.Leader), log)
        {
            WhenOutdated = (system, cancellation) => ClusterActors.WhenRoleIsOutdatedAsync(_store, system, cancellation),
        }.RunAsync(leave.Token);
        await actors.RequireGatewayAsync().ConfigureAwait(false);

        Task ended = Task.WhenAny(local.WhenTerminated, _store.WhenRemoved);
        await ended.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await leave.CancelAsync().ConfigureAwait(false);
        await CoordinatedShutdown.Get(local).Run(CoordinatedShutdown.ClrExitReason.Instance).ConfigureAwait(false);
        await _store.WhenClosed.ConfigureAwait(false);
        await membership.WaitAsync(LeaveTimeout, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Exits at once (rule R13). The state in memory can no longer be trusted, not even for a graceful shutdown.</summary>
    private static void FailFast(Exception reason)
    {
        var (code, text) = reason switch
        {
            DamagedDataException damaged => (
                ExitCode.DamagedData, $"{damaged.Message} (start with --discard-damaged to resynchronize from the other servers)"),
            SoftwareTooOldException old => (ExitCode.BadConfiguration, old.Message),
            StoreRefusedException refused => (ExitCode.BadConfiguration, refused.Message),
            ConfigurationProblemException problem => (ExitCode.BadConfiguration, problem.Message),
            IOException problem => (ExitCode.RuntimeFailure, problem.Message),
            StorageFailureException failure => (ExitCode.RuntimeFailure, $"The disk failed: {failure.Message}"),
            InvariantException broken => (ExitCode.RuntimeFailure, $"Invariant violated: {broken}"),
            _ => (ExitCode.RuntimeFailure, reason.ToString()),
        };
        Console.Error.WriteLine(text);
        Environment.Exit(code);
    }

    private static void NotifyParentWhenReady(KeyValueStore store)
    {
        while (!store.View.Status.Ready)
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
