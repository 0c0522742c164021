using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

public sealed class IncrExTests
{
    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.V3);

    [Fact]
    public void Result_outside_the_bounds_changes_nothing_unless_it_saturates() => Transcript.Verify(_log, """
        INCREX n BYINT 5 UBOUND 3 EX 100 = [0, 0]
        EXISTS n = 0
        INCREX n = [1, 1]
        INCREX n BYINT 5 UBOUND 3 EX 100 = [1, 0]
        TTL n = -1
        INCREX n BYINT 5 UBOUND 3 SATURATE = [3, 2]
        INCREX n SATURATE LBOUND -2 BYINT -9 = [-2, -5]
        INCREX n BYFLOAT 0.75 UBOUND inf = [-1.25, 0.75]
        INCREX n = -ERR value is not an integer or out of range
        SET n 9223372036854775807 = OK
        INCREX n = [9223372036854775807, 0]
        INCREX n SATURATE UBOUND -5 = -ERR applied increment would overflow
        GET n = "9223372036854775807"
        """);

    [Fact]
    public void Expiry_is_kept_set_or_removed() => Transcript.Verify(_log, """
        INCREX n EX 100 ENX = [1, 1]
        INCREX n EX 200 ENX = [2, 1]
        INCREX n = [3, 1]
        TTL n = 100
        INCREX n PERSIST = [4, 1]
        TTL n = -1
        INCREX n PXAT 1 = [5, 1]
        EXISTS n = 0
        """);

    [Theory]
    [InlineData("INCREX n ENX", "ERR ENX flag requires an expiration")]
    [InlineData("INCREX n PERSIST ENX", "ERR syntax error")]
    [InlineData("INCREX n BYINT 1 BYFLOAT 1", "ERR syntax error")]
    [InlineData("INCREX n UBOUND", "ERR syntax error")]
    [InlineData("INCREX n EX 0", "ERR invalid expire time in 'increx' command")]
    [InlineData("INCREX n LBOUND 0.5", "ERR LBOUND is not an integer or out of range")]
    [InlineData("INCREX n LBOUND 2 UBOUND 1", "ERR LBOUND can't be greater than UBOUND")]
    [InlineData("INCREX n BYFLOAT 1 UBOUND -inf", "ERR LBOUND can't be greater than UBOUND")]
    [InlineData("INCREX n BYFLOAT inf", "ERR BYFLOAT increment cannot be Infinity")]
    public void Invalid_options_are_rejected(string command, string error) => Assert.Equal(error, Transcript.Validate(command));
}
