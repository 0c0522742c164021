using System.Diagnostics;
using Akka.Actor;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Hosting.Configuration;

namespace AkkaKv.Hosting;

/// <summary>
/// A store of one server for tests. It runs in this process, listens on free loopback ports, and keeps its data in a temporary directory.
/// Commands, limits and errors are those of any server. Any number of test servers can run at the same time.
/// </summary>
public sealed class KeyValueTestServer : IAsyncDisposable
{
    /// <summary>Another process can take a free port before the server has bound it.</summary>
    private const int AttemptsMax = 3;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    private readonly DirectoryInfo _directory;
    private readonly Lazy<Task> _stopped;
    private ActorSystem? _system;

    private KeyValueTestServer(KeyValueStore store, DirectoryInfo directory) =>
        (Store, _directory, _stopped) = (store, directory, new(StopAsync));

    /// <summary>The server's data, for calls in this process.</summary>
    public KeyValueStore Store { get; }

    /// <summary>The port for Redis clients.</summary>
    public int Port => Store.Options.Self.ClientPort;

    /// <summary>The address for Redis clients, as <c>host:port</c>.</summary>
    public string ConnectionString => Store.Options.Self.FormatAddress(Port);

    /// <summary>Starts an empty server, and waits until it serves all commands.</summary>
    /// <param name="configure">Changes the options, except for the data directory: <c>o => o with { Requirepass = "secret" }</c>.</param>
    /// <param name="cancellation">Ends the wait, and stops the server.</param>
    /// <exception cref="ConfigurationProblemException">The options are invalid, or list more than one server.</exception>
    /// <exception cref="IOException">A port or the temporary directory cannot be used.</exception>
    /// <exception cref="TimeoutException">The server was not ready within <see cref="KeyValueStoreOptions.StartupTimeout"/>.</exception>
    public static async Task<KeyValueTestServer> StartAsync(
        Func<KeyValueStoreOptions, KeyValueStoreOptions>? configure = null, CancellationToken cancellation = default)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await StartOnceAsync(configure ?? (static options => options), cancellation).ConfigureAwait(false);
            }
            catch (IOException) when (attempt < AttemptsMax)
            {
                // The next attempt has other ports.
            }
        }
    }

    /// <summary>Stops the server, and deletes its data.</summary>
    public ValueTask DisposeAsync() => new(_stopped.Value);

    private static async Task<KeyValueTestServer> StartOnceAsync(
        Func<KeyValueStoreOptions, KeyValueStoreOptions> configure, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var directory = Directory.CreateTempSubdirectory("akkakv-");
        KeyValueTestServer? server = null;
        try
        {
            var defaults = OptionsFor(directory.FullName);
            var options = configure(defaults);
            if (options.Servers.Length != 1 || options.DataDirectory != defaults.DataDirectory)
                throw new ConfigurationProblemException("A test server is one server in a temporary directory. Use WithKeyValueStore");
            server = new KeyValueTestServer(new KeyValueStore(options with { IsTemporary = true }), directory);
            await server.RunAsync(cancellation).ConfigureAwait(false);
            return server;
        }
        catch
        {
            if (server is null) directory.Delete(recursive: true);
            else await server.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private static KeyValueStoreOptions OptionsFor(string directory) => new()
    {
        Servers = [new(1, "127.0.0.1", ClusterPort: 0, ClientPort: 0)],
        ServerId = 1,
        DataDirectory = directory,
        BootstrapDelay = TimeSpan.Zero,
        LogSegmentSize = OptionsValidator.TemporarySegmentBytes,
        AkkaConfig = "akka.loglevel = WARNING",

        // A build machine may starve the server for longer than the default lease, which would make it refuse requests.
        Lease = TimeSpan.FromSeconds(10),
    };

    /// <summary>The only server needs no Akka.NET cluster to find out that it has the singleton, and forming one takes a second.</summary>
    private async Task RunAsync(CancellationToken cancellation)
    {
        var started = Stopwatch.GetTimestamp();
        Store.PortGuard.Enforce();
        var config = AkkaConfigFactory.ForOwnCluster(Store.Options, application: AkkaConfigFactory.WithoutCluster);
        _system = ActorSystem.Create("AkkaKv", config);
        try
        {
            var actors = ServerActors.Start(Store, _system);
            actors.Leader.Tell(new LeaderActor.SingletonMoved(IsHere: true));
            await actors.RequireGatewayAsync().WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (Exception) when (Store.Failure is not null)
        {
            // The first actor has failed, and has terminated the actor system while the others were starting. Its cause is thrown below.
        }

        // The entry that enables the newer commands follows the one that makes the server ready.
        while (Store.Failure is null && !(Store.View.Status.Ready && Store.View.State.Level == FeatureLevel.Current))
        {
            if (Stopwatch.GetElapsedTime(started) > Store.Options.StartupTimeout)
                throw new TimeoutException($"The test server was not ready within its StartupTimeout of {Store.Options.StartupTimeout}.");
            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }

        if (Store.Failure is { } failure)
            throw new IOException($"The test server has not started: {failure.Message}", failure);
    }

    /// <summary>The data is discarded, so nothing is drained or handed over.</summary>
    private async Task StopAsync()
    {
        if (_system is not null)
            await _system.Terminate().ConfigureAwait(false);
        await Store.WhenClosed.ConfigureAwait(false);
        Store.Dispose();
        _directory.Delete(recursive: true);
    }
}
