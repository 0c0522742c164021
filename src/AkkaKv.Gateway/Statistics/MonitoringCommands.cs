using System.Globalization;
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
            static (session, _) => session.Gateway.SlowLog.Count > ReadSet.InlineKeysMax),
        new("server", "SLOWLOG|LEN", "Returns the length of the slow log.", BaseFlags,
            static (session, _) => session.Replies.Integer(session.Gateway.SlowLog.Count)),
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

    private static void GetSlow(CommandContext session, RequestArguments arguments)
    {
        var count = (long)SlowLogCountDefault;
        if (arguments.Count > 3 || (arguments.Count == 3 && (!RespNumber.TryParse(arguments[2], out count) || count < -1)))
        {
            session.Replies.Error(arguments.Count > 3 ? Errors.Syntax : "ERR count should be greater than or equal to -1");
            return;
        }

        var replies = session.Replies;
        var entries = session.Gateway.SlowLog.Latest((int)Math.Min(count < 0 ? int.MaxValue : count, int.MaxValue));
        replies.Array(entries.Length);
        foreach (var entry in entries)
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

    private static void ResetSlow(CommandContext session, RequestArguments arguments)
    {
        session.Gateway.SlowLog.Clear();
        session.Replies.Ok();
    }

    private static void Latest(CommandContext session, RequestArguments arguments)
    {
        var latency = session.Gateway.Latency;
        var samples = latency.Samples();
        session.Replies.Array(samples.Length > 0 ? 1 : 0);
        if (samples.Length == 0)
            return;
        session.Replies.Array(4);
        session.Replies.Bulk(LatencyLog.Event);
        session.Replies.Integer(samples[^1].Time);
        session.Replies.Integer(samples[^1].Milliseconds);
        session.Replies.Integer(latency.Longest);
    }

    private static void History(CommandContext session, RequestArguments arguments)
    {
        var samples = IsEvent(arguments[2]) ? session.Gateway.Latency.Samples() : [];
        session.Replies.Array(samples.Length);
        foreach (var (time, milliseconds) in samples)
        {
            session.Replies.Array(2);
            session.Replies.Integer(time);
            session.Replies.Integer(milliseconds);
        }
    }

    private static void ResetLatency(CommandContext session, RequestArguments arguments)
    {
        var isSelected = arguments.Count == 2;
        for (var i = 2; i < arguments.Count; i++)
            isSelected |= IsEvent(arguments[i]);
        session.Replies.Integer(isSelected && session.Gateway.Latency.Reset() ? 1 : 0);
    }

    private static void Diagnose(CommandContext session, RequestArguments arguments)
    {
        var latency = session.Gateway.Latency;
        var samples = latency.Samples();
        session.Replies.Verbatim(
            latency.Threshold == 0 ? "Latency monitoring is off. Enable it with CONFIG SET latency-monitor-threshold <milliseconds>."
            : samples.Length == 0 ? $"No command took {latency.Threshold} ms or longer."
            : string.Create(
                CultureInfo.InvariantCulture,
                $"Recorded {samples.Length} latency spikes of {latency.Threshold} ms or longer, "
                + $"{samples.Average(static sample => sample.Milliseconds):0} ms on average and {latency.Longest} ms at worst. "
                + $"SLOWLOG GET shows the commands. Writes wait for the disks of a majority; see akkakv_log_slow_syncs_total."));
    }

    private static void Histogram(CommandContext session, RequestArguments arguments)
    {
        var wanted = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 2; i < arguments.Count; i++)
            wanted.Add(ArgumentText.Decode(arguments[i]).ToLowerInvariant());
        var found = session.Gateway.Statistics.ByCommand()
            .Where(pair => wanted.Count == 0 || wanted.Contains(pair.Key) || wanted.Contains(pair.Key.Split('|')[0]))
            .Where(static pair => pair.Value.Calls > 0)
            .ToList();
        session.Replies.Map(found.Count);
        foreach (var (name, statistics) in found)
        {
            var steps = statistics.Latencies.GetCumulativeBuckets().ToList();
            session.Replies.Bulk(name);
            session.Replies.Map(2);
            session.Replies.Bulk("calls"u8);
            session.Replies.Integer(statistics.Calls);
            session.Replies.Bulk("histogram_usec"u8);
            session.Replies.Map(steps.Count);
            foreach (var (microseconds, count) in steps)
            {
                session.Replies.Integer(microseconds);
                session.Replies.Integer(count);
            }
        }
    }

    private static void Monitor(CommandContext session, RequestArguments arguments)
    {
        session.Client.ExpectMessages();
        session.ReplyOkOrError(
            session.Gateway.Monitors.TryAdd(session.Client) ? null : $"ERR max number of MONITOR clients ({Monitors.ClientsMax}) reached");
    }

    private static bool IsEvent(ReadOnlySpan<byte> name) => ArgumentText.Is(name, "COMMAND"u8);
}
