namespace AkkaKv.Testing;

/// <summary>A test that is too slow for a plain <c>dotnet test</c>, which reports it as skipped. The long run includes it.</summary>
internal sealed class HeavyFactAttribute : SkippableFactAttribute
{
    private const string Variable = "AKKAKV_TEST_HEAVY";

    public HeavyFactAttribute() => Skip = SkipReason;

    /// <summary>Null if this run includes the heavy tests.</summary>
    public static string? SkipReason { get; } =
        LongRun.IsOn || !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(Variable)) ? null : $"A heavy test: set {Variable}=1.";
}
