using AkkaKv.Core.Access;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>The stream type, see <see cref="StreamValue"/>.</summary>
internal sealed class StreamType() : CollectionType(ItemType.Stream, "stream", KeyEvents.Stream, ("stream", Categories.Stream))
{
    public override AuxiliaryFormat Auxiliary { get; } = new StreamMetadataFormat();

    public override bool MayBeEmpty => true;

    public override bool IsElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => StreamValidator.IsEntry(key, value);

    public override ReadOnlySpan<byte> EncodingOf(Item item, ClusterSettings settings) => "stream"u8;

    public override bool IsDumpedAs(DumpType encoding, ushort version, ReadOnlySpan<byte> content) =>
        encoding is DumpType.UncountedStream or DumpType.Stream or DumpType.StreamWithActivity
        || (encoding is DumpType.StreamWithProducers or DumpType.StreamWithReleased && !RdbVersion.IsValkey(version));

    public override ushort Dump(ref Execution x, Item item, DumpWriter writer)
    {
        StreamDump.Write(ref x, ((CollectionItem)item).ValueAt<StreamValue>(x.ExpiryTime), writer);
        return RdbVersion.Libraries;
    }

    public override DecodedCollection Decode(DumpType encoding, ReadOnlySpan<byte> content, DumpLimits limits, long now)
    {
        var dumped = new DumpedStream(encoding, content, limits);
        var error = dumped.Read(out var stream);
        return new DecodedCollection(error, dumped.Work, stream.Elements, stream.Index) { DroppedProducers = dumped.HasProducers };
    }

    public override void Export(Item item, long now, CommandWriter commands) =>
        new StreamExporter(commands, item.Key.ToArray(), ((CollectionItem)item).ValueAt<StreamValue>(now)).Write();
}
