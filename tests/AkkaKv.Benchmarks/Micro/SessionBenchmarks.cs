using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Gateway;
using AkkaKv.Resp;
using AkkaKv.Verification.Load;
using BenchmarkDotNet.Attributes;

namespace AkkaKv.Benchmarks.Micro;

/// <summary>
/// Measures the GET path through a client session: socket, parser, local read and reply. Results are per pipeline, and include the client's
/// socket calls.
/// </summary>
/// <remarks>
/// The iteration count is capped because thread scheduling keeps the result from converging. BenchmarkDotNet would otherwise run for two
/// minutes per depth.
/// </remarks>
[MemoryDiagnoser]
[MaxIterationCount(20)]
public class SessionBenchmarks
{
    private const int ReplyBytes = 6 + 100 + 2; // "$100", the value, and two CRLFs.

    private static readonly TimeSpan BindTimeout = TimeSpan.FromSeconds(30);

    private readonly byte[] _replies = new byte[64 * 1024];
    private ActorSystem _system = null!;
    private Socket _client = null!;
    private byte[] _requests = [];

    /// <summary>The number of requests per pipeline.</summary>
    [Params(1, 16, 64)]
    public int Depth { get; set; }

    [GlobalSetup]
    public void Start()
    {
        var next = 0;
        _system = ActorSystem.Create("benchmark");
        var settings = new GatewaySettings { Endpoint = new IPEndPoint(IPAddress.Loopback, 0) };
        var gateway = _system.ActorOf(
            TcpGatewayActor.Props(settings, new LeasedView(Entries.CreateState(out _, ref next)), ActorRefs.Nobody), "gateway");
        var bound = (GatewayMessage.Bound)gateway.Ask<GatewayMessage>(new GatewayMessage.GetBound(), BindTimeout).GetAwaiter().GetResult();
        _client = Connect(bound.Endpoint);

        var requests = new ArrayBufferWriter<byte>();
        var key = new byte[Dataset.KeyBytes];
        for (var i = 0; i < Depth; i++)
        {
            Dataset.WriteKey(key, i * 7919 % Entries.Keys);
            RequestWriter.Begin(requests, 2);
            RequestWriter.Argument(requests, "GET"u8);
            RequestWriter.Argument(requests, key);
        }

        _requests = requests.WrittenSpan.ToArray();
    }

    [GlobalCleanup]
    public void Stop()
    {
        _client.Dispose();
        _system.Terminate().Wait();
    }

    [Benchmark]
    public int Get()
    {
        _client.Send(_requests);
        var received = 0;
        while (received < Depth * ReplyBytes)
            received += _client.Receive(_replies);
        return received;
    }

    private static Socket Connect(IPEndPoint server)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect(server);
        return socket;
    }

    /// <summary>A replica view whose lease never expires.</summary>
    private sealed class LeasedView(KeyValueState state) : IReplicaView, ILocalReads
    {
        public KeyValueState State => state;

        public ILocalReads Reads => this;

        public ILogView Log => EmptyLog.Instance;

        public ChangeFeed Changes { get; } = new();

        public long UnixMicroseconds => 1_750_000_000_000_000;

        /// <summary>The status of a replica that has not started. Reads do not depend on it.</summary>
        public ReplicaStatus Status { get; } = new ReplicaView(new ReplicaId(0)).Status;

        public bool TryGet(ReadOnlySpan<byte> key, Action<Item?> read, int database = 0) => state.TryReadOne(key, read, out _, database);

        public bool TryBorrow(ReadOnlySpan<byte> key, Action<Item?> read, RecordItem? view, int database) =>
            state.TryReadOne(key, read, view, out _, database);

        public bool TryRead<TArg>(TArg arg, Action<KeyValueState, TArg> read)
        {
            read(state, arg);
            return true;
        }
    }
}
