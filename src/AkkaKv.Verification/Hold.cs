using System.Diagnostics;
using System.Globalization;

namespace AkkaKv.Verification;

/// <summary>An interval during which a client could rely on holding a lock. Times are <see cref="Stopwatch"/> timestamps.</summary>
/// <param name="Client">The holder.</param>
/// <param name="Lock">The lock's key.</param>
/// <param name="Fence">The fencing token, which must increase from holder to holder; null if the client requested none.</param>
/// <param name="From">The time when the client learned that it held the lock.</param>
/// <param name="Until">The time when the client released the lock or could no longer rely on it.</param>
/// <param name="WasLost">Whether the lock was free or held by another client while this client still relied on it.</param>
public sealed record Hold(int Client, string Lock, long? Fence, long From, long Until, bool WasLost = false)
{
    /// <summary>Checks mutual exclusion and the order of fencing tokens.</summary>
    /// <returns>A description of each violation; empty if there is none.</returns>
    public static IReadOnlyList<string> Check(IEnumerable<Hold> holds)
    {
        var violations = new List<string>();
        foreach (var history in holds.GroupBy(static hold => hold.Lock).OrderBy(static history => history.Key, StringComparer.Ordinal))
        {
            Hold? longest = null;
            Hold? fenced = null;
            foreach (var hold in history.OrderBy(static hold => hold.From))
            {
                if (hold.WasLost) violations.Add($"A lock was taken away: {hold}");
                if (longest is not null && hold.From < longest.Until) violations.Add($"Two held one lock: {longest} and {hold}");
                if (hold.Fence <= fenced?.Fence) violations.Add($"The later holder has the older number: {fenced} and {hold}");
                if (longest is null || longest.Until < hold.Until) longest = hold;
                if (hold.Fence is not null) fenced = hold;
            }
        }

        return violations;
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"client {Client} had {Lock} from {Seconds(From):F3} to {Seconds(Until):F3} s{NumberText}");

    private string NumberText => Fence is { } fence ? string.Create(CultureInfo.InvariantCulture, $" with number {fence}") : "";

    private static double Seconds(long moment) => (double)moment / Stopwatch.Frequency;
}
