using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using AkkaKv.Benchmarks.Reports;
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

    private readonly List<ChildProcess> _children = [];
    private readonly TemporaryFolder _folder = new();
    private readonly string _program;
    private readonly bool _isDurable;
    private readonly int _port;

    private RedisTarget(string program, int port, bool isDurable)
    {
        Version = Machine.VersionOfProgram(program);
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

    public override Task DrainAsync() => !_isDurable ? Task.CompletedTask : Task.Run(() =>
    {
        // WAIT covers the connection's own last write, and with it all earlier writes in the replication stream.
        using var client = new RawClient(_port);
        var replies = string.Join(' ', client.Ask("SET drain 1", $"WAIT {Replicas} 0"));
        if (replies != $"+OK :{Replicas}")
            throw new InvalidOperationException($"The Redis replicas did not catch up: {replies}");
    });

    /// <summary>Kills the primary, and returns the time from its new start until it has loaded its data.</summary>
    public async Task<TimeSpan> RestartPrimaryAsync()
    {
        _children[0].Dispose();
        _children.RemoveAt(0);
        var began = Stopwatch.GetTimestamp();
        await StartAsync(0).ConfigureAwait(false);
        return Stopwatch.GetElapsedTime(began);
    }

    public override ValueTask DisposeAsync()
    {
        _children.ForEach(static child => child.Dispose());
        _folder.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task StartAsync(int number)
    {
        var directory = Directory.CreateDirectory(_folder.At(Text(number))).FullName;
        List<string> arguments =
        [
            "--port", Text(_port + number), "--bind", "127.0.0.1", "--dir", directory, "--save", string.Empty,
            "--repl-diskless-sync-delay", "0",
        ];
        arguments.AddRange(_isDurable ? ["--appendonly", "yes", "--appendfsync", "always"] : ["--appendonly", "no"]);
        if (number > 0)
            arguments.AddRange(["--replicaof", "127.0.0.1", Text(_port)]);
        _children.Insert(number, new ChildProcess([_program, .. arguments]));

        // The replica does not have to be in sync yet: DrainAsync waits for that before any measurement.
        var endpoint = new IPEndPoint(IPAddress.Loopback, _port + number);
        await _children[number].EventuallyAsync(() => RawClient.TryAsk(endpoint, "DBSIZE") is [':', ..], "Redis has loaded its data");
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
