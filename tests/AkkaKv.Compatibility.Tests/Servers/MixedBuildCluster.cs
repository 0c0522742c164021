using System.Globalization;
using System.Net.Sockets;
using AkkaKv.TestSupport;

namespace AkkaKv.Compatibility.Tests.Servers;

/// <summary>Real servers on the loopback interface, numbered from 1. Each may run a different build.</summary>
internal sealed class MixedBuildCluster(int size) : IDisposable
{
    private const int PortsPerServer = 4;

    private readonly string _root = Directory.CreateTempSubdirectory("akkakv-compatibility-").FullName;
    private readonly Dictionary<int, ServerProcess> _running = [];
    private readonly int[] _ports = Environment.GetEnvironmentVariable("AKKAKV_FIRST_PORT") is { } first
        ? [.. Enumerable.Range(int.Parse(first, CultureInfo.InvariantCulture), size * PortsPerServer)]
        : FreePorts.Take(size * PortsPerServer);

    public IEnumerable<int> Ids => Enumerable.Range(1, size);

    public ServerProcess this[int id] => _running[id];

    public string PathOf(string name) => Path.Combine(_root, name);

    public string DataDirectory(int id) => PathOf($"server-{id}");

    public string Address(int id) => $"127.0.0.1:{Port(id, 1)}";

    public RespClient Connect(int id) => new(Port(id, 1));

    /// <param name="settings">Additional HOCON for the section <c>akkakv</c>.</param>
    public void Start(int id, ServerBuild build, string settings = "") =>
        _running.Add(id, build.Start("--config", Configure(id, build, settings), "--server", $"{id}", "--data", DataDirectory(id)));

    /// <summary>Writes a server's configuration file, and returns its path.</summary>
    public string Configure(int id, ServerBuild build, string settings = "")
    {
        var servers = Ids.Select(server =>
            $"{{ id = {server}, host = \"127.0.0.1\", cluster-port = {Port(server, 0)}, client-port = {Port(server, 1)}, "
            + $"http-port = {Port(server, 2)}{(build.IsStringsOnly ? "" : $", stream-port = {Port(server, 3)}")} }}");
        var config = PathOf($"server-{id}.conf");
        File.WriteAllText(config, $$"""
            akkakv {
              servers = [{{string.Join(", ", servers)}}]
              max-value-size = 1MiB
              log-segment-size = 16MiB
              request-timeout = 60s
              {{settings}}
            }
            """);
        return config;
    }

    public void WaitUntilReady(int id) => this[id].WaitUntil(() => IsReady(id), $"server {id} is ready");

    public void Kill(int id)
    {
        this[id].Dispose();
        _running.Remove(id);
    }

    public void Stop(int id)
    {
        this[id].Terminate();
        Kill(id);
    }

    public void Dispose()
    {
        foreach (var process in _running.Values) process.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    private int Port(int id, int offset) => _ports[((id - 1) * PortsPerServer) + offset];

    private bool IsReady(int id)
    {
        try
        {
            using var client = Connect(id);
            return !client.Send("GET", "ready").IsError;
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            return false;
        }
    }
}
