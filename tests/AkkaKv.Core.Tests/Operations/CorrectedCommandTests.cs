using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Each command that level 3 corrects replies as Redis 8.8 does there, and as it was released at level 2.</summary>
public sealed class CorrectedCommandTests
{
    private const string Syntax = "-ERR syntax error";
    private const string WrongType = "-WRONGTYPE Operation against a key holding the wrong kind of value";
    private const string NotAnInteger = "-ERR value is not an integer or out of range";
    private const string OutOfRange = "-ERR value is out of range";
    private const string Mismatch = "-ERR The `numfields` parameter must match the number of arguments";
    private const string FieldsMissing = "-ERR Mandatory argument FIELDS is missing or not at the right position";
    private const string NoFields = "-ERR Parameter `numFields` should be greater than 0";
    private const string OldDigest = "-ERR digest must be exactly 16 hexadecimal characters";
    private const string Digest = "-ERR must be exactly 16 hexadecimal characters";

    private static readonly string[] Setup =
    [
        "SET k abc", "HSET h a 1", "SADD s a", "ZADD z 5 a", "ZADD big 1152921504606846976 a", "GEOADD geo 13.361389 38.115556 a",
        "XADD x 1-1 a 1", "XADD x 2-1 a 1", "XADD x 3-1 a 1", "XADD x 4-1 a 1", "XGROUP CREATE x g 0",
        "XREADGROUP GROUP g c STREAMS x >",
    ];

