using System.Net.Sockets;
using System.Runtime.InteropServices;
using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands.Shards;
using AkkaKv.Server.Hosting;

namespace AkkaKv.Server.Commands;

/// <summary>
/// Runs all servers of a configuration on this machine, for trying AkkaKv out and for tests. Each server is a separate process, so that it
/// can be killed on its own, and is restarted when it exits. A server that fails before it was ever ready would fail again, for example
/// because its port is in use, so all servers are stopped then.
/// </summary>
internal static class ClusterCommand
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan RestartDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>The default configuration: three servers on the loopback interface. The native executable embeds it instead.</summary>
    public static string DefaultConfigFile { get; } = Path.Combine(AppContext.BaseDirectory, "hocon", "cluster.conf");

    /// <param name="shards">The number of shards; null for those that the data has.</param>
    /// <param name="user">The user that joins the shards; null for the default user.</param>
    public static async Task<int> RunAsync(string? file, string? directory, int? shards, string? user, TextWriter output)
    {
        var config = file is null && !File.Exists(DefaultConfigFile)
            ? WriteEmbeddedConfig(directory)
            : Path.GetFullPath(file ?? DefaultConfigFile);
        var settings = SettingsReader.ReadWithEnvironment(config);
        var data = Path.GetFullPath(directory ?? settings.DataDirectory);
        var writer = TextWriter.Synchronized(output);
        var layout = LocalLayout.Of(settings.Servers, data, shards);
        if (FindPortProblem(layout.Stores.SelectMany(static store => store.Servers)) is { } problem)
        {
            writer.WriteLine(problem);
            return ExitCode.RuntimeFailure;
        }

        using var stop = new CancellationTokenSource();
        void OnSignal(PosixSignalContext context)
        {
            context.Cancel = true;
            stop.Cancel();
        }

        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal);

        // Closing the terminal still ends the cluster, which would otherwise keep its ports where Ctrl-C cannot reach it.
        if (Console.IsOutputRedirected)
            IgnoredSignals.Install(writer.WriteLine);

        var children = layout.Stores
            .SelectMany(static store => store.Servers, (store, server) => CreateChild(layout, store, server, config)).ToList();
        foreach (var removed in children.FindAll(static child => child.WasRemoved))
        {
            writer.WriteLine($"{removed.Name} was removed from the cluster and is not started");
            children.Remove(removed);
        }

        if (children.Count == 0)
            return ExitCode.BadConfiguration;
        writer.WriteLine($"Starting {children.Count} servers with their data in {data}");
        layout.Save();
        var password = Environment.GetEnvironmentVariable(Credentials.PasswordVariable)
            ?? (settings.Requirepass.Length > 0 ? settings.Requirepass : null);
        var deployment = layout.Stores.Length == 1
            ? null
            : new LocalDeployment(layout, Credentials.From(user, password), DoctorCommand.ToClientTls(settings.Tls), writer);
        try
        {
            var ready = AnnounceReadyAsync(children, deployment, writer, stop.Token);
            var codes = await Task.WhenAll(children.Select(child => SuperviseAsync(child, writer, stop))).ConfigureAwait(false);
            // If all servers have exited by themselves, the readiness announcement would wait forever.
            await stop.CancelAsync().ConfigureAwait(false);
            return Math.Max(codes.Max(), await ready.ConfigureAwait(false));
        }
        finally
        {
            foreach (var child in children)
                child.Dispose();
        }
    }

    /// <summary>Copies the default configuration into the data directory, where the servers can read it, and returns its path.</summary>
    private static string WriteEmbeddedConfig(string? directory)
    {
        var text = AkkaConfigFactory.ReadEmbeddedText("cluster.conf");
        directory ??= SettingsReader.Load(ConfigurationText.From(text, "cluster.conf"), SettingVariables.OfProcess()).DataDirectory;
        var file = Path.Combine(Directory.CreateDirectory(directory).FullName, "default-cluster.conf");
        File.WriteAllText(file, $"# `akkakv cluster` overwrites this file. To change it, pass a copy with --config.\n{text}");
        return file;
    }

    private static ChildServer CreateChild(LocalLayout layout, LocalShard store, ServerEndpoint server, string config) =>
        new(server, config, Path.Combine(store.Directory, $"{server.Id}"))
        {
            Name = layout.Stores.Length == 1 ? $"server {server.Id}" : $"shard {store.Number} server {server.Id}",
            Variables = layout.EnvironmentOf(store),
        };

    private static async Task<int> SuperviseAsync(ChildServer child, TextWriter output, CancellationTokenSource stop)
    {
        var name = child.Name;
        while (true)
        {
            child.Start(line => output.WriteLine($"{name} | {line}"));
            try
            {
                var code = await child.WaitForExitAsync(stop.Token).ConfigureAwait(false);
                if (child.WasRemoved)
                {
                    output.WriteLine($"{name} was removed from the cluster and will not be restarted");
                    return ExitCode.Success;
                }

                // A restart cannot fix damaged data or a bad configuration. The other servers continue.
                if (code == ExitCode.DamagedData || (code == ExitCode.BadConfiguration && child.Ready.IsCompleted))
                {
                    output.WriteLine($"{name} exited with code {code} and will not be restarted");
                    return code;
                }

                if (code is ExitCode.RuntimeFailure or ExitCode.BadConfiguration && !child.Ready.IsCompleted)
                {
                    output.WriteLine($"{name} failed before it was ready; stopping all servers");
                    await stop.CancelAsync().ConfigureAwait(false);
                    return code;
                }

                output.WriteLine($"{name} exited with code {code}; restarting it");
                await Task.Delay(RestartDelay, stop.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                await child.StopAsync(StopTimeout).ConfigureAwait(false);
                output.WriteLine($"{name} has stopped");
                return ExitCode.Success;
            }
        }
    }

    /// <summary>If the shards cannot be joined, the servers keep running, because the remedy needs them.</summary>
    /// <param name="deployment">Null if there is only one store.</param>
    private static async Task<int> AnnounceReadyAsync(
        List<ChildServer> children, LocalDeployment? deployment, TextWriter output, CancellationToken stop)
    {
        try
        {
            await Task.WhenAll(children.Select(child => AnnounceReadyAsync(child, output, stop))).ConfigureAwait(false);
            if (deployment is not null)
                await Task.Run(() => deployment.FormAsync(stop), stop).WaitAsync(stop).ConfigureAwait(false);
            var example = $"redis-cli {(deployment is null ? "" : "-c ")}-p {children[0].Server.ClientPort}";
            output.WriteLine($"All servers are ready. Clients may connect to any of them, for example {example}. Ctrl-C stops them all.");
        }
        catch (OperationCanceledException)
        {
            // The cluster was stopped before all servers were ready.
        }
        catch (Exception e) when (e is IOException or ServerLostException)
        {
            output.WriteLine($"The servers are running, but the deployment is incomplete. {e.Message}");
            return ExitCode.RuntimeFailure;
        }

        return ExitCode.Success;
    }

    private static async Task AnnounceReadyAsync(ChildServer child, TextWriter output, CancellationToken stop)
    {
        var server = child.Server;
        await child.Ready.WaitAsync(stop).ConfigureAwait(false);
        var status = server.HttpPort == 0 ? "" : $", status at http://{server.HttpAddress}/";
        var sentinel = server.SentinelPort == 0 ? "" : $", Sentinel at {server.FormatAddress(server.SentinelPort)}";
        output.WriteLine($"{child.Name} is ready: clients at {server.FormatAddress(server.ClientPort)}{status}{sentinel}");
    }

    /// <summary>
    /// Checks all ports before any server starts. Otherwise the servers that can start might join another cluster that has the other ports.
    /// </summary>
    public static string? FindPortProblem(IEnumerable<ServerEndpoint> servers)
    {
        var endpoints = servers.SelectMany(server => server.Ports, (server, port) => (server, port));
        foreach (var (server, port) in endpoints)
        {
            using var listener = new TcpListener(server.ResolveEndpoint(port));
            try
            {
                listener.Start();
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                return $"{server.FormatAddress(port)} is in use; is another cluster running on this machine?";
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressNotAvailable)
            {
                return $"{server.Host} is not an address of this machine; `cluster` runs all servers of the configuration here";
            }
            catch (SocketException e)
            {
                return $"{server.FormatAddress(port)} cannot be used: {e.Message}";
            }
        }

        return null;
    }
}
