using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Benchmarks.Commands;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Worst;

/// <summary>
/// Clients that do nothing wrong: at every server one reads and one writes a small value every few milliseconds. One more asks the disk
/// alone: no write can be quicker than that.
/// </summary>
internal sealed class Bystanders : IDisposable
{
    private const int PauseMilliseconds = 4;

    private readonly List<Thread> _threads = [];
    private readonly Waits _reads = new();
    private readonly Waits _writes = new();
    private readonly Waits _syncs = new();
    private readonly DiskProbe _disk;
    private volatile bool _hasEnded;

    public Bystanders(LocalCluster cluster)
    {
        _disk = new DiskProbe(cluster.Root, took => _syncs.Add(took.TotalMilliseconds, isGood: true));
        foreach (var (number, server) in cluster.Servers.Index())
        {
            Start(server, $"*3\r\n$3\r\nSET\r\n$7\r\nothers{number}\r\n$1\r\n1\r\n", "+OK\r\n", _writes);
            Start(server, $"*2\r\n$3\r\nGET\r\n$7\r\nothers{number}\r\n", "$1\r\n1\r\n", _reads);
        }
    }

    /// <summary>How long they had to wait since this was asked last, in milliseconds, and how often they were refused.</summary>
    public (List<double> Reads, List<double> Writes, List<double> Syncs, int Refused) Take()
    {
        var (reads, writes) = (_reads.Take(), _writes.Take());
        return (reads.Waits, writes.Waits, _syncs.Take().Waits, reads.Refused + writes.Refused);
    }

    public void Dispose()
    {
        _hasEnded = true;
        _threads.ForEach(static thread => thread.Join());
        _disk.Dispose();
    }

    /// <summary>A thread of its own for each: they must not wait for one another.</summary>
    private void Start(IPEndPoint server, string request, string expected, Waits waits)
    {
        var thread = new Thread(() => Run(server, Encoding.ASCII.GetBytes(request), Encoding.ASCII.GetBytes(expected), waits));
        thread.Start();
        _threads.Add(thread);
    }

    private void Run(IPEndPoint server, byte[] request, byte[] expected, Waits waits)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect(server);
        var reply = new byte[512];
        while (!_hasEnded)
        {
            var asked = Stopwatch.GetTimestamp();
            socket.Send(request);
            var length = socket.Receive(reply);
            waits.Add(Stopwatch.GetElapsedTime(asked).TotalMilliseconds, reply.AsSpan(0, length).SequenceEqual(expected));
            Thread.Sleep(PauseMilliseconds);
        }
    }

    private sealed class Waits
    {
        private readonly Lock _lock = new();
        private List<double> _waits = [];
        private int _refused;

        public void Add(double milliseconds, bool isGood)
        {
            lock (_lock)
            {
                _waits.Add(milliseconds);
                _refused += isGood ? 0 : 1;
            }
        }

        public (List<double> Waits, int Refused) Take()
        {
            lock (_lock)
            {
                var taken = (_waits, _refused);
                (_waits, _refused) = ([], 0);
                return taken;
            }
        }
    }
}
