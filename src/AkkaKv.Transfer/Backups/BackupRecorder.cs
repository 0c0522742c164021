using System.Collections.Immutable;
using System.Globalization;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Tells a store the time of its last verified backup, which its servers export as a metric.</summary>
internal static class BackupRecorder
{
    /// <summary>Outlasts a failover.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Records the time in each shard that the backup holds. A failure is only reported, because the backup is good.</summary>
    public static void Record(ImmutableArray<ServerAddress> servers, BackupContent content, DateTimeOffset time, TextWriter output)
    {
        var shards = DeploymentDiscovery.Discover(servers).Shards;
        foreach (var shard in shards.Where(shard => content.HasAllSlots || content.Parts.Any(part => part.Shard?.Id == shard.Id)))
        {
            if (Submit(shard.Servers, time.ToUnixTimeMilliseconds()) is not { } problem)
                continue;
            var where = shards.Length > 1 ? $" in shard {shard.Id}" : "";
            output.WriteLine($"The time of the backup was not recorded{where}, so akkakv_last_backup_timestamp_seconds lags: {problem}");
        }
    }

    /// <summary>Returns why the command has failed; null if it has succeeded.</summary>
    /// <param name="time">In Unix milliseconds.</param>
    public static string? Submit(IEnumerable<ServerAddress> addresses, long time)
    {
        var command = Arg.Command("BACKUP", "RECORD", time.ToString(CultureInfo.InvariantCulture));
        using var servers = new ServerRotation(addresses) { ReplyTimeout = ReplyTimeout };
        try
        {
            var reply = servers.ExecuteIdempotent(Timeout, command);
            var isUnknown = reply.IsError && reply.Text.StartsWith("ERR unknown subcommand", StringComparison.Ordinal);
            return isUnknown ? "the servers run a release before 0.3.0." : reply.IsError ? reply.Text : null;
        }
        catch (IOException failure)
        {
            return failure.Message;
        }
    }
}
