using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Verification;

/// <summary>
/// A client of a store in cluster mode, which sends each command to the shard of its first key. It repeats a command only after MOVED,
/// which means that the command was not executed.
/// </summary>
/// <param name="slots">The slots at the start.</param>
/// <param name="rank">Selects the server within each shard, so that clients of different ranks use different servers.</param>
/// <param name="timeout">The time allowed for each attempt.</param>
internal sealed class ClusterClient(SlotTable slots, int rank, TimeSpan timeout) : ICommandClient
{
    /// <summary>A client gives up after this many redirections of one command, because the servers then contradict each other.</summary>
    public const int RedirectionsMax = 16;

    private readonly Dictionary<ServerAddress, KvClient> _connections = [];

    /// <summary>Every server that a table has listed. Tables omit servers that are down, which may be the only ones left later.</summary>
    private readonly List<ServerAddress> _known = [.. slots.Shards.SelectMany(static servers => servers)];

    private SlotTable _slots = slots;
    private int _nextInformant;

    /// <summary>Whether the last command failed. Its server may be gone for good, so the next command reads the slots first.</summary>
    private bool _hasFailed;

    /// <summary>Returns a factory of enough clients to reach every server.</summary>
    public static ClientFactory ForEachRank(SlotTable slots) =>
        timeout => [.. Enumerable.Range(0, slots.Width).Select(rank => new ClusterClient(slots, rank, timeout))];

    public static int SlotOf(string key) => HashSlot.Of(Arg.Of(key).Span);

    /// <summary>Returns the index of the first key in a command of the workloads.</summary>
    public static int KeyIndexOf(string[] command) => command[0] is "EVAL" or "FCALL" ? 3 : 1;

    public async Task<Outcome> ExecuteAsync(params string[] command)
    {
        if (_hasFailed)
            await ReadSlotsAsync(_known[_nextInformant++ % _known.Count]);
        var slot = SlotOf(command[KeyIndexOf(command)]);
        for (var redirections = 0; ; redirections++)
        {
            var servers = _slots.Shards[_slots.ShardOf(slot)];
            var server = servers[rank % servers.Length];
            var outcome = await ConnectionTo(server).ExecuteAsync(command);
            _hasFailed = !outcome.IsDone;
            if (Redirection.Parse(outcome.Reason) is null || redirections == RedirectionsMax)
                return outcome;

            // MOVED names one server and one slot. The whole table also has the shard's other servers, and the other slots of the move.
            await ReadSlotsAsync(server);
        }
    }

    public void Dispose()
    {
        foreach (var connection in _connections.Values)
            connection.Dispose();
    }

    private async Task ReadSlotsAsync(ServerAddress server)
    {
        if (await ConnectionTo(server).ExecuteAsync("CLUSTER", "SLOTS") is { Reply: { } reply })
            _slots = _slots.Update(reply, server);
        _known.AddRange([.. _slots.Shards.SelectMany(static servers => servers).Except(_known)]);
    }

    private KvClient ConnectionTo(ServerAddress server) =>
        _connections.TryGetValue(server, out var connection) ? connection : _connections[server] = new KvClient(server, timeout);
}
