using System.Net;
using System.Text;
using AkkaKv.Hosting;
using AkkaKv.Resp;

namespace AkkaKv.Client;

/// <summary>
/// The SCAN of a listing, which covers all shards. SCAN itself is never redirected, and silently omits the slots that have left. So the
/// server is asked for its slots before and after each page.
/// </summary>
internal static class DeploymentScan
{
    /// <summary>A store that is not in cluster mode has all slots, and its cursors are valid at each of its servers.</summary>
    private static readonly Topology Unsharded = new(
        [new([new("", new IPEndPoint(IPAddress.None, 0), IsSelf: true)], [.. Enumerable.Range(0, HashSlot.Count)])]);

    /// <param name="arguments">The cursor of a <see cref="ScanPosition"/>, and the options of SCAN.</param>
    public static Task<CommandReply> ReadPageAsync(Dispatcher dispatcher, ReadOnlyMemory<byte>[] arguments, CancellationToken cancellation)
    {
        var request = new Request("SCAN", []) { Slot = new ScanPosition(arguments[0].Span).NextSlot };
        return dispatcher.RunAsync(request, (server, call, token) => ReadPageAsync(server, arguments, call, token), cancellation);
    }

    private static async Task<Outcome> ReadPageAsync(
        RemoteServer server, ReadOnlyMemory<byte>[] arguments, Call call, CancellationToken cancellation)
    {
        var position = new ScanPosition(arguments[0].Span);
        var first = await server.ExecuteAsync(Topology.Request, call.ReplyWait, cancellation).ConfigureAwait(false);
        if (TopologyOf(first) is not { } before)
            return first;
        var slot = position.NextSlot;
        if (before.Shards.FirstOrDefault(shard => shard.Slots.Contains(slot)) is not { } owner)
            return new Outcome.NotExecuted($"CLUSTERDOWN no shard has the slot {slot}");
        if (owner.Nodes.FirstOrDefault(static node => node.IsSelf) is not { } self)
            return new Outcome.Moved(slot, owner.Nodes[0].Address);
        Observe(position, owner);
        position.Visit(self.Id, owner.Slots);

        var scan = new Request("SCAN", [Encoding.ASCII.GetBytes(position.ShardCursor), .. arguments[1..]]);
        var page = await server.ExecuteAsync(scan, call.ReplyWait, cancellation).ConfigureAwait(false);
        if (page is not Outcome.Replied replied)
            return page;

        if (!ReferenceEquals(before, Unsharded))
        {
            var last = await server.ExecuteAsync(Topology.Request, call.ReplyWait, cancellation).ConfigureAwait(false);
            if (TopologyOf(last) is not { } after)
                return last;
            if (after.Shards.FirstOrDefault(shard => shard.Nodes.Contains(self)) is not { } own)
                return new Outcome.NotExecuted("another server has taken over this address");
            Observe(position, own);
        }

        var parts = replied.Reply.AsList();
        var keys = CommandReply.FromItems(parts[1].AsList().Where(key => position.Take(key.AsBytes())));
        return new Outcome.Replied(CommandReply.FromItems([CommandReply.FromBytes(position.ToCursor(parts[0].ToString())), keys]));
    }

    private static Topology? TopologyOf(Outcome outcome) => outcome switch
    {
        Outcome.Replied replied => Topology.Parse(replied.Reply.ToString()),
        Outcome.Rejected { Error: "ERR This instance has cluster support disabled" } => Unsharded,
        _ => null,
    };

    private static void Observe(ScanPosition position, Topology.Shard shard)
    {
        if (position.Observe(shard.Nodes.Select(static node => node.Id), shard.Slots) is { } slot)
        {
            throw KeyValueStoreException.FromError(
                $"TRYAGAIN the slot {slot} has moved to another shard after a part of its keys was listed; start the listing again");
        }
    }
}
