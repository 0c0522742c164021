using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Targets;

/// <summary>A three-member etcd cluster with default settings.</summary>
internal sealed class EtcdTarget : Target, IFailoverTarget
{
    private const int Count = 3;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(2) };
    private static readonly HttpClient Writer = new() { Timeout = IFailoverTarget.WriteTimeout };

    private readonly List<ChildProcess> _children = [];
    private readonly TemporaryFolder _folder = new();
    private readonly string _program;
    private readonly int _port;

    private EtcdTarget(string program, int port)
    {
        _program = program;
        _port = port;
        Version = Machine.VersionOfProgram(program);
    }

    public override string Name => "etcd, 3 servers";

    public override string Version { get; }

    public override string Guarantees =>
        "writes are fsynced on 2 of 3 servers; reads are linearizable on every server. Uses gRPC, with 256 connections "
        + "in place of 16 x 16 pipelining";

    public override ImmutableArray<IPEndPoint> Servers =>
        [.. Enumerable.Range(0, Count).Select(i => new IPEndPoint(IPAddress.Loopback, _port + i))];

    public override bool CanPipeline => false;

    public override IEnumerable<ChildProcess> Processes => _children;

    /// <summary>Starts the servers and waits until all are healthy.</summary>
    /// <param name="program">The path of etcd.</param>
    /// <param name="port">The first of 20 consecutive ports.</param>
    public static async Task<EtcdTarget> StartAsync(string program, int port)
    {
        var target = new EtcdTarget(program, port);
        try
        {
            for (var i = 0; i < Count; i++)
                target._children.Add(target.Start(i));
            for (var i = 0; i < Count; i++)
                await target.WaitUntilHealthyAsync(i).ConfigureAwait(false);
            return target;
        }
        catch
        {
            await target.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public ChildProcess this[int server] => _children[server];

    public async Task<int> FindLeaderAsync()
    {
        for (var i = 0; ; i = (i + 1) % Count)
        {
            var metrics = await Http.GetStringAsync(new Uri($"http://{Servers[i]}/metrics")).ConfigureAwait(false);
            if (metrics.Contains("\netcd_server_is_leader 1", StringComparison.Ordinal))
                return i;
            await Task.Delay(PollInterval).ConfigureAwait(false);
        }
    }

    public async Task RestartAsync(int server)
    {
        _children[server].Dispose();
        _children[server] = Start(server);
        await WaitUntilHealthyAsync(server).ConfigureAwait(false);
    }

    /// <summary>Writes through etcd's JSON gateway, which takes keys and values in Base64.</summary>
    public async Task<bool> TryWriteAsync(int server)
    {
        try
        {
            using var put = new StringContent("""{"key":"ZmFpbG92ZXI=","value":"MQ=="}""");
            using var response = await Writer.PostAsync(new Uri($"http://{Servers[server]}/v3/kv/put"), put).ConfigureAwait(false);
            return response.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }

    public override WireProtocol Wire(Dataset data) => new EtcdWire(data);

    public override ValueTask DisposeAsync()
    {
        _children.ForEach(static child => child.Dispose());
        _folder.Dispose();
        return ValueTask.CompletedTask;
    }

    private ChildProcess Start(int number)
    {
        var (client, peer) = (Url(_port + number), PeerUrl(number));
        return new ChildProcess(
            [
                _program, "--name", Name(number), "--data-dir", _folder.At(Name(number)),
                "--listen-client-urls", client, "--advertise-client-urls", client,
                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                "--initial-cluster", string.Join(',', Enumerable.Range(0, Count).Select(i => $"{Name(i)}={PeerUrl(i)}")),
                "--initial-cluster-state", "new", "--logger", "zap", "--log-level", "error",
            ]);

        static string Name(int number) => string.Create(CultureInfo.InvariantCulture, $"server{number}");
    }

    private Task WaitUntilHealthyAsync(int server) => _children[server].EventuallyAsync(
        async () => await Http.TryGetStringAsync(new Uri($"http://{Servers[server]}/health")) is not null, "etcd is healthy");

    private string PeerUrl(int number) => Url(_port + 10 + number);

    private static string Url(int port) => string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}");
}
