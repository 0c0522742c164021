using System.Collections.Immutable;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using AkkaKv.Resp;
using AkkaKv.Verification;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Tiering;

/// <summary>What clients have seen in one phase of the endurance run.</summary>
internal readonly record struct Traffic(long Operations, long Errors, double? LongestWaitMs);

/// <summary>
/// Clients that read and write Zipfian keys until they are disposed. Unlike the load generator, they reconnect, and detect stale values.
/// </summary>
internal sealed class EnduranceClients : IAsyncDisposable
{
    private const int NoServer = -1;

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(20);

    private readonly ImmutableArray<IPEndPoint> _servers;
    private readonly TieringWorkload _workload;
    private readonly VersionLedger _ledger;
    private readonly Task[] _clients;
    private readonly Lock _lock = new();
    private readonly HashSet<string> _errorsShown = [];
    private Traffic _traffic;
    private volatile int _avoided = NoServer;
    private volatile bool _isStopping;

    public EnduranceClients(ImmutableArray<IPEndPoint> servers, int count, TieringWorkload workload, VersionLedger ledger)
    {
        (_servers, _workload, _ledger) = (servers, workload, ledger);
        _clients = [.. Enumerable.Range(0, count).Select(number => Task.Factory.StartNew(
            () => Run(number), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))];
    }

    /// <summary>Moves the clients of a server to the next one, as a load balancer would. Null moves them back.</summary>
    public void Avoid(int? server) => _avoided = server ?? NoServer;

    /// <summary>Waits for some work, and returns the traffic since the last call.</summary>
    /// <exception cref="InvalidOperationException">A client got a wrong reply.</exception>
    public async Task<Traffic> DuringAsync(Task work)
    {
        await await Task.WhenAny([.. _clients, work]);
        lock (_lock)
        {
            var traffic = _traffic;
            _traffic = default;
            _errorsShown.Clear();
            return traffic;
        }
    }

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await Task.WhenAll(_clients);
    }

    private void Run(int number)
    {
        var keys = new KeyChooser(_workload.Data.Keys, Distribution.Zipfian, seed: number);
        var wire = new RespWire(_workload.Data);
        var buffer = new byte[wire.RequestBytesMax];
        var lastSuccess = Stopwatch.GetTimestamp();
        while (!_isStopping)
        {
            var server = ServerOf(number);
            try
            {
                using var client = new RawClient(_servers[server]);
                while (!_isStopping && server == ServerOf(number))
                {
                    var key = keys.Next();
                    var writes = keys.NextBool(TieringWorkload.PutPercent) && _ledger.TryBeginWrite(key);
                    var reply = writes ? Set(client, wire, buffer, key) : Get(client, key);
                    Record(server, reply.IsError ? reply.Text : null, ref lastSuccess);
                }
            }
            catch (Exception failure) when (failure is SocketException or IOException)
            {
                Record(server, failure.Message, ref lastSuccess);
            }
            catch (InvalidOperationException wrong)
            {
                throw new InvalidOperationException($"Server {server + 1}: {wrong.Message}", wrong);
            }
        }
    }

    private int ServerOf(int client) => (client % _servers.Length == _avoided ? client + 1 : client) % _servers.Length;

    private RespValue Get(RawClient client, int key)
    {
        var latest = _ledger.LatestOf(key);
        var reply = client.Request("GET", TieringWorkload.NameOf(key));
        if (!IsRetryable(reply))
            _ledger.CheckRead(key, _workload.VersionIn(reply, key), latest);
        return reply;
    }

    private RespValue Set(RawClient client, RespWire wire, byte[] buffer, int key)
    {
        var (version, outcome) = (_workload.Data.NextVersion(key), OutcomeKind.Unknown);
        try
        {
            client.Send(buffer.AsSpan(0, wire.WritePut(buffer, key, version)));
            var reply = client.Read();
            if (reply.Text == "OK")
                outcome = OutcomeKind.Done;
            else if (!IsRetryable(reply))
                throw new InvalidOperationException($"SET {TieringWorkload.NameOf(key)} returned {reply}.");
            else if (!reply.IsUncertain())
                outcome = OutcomeKind.Refused;
            return reply;
        }
        finally
        {
            _ledger.EndWrite(key, version, outcome);
        }
    }

    private static bool IsRetryable(RespValue reply) =>
        reply.IsError && ErrorReplies.KindOf(reply.Text) is ErrorKind.Transient or ErrorKind.ClusterDown or ErrorKind.Uncertain;

    private void Record(int server, string? error, ref long lastSuccess)
    {
        var waited = Stopwatch.GetElapsedTime(lastSuccess).TotalMilliseconds;
        lock (_lock)
        {
            var (operations, errors, longest) = _traffic;
            longest = Math.Max(longest ?? 0, waited);
            _traffic = error is null ? new Traffic(operations + 1, errors, longest) : new Traffic(operations, errors + 1, longest);
            if (error is not null && _errorsShown.Add(error))
                Console.Error.WriteLine($"  a client of server {server + 1}: {error}");
        }

        if (error is null)
            lastSuccess = Stopwatch.GetTimestamp();
        else
            Thread.Sleep(Backoff);
    }
}
