using System.Globalization;
using System.Text;
using AkkaKv.Gateway.PubSub;
using static AkkaKv.Gateway.Commands.InfoCommand;

namespace AkkaKv.Gateway.Commands;

/// <summary>The statistics sections of INFO, with Redis's field names.</summary>
internal static class StatisticsFields
{
    /// <summary>Collectors expect these, and what they count never happens here. A figure that is not measured is left out.</summary>
    private static readonly string[] NeverCounted =
    [
        "latest_fork_usec", "total_forks", "migrate_cached_sockets", "slave_expires_tracked_keys",
        "active_defrag_hits", "active_defrag_misses", "active_defrag_key_hits", "active_defrag_key_misses",
    ];

    public static void WriteTotals(GatewayContext gateway, StringBuilder text)
    {
        var statistics = gateway.Statistics;
        var state = gateway.View.State;
        var (commands, received, sent) = statistics.Rates;
        Field(text, "total_connections_received", statistics.ConnectionsReceived);
        Field(text, "total_commands_processed", statistics.Commands);
        Field(text, "instantaneous_ops_per_sec", (long)commands);
        Field(text, "total_net_input_bytes", statistics.BytesReceived);
        Field(text, "total_net_output_bytes", statistics.BytesSent);
        Field(text, "instantaneous_input_kbps", (received / 1024).ToString("0.00", CultureInfo.InvariantCulture));
        Field(text, "instantaneous_output_kbps", (sent / 1024).ToString("0.00", CultureInfo.InvariantCulture));
        Field(text, "rejected_connections", statistics.ConnectionsRejected);
        Field(text, "expired_keys", state.ExpiredCount);
        Field(text, "expired_subkeys", state.ExpiredFieldsCount);
        Field(text, "evicted_keys", state.EvictedCount);
        Field(text, "evicted_clients", statistics.EvictedClients);
        Field(text, "keyspace_hits", statistics.Hits);
        Field(text, "keyspace_misses", statistics.Misses);
        Field(text, "pubsub_channels", gateway.Channels[ChannelKind.Channel].Names);
        Field(text, "pubsub_patterns", gateway.Channels[ChannelKind.Pattern].Names);
        Field(text, "pubsubshard_channels", gateway.Channels[ChannelKind.Shard].Names);
        foreach (var name in NeverCounted)
            Field(text, name, 0);
        Field(text, "tracking_total_keys", gateway.TrackedKeys.Keys);
        Field(text, "tracking_total_items", gateway.TrackedKeys.Copies);
        Field(text, "tracking_total_prefixes", gateway.TrackedKeys.Prefixes);
        Field(text, "total_error_replies", statistics.ErrorReplies);
        Field(text, "client_output_buffer_limit_disconnections", statistics.OutputDisconnections);
        Field(text, "acl_access_denied_auth", statistics.DenialsOf("auth"));
        Field(text, "acl_access_denied_cmd", statistics.DenialsOf("command"));
        Field(text, "acl_access_denied_key", statistics.DenialsOf("key"));
        Field(text, "acl_access_denied_channel", statistics.DenialsOf("channel"));
    }

    public static void WriteCommands(GatewayContext gateway, StringBuilder text)
    {
        foreach (var (name, statistics) in gateway.Statistics.ByCommand())
        {
            var average = statistics.Microseconds / Math.Max(1, statistics.Calls);
            Field(text, "cmdstat_" + name, string.Create(
                CultureInfo.InvariantCulture,
                $"calls={statistics.Calls},usec={(long)statistics.Microseconds},usec_per_call={average:0.00},"
                + $"rejected_calls={statistics.Rejected},failed_calls={statistics.Failed}"));
        }
    }

    public static void WriteErrors(GatewayContext gateway, StringBuilder text)
    {
        foreach (var (kind, count) in gateway.Statistics.Errors)
            Field(text, "errorstat_" + kind, string.Create(CultureInfo.InvariantCulture, $"count={count}"));
    }

    public static void WriteLatencies(GatewayContext gateway, StringBuilder text)
    {
        foreach (var (name, statistics) in gateway.Statistics.ByCommand())
        {
            if (statistics.Calls == 0)
                continue;
            var times = string.Join(',', new[] { 50, 99, 99.9 }.Select(percent => string.Create(
                CultureInfo.InvariantCulture, $"p{percent}={statistics.Latencies.Percentile(percent) / 1000.0:0.000}")));
            Field(text, "latency_percentiles_usec_" + name, times);
        }
    }
}
