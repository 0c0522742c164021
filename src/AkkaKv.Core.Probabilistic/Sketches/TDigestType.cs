using AkkaKv.Core.Access;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Probabilistic.Sketches;

/// <summary>The type of the TDIGEST commands. Redis's encoding has only merged centroids, so DUMP compresses a copy.</summary>
internal sealed class TDigestType() : SparseType(ItemType.TDigest, "TDIS-TYPE", version: 0, Group, Categories.TDigest)
{
    public const string Group = "tdigest";

    /// <summary>A centroid is dumped as two doubles with their tags.</summary>
    private const int DumpedCentroidBytes = 2 * (1 + sizeof(double));

    public override string Noun => "t-digest";

    /// <summary>A t-digest grows only by what clients send, so it reserves nothing.</summary>
    protected override long? SizeOf(ReadOnlySpan<byte> header) => TDigestHeader.Parse(header) is null ? null : 0;

    protected override (long Bytes, long Work) CostOfDump(SparseValue value)
    {
        var count = TDigestHeader.Of(value).Count;
        return (count * DumpedCentroidBytes, count * TDigest.CentroidWork);
    }

    protected override void WriteFields(SparseValue value, ModuleWriter fields)
    {
        var digest = TDigest.Load(value);
        digest.Compress();
        var header = digest.Header;
        foreach (var number in (ReadOnlySpan<double>)[header.Compression, header.Min, header.Max]) fields.WriteDouble(number);
        foreach (var number in (ReadOnlySpan<long>)[header.Capacity, header.Merged, header.Unmerged, header.Compressions])
            fields.WriteInteger(number);
        fields.WriteDouble(header.MergedWeight);
        fields.WriteDouble(header.UnmergedWeight);
        foreach (var centroid in digest.Centroids) fields.WriteDouble(centroid.Mean);
        foreach (var centroid in digest.Centroids) fields.WriteDouble(centroid.Weight);
    }

    /// <summary>The capacity and the total weights follow from the other fields, and are ignored.</summary>
    protected override Tree Read(ref ModuleReader fields, int version)
    {
        var compression = fields.ReadDouble();
        var min = fields.ReadDouble();
        var max = fields.ReadDouble();
        var (_, merged, _, compressions) = (fields.ReadInteger(), fields.ReadInteger(), fields.ReadInteger(), fields.ReadInteger());
        _ = (fields.ReadDouble(), fields.ReadDouble());
        var header = new TDigestHeader(long.CreateSaturating(compression), min, max, Compressions: compressions);
        if (version != 0 || !(header with { Merged = merged }).IsValid) fields.Fail();

        var (digest, means) = (new TDigest(header), new List<double>());
        while (means.Count < merged && fields.TryCharge(TDigest.CentroidWork)) means.Add(fields.ReadDouble());
        foreach (var mean in means)
        {
            if (!digest.TryAppend(new Centroid(mean, long.CreateSaturating(fields.ReadDouble())))) fields.Fail();
        }

        if (fields.Error is not null) return default;
        digest.MarkMerged();
        return digest.ToTree();
    }
}
