namespace AkkaKv.Server.Tests.Processes;

/// <summary>A directory that is deleted after the test.</summary>
internal sealed class TemporaryFolder : IDisposable
{
    private readonly string _path = Directory.CreateTempSubdirectory("akkakv-server-").FullName;

    public string At(string name) => Path.Combine(_path, name);

    /// <summary>Writes a configuration with free ports, and returns the cluster, client and HTTP port of each server in turn.</summary>
    public (string File, int[] Ports) Configure(int servers, string host = "127.0.0.1")
    {
        var ports = FreePorts.Take(3 * servers);
        for (var i = 0; i < servers; i++)
        {
            // The stream port keeps its default, which is 100 above the cluster port.
            while (!FreePorts.TryTake([ports[3 * i] + 100]))
                ports[3 * i] = FreePorts.Take(1)[0];
        }

        var list = Enumerable.Range(0, servers)
            .Select(i => Sample.Server(i + 1, ports[3 * i], ports[(3 * i) + 1], ports[(3 * i) + 2], host));
        var file = At($"{servers}.conf");
        File.WriteAllText(
            file, $"akkakv {{\nmax-value-size = 1MiB\nlog-segment-size = 8MiB\nservers = [\n{string.Join('\n', list)}\n]\n}}\n");
        return (file, ports);
    }

    public void Dispose() => Directory.Delete(_path, recursive: true);
}
