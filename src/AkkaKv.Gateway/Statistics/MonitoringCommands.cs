using System.Globalization;
using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Statistics;

/// <summary>The monitoring commands: SLOWLOG, LATENCY and MONITOR.</summary>
internal static class MonitoringCommands
{
    private const CommandFlags BaseFlags = CommandFlags.Admin | CommandFlags.Loading | CommandFlags.Stale;
    private const int SlowLogCountDefault = 10;

    public static readonly LocalCommand[] Commands =
    [
        new("server", "SLOWLOG|GET [count]", "Returns the most recent slow log entries.", BaseFlags, GetSlow,
            static (context, _) => context.Gateway.SlowLog.Count > ReadSet.InlineKeysMax),
        new("server", "SLOWLOG|LEN", "Returns the length of the slow log.", BaseFlags,
            static (context, _) => context.Replies.Integer(context.Gateway.SlowLog.Count)),
        new("server", "SLOWLOG|RESET", "Clears the slow log.", BaseFlags, ResetSlow),
        new("server", "LATENCY|LATEST", "Returns the most recent latency spike.", BaseFlags | CommandFlags.NoScript, Latest),
        new("server", "LATENCY|HISTORY event", "Returns the recorded latency spikes of an event.", BaseFlags | CommandFlags.NoScript,
            History),
        new("server", "LATENCY|RESET [event ...]", "Clears the recorded latency spikes.", BaseFlags | CommandFlags.NoScript, ResetLatency),
        new("server", "LATENCY|DOCTOR", "Summarizes the recorded latency spikes.", BaseFlags | CommandFlags.NoScript, Diagnose),
        new("server", "LATENCY|HISTOGRAM [command ...]", "Returns the latency distribution of commands.",
            BaseFlags | CommandFlags.NoScript | CommandFlags.Slow, Histogram),
        new("server", "MONITOR", "Streams the commands sent to this server.", BaseFlags | CommandFlags.NoScript | CommandFlags.NoMulti,
            Monitor),
    ];

    private static void GetSlow(CommandContext context, RequestArguments arguments)
    {
        var count = (long)SlowLogCountDefault;
        if (arguments.Count > 3 || (arguments.Count == 3 && (!RespNumber.TryParse(arguments[2], out count) || count < -1)))
        {
            context.Replies.Error(arguments.Count > 3 ? Errors.Syntax : "ERR count should be greater than or equal to -1");
            return;
        }

        var replies = context.Replies;
        var entries = context.Gateway.SlowLog.Latest((int)Math.Min(count < 0 ? int.MaxValue : count, int.MaxValue));
        replies.Array(entries.Length);
        foreach (var entry in entries.TakeWhile(_ => context.TryHoldLocalReply()))
        {
            replies.Array(6);
            replies.Integer(entry.Id);
            replies.Integer(entry.Time);
            replies.Integer(entry.Microseconds);
            replies.Array(entry.Arguments.Length);
            foreach (var argument in entry.Arguments)
                replies.Bulk(argument.AsSpan());
            replies.Bulk(entry.Address);
            replies.Bulk(entry.Name);
        }
    }

    private static void ResetSlow(CommandContext context, RequestArguments arguments)
    {
        context.Gateway.SlowLog.Clear();
        context.Replies.Ok();
    }

    private static void Latest(CommandContext context, RequestArguments arguments)
    {
        var latency = context.Gateway.Latency;
        var samples = latency.Samples();
        context.Replies.Array(samples.Length > 0 ? 1 : 0);
        if (samples.Length == 0)
            return;
        context.Replies.Array(4);
        context.Replies.Bulk(LatencyLog.Event);
        context.Replies.Integer(samples[^1].Time);
        context.Replies.Integer(samples[^1].Milliseconds);
        context.Replies.Integer(latency.Longest);
    }

    private static void History(CommandContext context, RequestArguments arguments)
    {
        var samples = IsEvent(arguments[2]) ? context.Gateway.Latency.Samples() : [];
        context.Replies.Array(samples.Length);
        foreach (var (time, milliseconds) in samples)
        {
            context.Replies.Array(2);
            context.Replies.Integer(time);
            context.Replies.Integer(milliseconds);
        }
    }

    private static void ResetLatency(CommandContext context, RequestArguments arguments)
    {
        var isSelected = arguments.Count == 2;
        for (var i = 2; i < arguments.Count; i++)
            isSelected |= IsEvent(arguments[i]);
        context.Replies.Integer(isSelected && context.Gateway.Latency.Reset() ? 1 : 0);
    }

    private static void Diagnose(CommandContext context, RequestArguments arguments)
    {
        var latency = context.Gateway.Latency;
        var samples = latency.Samples();
        context.Replies.Verbatim(
            latency.Threshold == 0 ? "Latency monitoring is off. Enable it with CONFIG SET latency-monitor-threshold <milliseconds>."
            : samples.Length == 0 ? $"No command took {latency.Threshold} ms or longer."
            : string.Create(
                CultureInfo.InvariantCulture,
                $"Recorded {samples.Length} latency spikes of {latency.Threshold} ms or longer, "
                + $"{samples.Average(static sample => sample.Milliseconds):0} ms on average and {latency.Longest} ms at worst. "
                + $"SLOWLOG GET shows the commands. Writes wait for the disks of a majority; see akkakv_log_slow_syncs_total."));
    }

    private static void Histogram(CommandContext context, RequestArguments arguments)
    {
        var called = context.Gateway.Statistics.ByCommand().Where(static pair => pair.Value.Calls > 0).ToList();
        var missing = called.SelectMany(static pair => new[] { pair.Key, pair.Key.Split('|')[0] }).ToHashSet(StringComparer.Ordinal);
        for (var i = 2; i < arguments.Count; i++)
            missing.Remove(BoundedText.Name(arguments[i]).ToLowerInvariant());
        var found = arguments.Count == 2
            ? called
            : called.FindAll(pair => !missing.Contains(pair.Key) || !missing.Contains(pair.Key.Split('|')[0]));
        context.Replies.Map(found.Count);
        foreach (var (name, statistics) in found)
        {
            var steps = statistics.Latencies.GetCumulativeBuckets().ToList();
            context.Replies.Bulk(name);
            context.Replies.Map(2);
            context.Replies.Field("calls", statistics.Calls);
            context.Replies.Bulk("histogram_usec"u8);
            context.Replies.Map(steps.Count);
            foreach (var (microseconds, count) in steps)
            {
                context.Replies.Integer(microseconds);
                context.Replies.Integer(count);
            }
        }
    }

    private static void Monitor(CommandContext context, RequestArguments arguments)
    {
        context.Client.ExpectMessages();
        context.ReplyOkOrError(
            context.Gateway.Monitors.TryAdd(context.Client) ? null : $"ERR max number of MONITOR clients ({Monitors.ClientsMax}) reached");
    }

    private static bool IsEvent(ReadOnlySpan<byte> name) => Ascii.EqualsIgnoreCase(name, "COMMAND"u8);
}
