using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.RedisTypes.Geo;
using AkkaKv.Core.RedisTypes.Hashes;
using AkkaKv.Core.RedisTypes.Keys;
using AkkaKv.Core.RedisTypes.Legacy;
using AkkaKv.Core.RedisTypes.Lists;
using AkkaKv.Core.RedisTypes.Sets;
using AkkaKv.Core.RedisTypes.SortedSets;
using AkkaKv.Core.RedisTypes.Streams;
using AkkaKv.Core.RedisTypes.Strings;

namespace AkkaKv.Core.RedisTypes;

/// <summary>The data types that are built into Redis, and the commands on keys of any type.</summary>
internal sealed class RedisTypesModule : Module
{
    public override DataType[] CreateTypes() =>
        [new StringType(), new ListType(), new SetType(), new SortedSetType(), new HashType(), new StreamType()];

    public override Operation[] CreateOperations()
    {
        var (operations, spelling) = (CreateCurrent(), new LegacySpelling());
        foreach (var operation in operations) operation.SetLegacy(LegacyOf(operation.Name), spelling);
        return operations;
    }

    private static Operation[] CreateCurrent() =>
    [
        // Keys
        new AllKeys(), new Copy(), new Del(), new DelEx(), new DelIfEq(), new Dump(), new Exists(), new Expire(), new ExpireAt(),
        new ExpireTime(), new KeysInSlot(), new KeyType(), new Move(), new ObjectDetails(), new Persist(), new PExpire(), new PExpireAt(),
        new PExpireTime(), new PTtl(), new RandomKey(), new Rename(), new RenameNx(), new Restore(), new Scan(), new Sort(),
        new SortReadOnly(), new Touch(), new Ttl(), new Unlink(),

        // Strings, bitmaps and HyperLogLogs
        new Append(), new BitCount(), new BitField(), new BitFieldRo(), new BitOp(), new BitPos(), new Decr(), new DecrBy(), new Digest(),
        new Get(), new GetBit(), new GetDel(), new GetEx(), new GetRange(), new GetSet(), new Incr(), new IncrBy(), new IncrByFloat(),
        new IncrEx(), new Lcs(), new MGet(), new MSet(), new MSetEx(), new MSetNx(), new PfAdd(), new PfCount(), new PfMerge(),
        new PSetEx(), new Put(), new Set(), new SetBit(), new SetEx(), new SetNx(), new SetRange(), new StrLen(), new SubStr(),

        // Lists
        new BLMove(), new BLMPop(), new BLPop(), new BRPop(), new BRPopLPush(), new LIndex(), new LInsert(), new LLen(), new LMove(),
        new LMPop(), new LPop(), new LPos(), new LPush(), new LPushX(), new LRange(), new LRem(), new LSet(), new LTrim(), new RPop(),
        new RPopLPush(), new RPush(), new RPushX(),

        // Sets
        new SAdd(), new SCard(), new SDiff(), new SDiffStore(), new SInter(), new SInterCard(), new SInterStore(), new SIsMember(),
        new SMembers(), new SMIsMember(), new SMove(), new SPop(), new SRandMember(), new SRem(), new SScan(), new SUnion(),
        new SUnionStore(),

        // Sorted sets
        new BZMPop(), new BZPopMax(), new BZPopMin(), new ZAdd(), new ZCard(), new ZCount(), new ZDiff(), new ZDiffStore(), new ZIncrBy(),
        new ZInter(), new ZInterCard(), new ZInterStore(), new ZLexCount(), new ZMPop(), new ZMScore(), new ZPopMax(), new ZPopMin(),
        new ZRandMember(), new ZRange(), new ZRangeByLex(), new ZRangeByScore(), new ZRangeStore(), new ZRank(), new ZRem(),
        new ZRemRangeByLex(), new ZRemRangeByRank(), new ZRemRangeByScore(), new ZRevRange(), new ZRevRangeByLex(), new ZRevRangeByScore(),
        new ZRevRank(), new ZScan(), new ZScore(), new ZUnion(), new ZUnionStore(),

        // Geospatial indexes
        new GeoAdd(), new GeoDist(), new GeoHash(), new GeoPos(), new GeoRadius(), new GeoRadiusByMember(), new GeoRadiusByMemberRo(),
        new GeoRadiusRo(), new GeoSearch(), new GeoSearchStore(),

        // Hashes
        new HDel(), new HExists(), new HExpire(), new HExpireAt(), new HExpireTime(), new HGet(), new HGetAll(), new HGetDel(),
        new HGetEx(), new HIncrBy(), new HIncrByFloat(), new HKeys(), new HLen(), new HMGet(), new HMSet(), new HPersist(), new HPExpire(),
        new HPExpireAt(), new HPExpireTime(), new HPTtl(), new HRandField(), new HScan(), new HSet(), new HSetEx(), new HSetNx(),
        new HStrLen(), new HTtl(), new HVals(),

        // Streams
        new XAck(), new XAckDel(), new XAdd(), new XAutoClaim(), new XClaim(), new XDel(), new XDelEx(), new XGroupCreate(),
        new XGroupCreateConsumer(), new XGroupDelConsumer(), new XGroupDestroy(), new XGroupSetId(), new XInfoConsumers(),
        new XInfoGroups(), new XInfoStream(), new XLen(), new XPending(), new XRange(), new XRead(), new XReadGroup(), new XRevRange(),
        new XSetId(), new XTrim(),
    ];

    /// <summary>Returns the released behaviour of the command with this name, or null if it has not changed.</summary>
    private static LegacyCommand? LegacyOf(string name) => name switch
    {
        "getrange" or "substr" => new LegacyGetRange(),
        "set" or "put" => new LegacySet(),
        "delex" => new LegacyDelEx(),
        "lcs" => new LegacyLcs(),
        "hexpire" or "hpexpire" or "hexpireat" or "hpexpireat" => new LegacyFieldExpiry(),
        "hgetex" => new LegacyHGetEx(),
        "hsetex" => new LegacyHSetEx(),
        "hgetdel" or "hpersist" or "httl" or "hpttl" or "hexpiretime" or "hpexpiretime" => new LegacyFieldList(),
        "srandmember" or "hrandfield" or "zrandmember" => new LegacyRandomCount(),
        "sintercard" => new LegacySInterCard(),
        "zunion" or "zinter" or "zunionstore" or "zinterstore" => new LegacyAggregate(),
        "xreadgroup" => new LegacyXReadGroup(),
        "xautoclaim" => new LegacyXAutoClaim(),
        "object" => new LegacyObject(),
        "restore" => new LegacyRestore(),
        _ => null,
    };
}
