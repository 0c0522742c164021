using AkkaKv.Core.Access;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Probabilistic.Filters;

/// <summary>The type of the CF commands.</summary>
internal sealed class CuckooFilterType() : FilterType(ItemType.CuckooFilter, "MBbloomCF", Group, Categories.Cuckoo)
{
    public const string Group = "cf";

    public override string Noun => "cuckoo filter";

    protected override ReadOnlySpan<byte> LoadCommand => "CF.LOADCHUNK"u8;

    public override IFilterHeader? Parse(ReadOnlySpan<byte> header) => CuckooHeader.Parse(header);

    public override IFilterHeader HeaderOf(SparseValue value) => CuckooHeader.Of(value);

    protected override void WriteFields(SparseValue value, ModuleWriter fields)
    {
        var header = CuckooHeader.Of(value);
        ReadOnlySpan<long> numbers =
            [header.Filters, header.Buckets, header.Count, header.Deletions, header.BucketSize, header.IterationsMax, header.Expansion];
        foreach (var number in numbers) fields.WriteInteger(number);
        for (var filter = 0; filter < header.Filters; filter++)
        {
            fields.WriteInteger(header.BucketsOf(filter));
            WriteRegion(value, header.RegionOf(filter), fields);
        }
    }

    protected override Tree Read(ref ModuleReader fields, int version)
    {
        var filters = fields.ReadInteger();
        var buckets = fields.ReadInteger();
        var count = fields.ReadInteger();
        var deletions = fields.ReadInteger();
        var header = new CuckooHeader(buckets, fields.ReadInteger(), fields.ReadInteger(), fields.ReadInteger())
        {
            Count = count,
            Deletions = deletions,
            Filters = int.CreateSaturating(filters),
        };
        if (version != Version || !header.IsValid) fields.Fail();
        var builder = new SparseBuilder();
        for (var filter = 0; filter < header.Filters && fields.Error is null; filter++)
        {
            if (fields.ReadInteger() != header.BucketsOf(filter)) fields.Fail();
            ReadRegion(ref fields, header.RegionOf(filter), builder);
        }

        return builder.Complete(header.Encode());
    }
}
