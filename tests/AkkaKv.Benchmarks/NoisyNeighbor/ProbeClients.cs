using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Benchmarks.Monitoring;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.NoisyNeighbor;

/// <summary>
/// Well-behaved clients that measure latency: one reader and one writer per server, each sending a small request every few milliseconds. A
/// disk probe supplies the fsync latency, which is the lower bound for a write.
/// </summary>
internal sealed class ProbeClients : IDisposable
{
    private const int PauseMilliseconds = 4;

    private readonly List<Thread> _threads = [];
    private readonly Samples _reads = new();
    private readonly Samples _writes = new();
    private readonly Samples _syncs = new();
    private readonly DiskProbe _disk;
    private volatile bool _isStopped;

    public ProbeClients(LocalCluster cluster)
    {
        _disk = new DiskProbe(cluster.Root, elapsed => _syncs.Add(elapsed.TotalMilliseconds, isSuccess: true));
        foreach (var (number, server) in cluster.Servers.Index())
        {
            Start(server, $"*3\r\n$3\r\nSET\r\n$7\r\nothers{number}\r\n$1\r\n1\r\n", "+OK\r\n", _writes);
            Start(server, $"*2\r\n$3\r\nGET\r\n$7\r\nothers{number}\r\n", "$1\r\n1\r\n", _reads);
        }
    }

    /// <summary>Returns the latencies in milliseconds and the error count since the previous call, and resets them.</summary>
    public (List<double> Reads, List<double> Writes, List<double> Syncs, int Errors) Take()
    {
        var (reads, writes) = (_reads.Take(), _writes.Take());
        return (reads.Latencies, writes.Latencies, _syncs.Take().Latencies, reads.Errors + writes.Errors);
    }

    public void Dispose()
    {
        _isStopped = true;
        _threads.ForEach(static thread => thread.Join());
        _disk.Dispose();
    }

    /// <summary>Starts a client on a dedicated thread, so that the clients cannot delay each other.</summary>
    private void Start(IPEndPoint server, string request, string expected, Samples samples)
    {
        var thread = new Thread(() => Run(server, Encoding.ASCII.GetBytes(request), Encoding.ASCII.GetBytes(expected), samples));
        thread.Start();
        _threads.Add(thread);
    }

    private void Run(IPEndPoint server, byte[] request, byte[] expected, Samples samples)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect(server);
        var reply = new byte[512];
        while (!_isStopped)
        {
            var start = Stopwatch.GetTimestamp();
            socket.Send(request);
            var length = socket.Receive(reply);
            samples.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds, reply.AsSpan(0, length).SequenceEqual(expected));
            Thread.Sleep(PauseMilliseconds);
        }
    }

    private sealed class Samples
    {
        private readonly Lock _lock = new();
        private List<double> _latencies = [];
        private int _errors;

        public void Add(double milliseconds, bool isSuccess)
        {
            lock (_lock)
            {
                _latencies.Add(milliseconds);
                _errors += isSuccess ? 0 : 1;
            }
        }

        public (List<double> Latencies, int Errors) Take()
        {
            lock (_lock)
            {
                var taken = (_latencies, _errors);
                (_latencies, _errors) = ([], 0);
                return taken;
            }
        }
    }
}
