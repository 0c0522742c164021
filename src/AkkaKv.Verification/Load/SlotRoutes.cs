using System.Net;
using System.Text;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Verification.Load;

/// <summary>One worker's copy of a <see cref="SlotTable"/>, with resolved addresses. Redirections correct it slot by slot.</summary>
internal sealed class SlotRoutes
{
    private readonly List<IPEndPoint[]> _shards;
    private readonly short[] _shardOfSlot;

    /// <summary>The shard for each address that a redirection has named, so that a host is resolved only once.</summary>
    private readonly Dictionary<ServerAddress, short> _shardOfAddress = [];

    public SlotRoutes(SlotTable table)
    {
        _shards = [.. table.Shards.Select(shard => shard.Select(server => Resolve(server.Host, server.Port)).ToArray())];
        _shardOfSlot = [.. Enumerable.Range(0, HashSlot.Count).Select(slot => (short)table.ShardOf(slot))];
    }

    public int ShardCount => _shards.Count;

    /// <summary>Resolves a host to its first IP address.</summary>
    public static IPEndPoint Resolve(string host, int port) => new(Dns.GetHostAddresses(host)[0], port);

    public int ShardOf(int slot) => _shardOfSlot[slot];

    /// <summary>Returns the server of a shard that a client uses. Consecutive clients use different servers.</summary>
    public IPEndPoint ServerOf(int shard, int client) => _shards[shard][client % _shards[shard].Length];

    /// <summary>Learns from an error such as <c>-MOVED 866 10.0.0.2:7001</c>, and returns the shard; null for any other error.</summary>
    /// <param name="origin">The server that sent the error. An empty host stands for its address.</param>
    public int? Learn(ReadOnlySpan<byte> error, IPEndPoint origin)
    {
        if (error is not [(byte)'-', .. var text] || Redirection.Parse(Encoding.UTF8.GetString(text)) is not { } redirection)
            return null;
        var sender = new ServerAddress($"{origin.Address}", origin.Port);
        if (sender.TargetOf(redirection) is not { } address)
            return null;

        if (!_shardOfAddress.TryGetValue(address, out var shard))
        {
            var server = Resolve(address.Host, address.Port);
            if (!_shards.Exists(servers => servers.Contains(server)))
                _shards.Add([server]);
            _shardOfAddress[address] = shard = (short)_shards.FindIndex(servers => servers.Contains(server));
        }

        _shardOfSlot[redirection.Slot] = shard;
        return shard;
    }
}
