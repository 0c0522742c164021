using System.Diagnostics;
using System.Net;
using AkkaKv.Resp;
using StackExchange.Redis;

namespace AkkaKv.Client;

/// <summary>
/// Knows the servers, and chooses one for each attempt. Until a server redirects a command, all go to those of the connection string. So a
/// store with one shard works at any address, such as a forwarded port.
/// </summary>
internal sealed class SlotRoutes
{
    /// <summary>The shortest time between two requests for the slot map. Each redirection corrects its own slot meanwhile.</summary>
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<EndPoint, RemoteServer> _servers = [];
    private readonly OpenCursors _cursors = new();

    /// <summary>The known servers of each slot's shard. Entries are replaced as a whole, and may be out of date.</summary>
    private readonly RemoteServer[]?[] _slots = new RemoteServer[]?[HashSlot.Count];

    private readonly Func<EndPoint, RemoteServer> _create;
    private readonly RemoteServer[] _configured;
    private long _refreshedAt;

    /// <param name="closing">Closes all connections.</param>
    public SlotRoutes(KeyValueClientOptions options, KeyChanges changes, CancellationToken closing)
    {
        var cluster = ConnectionOptions.Parse(options.ConnectionString);
        _create = address => new RemoteServer(OptionsFor(address), changes, _cursors, closing);
        _configured = [.. cluster.EndPoints.Select(At)];

        ConfigurationOptions OptionsFor(EndPoint address)
        {
            var server = cluster.Clone();
            server.EndPoints.Clear();
            server.EndPoints.Add(address);
            options.ConfigureConnection?.Invoke(server);
            return ConnectionOptions.Restrict(server);
        }
    }

    /// <summary>
    /// Returns the first server whose last attempt has not failed, or else the one that failed longest ago; null if all have been tried.
    /// The servers of the connection string follow those of the shard, because they know where the slot is now.
    /// </summary>
    public RemoteServer? Choose(Call call)
    {
        var candidates = _cursors.Find(call.Request) is { } cursor ? [cursor.Server] : ServersOf(call.Slot).Concat(_configured);
        return candidates.Where(server => !call.Tried.Contains(server)).MinBy(static server => server.FailedAt);
    }

    /// <summary>Notes what an attempt has shown about a server and a slot.</summary>
    public void Learn(int? slot, RemoteServer server, Outcome outcome)
    {
        server.OnAttempted(outcome);
        if (outcome is Outcome.Replied && ServersOf(slot) is [_, ..] known && !known.Contains(server))
            _slots[slot!.Value] = [server, .. known];
        if (outcome is not Outcome.Moved moved)
            return;
        var target = At(moved.Target);
        var shard = ServersOf(moved.Slot);
        if (!shard.Contains(target) || shard.Contains(server))
            _slots[moved.Slot] = [target];
        if (TryBeginRefresh())
            _ = RefreshAsync(server);
    }

    private RemoteServer[] ServersOf(int? slot) => (slot is null ? null : _slots[slot.Value]) ?? [];

    private RemoteServer At(EndPoint address)
    {
        lock (_lock)
            return _servers.TryGetValue(address, out var server) ? server : _servers[address] = _create(address);
    }

    private bool TryBeginRefresh()
    {
        var last = Volatile.Read(ref _refreshedAt);
        return (last == 0 || Stopwatch.GetElapsedTime(last) >= RefreshInterval)
            && Interlocked.CompareExchange(ref _refreshedAt, Stopwatch.GetTimestamp(), last) == last;
    }

    /// <summary>Reads the slot map. A user who may not, such as a lease's, learns each slot from its redirection.</summary>
    private async Task RefreshAsync(RemoteServer source)
    {
        var outcome = await source.ExecuteAsync(Topology.Request, ServerConnection.ReplyTimeout, default).ConfigureAwait(false);
        if (outcome is not Outcome.Replied replied)
            return;
        foreach (var shard in Topology.Parse(replied.Reply.ToString()).Shards)
        {
            RemoteServer[] servers = [.. shard.Nodes.Select(node => At(node.Address))];
            foreach (var slot in shard.Slots)
                _slots[slot] = servers;
        }
    }
}
