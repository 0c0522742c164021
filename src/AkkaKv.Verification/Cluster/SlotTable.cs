using System.Collections.Immutable;
using System.Text;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Verification;

/// <summary>What a cluster client knows from CLUSTER SLOTS: the servers of each shard, and the shard of each hash slot.</summary>
internal sealed class SlotTable
{
    /// <summary>A client gives up after this many redirections of one command, because the servers then contradict each other.</summary>
    public const int RedirectionsMax = 16;

    private readonly short[] _shardOfSlot = new short[HashSlot.Count];
    private readonly bool _usesReplicas;

    private SlotTable(RespValue reply, ClientEndpoint origin, bool usesReplicas)
    {
        _usesReplicas = usesReplicas;
        var shards = new List<ImmutableArray<ClientEndpoint>>();
        foreach (var range in reply.Items.Select(static range => range.Items).OrderBy(static range => range[0].Integer))
        {
            var nodes = range.Skip(2).Take(usesReplicas ? range.Count : 1);
            ImmutableArray<ClientEndpoint> servers = [.. nodes.Select(node => EndpointOf(node, origin))];
            var shard = shards.FindIndex(known => known[0] == servers[0]);
            if (shard < 0)
            {
                shard = shards.Count;
                shards.Add(servers);
            }

            _shardOfSlot.AsSpan((int)range[0].Integer..((int)range[1].Integer + 1)).Fill((short)shard);
        }

        Shards = [.. shards];
    }

    /// <summary>The servers that execute commands, for each shard that has slots. An index here is not the shard's id.</summary>
    public ImmutableArray<ImmutableArray<ClientEndpoint>> Shards { get; }

    /// <summary>The number of servers of the largest shard.</summary>
    public int Width => Shards.Max(static servers => servers.Length);

    public static int SlotOf(string key) => HashSlot.Of(Encoding.UTF8.GetBytes(key));

    /// <summary>Parses a reply to CLUSTER SLOTS. Returns null if it is an error or assigns no slot.</summary>
    /// <param name="origin">The server that sent the reply. All servers are reached with its login and TLS settings.</param>
    /// <param name="usesReplicas">Whether replicas execute reads and writes, as in AkkaKv. Those of Redis only redirect.</param>
    public static SlotTable? Parse(RespValue reply, ClientEndpoint origin, bool usesReplicas) =>
        reply.Items.Count > 0 && reply.Items.All(IsRange) ? new SlotTable(reply, origin, usesReplicas) : null;

    /// <summary>Parses a later reply from the same cluster. Returns null if it is an error or assigns no slot.</summary>
    public SlotTable? Update(RespValue reply, ClientEndpoint origin) => Parse(reply, origin, _usesReplicas);

    /// <summary>Returns an index into <see cref="Shards"/>. An unassigned slot maps to the first shard, which reports the error.</summary>
    public int ShardOf(int slot) => _shardOfSlot[slot];

    private static bool IsRange(RespValue range) => range.Items is [{ Integer: >= 0 and var first }, { Integer: var last }, _, ..]
        && first <= last && last < HashSlot.Count && range.Items.Skip(2).All(static node => node.Items.Count >= 2);

    /// <summary>An empty host stands for the host that the reply came from.</summary>
    private static ClientEndpoint EndpointOf(RespValue node, ClientEndpoint origin) => origin with
    {
        Id = 0,
        Host = node.Items[0].Text is { Length: > 0 } host ? host : origin.Host,
        ClientPort = (int)node.Items[1].Integer,
    };
}
