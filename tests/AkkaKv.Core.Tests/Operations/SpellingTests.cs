using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>The spellings that Redis accepts and logs verbatim. Level 6 accepts them too, and earlier levels keep their errors.</summary>
public sealed class SpellingTests
{
    private const string NotAFloat = "ERR value is not a valid float";
    private const string NotABound = "ERR min or max is not a float";
    private const string NotAnId = "ERR Invalid stream ID specified as stream command argument";

    [Theory]
    [InlineData("SET k v NX NX", Errors.Syntax)]
    [InlineData("SET k v EX 1 GET ex 2", Errors.Syntax)]
    [InlineData("SET k v KEEPTTL IFEQ a KEEPTTL IFEQ b", Errors.Syntax)]
    [InlineData("MSETEX 1 k v XX XX", Errors.Syntax)]
    [InlineData("GETEX k PERSIST PERSIST", Errors.Syntax)]
    [InlineData("GETEX k PX 1 PX 2", Errors.Syntax)]
    [InlineData("ZADD z 1 0x1 0x10 m", NotAFloat)]
    [InlineData("ZINCRBY z -0X.8P+1 m", NotAFloat)]
    [InlineData("ZREMRANGEBYSCORE z ( 1e400", NotABound)]
    [InlineData("ZRANGESTORE to z \t1 (0x5 BYSCORE", NotABound)]
    [InlineData("ZUNIONSTORE to 1 z WEIGHTS 0x2", "ERR weight value is not a float")]
    [InlineData("GEOSEARCHSTORE to g FROMLONLAT 10 20 BYRADIUS 0x10 km", "ERR need numeric radius")]
    [InlineData("GEOADD g 0xa 20 m", NotAFloat)]
    [InlineData("XADD s +1-\t1 a b", NotAnId)]
    [InlineData("XADD s +1-* a b", NotAnId)]
    [InlineData("XDEL s 6--0", NotAnId)]
    [InlineData("XRANGE s (+1 +", NotAnId)]
    [InlineData("XREAD STREAMS s +1", NotAnId)]
    [InlineData("XCLAIM s g c 0 1 +2", "ERR Unrecognized XCLAIM option '+2'")]
    public void A_spelling_is_valid_only_from_level_6(string command, string released)
    {
        Assert.Null(Transcript.Validate(command, FeatureLevel.V6));
        Assert.Equal((released, released), (Transcript.Validate(command, FeatureLevel.V5), Transcript.ValidateLegacy(command)));
    }

    [Theory]
    [InlineData("ZADD 0x1 1 0x10", null)]
    [InlineData("ZRANGEBYLEX z ( (0x1", null)]
    [InlineData("XADD +1 * +1 +1", null)]
    [InlineData("SET k v NX XX", Errors.Syntax)]
    [InlineData("SET k v EX 1 PX 1", Errors.Syntax)]
    [InlineData("GETEX k EX 1 PERSIST", Errors.Syntax)]
    [InlineData("GETEX k EX 1 EX", Errors.Syntax)]
    [InlineData("GETEX k EX x EX 1", Errors.NotAnInteger)]
    [InlineData("ZADD z 1e400 m", NotAFloat)]
    [InlineData("ZADD z \t1 m", NotAFloat)]
    [InlineData("ZCOUNT z \t 1", NotABound)]
    [InlineData("XDEL s 1--1", NotAnId)]
    public void Other_requests_have_the_same_outcome_at_both_levels(string command, string? error) =>
        Assert.Equal((error, error), (Transcript.Validate(command, FeatureLevel.V5), Transcript.Validate(command, FeatureLevel.V6)));

    [Theory]
    [InlineData("0x1.8p1", 3.0)]
    [InlineData("-0X.8", -0.5)]
    [InlineData("0x1p-1074", double.Epsilon)]
    [InlineData("0x1.fffffffffffffp1023", double.MaxValue)]
    [InlineData("0x1.000000000000080000", 1.0)]
    [InlineData("0x1.000000000000080001", 1.0000000000000002)]
    [InlineData("0x0p99999999999999999999", 0.0)]
    [InlineData("0x1p1024", null)]
    [InlineData("0x", null)]
    [InlineData("0x1p", null)]
    [InlineData("0x1.2.3", null)]
    [InlineData("0x-1", null)]
    public void Hexadecimal_floats_round_to_the_nearest_double(string text, double? expected) =>
        Assert.Equal(expected, FloatText.TryParse(TestLog.Bytes(text), out var value) ? value : null);

    [Fact]
    public void The_last_repeated_option_counts_and_numbers_keep_their_value() => Transcript.Verify(TestLog.AtLevel(FeatureLevel.V6), $"""
        SET k v NX EX 10 NX EX 2000 = OK
        TTL k = 2000
        SET k w IFEQ v IFEQ other = nil
        GETEX k EX 10 EX 30 = "v"
        TTL k = 30
        ZADD z 0x10 a 1.{new string('0', 6000)} b = 2
        ZREMRANGEBYSCORE z (0xf 1e400 = 1
        ZCOUNT z 1 1 = 1
        XADD s +7-+2 a b = "7-2"
        """);

    [Fact]
    public void An_option_after_a_repeated_one_needs_its_permission_only_from_level_6()
    {
        var request = new OwnedRequest("set", [.. "k v NX NX GET".Split(' ').Select(TestLog.Bytes)]);
        var set = OperationTable.Named("set");

        Assert.Equal(KeyRights.Write, set.PermissionsIn(set.ToAuthorize(Features.V5, request.Arguments)));
        Assert.Equal(KeyRights.Both, set.PermissionsIn(set.ToAuthorize(Features.V6, request.Arguments)));
    }
}
