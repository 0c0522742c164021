using System.Text;
using AkkaKv.Core.Sharding;

namespace AkkaKv.Testing;

/// <summary>Example commands, with arguments separated by spaces.</summary>
internal static class OneOfEach
{
    private static readonly string Listing = Encoding.Latin1.GetString(ShardEncoder.Encode(TestShards.Listing(1)));
    private static readonly string Directory = Encoding.Latin1.GetString(ShardEncoder.Encode(TestShards.Directory(2)));

    /// <summary>One valid request for each command.</summary>
    public static readonly string[] Operations =
    [
        "SET key value PX 1000 IFEQ value", "PUT key value", "SETNX key value", "SETEX key 5 value", "PSETEX key 5 value",
        "GETSET key value", "GET key", "GETDEL key", "GETEX key PXAT 5", "INCR key", "DECR key", "INCRBY key 1000000", "DECRBY key 5",
        "INCRBYFLOAT key 1.5", "APPEND key value", "SETRANGE key 7 value", "MSET key value other value", "MSETNX key value",
        "MSETEX 2 key value other value NX EX 5", "DEL key other", "UNLINK key", "DELEX key IFNE value", "EXPIRE key 5 GT",
        "PEXPIRE key 5 NX", "EXPIREAT key 5", "PEXPIREAT key 5", "PERSIST key", "RENAME key value", "RENAMENX key value",
        "COPY key value REPLACE", "FLUSHALL", "FLUSHDB ASYNC", "EXPIREIFUNCHANGED key 9", "EVICTIFUNCHANGED key 9",
        "OPENSESSION 1 99", "CLOSESESSION 3",
        "RAISELEVEL 2", "ACL SETUSER # name on", "ACL DELUSER # name", "ACL LOAD #", "CONFIG SET maxmemory 1gb", "BACKUP RECORD 5",
        "MGET key other", "STRLEN key", "GETRANGE key 0 -1", "SUBSTR key 0 1", "EXISTS key other", "TOUCH key", "TYPE key", "TTL key",
        "PTTL key", "EXPIRETIME key", "PEXPIRETIME key", "OBJECT ENCODING key", "MEMORY USAGE key",
        "SETBIT key 7 1", "GETBIT key 7", "BITCOUNT key 0 -1 BIT", "BITPOS key 1 0", "BITOP AND key other value",
        "BITFIELD key OVERFLOW SAT INCRBY u8 #1 5 GET i5 3", "BITFIELD_RO key GET u8 0",
        "LCS key other IDX MINMATCHLEN 4 WITHMATCHLEN", "PFADD key value other", "PFCOUNT key other", "PFMERGE key other",
        "INCREX key BYINT 2 UBOUND 9 EX 5 ENX",
        "DIGEST key", "DELIFEQ key value", "DUMP key", "RESTORE key 5 \0\u00C0\n\u0006\0\u00F8r?\u00C5\u00FB\u00FB_( REPLACE",
        "TRANSACTION 1 \u0006\u0001\u0003key other 5 3", "MOVE key 3", "SWAPDB 0 3",
        "HSET key field value", "HMSET key field value", "HSETNX key field value", "HDEL key field", "HINCRBY key field 1",
        "HINCRBYFLOAT key field 1.5", "HGET key field", "HMGET key field other", "HLEN key", "HSTRLEN key field", "HEXISTS key field",
        "HGETALL key", "HKEYS key", "HVALS key", "HRANDFIELD key 2 WITHVALUES", "HSCAN key 0 MATCH a* COUNT 5",
        "SADD key member", "SREM key member", "SMOVE key other member", "SISMEMBER key member", "SMISMEMBER key member", "SCARD key",
        "SMEMBERS key", "SSCAN key 0", "SRANDMEMBER key 5", "SPOP key 2", "SUNION key other", "SINTER key other", "SDIFF key other",
        "SUNIONSTORE key other value", "SINTERSTORE key other value", "SDIFFSTORE key other value", "SINTERCARD 2 key other LIMIT 5",
        "HEXPIRE key 5 NX FIELDS 1 field", "HPEXPIRE key 5 FIELDS 1 field", "HEXPIREAT key 5 GT FIELDS 1 field",
        "HPEXPIREAT key 5 FIELDS 1 field", "HPERSIST key FIELDS 1 field", "HTTL key FIELDS 1 field", "HPTTL key FIELDS 1 field",
        "HEXPIRETIME key FIELDS 1 field", "HPEXPIRETIME key FIELDS 2 field other", "HGETDEL key FIELDS 1 field",
        "HGETEX key EX 5 FIELDS 1 field", "HSETEX key FNX PX 5 FIELDS 1 field value",
        "SORT key BY a* LIMIT 0 5 GET # DESC ALPHA STORE other", "SORT_RO key GET b*->c",
        "LPUSH key element", "RPUSH key element", "LPUSHX key element", "RPUSHX key element", "LPOP key 2", "RPOP key",
        "LMPOP 2 key other LEFT COUNT 2", "LMOVE key other LEFT RIGHT", "RPOPLPUSH key other", "LLEN key", "LINDEX key -1",
        "LRANGE key 0 -1", "LSET key 0 element", "LINSERT key BEFORE pivot element", "LREM key 0 element", "LTRIM key 0 5",
        "LPOS key element RANK 2 COUNT 0 MAXLEN 9", "BLPOP key other 0", "BRPOP key 1.5", "BLMOVE key other LEFT RIGHT 0",
        "BRPOPLPUSH key other 0", "BLMPOP 0 2 key other LEFT COUNT 2",
        "ZADD key GT CH 1.5 member 2 other", "ZINCRBY key 1 member", "ZREM key member", "ZCARD key", "ZSCORE key member",
        "ZMSCORE key member other", "ZRANK key member WITHSCORE", "ZREVRANK key member", "ZRANDMEMBER key 2 WITHSCORES", "ZSCAN key 0",
        "ZRANGE key 5 (1 BYSCORE REV LIMIT 0 5", "ZREVRANGE key 0 -1", "ZRANGEBYSCORE key 0 5 WITHSCORES", "ZREVRANGEBYSCORE key 5 0",
        "ZRANGEBYLEX key - (z", "ZREVRANGEBYLEX key + [a", "ZRANGESTORE key other 0 -1", "ZCOUNT key 0 (5", "ZLEXCOUNT key - +",
        "ZREMRANGEBYRANK key 0 1", "ZREMRANGEBYSCORE key 0 1", "ZREMRANGEBYLEX key - [b", "ZPOPMIN key 2", "ZPOPMAX key",
        "ZMPOP 2 key other MAX COUNT 2", "ZUNION 2 key other WEIGHTS 1 2 AGGREGATE MAX WITHSCORES", "ZINTER 2 key other",
        "ZDIFF 2 key other", "ZUNIONSTORE key 2 other value WEIGHTS 1 2", "ZINTERSTORE key 1 other", "ZDIFFSTORE key 2 other value",
        "ZINTERCARD 2 key other LIMIT 5", "BZPOPMIN key other 0", "BZPOPMAX key 1.5", "BZMPOP 0 2 key other MIN COUNT 2",
        "GEOADD key CH 13.361389 38.115556 member", "GEODIST key member other km", "GEOHASH key member", "GEOPOS key member other",
        "GEOSEARCH key FROMLONLAT 15 37 BYBOX 400 400 km ASC WITHCOORD", "GEORADIUS key 15 37 200 km COUNT 5 STORE other",
        "GEOSEARCHSTORE key other FROMMEMBER value BYRADIUS 5 mi STOREDIST", "GEORADIUSBYMEMBER key member 200 km STOREDIST other",
        "GEORADIUS_RO key 15 37 200 km WITHHASH", "GEORADIUSBYMEMBER_RO key member 200 km WITHDIST DESC",
        "XADD key MAXLEN ~ 5 * field value", "XTRIM key MINID = 5-1", "XDEL key 5-1", "XLEN key", "XSETID key 5-1 ENTRIESADDED 7",
        "XRANGE key - + COUNT 5", "XREVRANGE key + (5-1", "XREAD COUNT 5 STREAMS key other $ 5-1",
        "XREADGROUP GROUP group member COUNT 5 STREAMS key >", "XGROUP CREATE key group 0 MKSTREAM", "XGROUP SETID key group $",
        "XGROUP DESTROY key group", "XGROUP CREATECONSUMER key group member", "XGROUP DELCONSUMER key group member", "XACK key group 5-1",
        "XPENDING key group IDLE 5 - + 9 member", "XCLAIM key group member 0 5-1 TIME 5 FORCE", "XAUTOCLAIM key group member 0 0 JUSTID",
        "XINFO STREAM key FULL COUNT 5", "XINFO GROUPS key", "XINFO CONSUMERS key group", "XDELEX key ACKED IDS 1 5-1",
        "XACKDEL key group IDS 2 5-1 6-1",
        "EVAL return(redis.call('set',KEYS[1],ARGV[1])) 1 key value", "EVAL_RO return(redis.call('get',KEYS[1])) 1 key",
        "EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 1 key value", "EVALSHA_RO e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0",
        "SCRIPTONANYKEYS \u00BE\u0005\u0002\treturn(1)\u00010",
        "SCRIPTINCONTEXT \u00BE\u0005\u0002\treturn(1)\u00010 joe rules \u0002\u0001\u0001",
        "SCRIPT LIMIT SHORT", "QUEUEDPUBLISH channel message 0 2",
        "STAGE BEGIN 7 REPLACE", "STAGE APPEND 7 0 bytes", "STAGE COMMIT 7 5 0 HOLD", "STAGE RENEW 7", "STAGE END 7", "EXPIRESTAGING",
        "LARGECOMMAND 1000000000 100000000", "UPLOADCHUNK 1 10 100000000 0 bytes", "UPLOADCOMMIT 1 10 0 1 1 0 1000000000 100000000 key",
        $"SHARD CREATE {Listing}", $"SHARD ADD {Listing}", $"SHARD JOIN 1 {Directory}", $"SHARD DESCRIBE {Listing}",
        $"SHARD LEARN {Directory}", "SHARD LEAVE", "SHARD REBALANCE", "SHARD REMOVE 1", "SHARD MOVE 0-9,20 1 1000000", "SHARD EXPORT 1 0-9",
        "SHARD FREEZE 5", "SHARD RELEASE 5", "SHARD ABORT 5 reason", "SHARD FINISH 5", "SHARD PURGE 0", "SHARD IMPORT 1 5 0-9",
        "SHARD APPEND 1 5 0 bytes", "SHARD SEAL 1 5 0 0 0", "SHARD OWN 1 5 1 0", "SHARD CANCEL 1 5", "SHARD VERSION",
        "SHARD RECIPIENTS", "SHARD OFFER 5 parts", "SHARD DEFINE 5 0 0", "SHARD SHARE 0 scripts", "SHARD CONFIGURE #",
        "SHARD DEFER 5", "SHARD STOP", "SHARD DISSOLVE", "SHARD DISCARD 1 5",
        $"SHARD REPLACE 1 {Listing} 5", $"SHARD ABANDON 1 {Listing} 5 2 0", $"SHARD TAKEOVER 1 {Directory} 0",
        "FCALL function 1 key value", "FCALL_RO function 0", "SCRIPT LOAD return(1)", "SCRIPT FLUSH SYNC", "FUNCTION LOAD REPLACE code",
        "FUNCTION DELETE library", "FUNCTION FLUSH ASYNC", "FUNCTION RESTORE \n\0]\u009B\\@\u000F\u007F\u00A2\u00DA FLUSH",
    ];
}
