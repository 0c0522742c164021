using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Probabilistic.Filters;
using AkkaKv.Core.Probabilistic.Sketches;

namespace AkkaKv.Core.Probabilistic;

/// <summary>Filters and sketches.</summary>
internal sealed class ProbabilisticModule : Module
{
    public override DataType[] CreateTypes() =>
        [new BloomFilterType(), new CuckooFilterType(), new CountMinSketchType(), new TopKType(), new TDigestType()];

    public override Operation[] CreateOperations() =>
    [
        // Bloom and cuckoo filters
        new BfAdd(), new BfCard(), new BfDebug(), new BfExists(), new BfInfo(), new BfInsert(), new BfLoadChunk(), new BfMAdd(),
        new BfMExists(), new BfReserve(), new BfScanDump(), new CfAdd(), new CfAddNx(), new CfCompact(), new CfCount(), new CfDebug(),
        new CfDel(), new CfExists(), new CfInfo(), new CfInsert(), new CfInsertNx(), new CfLoadChunk(), new CfMExists(), new CfReserve(),
        new CfScanDump(),

        // Count-min sketches, t-digests and top-k lists
        new CmsIncrBy(), new CmsInfo(), new CmsInitByDim(), new CmsInitByProb(), new CmsMerge(), new CmsQuery(), new TDigestAdd(),
        new TDigestByRank(), new TDigestByRevRank(), new TDigestCdf(), new TDigestCreate(), new TDigestInfo(), new TDigestMax(),
        new TDigestMerge(), new TDigestMin(), new TDigestQuantile(), new TDigestRank(), new TDigestReset(), new TDigestRevRank(),
        new TDigestTrimmedMean(), new TopKAdd(), new TopKCount(), new TopKIncrBy(), new TopKInfo(), new TopKList(), new TopKQuery(),
        new TopKReserve(),
    ];
}
