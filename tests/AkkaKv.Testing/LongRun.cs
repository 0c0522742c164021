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

    /// <summary>Skips a row of a <c>[SkippableTheory]</c> in the ordinary run.</summary>
    /// <param name="isRepetition">True if the other rows check the same behaviour.</param>
    public static void SkipIf(bool isRepetition) => Skip.If(isRepetition && !IsOn, $"Only the long run has this row: set {Variable}=1.");

    /// <summary>Returns consecutive seeds. The ordinary run adds seeds of the long run for as long as it has too little coverage.</summary>
    public static IEnumerable<ulong> Seeds(ulong first, int usual, int inLongRun, Func<bool> isCovered) =>
        Enumerable.Range(0, inLongRun).TakeWhile(done => IsOn || done < usual || !isCovered()).Select(done => first + (ulong)done);
}
