using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Gateway.Health;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// Keeps a store from receiving a backup before its time has passed the last TIME that a script read in the backup. The store would
/// otherwise issue fencing tokens again that the backup's store has issued (rule R32).
/// </summary>
internal static class ClockCheck
{
    /// <summary>A larger difference is a wrong clock, which the operator should know of.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(1);

    /// <summary>Returns when the store's time has passed the backup's.</summary>
    /// <exception cref="IOException">The store's time is too far behind, or ahead of its own clocks.</exception>
    public static void AwaitTimeOf(BackupContent backup, IEnumerable<ServerAddress> servers, TextWriter output)
    {
        RequireNoLead(servers, output, " If the backup was taken since then, add --ignore-clock.");
        var scriptTime = backup.Parts.Max(static part => part.Parts.ScriptClock.Last);
        AwaitTime(scriptTime, backup.Parts.Max(static part => part.Timestamp), servers, output);
    }

    /// <summary>Staged keys keep their expiries, which a store whose time is ahead would reach early (rule R14).</summary>
    /// <param name="alternative">Ends the error's message.</param>
    /// <exception cref="IOException">The store's time is ahead of its clocks.</exception>
    public static void RequireNoLead(IEnumerable<ServerAddress> servers, TextWriter output, string alternative = "")
    {
        using var connection = new FailoverConnection(servers);
        var reply = connection.Execute("INFO", "akkakv");
        if (reply.IsError)
        {
            output.WriteLine($"The store's time was not compared with its clocks, because INFO failed: {reply.Text}");
            return;
        }

        var field = ReplyExtensions.ParseInfo(reply.Text).GetValueOrDefault("clock_lead_ms");
        if (!long.TryParse(field, CultureInfo.InvariantCulture, out var lead) || lead <= ClusterCondition.ClockLeadMax.TotalMilliseconds)
            return;
        throw new StoreUnchangedException(
            $"The store's time is {DurationText.Of(TimeSpan.FromMilliseconds(lead))} ahead since its servers' clocks were set back, so "
            + $"keys would expire early. {StagingClient.Unchanged} See \"Wrong clocks\" in docs/troubleshoot.md.{alternative}");
    }

    /// <param name="scriptTime">The last TIME that a script has read, in Unix microseconds; 0 if none is recorded.</param>
    /// <param name="timestamp">
    /// The time of the last entry, in Unix milliseconds. It bounds the tokens of which there is no record: those of a lower feature level,
    /// and those in data that was itself restored. Most stores have none, so it never prevents a restore.
    /// </param>
    public static void AwaitTime(long scriptTime, long timestamp, IEnumerable<ServerAddress> servers, TextWriter output)
    {
        if (ReadTime(servers, output) is not { } now)
            return;

        // Entries have whole milliseconds.
        var needed = DateTimeOffset.FromUnixTimeMilliseconds((scriptTime / 1000) + 1);
        if (needed - now > WaitMax)
        {
            throw new StoreUnchangedException(
                $"The store's time is {now:u}, but scripts in the backup have read the time {needed:u}, so fencing tokens would repeat. "
                + $"{StagingClient.Unchanged} Correct the servers' clocks, or add --ignore-clock if the backup's time is the wrong one.");
        }

        var taken = DateTimeOffset.FromUnixTimeMilliseconds(timestamp + 1);
        if (taken - now > WaitMax)
            output.WriteLine($"Warning: the store's time is {now:u}, but the backup's is {taken:u}. Fencing tokens may repeat until then.");
        else if (taken > needed)
            needed = taken;
        if (now >= needed)
            return;

        if ((needed - now).TotalSeconds is >= 1 and var seconds)
            output.WriteLine($"Waiting {(int)seconds} s for the store's time to pass the backup's, so that no fencing token repeats.");
        while (now < needed)
        {
            Thread.Sleep(needed - now);
            now = ReadTime(servers, output) ?? needed;
        }
    }

    private static DateTimeOffset? ReadTime(IEnumerable<ServerAddress> servers, TextWriter output)
    {
        using var connection = new FailoverConnection(servers);
        var reply = connection.Execute("TIME");
        if (reply.IsError)
        {
            output.WriteLine($"The store's time was not compared with the backup's, because TIME failed: {reply.Text}");
            return null;
        }

        var seconds = long.Parse(reply.Items[0].Text, CultureInfo.InvariantCulture);
        var microseconds = long.Parse(reply.Items[1].Text, CultureInfo.InvariantCulture);
        return DateTimeOffset.FromUnixTimeSeconds(seconds).AddMicroseconds(microseconds);
    }
}
