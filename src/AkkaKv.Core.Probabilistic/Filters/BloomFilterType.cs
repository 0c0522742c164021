using AkkaKv.Core.Access;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Probabilistic.Filters;

/// <summary>The type of the BF commands.</summary>
internal sealed class BloomFilterType() : FilterType(ItemType.BloomFilter, "MBbloom--", Group, Categories.Bloom)
{
    public const string Group = "bf";

    /// <summary>The first encoding that has options. Filters in earlier ones have 32-bit hashes.</summary>
    private const int VersionWithOptions = 2;

    private const string NarrowHashes = "ERR the Bloom filter has the 32-bit hashes of RedisBloom 1; add its items to a new filter";

    public override string Noun => "Bloom filter";

    protected override ReadOnlySpan<byte> LoadCommand => "BF.LOADCHUNK"u8;

    public override IFilterHeader? Parse(ReadOnlySpan<byte> header) => BloomHeader.Parse(header);

    public override IFilterHeader HeaderOf(SparseValue value) => BloomHeader.Of(value);

    protected override void WriteFields(SparseValue value, ModuleWriter fields)
    {
        var header = BloomHeader.Of(value);
        foreach (var number in (ReadOnlySpan<long>)[header.Count, header.Filters, header.Options, header.Expansion])
            fields.WriteInteger(number);
        for (var filter = 0; filter < header.Filters; filter++)
        {
            var layer = header.Layers[filter];
            fields.WriteInteger(layer.Capacity);
            fields.WriteDouble(layer.ErrorRate);
            fields.WriteInteger(layer.Hashes);
            fields.WriteDouble(layer.BitsPerItem);
            fields.WriteInteger(layer.Bits);
            fields.WriteInteger(layer.Log2Bits);
            WriteRegion(value, header.RegionOf(filter), fields);
            fields.WriteInteger(layer.Count);
        }
    }

    protected override Tree Read(ref ModuleReader fields, int version)
    {
        var (count, filters) = (fields.ReadInteger(), fields.ReadInteger());
        if (version > Version || filters > FiltersMax) fields.Fail();
        var options = version >= VersionWithOptions ? fields.ReadInteger() : 0;
        if ((options & BloomHeader.WideHashes) == 0) fields.Fail(NarrowHashes);
        var header = new BloomHeader(options, version == Version ? fields.ReadInteger() : BloomHeader.DefaultExpansion, []);
        var builder = new SparseBuilder();
        for (var filter = 0; filter < filters && fields.Error is null; filter++)
        {
            var capacity = fields.ReadInteger();
            var errorRate = fields.ReadDouble();
            var hashes = fields.ReadInteger();
            var bitsPerItem = fields.ReadDouble();
            var bits = fields.ReadInteger();
            var log2Bits = fields.ReadInteger();
            var bytes = fields.ReadString();
            header.Layers.Add(new BloomLayer(bytes.Length, bits, fields.ReadInteger(), errorRate, bitsPerItem, hashes, capacity, log2Bits));
            builder.Add(header.RegionOf(filter), bytes);
        }

        if (!header.IsValid || header.Count != count) fields.Fail();
        return builder.Complete(header.Encode());
    }
}
