using System.Globalization;
using System.Net;
using AkkaKv.Resp;

namespace AkkaKv.Client;

/// <summary>The shards as one server knows them: the reply to CLUSTER NODES. What it says about its own slots is authoritative.</summary>
internal sealed record Topology(IReadOnlyList<Topology.Shard> Shards)
{
    public static Request Request { get; } = new("CLUSTER", ["NODES"u8.ToArray()]);

    /// <summary>Reads lines of the form <c>id host:port@port flags primary-id 0 0 epoch state slots...</c>, and skips others.</summary>
    public static Topology Parse(string nodes) => new(
    [
        .. from line in nodes.Split('\n')
           let fields = line.Split(' ')
           let address = fields.Length < 8 ? null : ParseAddress(fields[1].Split('@')[0])
           where address is not null
           let flags = fields[2].Split(',')
           orderby flags.Contains("fail")
           group (Node: new Node(fields[0], address, flags.Contains("myself")), Ranges: fields[8..])
               by fields[3] == "-" ? fields[0] : fields[3] into shard
           select new Shard([.. shard.Select(static one => one.Node)], [.. shard.SelectMany(static one => one.Ranges).SelectMany(SlotsOf)]),
    ]);

    /// <summary>Parses <c>host:port</c>, where an IPv6 host may lack its brackets. Returns null for anything else.</summary>
    public static EndPoint? ParseAddress(string text)
    {
        var colon = text.LastIndexOf(':');
        if (colon < 1 || !ushort.TryParse(text.AsSpan(colon + 1), CultureInfo.InvariantCulture, out var port))
            return null;
        return IPAddress.TryParse(text[..colon], out var address) ? new IPEndPoint(address, port) : new DnsEndPoint(text[..colon], port);
    }

    public static string Format(EndPoint address) => address is DnsEndPoint named ? $"{named.Host}:{named.Port}" : $"{address}";

    /// <summary>Expands a range such as <c>0-5460</c>, or a single slot. Anything else has no slots.</summary>
    private static IEnumerable<int> SlotsOf(string range)
    {
        var ends = range.Split('-');
        if (!ushort.TryParse(ends[0], CultureInfo.InvariantCulture, out var first)
            || !ushort.TryParse(ends[^1], CultureInfo.InvariantCulture, out var last))
        {
            return [];
        }

        return first <= last && last < HashSlot.Count ? Enumerable.Range(first, last - first + 1) : [];
    }

    /// <param name="Nodes">The servers. The primary comes first, and those that are down come last.</param>
    public sealed record Shard(IReadOnlyList<Node> Nodes, IReadOnlyList<int> Slots);

    /// <param name="IsSelf">True for the server that has replied.</param>
    public sealed record Node(string Id, EndPoint Address, bool IsSelf);
}
