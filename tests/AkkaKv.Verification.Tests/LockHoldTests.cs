namespace AkkaKv.Verification.Tests;

public sealed class LockHoldTests
{
    [Fact]
    public void Consecutive_holders_are_not_a_violation() =>
        AssertViolations([], Held("a", 0, 5, 1), Held("a", 5, 6), Held("b", 2, 9, 1), Held("a", 8, 9, 2));

    [Fact]
    public void Overlapping_holders_are_detected_even_when_not_adjacent()
    {
        AssertViolations(["Two clients held one lock"], Held("a", 0, 5), Held("a", 4, 6));
        AssertViolations(["Two clients held one lock", "Two clients held one lock"], Held("a", 0, 9), Held("a", 1, 2), Held("a", 3, 4));
    }

    [Fact]
    public void Fencing_token_that_does_not_increase_is_detected() =>
        AssertViolations(["Fencing token did not increase"], Held("a", 0, 1, 7), Held("a", 2, 3), Held("a", 4, 5, 7));

    [Fact]
    public void Lock_lost_before_it_expired_is_detected() =>
        AssertViolations(["Lock lost before it expired"], Held("a", 0, 1) with { WasLost = true });

    private static LockHold Held(string name, long from, long until, long? fence = null) => new(1, name, fence, from, until);

    private static void AssertViolations(string[] prefixes, params LockHold[] holds) =>
        Assert.Equal(prefixes, LockHold.Check(holds).Select(static violation => violation.Split(':')[0]));
}