    /// <summary>Commands separated by semicolons, and the reply to the last one at level 2 and at level 3.</summary>
    public static TheoryData<string, string, string> Corrections => new()
    {
        { "GETRANGE k 0 -5", "", "a" },
        { "SUBSTR k -9 -5", "", "a" },
        { "GETRANGE k -5 -9", "", "" },
        { "BITPOS k 0 -5 -9", "-1", "0" },
        { "BITCOUNT k -5 -9", "0", "0" },
        { "SET k v IFDEQ abc", OldDigest, Digest },
        { "DELEX k IFDNE abc", OldDigest, Digest },
        { "DELEX k IFEQ", Syntax, "-ERR wrong number of arguments for 'delex' command" },
        { "DELEX k IF abc", Syntax, "-ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE" },
        { "DELEX h IFEQ abc", WrongType, "-ERR Key should be of string type if conditions are specified" },
        { "LCS k h", WrongType, "-ERR The specified keys must contain string values" },
        { "HEXPIRE h 100 FIELDS 1 a NX", Mismatch, "[1]" },
        { "HPEXPIRE h 100 FIELDS 1 a XX", Mismatch, "[0]" },
        { "HEXPIRE h 100 FIELDS 2 a NX", "[1, -2]", "[1, -2]" },
        { "HEXPIRE h 100 LT LT FIELDS 1 a", FieldsMissing, "[1]" },
        { "HEXPIRE h 100 XX FIELDS 1 a GT", Mismatch, "-ERR Multiple condition flags specified" },
        { "HEXPIREAT h 100 ZZ FIELDS 1 a", "-ERR Unsupported option ZZ", "-ERR unknown argument: ZZ" },
        { "HEXPIRE h 100 FIELDS 2 a", Mismatch, "-ERR wrong number of arguments" },
        { "HEXPIRE h 100 NX NX NX", FieldsMissing, "-ERR missing FIELDS argument" },
        { "HEXPIRE h 100 FIELDS 1 a FIELDS 1 a", Mismatch, "-ERR FIELDS keyword specified multiple times" },
        { "HGETEX h FIELDS 1 a EX 100; HTTL h FIELDS 1 a", "[-1]", "[100]" },
        { "HGETEX h FIELDS 1 a EX", Mismatch, "-ERR missing expire time" },
        { "HGETEX h FIELDS 0 a", NoFields, "-ERR invalid number of fields" },
        { "HSETEX h FIELDS 1 b 2 FNX EX 100; HTTL h FIELDS 2 b FNX", "[-2, -2]", "[100, -2]" },
        { "HSETEX h FNX FXX FIELDS 1 a 1", Syntax, "-ERR Only one of FXX or FNX arguments can be specified" },
        { "HSETEX h EX 1 KEEPTTL FIELDS 1 a 1", Syntax, "-ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified" },
        { "HTTL h FIELDS 0 a", NoFields, "-ERR Number of fields must be a positive integer" },
        { "SRANDMEMBER s 9223372036854775807", OutOfRange, "[a]" },
        { "HRANDFIELD h 2147483647 WITHVALUES", OutOfRange, "[[a, 1]]" },
        { "ZRANDMEMBER z x y", Syntax, NotAnInteger },
        { "SINTERCARD 1 s LIMIT 5 LIMIT 1", Syntax, "1" },
        { "ZUNION 2 z s WEIGHTS 2 1 AGGREGATE COUNT WITHSCORES", Syntax, "[[a, 3]]" },
        { "ZINTERSTORE to 2 z z AGGREGATE COUNT; ZSCORE to a", "nil", "2" },
        { "ZUNION 1 z AGGREGATE COUNT AGGREGATE MIN WITHSCORES", Syntax, "[[a, 5]]" },
        { "ZSCORE big a", "1152921504606847000", "1152921504606846976" },
        { "ZINCRBY z 1e17 b", "1e+17", "100000000000000000" },
        { "EVAL redis.call('SET','k',1e17) 0; GET k", "1e+17", "100000000000000000" },
        { "EVAL return{double=1e17} 0", "1e+17", "100000000000000000" },
        { "GEOPOS geo a", "[[13.36138933897018433, 38.11555639549629859]]", "[[13.361389338970184, 38.1155563954963]]" },
        { "XDEL x 1-1; XTRIM x MAXLEN 1 DELREF; XPENDING x g", "[1, 4-1, 4-1, [[c, 1]]]", "[2, 1-1, 4-1, [[c, 2]]]" },
        { "XDEL x 2-1 4-1; XTRIM x MAXLEN 0 DELREF; XPENDING x g", "[0, nil, nil, nil]", "[2, 2-1, 4-1, [[c, 2]]]" },
        { "XDEL x 2-1; XADD x DELREF MINID 4 5-1 a 1; XPENDING x g", "[1, 4-1, 4-1, [[c, 1]]]", "[2, 2-1, 4-1, [[c, 2]]]" },
        { "XDEL x 1-1; XDELEX x ACKED IDS 1 1-1", "[-1]", "[2]" },
        { "XGROUP CREATE x other 0; XDEL x 1-1; XACKDEL x g ACKED IDS 1 1-1", "[1]", "[2]" },
        { "XDEL x 1-1; XREADGROUP GROUP g d CLAIM 0 STREAMS x >; XACK x g 1-1", "0", "1" },
        {
            "XCLAIM x g c 0 3-1 IDLE 50; XREADGROUP GROUP g d COUNT 1 CLAIM 0 STREAMS x >",
            "[x, [[1-1, [a, 1], 0, 1]]]", "[x, [[3-1, [a, 1], 50, 2]]]"
        },
        {
            "XREADGROUP GROUP g d CLAIM x STREAMS x >",
            "-ERR min-idle-time is not an integer", "-ERR min-idle-time is not an integer or out of range"
        },
        { "XAUTOCLAIM x g d 0 - COUNT 1 COUNT x", NotAnInteger, "-ERR COUNT must be > 0" },
        { "XAUTOCLAIM x g d 0 - COUNT 0 COUNT x", "-ERR COUNT must be > 0", "-ERR COUNT must be > 0" },
    };

    [Theory]
    [MemberData(nameof(Corrections))]
    public void Level_2_is_unchanged_and_level_3_is_corrected(string commands, string released, string corrected)
    {
        Assert.Equal($"[{released}]", Run(FeatureLevel.V2, commands));
        Assert.Equal($"[{corrected}]", Run(FeatureLevel.V3, commands));
    }

    /// <summary>Runs each command in a transaction, where a validation error is a reply like any other.</summary>
    private static string Run(int level, string commands)
    {
        var log = TestLog.AtLevel(level);
        return Setup.Concat(commands.Split("; ")).Select(command => LegacyCommandTests.InTransaction(log, command)).ToList()[^1];
    }
}
