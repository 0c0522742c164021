using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace AkkaKv.Verification.Load;

/// <summary>
/// A client of a store in cluster mode. It has one connection to each shard, and its pipeline depth applies to all of them together.
/// </summary>
internal sealed class ClusterLoadClient : ILoadClient
{
    private readonly LoadWorker _worker;
    private readonly SlotRoutes _routes;
    private readonly WireProtocol _keys;
    private readonly int _number;
    private readonly int _depth;

    /// <summary>For each shard, the connection and the requests that the current call collects for it.</summary>
    private readonly List<(LoadConnection Connection, List<LoadRequest> Batch)> _shards = [];

    private bool _hasConnectFailed;

    /// <param name="keys">Maps requests to hash slots.</param>
    /// <param name="number">The client's index among the clients of all workers.</param>
    public ClusterLoadClient(LoadWorker worker, SlotRoutes routes, WireProtocol keys, int number, int depth)
    {
        _worker = worker;
        _routes = routes;
        _keys = keys;
        _number = number;
        _depth = depth;
        ConnectUpTo(routes.ShardCount - 1);
    }

    public int Free
    {
        get
        {
            var free = _hasConnectFailed ? 0 : _depth;
            foreach (var (connection, _) in _shards)
                free -= _depth - connection.Free;
            return Math.Max(free, 0);
        }
    }

    public bool IsClosed => _hasConnectFailed || _shards.Exists(static shard => shard.Connection.IsClosed);

    public void Issue(int count, long start)
    {
        for (; count > 0 && _worker.TryNext(out var key, out var isPut); count--)
        {
            var shard = _routes.ShardOf(_keys.SlotOf(key, isPut));
            if (TryConnect(shard))
                _shards[shard].Batch.Add(new LoadRequest(start, key, isPut));
        }

        foreach (var (connection, batch) in _shards)
        {
            connection.Issue(CollectionsMarshal.AsSpan(batch));
            batch.Clear();
        }
    }

    /// <summary>Sends a request again if its error is MOVED. Its latency then includes both attempts.</summary>
    /// <returns>False if the error is the request's result.</returns>
    public bool TryRedirect(LoadRequest request, ReadOnlySpan<byte> error, IPEndPoint origin)
    {
        if (request.Redirections == ClusterClient.RedirectionsMax || _routes.Learn(error, origin) is not { } shard)
            return false;
        if (TryConnect(shard))
            _shards[shard].Connection.Issue([request with { Redirections = (byte)(request.Redirections + 1) }]);
        return true;
    }

    /// <summary>Returns whether a request can be sent to a shard. If not, it counts the request as failed.</summary>
    private bool TryConnect(int shard)
    {
        try
        {
            ConnectUpTo(shard);
            if (!_shards[shard].Connection.IsClosed)
                return true;
            _worker.RecordProblem(LoadConnection.ClosedProblem, 1);
        }
        catch (SocketException e)
        {
            _hasConnectFailed = true;
            _worker.RecordProblem($"Cannot connect to {_routes.ServerOf(_shards.Count, _number)}: {e.Message}", 1);
        }

        return false;
    }

    private void ConnectUpTo(int shard)
    {
        while (_shards.Count <= shard)
            _shards.Add((_worker.Connect(_routes.ServerOf(_shards.Count, _number), this), []));
    }
}
