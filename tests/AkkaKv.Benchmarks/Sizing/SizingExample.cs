using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Sizing;

/// <summary>A workload with the memory that the rules of docs/sizing.md give it.</summary>
/// <param name="Name">The name for <c>--only</c>.</param>
/// <param name="Title">The heading of its column.</param>
/// <param name="CreateData">Creates the keys, or the elements of all collections.</param>
/// <param name="CreateWire">Creates the commands of one connection.</param>
internal sealed record SizingExample(
    string Name, string Title, int MemoryMebibytes, bool IsTiered, Func<Dataset> CreateData, Func<Dataset, WireProtocol> CreateWire)
{
    private static readonly CollectionCommands Leaderboard = new("ZADD board:# random key", "ZRANK board:# key", Elements: 100_000);

    public static readonly IReadOnlyList<SizingExample> All =
    [
        new("sessions", "Sessions", 512, IsTiered: false, static () => new(450_000, 600, variesLength: true), Sessions),
        new("leaderboards", "Leaderboards", 2048, IsTiered: false, static () => new(10_000_000, Dataset.ValueBytesMin),
            static data => new CollectionWire(data, Leaderboard)),
        new("documents", "Documents", 1024, IsTiered: true, static () => new(3_000_000, 2000, variesLength: true), Sessions),
    ];

    /// <summary>Strings with a key of 20 bytes and an expiry.</summary>
    public static WireProtocol Sessions(Dataset data) => new SessionWire(data, SessionFormat.ExpiringString);
}
