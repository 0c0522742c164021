using System.Net;
using System.Net.Sockets;

namespace AkkaKv.Differential;

/// <summary>Runs Redis, a one-server AkkaKv cluster and Valkey on five consecutive loopback ports, in a temporary directory.</summary>
internal sealed class Servers(int port) : IDisposable
{
    /// <summary>Returns "a" once the cluster has committed feature level 3, which has the corrected commands.</summary>
    private const string LevelProbe = "EVAL \"redis.call('SET', KEYS[1], 'abc') return redis.call('GETRANGE', KEYS[1], 0, -5)\" 1 k";

    private readonly ProcessCluster _akkaKv = new(
        1, options: new() { BaseSettings = "", PortsOf = _ => new(Cluster: port + 2, Client: port + 1, Http: port + 3) });

    private readonly List<ChildProcess> _others = [];

    public Connection StartRedis(string executable) => Start(executable, port);

    public Connection StartValkey(string executable) => Start(executable, port + 4);

    /// <param name="isCold">True to drop all values from memory, and to leave time for that before each command.</param>
    public Connection StartAkkaKv(bool isCold)
    {
        var server = _akkaKv[1];
        RequireFree(server.ClientPort);
        if (isCold) server.Environment["AKKAKV_TEST_COLD"] = "1";
        server.Start();
        Wait.For(() => server.ExpectAsync(LevelProbe, "a"));
        return new Connection(server.ClientPort) { Pause = TimeSpan.FromMilliseconds(isCold ? 3 : 0) };
    }

    public void Dispose()
    {
        _others.ForEach(static server => server.Dispose());
        _akkaKv.Dispose();
    }

    private Connection Start(string executable, int clientPort)
    {
        RequireFree(clientPort);

        // A high timer frequency ends the 1 ms timeouts of blocking commands on time.
        var server = new ChildProcess(
            [executable, "--bind", "127.0.0.1", "--port", $"{clientPort}", "--save", "", "--hz", "500"], directory: _akkaKv.Folder);
        _others.Add(server);
        server.WaitUntil(() => RawClient.TryAsk(new(IPAddress.Loopback, clientPort), "PING") == "+PONG", $"{executable} replies");
        return new Connection(clientPort);
    }

    /// <summary>The test flushes whatever it connects to, so the port must not belong to another server.</summary>
    private static void RequireFree(int port)
    {
        using var probe = new TcpListener(IPAddress.Loopback, port);
        probe.Start();
    }
}
