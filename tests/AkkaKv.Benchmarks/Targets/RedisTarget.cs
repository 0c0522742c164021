using System.Collections.Immutable;
using System.Diagnostics;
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

    /// <summary>The distance from a cluster's first client port to the port of a Redis that a sweep starts beside it.</summary>
    public const int SweepPortOffset = 80;

    private const int Replicas = 2;

    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly byte[] DrainRequest = Encoding.ASCII.GetBytes($"SET drain 1\r\nWAIT {Replicas} 0\r\nQUIT\r\n");

    private readonly List<ChildProcess> _children = [];
    private readonly string _directory = Directory.CreateTempSubdirectory("akkakv-benchmark-redis-").FullName;
    private readonly string _program;
    private readonly bool _isDurable;
    private readonly int _port;

    private RedisTarget(string program, int port, bool isDurable)
    {
        Version = ChildProcess.VersionOf(program);
        _program = program;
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
                await target.StartAsync(i).ConfigureAwait(false);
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

    /// <summary>Kills the primary, and returns the time from its new start until it has loaded its data.</summary>
    public async Task<TimeSpan> RestartPrimaryAsync()
    {
        await _children[0].KillAsync().ConfigureAwait(false);
        await _children[0].DisposeAsync().ConfigureAwait(false);
        _children.RemoveAt(0);
        var began = Stopwatch.GetTimestamp();
        await StartAsync(0).ConfigureAwait(false);
        return Stopwatch.GetElapsedTime(began);
    }

    public override async ValueTask DisposeAsync()
    {
        foreach (var child in _children)
            await child.DisposeAsync().ConfigureAwait(false);
        Directory.Delete(_directory, recursive: true);
    }

    private async Task StartAsync(int number)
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
        _children.Insert(number, new ChildProcess(_program, arguments));

        // The replica does not have to be in sync yet: DrainAsync waits for that before any measurement.
        for (var waited = TimeSpan.Zero; !await IsLoadedAsync(_port + number).ConfigureAwait(false); waited += PollInterval)
        {
            if (waited > ReadyTimeout)
                throw new InvalidOperationException($"redis-server did not start:\n{_children[number].LastLines}");
            await Task.Delay(PollInterval).ConfigureAwait(false);
        }
    }

    private static async Task<bool> IsLoadedAsync(int port)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            var reply = new byte[1];
            await socket.ConnectAsync(IPAddress.Loopback, port).ConfigureAwait(false);
            await socket.SendAsync("DBSIZE\r\n"u8.ToArray()).ConfigureAwait(false);
            await socket.ReceiveAsync(reply).ConfigureAwait(false);
            return reply[0] == ':';
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
