using System.Net.Sockets;

namespace AkkaKv.Compatibility.Tests.Servers;

/// <summary>Real servers on the loopback interface, numbered from 1. Each may run a different build.</summary>
/// <param name="configured">The number of servers that the configuration lists; the others can join. Default: all.</param>
internal sealed class MixedBuildCluster(int size, int? configured = null) : IDisposable
{
    private const int PortsPerServer = 4;

    private readonly string _root = Directory.CreateTempSubdirectory("akkakv-compatibility-").FullName;
    private readonly Dictionary<int, ServerProcess> _running = [];
    private readonly int[] _ports = FreePorts.Take(size * PortsPerServer);

    public IEnumerable<int> Ids => Enumerable.Range(1, size);

    public ServerProcess this[int id] => _running[id];

    public string PathOf(string name) => Path.Combine(_root, name);

    public string DataDirectory(int id) => PathOf($"server-{id}");

    public string Address(int id) => $"127.0.0.1:{Port(id, 1)}";

    public RespClient Connect(int id) => new(Port(id, 1));

    /// <param name="settings">Additional HOCON for the section <c>akkakv</c>.</param>
    public void Start(int id, ServerBuild build, string settings = "") =>
        _running.Add(id, build.Start("--config", Configure(id, settings), "--server", $"{id}", "--data", DataDirectory(id)));

    /// <summary>Starts server 1, and connects to it once it is ready.</summary>
    public RespClient StartAndConnect(ServerBuild build, string settings = "")
    {
        Start(1, build, settings);
        WaitUntilReady(1);
        return Connect(1);
    }

    /// <summary>Starts a server that the configuration does not list. It waits until it is added at server 1.</summary>
    public void Join(int id, ServerBuild build, string settings) => _running.Add(id, build.Start(
        "serve", "--config", Configure(id, settings), "--server", $"{id}", "--data", DataDirectory(id), "--join", Address(1)));

    /// <summary>The options that give a server's address to <c>member</c> and <c>recover</c>.</summary>
    public string[] AddressOptions(int id) =>
    [
        "--host", "127.0.0.1", "--cluster-port", $"{Port(id, 0)}", "--client-port", $"{Port(id, 1)}", "--http-port", $"{Port(id, 2)}",
        "--stream-port", $"{Port(id, 3)}",
    ];

    /// <summary>Writes a server's configuration file, and returns its path.</summary>
    public string Configure(int id, string settings = "")
    {
        var servers = Ids.Take(configured ?? size).Select(server =>
            $"{{ id = {server}, host = \"127.0.0.1\", cluster-port = {Port(server, 0)}, client-port = {Port(server, 1)}, "
            + $"http-port = {Port(server, 2)}, stream-port = {Port(server, 3)} }}");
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
