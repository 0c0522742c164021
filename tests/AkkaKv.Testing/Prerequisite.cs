namespace AkkaKv.Testing;

/// <summary>Ends a <c>[SkippableFact]</c> or <c>[SkippableTheory]</c> that cannot run on this machine.</summary>
internal static class Prerequisite
{
    /// <summary>If this variable is set, the machine is meant to run every test, and a missing prerequisite is a failure.</summary>
    private const string NoSkipsVariable = "AKKAKV_TEST_NO_SKIPS";

    /// <param name="whyMissing">The reason why the test cannot run; null if it can.</param>
    public static void Require(string? whyMissing)
    {
        if (whyMissing is null) return;
        Assert.True(
            string.IsNullOrEmpty(Environment.GetEnvironmentVariable(NoSkipsVariable)),
            $"{NoSkipsVariable} is set, but the test cannot run: {whyMissing}");
        throw new SkipException(whyMissing);
    }
}
