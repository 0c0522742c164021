using System.Globalization;
using System.Text;
using AkkaKv.Gateway.PubSub;
using static AkkaKv.Gateway.Commands.InfoCommand;

namespace AkkaKv.Gateway.Commands;

/// <summary>The statistics sections of INFO, with Redis's field names.</summary>
internal static class StatisticsFields
{
    public static void WriteTotals(GatewayContext gateway, StringBuilder text)
    {
        var (figures, state) = (gateway.Figures, gateway.View.State);
        var (commands, received, sent) = figures.Rates;
        Field(text, "total_connections_received", figures.ConnectionsReceived);
        Field(text, "total_commands_processed", figures.Commands);
        Field(text, "instantaneous_ops_per_sec", (long)commands);
        Field(text, "total_net_input_bytes", figures.BytesReceived);
        Field(text, "total_net_output_bytes", figures.BytesSent);
        Field(text, "instantaneous_input_kbps", (received / 1024).ToString("0.00", CultureInfo.InvariantCulture));
        Field(text, "instantaneous_output_kbps", (sent / 1024).ToString("0.00", CultureInfo.InvariantCulture));
        Field(text, "rejected_connections", figures.ConnectionsRejected);
        Field(text, "expired_keys", state.ExpiredCount);
        Field(text, "expired_subkeys", state.ExpiredFieldsCount);
        Field(text, "evicted_keys", state.EvictedCount);
        Field(text, "keyspace_hits", figures.Hits);
        Field(text, "keyspace_misses", figures.Misses);
        Field(text, "pubsub_channels", gateway.Channels[ChannelKind.Channel].Names);
        Field(text, "pubsub_patterns", gateway.Channels[ChannelKind.Pattern].Names);
        Field(text, "pubsubshard_channels", gateway.Channels[ChannelKind.Shard].Names);
        Field(text, "latest_fork_usec", 0);
        Field(text, "total_forks", 0);
        Field(text, "tracking_total_keys", gateway.TrackedKeys?.Keys ?? 0);
        Field(text, "tracking_total_items", gateway.TrackedKeys?.Copies ?? 0);
        Field(text, "tracking_total_prefixes", gateway.TrackedKeys?.Prefixes ?? 0);
        Field(text, "total_error_replies", figures.ErrorReplies);
        Field(text, "client_output_buffer_limit_disconnections", figures.OutputDisconnections);
        Field(text, "acl_access_denied_auth", figures.DenialsOf("auth"));
        Field(text, "acl_access_denied_cmd", figures.DenialsOf("command"));
        Field(text, "acl_access_denied_key", figures.DenialsOf("key"));
        Field(text, "acl_access_denied_channel", figures.DenialsOf("channel"));
    }

    public static void WriteCommands(GatewayContext gateway, StringBuilder text)
    {
        foreach (var (name, figures) in gateway.Figures.ByCommand())
        {
            var average = figures.Microseconds / Math.Max(1, figures.Calls);
            Field(text, "cmdstat_" + name, string.Create(
                CultureInfo.InvariantCulture,
                $"calls={figures.Calls},usec={(long)figures.Microseconds},usec_per_call={average:0.00},"
                + $"rejected_calls={figures.Rejected},failed_calls={figures.Failed}"));
        }
    }

    public static void WriteErrors(GatewayContext gateway, StringBuilder text)
    {
        foreach (var (kind, count) in gateway.Figures.Errors)
            Field(text, "errorstat_" + kind, string.Create(CultureInfo.InvariantCulture, $"count={count}"));
    }

    public static void WriteTimes(GatewayContext gateway, StringBuilder text)
    {
        foreach (var (name, figures) in gateway.Figures.ByCommand())
        {
            if (figures.Calls == 0)
                continue;
            var times = string.Join(',', new[] { 50, 99, 99.9 }.Select(percent => string.Create(
                CultureInfo.InvariantCulture, $"p{percent}={figures.Times.Percentile(percent) / 1000.0:0.000}")));
            Field(text, "latency_percentiles_usec_" + name, times);
        }
    }
}
