using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Targets;

/// <summary>
/// Either a Redis primary with two replicas, all with <c>appendfsync always</c>, or a standalone Redis without persistence.
/// </summary>
internal sealed class RedisTarget : Target
{
    public const string StandaloneName = "Redis, no persistence";

    private const int Replicas = 2;

    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly byte[] DrainRequest = Encoding.ASCII.GetBytes($"SET drain 1\r\nWAIT {Replicas} 0\r\nQUIT\r\n");

    private readonly List<ChildProcess> _children = [];
    private readonly string _directory = Directory.CreateTempSubdirectory("akkakv-benchmark-redis-").FullName;
    private readonly bool _isDurable;
    private readonly int _port;

    private RedisTarget(string program, int port, bool isDurable)
    {
        Version = ChildProcess.VersionOf(program);
        _port = port;
        _isDurable = isDurable;
    }

    public override string Name => _isDurable ? "Redis, primary and 2 replicas" : StandaloneName;

    public override string Version { get; }

    public override string Guarantees => _isDurable
        ? "`appendfsync always`, and `WAIT 2` after each write except in W8 and W9. No automatic failover; "
            + "reads go to the primary, without split-brain protection"
        : "one server, neither durable nor replicated";

    public override ImmutableArray<IPEndPoint> Servers => [new IPEndPoint(IPAddress.Loopback, _port)];

    public override IEnumerable<ChildProcess> Processes => _children;

    public static async Task<Target> StartAsync(string program, int port, bool isDurable)
    {
        var target = new RedisTarget(program, port, isDurable);
        try
        {
            for (var i = 0; i <= (isDurable ? Replicas : 0); i++)
                await target.StartAsync(program, i).ConfigureAwait(false);
            return target;
        }
        catch
        {
            await target.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public override WireProtocol Wire(Dataset data) => new RespWire(data, _isDurable ? Replicas : 0);

    public override WireProtocol Wire(Dataset data, CollectionCommands commands) =>
        new CollectionWire(data, commands, _isDurable ? Replicas : 0);

    public override WireProtocol BulkWire(Dataset data, CollectionCommands? commands) =>
        commands is null ? new RespWire(data) : new CollectionWire(data, commands);

    public override async Task DrainAsync()
    {
        if (!_isDurable)
            return;

        // WAIT covers the connection's own last write, and with it all earlier writes in the replication stream.
        using var timeout = new CancellationTokenSource(DrainTimeout);
        using var client = new TcpClient();
        await client.ConnectAsync(Servers[0], timeout.Token).ConfigureAwait(false);
        await client.GetStream().WriteAsync(DrainRequest, timeout.Token).ConfigureAwait(false);
        using var reader = new StreamReader(client.GetStream());
        var replies = await reader.ReadToEndAsync(timeout.Token).ConfigureAwait(false);
        if (replies != $"+OK\r\n:{Replicas}\r\n+OK\r\n")
            throw new InvalidOperationException($"The Redis replicas did not catch up: {replies}");
    }

    public override async ValueTask DisposeAsync()
    {
        foreach (var child in _children)
            await child.DisposeAsync().ConfigureAwait(false);
        Directory.Delete(_directory, recursive: true);
    }

    private async Task StartAsync(string program, int number)
    {
        var directory = Directory.CreateDirectory(Path.Combine(_directory, Text(number))).FullName;
        List<string> arguments =
        [
            "--port", Text(_port + number), "--bind", "127.0.0.1", "--dir", directory, "--save", string.Empty,
            "--repl-diskless-sync-delay", "0",
        ];
        arguments.AddRange(_isDurable ? ["--appendonly", "yes", "--appendfsync", "always"] : ["--appendonly", "no"]);
        if (number > 0)
            arguments.AddRange(["--replicaof", "127.0.0.1", Text(_port)]);
        _children.Add(new ChildProcess(program, arguments));

        // The replica does not have to be in sync yet: DrainAsync waits for that before any measurement.
        for (var waited = TimeSpan.Zero; !await AcceptsAsync(_port + number).ConfigureAwait(false); waited += PollInterval)
        {
            if (waited > ReadyTimeout)
                throw new InvalidOperationException($"redis-server did not start:\n{_children[^1].LastLines}");
            await Task.Delay(PollInterval).ConfigureAwait(false);
        }
    }

    private static async Task<bool> AcceptsAsync(int port)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(IPAddress.Loopback, port).ConfigureAwait(false);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
