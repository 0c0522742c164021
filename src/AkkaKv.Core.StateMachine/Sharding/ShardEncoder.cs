using System.Buffers;
using System.Text;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// Encodes the state of a shard for logs and snapshots. Numbers and flags are varints. A text or a list begins with its length, an id is
/// 16 bytes in big-endian order, and an optional part begins with a flag. <see cref="ShardDecoder"/> reads the same fields in this order.
/// </summary>
internal sealed class ShardEncoder
{
    private readonly ArrayBufferWriter<byte> _output = new();

    public static byte[] Encode(ShardListing listing) => new ShardEncoder().Listing(listing).ToArray();

    public static byte[] Encode(ShardDirectory directory) => new ShardEncoder().Directory(directory).ToArray();

    public static byte[] Encode(ShardState state) => new ShardEncoder().State(state).ToArray();

    private ShardEncoder State(ShardState state)
    {
        Directory(state.Directory).Number(state.Id).Number(state.Revision).Slots(state.Leftover).Number(state.SlotsChangedAt.Value);
        Text(state.Problem).List(state.LastImports, import => Number(import.Key).Number(import.Value));
        Flag(state.Outgoing is not null);
        if (state.Outgoing is { } move) Move(move);
        Flag(state.Incoming is not null);
        if (state.Incoming is { } import) Number(import.Source).Number(import.Number).Slots(import.Slots).Flag(import.IsSealed);
        var definitions = state.Definitions;
        Number(definitions.Version).Number(definitions.FlushedAt).Number(definitions.Offered).Number(definitions.LocalLoads);

        // The fields of feature level 6 are omitted while they are empty, so that the state of an earlier level keeps its bytes.
        return state is { Deferred.IsEmpty: true, IndexOffset: 0, IsSuspended: false }
            ? this
            : List(state.Deferred, deferred => Move(deferred.Value)).Number(state.IndexOffset).Flag(state.IsSuspended);
    }

    private ShardEncoder Move(OutgoingMove move) => Number(move.Number).Number(move.Target).Slots(move.Slots).Number((long)move.Phase)
        .Number(move.ReleasedAt).Number(move.Generation);

    private ShardEncoder Directory(ShardDirectory directory) =>
        Id(directory.Deployment).List(directory.Shards, Listing).Map(directory.Slots)
        .Number(directory.Plan.Version).Map(directory.Plan.Goal).List(directory.Plan.Draining, shard => Number(shard))
        .Number(directory.Plan.BytesPerSecond);

    private ShardEncoder Listing(ShardListing listing) =>
        Id(listing.Cluster).List(listing.Servers, Server).Number(listing.Version).Flag(listing.IsRemoved);

    private ShardEncoder Server(ShardServer server) => Number(server.Id).Text(server.ClientHost).Number(server.ClientPort)
        .Text(server.PeerHost).Number(server.StreamPort).Flag(server.IsDown);

    private ShardEncoder Map(SlotMap map) =>
        List(map.Ranges, range => Number(range.Last).Number(range.Owner.Shard).Number(range.Owner.Generation));

    private ShardEncoder List<T>(IReadOnlyCollection<T> items, Func<T, ShardEncoder> write)
    {
        Number(items.Count);
        foreach (var item in items) write(item);
        return this;
    }

    private ShardEncoder Slots(SlotSet slots) => Text(slots.ToString());

    private ShardEncoder Text(string text) => Number(Encoding.UTF8.GetByteCount(text)).Bytes(Encoding.UTF8.GetBytes(text));

    private ShardEncoder Id(ClusterId id) => Bytes(id.Value.ToByteArray(bigEndian: true));

    private ShardEncoder Flag(bool isSet) => Number(isSet ? 1 : 0);

    private ShardEncoder Number(long number)
    {
        _output.WriteVarint(number);
        return this;
    }

    private ShardEncoder Bytes(byte[] bytes)
    {
        _output.Write(bytes);
        return this;
    }

    private byte[] ToArray() => _output.WrittenSpan.ToArray();
}
