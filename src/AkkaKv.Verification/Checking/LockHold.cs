using System.Diagnostics;
using System.Globalization;

namespace AkkaKv.Verification;

/// <summary>An interval during which a client could rely on holding a lock. Times are <see cref="Stopwatch"/> timestamps.</summary>
/// <param name="Client">The holder.</param>
/// <param name="Lock">The lock's key.</param>
/// <param name="FencingToken">The fencing token, which must increase from holder to holder; null if the client requested none.</param>
/// <param name="From">The time when the client learned that it held the lock.</param>
/// <param name="Until">The time when the client released the lock or could no longer rely on it.</param>
/// <param name="WasLost">Whether the lock was free or held by another client while this client still relied on it.</param>
internal sealed record LockHold(int Client, string Lock, long? FencingToken, long From, long Until, bool WasLost = false)
{
    /// <summary>Checks mutual exclusion and the order of fencing tokens.</summary>
    /// <returns>A description of each violation; empty if there is none.</returns>
    public static IReadOnlyList<string> Check(IEnumerable<LockHold> holds)
    {
        var violations = new List<string>();
        foreach (var history in holds.GroupBy(static hold => hold.Lock).OrderBy(static history => history.Key, StringComparer.Ordinal))
        {
            LockHold? longest = null;
            LockHold? fenced = null;
            foreach (var hold in history.OrderBy(static hold => hold.From))
            {
                if (hold.WasLost) violations.Add($"Lock lost before it expired: {hold}");
                if (longest is not null && hold.From < longest.Until) violations.Add($"Two clients held one lock: {longest} and {hold}");
                if (hold.FencingToken <= fenced?.FencingToken) violations.Add($"Fencing token did not increase: {fenced} and {hold}");
                if (longest is null || longest.Until < hold.Until) longest = hold;
                if (hold.FencingToken is not null) fenced = hold;
            }
        }

        return violations;
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"client {Client} held {Lock} from {Seconds(From):F3} to {Seconds(Until):F3} s{TokenText}");

    private string TokenText => FencingToken is { } fence ? string.Create(CultureInfo.InvariantCulture, $" with token {fence}") : "";

    private static double Seconds(long timestamp) => (double)timestamp / Stopwatch.Frequency;
}
