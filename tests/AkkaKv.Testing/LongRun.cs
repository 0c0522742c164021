namespace AkkaKv.Testing;

/// <summary>The long run of <c>dotnet test</c>, which adds repetition that is too slow for every change.</summary>
internal static class LongRun
{
    private const string Variable = "AKKAKV_TEST_LONG";

    public static bool IsOn { get; } = !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(Variable));

    /// <summary>Returns how often a test repeats its work in this run.</summary>
    public static int Count(int usual, int inLongRun) => IsOn ? inLongRun : usual;

    /// <summary>Returns the cases of a theory in this run.</summary>
    /// <param name="repetitions">The cases that only the long run adds.</param>
    public static T[] Cases<T>(T[] usual, T[] repetitions) => IsOn ? [.. usual, .. repetitions] : usual;
}
