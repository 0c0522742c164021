namespace AkkaKv.Faults.Tests.Clients;

/// <summary>How fast the clients of a test send. At the full pace, their load takes more CPU than the test's own steps.</summary>
/// <param name="PauseFactor">Multiplies the pauses between the commands of a client.</param>
internal sealed record Pace(int PauseFactor)
{
    public static Pace Full { get; } = new(1);

    /// <summary>The pace of <c>dotnet test</c>, which is the full one only in the long run.</summary>
    public static Pace OfTests { get; } = new(LongRun.Count(4, 1));
}
