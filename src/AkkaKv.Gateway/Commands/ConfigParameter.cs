using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Search;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Gateway.Tracking;
using AkkaKv.Polling;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>A parsed value of CONFIG SET: the action that applies it, or the reason why it is invalid.</summary>
internal readonly record struct ConfigChange(Action? Apply = null, string? Problem = null);

/// <summary>A parameter of CONFIG GET, with Redis's name. A few can be changed with CONFIG SET.</summary>
/// <param name="Name">The lowercase name.</param>
/// <param name="Get">Returns the value in Redis's format.</param>
/// <param name="Set">Parses a value. Null for a read-only parameter.</param>
internal sealed record ConfigParameter(
    string Name, Func<GatewayContext, string> Get, Func<GatewayContext, string, ConfigChange>? Set = null)
{
    public static ConfigParameter[] All => field ??=
    [
        new("aclfile", static gateway => gateway.Settings.UsersFile ?? ""),
        new("bind", static gateway => gateway.Settings.Endpoint.Address.ToString()),
        new("client-output-buffer-limit", static gateway => gateway.Runtime.OutputLimits.ToString(), SetOutputLimits),
        new("cluster-enabled", static gateway => gateway.Topology.IsClusterMode ? "yes" : "no"),
        Fixed("databases", Limits.DatabasesMax, "the number of databases is fixed"),
        new("dir", static gateway => gateway.Settings.DataDirectory),
        new("io-threads", static gateway => Text(gateway.Statistics.Loops?.All.Count ?? 0)),
        Number("latency-monitor-threshold", long.MaxValue, static gateway => gateway.Latency.Threshold,
            static (gateway, value) => gateway.Latency.Threshold = value),
        Fixed("lfu-decay-time", 0, "it has no effect: access counts halve about every 15 minutes"),
        Number("maxclients", int.MaxValue, static gateway => gateway.Runtime.MaxClients,
            static (gateway, value) => gateway.Runtime.MaxClients = (int)value, min: 1, FindMaxClientsProblem),
        WriteQuorum("min-replicas-to-write"),
        WriteQuorum("min-slaves-to-write"),
        new("notify-keyspace-events", static gateway => gateway.Runtime.NotifiedEvents.Text, SetEvents),
        new("port", static gateway => Text(gateway.Run.Port)),
        new("proto-max-bulk-len", static gateway => Text(gateway.Limits.Current.RespLimits.BulkBytesMax)),
        new("requirepass", static gateway => gateway.UsersMonitor.ImplicitUser is null ? "(hidden)" : "",
            static (_, _) => new(Problem: "set it in a separate CONFIG SET, because it applies to all servers")),
        Number("slowlog-log-slower-than", long.MaxValue, static gateway => gateway.SlowLog.Threshold,
            static (gateway, value) => gateway.SlowLog.Threshold = value, min: SlowLog.ThresholdOff),
        Number("slowlog-max-len", SlowLog.EntriesMax, static gateway => gateway.SlowLog.CountMax,
            static (gateway, value) => gateway.SlowLog.CountMax = (int)value),
        Number("tcp-keepalive", short.MaxValue, static gateway => gateway.Runtime.KeepAliveSeconds,
            static (gateway, value) => gateway.Runtime.KeepAliveSeconds = (int)value),
        Number("timeout", int.MaxValue, static gateway => gateway.Runtime.IdleTimeoutMilliseconds / 1000,
            static (gateway, value) => gateway.Runtime.IdleTimeoutMilliseconds = value * 1000),
        Fixed("tracking-table-max-keys", TrackedKeys.KeysMax, "client tracking remembers this many keys, and invalidates others early"),
        .. FixedConfig.Parameters,
        .. ClusterConfig.Parameters,
        .. SearchConfig.Parameters,
    ];

    /// <summary>The replicated setting that the parameter stands for; null for a parameter of one server.</summary>
    public ClusterSetting? Setting { get; init; }

    /// <summary>Why a read-only parameter has its value; null if the configuration file decides that.</summary>
    public string? Reason { get; init; }

    /// <summary>Returns why a read-only parameter cannot be set to a value; null if it has that, in any of Redis's spellings.</summary>
    public string? Refuse(GatewayContext gateway, string text)
    {
        var value = Get(gateway);
        var isCurrent = value.Equals(text, StringComparison.OrdinalIgnoreCase)
            || (ClusterSetting.MaxMemory.Parse(text) is { } bytes && value == Text(bytes));
        return isCurrent ? null
            : Reason is null ? "can't set immutable config; change the server's configuration file"
            : $"can't set immutable config; it is '{value}', because {Reason}";
    }

    private static ConfigParameter Fixed(string name, long value, string reason) => new(name, _ => Text(value)) { Reason = reason };

    private static ConfigParameter WriteQuorum(string name) =>
        new(name, static gateway => Text(gateway.Topology.Servers.Count(static server => server.IsVoter) / 2))
        {
            Reason = "a write needs a majority of the voters, which is this many besides one",
        };

    private static ConfigParameter Number(
        string name, long max, Func<GatewayContext, long> get, Action<GatewayContext, long> set, long min = 0,
        Func<long, string?>? findProblem = null)
    {
        return new(name, gateway => Text(get(gateway)), Parse);

        ConfigChange Parse(GatewayContext gateway, string text)
        {
            if (!RespNumber.TryParse(System.Text.Encoding.ASCII.GetBytes(text), out var value) || value < min || value > max)
                return new(Problem: $"argument must be between {Text(min)} and {Text(max)} inclusive");
            return findProblem?.Invoke(value) is { } problem ? new(Problem: problem) : new(() => set(gateway, value));
        }
    }

    /// <summary>The error begins with Redis's text.</summary>
    private static string? FindMaxClientsProblem(long clients) => clients <= OpenFileLimit.ClientsMax
        ? null
        : $"The operating system is not able to handle the specified number of clients, try with {Text(OpenFileLimit.ClientsMax)} "
            + $"(the open file limit is {Text(OpenFileLimit.Current)})";

    private static ConfigChange SetEvents(GatewayContext gateway, string text) => NotifiedEvents.Read(text) is not { } events
        ? new(Problem: "Invalid event class character. Use 'Ag$lshzxeKEtmdnoc'.")
        : new(() =>
        {
            gateway.Runtime.NotifiedEvents = events;
            gateway.Publications.Announce(gateway.Runtime.NotifiedEvents);
        });

    private static ConfigChange SetOutputLimits(GatewayContext gateway, string text) =>
        gateway.Runtime.OutputLimits.With(text, out var problem) is { } limits
            ? new(() => gateway.Runtime.OutputLimits = limits)
            : new(Problem: problem);

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
