using System.Diagnostics;
using AkkaKv.Faults.Tests.Processes;
using AkkaKv.Gateway.Members;

namespace AkkaKv.Faults.Tests.Membership;

/// <summary>
/// Real servers on the loopback interface, of which only the first are in the configuration. The others are prepared, and can join. After a
/// failure the directory is retained, because it contains the servers' logs.
/// </summary>
internal sealed class JoinableCluster : IDisposable
{
    private const int PortsPerServer = 4;

    /// <param name="configured">The number of servers in the configuration.</param>
    /// <param name="total">The number of all servers. Their ids begin at 1.</param>
    public JoinableCluster(int configured, int total)
    {
        var (config, ports) = (ConfigFile, FreePorts.Take(total * PortsPerServer));
        Servers = [.. ports.Chunk(PortsPerServer).Select((own, i) => new ServerUnderTest(i + 1, "127.0.0.1", own, config, Folder, null))];
        var entries = Servers.Take(configured).Select(static server =>
            $"{{ id = {server.Id}, {string.Join(", ", AddressOf(server).Select(static pair => $"{pair.Key} = \"{pair.Value}\""))} }}");
        File.WriteAllText(config, $$"""
            akkakv {
              max-value-size = 1MiB
              log-segment-size = 8MiB
              servers = [{{string.Join(", ", entries)}}]
            }
            """);
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("akkakv-membership-").FullName;

    public string ConfigFile => Path.Combine(Folder, "cluster.conf");

    public IReadOnlyList<ServerUnderTest> Servers { get; }

    /// <summary>Whether to delete <see cref="Folder"/> when the cluster is disposed.</summary>
    public bool HasPassed { get; set; }

    public ServerUnderTest this[int id] => Servers[id - 1];

    /// <summary>Returns the value of <c>--servers</c> or <c>--join</c> that names some servers.</summary>
    public static string ClientAddresses(params IEnumerable<ServerUnderTest> servers) =>
        string.Join(',', servers.Select(static server => $"{server.Host}:{server.ClientPort}"));

    /// <summary>Returns the options of <c>member add</c> and <c>member replace</c> that give a server's address.</summary>
    public static IEnumerable<string> AddressOptions(ServerUnderTest server) =>
        AddressOf(server).SelectMany(static pair => new[] { $"--{pair.Key}", $"{pair.Value}" });

    /// <summary>Runs a subcommand of the real program to its end, and returns all its output. A null exit code accepts any.</summary>
    public static async Task<string> RunAsync(string[] arguments, int? exitCode = 0, TimeSpan? timeout = null)
    {
        string[] command = [.. ServerUnderTest.ProgramOf(null), .. arguments];
        using var process = Process.Start(
            new ProcessStartInfo(command[0], command[1..]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        using var deadline = new CancellationTokenSource(timeout ?? ProcessCluster.Timeout);
        using var kill = deadline.Token.Register(process.Kill);
        var output = string.Concat(await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync()));
        await process.WaitForExitAsync();
        Assert.True(
            process.ExitCode == (exitCode ?? process.ExitCode),
            $"'{string.Join(' ', arguments)}' exited with {process.ExitCode}:\n{output}");
        return output;
    }

    /// <summary>Waits until a running server that is ready lists the members in a certain state, and returns that listing.</summary>
    public async Task<MemberListing> WaitForAsync(Func<MemberListing, bool> condition)
    {
        for (var started = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(started) < ProcessCluster.Timeout; await Task.Delay(10))
        {
            foreach (var server in Servers.Where(static server => server.IsRunning))
            {
                using var client = new KvClient(server.Host, server.ClientPort, TimeSpan.FromSeconds(1));
                if (await client.ExecuteAsync("MEMBER", "LIST") is { IsDone: true } outcome
                    && MemberListing.Parse(outcome.Reply!) is { IsReady: true } listing && condition(listing))
                {
                    return listing;
                }
            }
        }

        throw new TimeoutException("No server listed the members in the expected state.");
    }

    public void Dispose()
    {
        foreach (var server in Servers)
            server.Dispose();
        if (HasPassed)
            Directory.Delete(Folder, recursive: true);
    }

    private static (string Key, object Value)[] AddressOf(ServerUnderTest server) =>
    [
        ("host", server.Host), ("cluster-port", server.ClusterPort), ("stream-port", server.StreamPort),
        ("client-port", server.ClientPort), ("http-port", server.HttpPort),
    ];
}
