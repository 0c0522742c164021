using System.Collections.Frozen;
using System.Globalization;
using System.Text;

namespace AkkaKv.Resp;

/// <summary>
/// What the console and the client library must know about commands. A test compares it with the server's COMMAND. For a command of a later
/// release, the defaults are safe: it counts as a write, and if its first argument is not its key, the server redirects it.
/// </summary>
internal static class CommandTraits
{
    private static readonly FrozenSet<string> Reads = Set("""
        bitcount bitfield_ro bitpos dbsize digest dump eval_ro evalsha_ro exists expiretime fcall_ro geodist geohash geopos georadius_ro
        georadiusbymember_ro geosearch get getbit getrange hexists hexpiretime hget hgetall hkeys hlen hmget hpexpiretime hpttl hrandfield
        hscan hstrlen httl hvals keys lcs lindex llen lolwut lpos lrange mget object pexpiretime pfcount pttl randomkey scan scard sdiff
        sinter sintercard sismember smembers smismember sort_ro srandmember sscan strlen substr sunion touch ttl type xinfo xlen xpending
        xrange xread xrevrange zcard zcount zdiff zinter zintercard zlexcount zmscore zrandmember zrange zrangebylex zrangebyscore zrank
        zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore zunion
        bf.card bf.debug bf.exists bf.info bf.mexists bf.scandump cf.count cf.debug cf.exists cf.info cf.mexists cf.scandump cms.info
        cms.query tdigest.byrank tdigest.byrevrank tdigest.cdf tdigest.info tdigest.max tdigest.min tdigest.quantile tdigest.rank
        tdigest.revrank tdigest.trimmed_mean topk.count topk.info topk.list topk.query
        json.arrindex json.arrlen json.debug json.get json.mget json.objkeys json.objlen json.resp json.strlen json.type
        ft.sugget ft.suglen
        vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vsim
        ft._list ft.aggregate ft.explain ft.explaincli ft.hybrid ft.info ft.profile ft.search ft.tagvals
        command echo info lastsave memory ping pubsub role time
        """);

    /// <summary>AkkaKv has no other subcommands of CLUSTER, but the console also connects to Redis, which has RESET and FAILOVER.</summary>
    private static readonly FrozenSet<string> ClusterReads =
        Set("countkeysinslot getkeysinslot help info keyslot myid myshardid nodes replicas shards slaves slots");

    private static readonly FrozenSet<string> Blocking = Set("blmove blmpop blpop brpop brpoplpush bzmpop bzpopmax bzpopmin wait waitaof");

    private static readonly FrozenSet<string> Queries = Set("ft.aggregate ft.hybrid ft.profile ft.search ft.tagvals");

    private static readonly FrozenSet<string> Scripts = Set("eval eval_ro evalsha evalsha_ro fcall fcall_ro");

    private static readonly FrozenSet<string> WithoutKey = Set("""
        acl backup bgerase bgrewriteaof bgsave client cluster command config dbsize debug echo flushall flushdb function info keys lastsave
        latency lolwut member module ping psync publish pubsub randomkey readonly readwrite replconf role save scan script shard slowlog
        stage swapdb sync time wait waitaof
        ft._list ft.aggregate ft.aliasadd ft.aliasdel ft.aliasupdate ft.alter ft.config ft.create ft.cursor ft.drop ft.dropindex
        ft.explain ft.explaincli ft.hybrid ft.info ft.profile ft.search ft.tagvals
        """);

    private static readonly FrozenSet<string> WithKeySecond = Set("bitop json.debug memory object xgroup xinfo");

    private static readonly FrozenSet<string> WithKeyCountFirst = Set("lmpop msetex sintercard zdiff zinter zintercard zmpop zunion");

    private static readonly FrozenSet<string> WithKeyCountSecond = Set("blmpop bzmpop eval eval_ro evalsha evalsha_ro fcall fcall_ro");

    private static readonly FrozenSet<string> WithStreams = Set("xread xreadgroup");

    /// <summary>Returns true if a command changes no data, so that it can be sent again after an unknown outcome.</summary>
    public static bool IsRead(string command, ReadOnlyMemory<byte>[] arguments)
    {
        if (Reads.Contains(command))
            return true;
        return command.Equals("CLUSTER", StringComparison.OrdinalIgnoreCase)
            && arguments is [var subcommand, ..]
            && ClusterReads.Contains(BoundedText.Name(subcommand.Span));
    }

    /// <summary>Returns true if a command waits while its search index is being built.</summary>
    public static bool IsQuery(string command) => Queries.Contains(command);

    /// <summary>Returns true if a command runs the application's code, which chooses the reply.</summary>
    public static bool IsScript(string command) => Scripts.Contains(command);

    /// <summary>Returns true if a command may wait for other clients.</summary>
    public static bool IsBlocking(string command, ReadOnlyMemory<byte>[] arguments) => WithStreams.Contains(command)
        ? IndexOfOption("BLOCK", arguments) < IndexOfOption("STREAMS", arguments)
        : Blocking.Contains(command);

    /// <summary>Returns the timeout of a blocking command; infinity if it has none.</summary>
    public static double BlockSeconds(string command, ReadOnlyMemory<byte>[] arguments)
    {
        const int MillisecondsPerSecond = 1000;
        if (WithStreams.Contains(command))
            return TimeoutAt(IndexOfOption("BLOCK", arguments) + 1) / MillisecondsPerSecond;
        if (WithKeyCountSecond.Contains(command)) // BLMPOP and BZMPOP
            return TimeoutAt(0);
        if (WithoutKey.Contains(command)) // WAIT and WAITAOF
            return TimeoutAt(arguments.Length - 1) / MillisecondsPerSecond;
        return TimeoutAt(arguments.Length - 1);

        double TimeoutAt(int index) =>
            double.TryParse(arguments.ElementAtOrDefault(index).Span, CultureInfo.InvariantCulture, out var timeout) && timeout > 0
                ? timeout
                : double.PositiveInfinity;
    }

    /// <summary>Returns the index of the argument whose hash slot decides the shard; null if there is none.</summary>
    public static int? IndexOfKey(string command, ReadOnlyMemory<byte>[] arguments)
    {
        int? index = WithoutKey.Contains(command) ? null
            : WithKeySecond.Contains(command) ? 1
            : WithKeyCountFirst.Contains(command) ? AfterCount(0)
            : WithKeyCountSecond.Contains(command) ? AfterCount(1)
            : WithStreams.Contains(command) ? IndexOfOption("STREAMS", arguments) + 1
            : 0;

        // Each shard has its own change stream.
        return index < arguments.Length && !arguments[index.Value].Span.SequenceEqual("akkakv:changes"u8) ? index : null;

        int? AfterCount(int at) => at < arguments.Length && arguments[at].Span.SequenceEqual("0"u8) ? null : at + 1;
    }

    /// <summary>Finds an option of XREAD or XREADGROUP, whatever the group is called. Returns the end if it is absent.</summary>
    private static int IndexOfOption(string option, ReadOnlyMemory<byte>[] arguments)
    {
        var index = 0;
        while (index < arguments.Length && !Ascii.EqualsIgnoreCase(arguments[index].Span, option))
            index += Ascii.EqualsIgnoreCase(arguments[index].Span, "GROUP"u8) ? 3 : 1;
        return index;
    }

    private static FrozenSet<string> Set(string names) => names.Split().ToFrozenSet(StringComparer.OrdinalIgnoreCase);
}
