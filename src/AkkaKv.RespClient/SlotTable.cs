using System.Collections.Immutable;
using AkkaKv.Resp;

namespace AkkaKv.RespClient;

/// <summary>What a cluster client knows about hash slots: the servers of each shard, and the shard of each slot.</summary>
internal sealed class SlotTable
{
    private const short Unassigned = -1;

    private readonly List<ImmutableArray<ServerAddress>> _shards = [];
    private readonly short[] _shardOfSlot = new short[HashSlot.Count];
    private readonly bool _usesReplicas;

    private SlotTable(bool usesReplicas)
    {
        _usesReplicas = usesReplicas;
        Array.Fill(_shardOfSlot, Unassigned);
    }

    /// <summary>The servers of each shard, with the login and TLS settings of the origin. An index here is not the shard's id.</summary>
    public IReadOnlyList<ImmutableArray<ServerAddress>> Shards => _shards;

    /// <summary>True if the reply has an invalid range, which the table leaves out.</summary>
    public bool IsMalformed { get; private set; }

    /// <summary>False if the reply is an error, is malformed, or assigns no slot.</summary>
    public bool IsUsable => _shards.Count > 0 && !IsMalformed;

    /// <summary>The number of servers of the largest shard.</summary>
    public int Width => _shards.Max(static servers => servers.Length);

    /// <summary>Parses a reply to CLUSTER SLOTS. The shards are in the order of their first slots.</summary>
    /// <param name="origin">The server that sent the reply.</param>
    /// <param name="usesReplicas">Whether replicas execute reads and writes, as in AkkaKv. Those of Redis only redirect.</param>
    /// <param name="prefersHostNames">True to use the host name of a server that announces one beside its endpoint.</param>
    public static SlotTable FromSlots(RespValue reply, ServerAddress origin, bool usesReplicas, bool prefersHostNames = false)
    {
        var table = new SlotTable(usesReplicas);
        foreach (var range in reply.Items.OrderBy(static range => range.Items.ElementAtOrDefault(0)?.Integer))
        {
            var nodes = range.Items.Skip(2).Take(usesReplicas ? int.MaxValue : 1).ToList();
            if (nodes.Count == 0 || nodes.Exists(static node => node.Items.Count < 2))
            {
                table.IsMalformed = true;
                continue;
            }

            ImmutableArray<ServerAddress> servers = [.. nodes.Select(AddressOf)];
            if (!table._shards.Exists(known => known[0] == servers[0]))
                table._shards.Add(servers);
            table.Assign(range.Items[0].Integer, range.Items[1].Integer, table._shards.FindIndex(known => known[0] == servers[0]));
        }

        return table;

        // A node has an endpoint, a port, an id and, since Redis 7, further names.
        ServerAddress AddressOf(RespValue node)
        {
            var name = prefersHostNames ? node.Items.ElementAtOrDefault(3)?.Field("hostname")?.Text : null;
            return At(origin, string.IsNullOrEmpty(name) ? node.Items[0].Text : name, node.Items[1].Integer);
        }
    }

    /// <summary>Parses a reply to CLUSTER SHARDS, which also lists the shards without slots, and the servers that are down.</summary>
    public static SlotTable FromShards(RespValue reply, ServerAddress origin)
    {
        var table = new SlotTable(usesReplicas: true);
        foreach (var shard in reply.Items)
        {
            foreach (var ends in shard.Field("slots")?.Items.Chunk(2) ?? [])
                table.Assign(ends[0].Integer, ends[^1].Integer, table._shards.Count);
            table._shards.Add([.. shard.Field("nodes")?.Items.Select(AddressOf) ?? []]);
        }

        return table;

        ServerAddress AddressOf(RespValue node) => At(
            origin, node.Field("endpoint")?.Text ?? "", Math.Max(node.Field("port")?.Integer ?? 0, node.Field("tls-port")?.Integer ?? 0));
    }

    /// <summary>Returns the table in a later reply to CLUSTER SLOTS, or this one if that is not usable.</summary>
    public SlotTable Update(RespValue reply, ServerAddress origin) =>
        FromSlots(reply, origin, _usesReplicas) is { IsUsable: true } later ? later : this;

    /// <summary>Returns an index into <see cref="Shards"/>. An unassigned slot maps to the first shard, which reports the error.</summary>
    public int ShardOf(int slot) => Math.Max(0, (int)_shardOfSlot[slot]);

    /// <summary>Returns the servers of a slot's shard; none if the slot is unassigned.</summary>
    public ImmutableArray<ServerAddress> ServersOf(int slot) => _shardOfSlot[slot] == Unassigned ? [] : _shards[_shardOfSlot[slot]];

    public IEnumerable<int> SlotsOf(int shard) => Enumerable.Range(0, HashSlot.Count).Where(slot => _shardOfSlot[slot] == shard);

    /// <summary>An empty or unknown host stands for the host that the reply came from.</summary>
    private static ServerAddress At(ServerAddress origin, string host, long port) =>
        origin with { Host = host is "" or "?" ? origin.Host : host, Port = (int)Math.Clamp(port, 0, ushort.MaxValue) };

    private void Assign(long first, long last, int shard)
    {
        if (first >= 0 && first <= last && last < HashSlot.Count)
            _shardOfSlot.AsSpan((int)first..((int)last + 1)).Fill((short)shard);
        else
            IsMalformed = true;
    }
}
