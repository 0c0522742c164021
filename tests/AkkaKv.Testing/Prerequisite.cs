namespace AkkaKv.Testing;

/// <summary>Ends a test that cannot run on this machine, and has it reported as skipped.</summary>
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

    /// <param name="feature">What the test is about to use.</param>
    public static void RequireLinux(string feature) => Require(OperatingSystem.IsLinux() ? null : $"it needs Linux for {feature}");

    /// <summary>For a test that binds addresses such as 127.0.0.2.</summary>
    public static void RequireLoopbackRange() => Require(OperatingSystem.IsMacOS() ? "macOS has only 127.0.0.1 of 127.0.0.0/8" : null);
}
