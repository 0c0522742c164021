using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands.Introspection;
using AkkaKv.Gateway.Health;
using AkkaKv.Gateway.Sentinel;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Polling;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>INFO: the Redis fields that clients and tools read, and an AkkaKv section.</summary>
internal static class InfoCommand
{
    /// <summary>
    /// The Redis version whose commands are supported. From 8.4, StackExchange.Redis implements locks with SET IFEQ and DELEX IFEQ, which
    /// are cheaper than transactions.
    /// </summary>
    public static string RedisVersion { get; } = CommandSpec.RedisVersion.ToString();

    /// <summary>Returns true if the request includes a section that aggregates the statistics of every command.</summary>
    public static bool IsExpensive(CommandContext _, RequestArguments arguments) =>
        IsWanted(arguments, "Commandstats") || IsWanted(arguments, "Latencystats");

    /// <summary>The sections are spelled and ordered as in Redis. Clients name them case-insensitively.</summary>
    public static void Run(CommandContext context, RequestArguments arguments) => WriteSections(context, arguments,
    [
        ("Server", context.Gateway.Topology.IsClusterMode && context.Client.IsStackExchangeRedis ? ServerAsValkey : Server),
        ("Clients", Clients), ("Memory", Memory), ("Persistence", PersistenceFields.Write), ("Stats", StatisticsFields.WriteTotals),
        ("Replication", (_, text) => Replication(context, text)), ("CPU", Cpu), ("Modules", static (_, text) => Modules.WriteInfo(text)),
        ("Commandstats", StatisticsFields.WriteCommands), ("Errorstats", StatisticsFields.WriteErrors),
        ("Latencystats", StatisticsFields.WriteLatencies), ("Cluster", Cluster), ("Keyspace", Keyspace),
        ("Search", static (gateway, text) => gateway.Search.WriteInfo(text)), ("Akkakv", AkkaKv),
    ]);

    /// <summary>Replies with those of the sections that the request selects.</summary>
    public static void WriteSections(
        CommandContext context, RequestArguments arguments, (string Heading, Action<GatewayContext, StringBuilder> Write)[] sections)
    {
        var text = new StringBuilder();
        foreach (var (heading, write) in sections)
        {
            if (!IsWanted(arguments, heading))
                continue;
            if (text.Length > 0)
                text.Append("\r\n");
            text.Append("# ").Append(heading).Append("\r\n");
            write(context.Gateway, text);
        }

        context.Replies.Verbatim(text.ToString());
    }

    public static void Field(StringBuilder text, string name, string value) => text.Append(name).Append(':').Append(value).Append("\r\n");

    public static void Field(StringBuilder text, string name, long value) =>
        text.Append(CultureInfo.InvariantCulture, $"{name}:{value}\r\n");

    private static bool IsWanted(RequestArguments arguments, string section)
    {
        var isDefault = section is not ("Commandstats" or "Latencystats" or "Search");
        for (var i = 1; i < arguments.Count; i++)
        {
            if (Ascii.EqualsIgnoreCase(arguments[i], section) || arguments.Is(i, "ALL"u8) || arguments.Is(i, "EVERYTHING"u8)
                || (isDefault && arguments.Is(i, "DEFAULT"u8)))
            {
                return true;
            }
        }

        return isDefault && arguments.Count == 1;
    }

    private static void Server(GatewayContext gateway, StringBuilder text)
    {
        Field(text, "redis_version", RedisVersion);
        Field(text, "redis_git_sha1", "00000000"); // Redis reports this for builds without Git information.
        Field(text, "redis_build_id", gateway.Settings.Build.ToString("x16", CultureInfo.InvariantCulture));
        Field(text, "akkakv_version", gateway.Settings.ProductVersion);
        Field(text, "redis_mode", gateway.Topology.IsClusterMode ? "cluster" : "standalone");
        Field(text, "os", RuntimeInformation.OSDescription);
        Field(text, "arch_bits", nint.Size * 8);
        Field(text, "multiplexing_api", gateway.Settings.IsPortable || EventLoop.IsPortable ? "select" : "epoll");
        Field(text, "process_id", Environment.ProcessId);
        Field(text, "run_id", gateway.Run.Id);
        Field(text, "tcp_port", gateway.Run.Port);
        Field(text, "server_time_usec", gateway.View.UnixMicroseconds);
        Field(text, "uptime_in_seconds", (long)gateway.Run.Uptime.TotalSeconds);
        Field(text, "uptime_in_days", (long)gateway.Run.Uptime.TotalDays);
        Field(text, "executable", Environment.ProcessPath ?? "");
        Field(text, "config_file", gateway.Settings.ConfigurationFile);
    }

    /// <summary>
    /// StackExchange.Redis allows databases other than 0 in cluster mode only with Valkey, which has them since version 9. Other clients
    /// must not see the field, or they would expect Valkey's commands instead of those of Redis.
    /// </summary>
    private static void ServerAsValkey(GatewayContext gateway, StringBuilder text)
    {
        Server(gateway, text);
        Field(text, "valkey_version", "9.0.0");
    }

    private static void Clients(GatewayContext gateway, StringBuilder text)
    {
        var summary = gateway.Statistics.Clients;
        Field(text, "connected_clients", gateway.Clients.Count);
        Field(text, "cluster_connections", 0);
        Field(text, "maxclients", gateway.Runtime.MaxClients);
        Field(text, "client_recent_max_input_buffer", summary.InputBytes);
        Field(text, "client_recent_max_output_buffer", summary.OutputBytes);
        Field(text, "tracking_clients", gateway.TrackedKeys.Trackers);
        var paused = gateway.Clients.CurrentPause is null ? 0 : gateway.Clients.All.Count(static client => client.IsHeldByPause);
        Field(text, "blocked_clients", gateway.BlockedClients.Count + paused);
        Field(text, "pubsub_clients", summary.Subscribers);
        Field(text, "watching_clients", summary.Watchers);
        Field(text, "total_watched_keys", summary.WatchedKeys);
        Field(text, "total_blocking_keys", gateway.BlockedClients.Keys);
    }

    private static void Memory(GatewayContext gateway, StringBuilder text)
    {
        foreach (var (name, value) in MemoryFields.Of(gateway))
            Field(text, name, value);
    }

    /// <summary>
    /// Writes the replication section. The other servers count as replicas but are not listed: each may report itself as a master, which
    /// would confuse clients that discover the topology from this list.
    /// </summary>
    private static void Replication(CommandContext context, StringBuilder text)
    {
        var gateway = context.Gateway;
        var primary = ReportedRole.ForInfo(context);
        var status = gateway.View.Status;
        Field(text, "role", primary is null ? "master" : "slave");
        if (primary is not null)
        {
            Field(text, "master_host", primary.ClientHost);
            Field(text, "master_port", primary.ClientPort);
            Field(text, "master_link_status", status.Ready ? "up" : "down");
            Field(text, "master_sync_in_progress", status.Mode == StoreMode.Blank || gateway.View.State.IsMetadataOnly ? 1 : 0);
            Field(text, "slave_repl_offset", status.Commit.Value);
            Field(text, "slave_read_only", 0);
        }

        Field(text, "connected_slaves", primary is null ? status.Peers.Count(peer => peer.Reachable && peer.Id != status.Id) : 0);
        Field(text, "master_failover_state", "no-failover");
        Field(text, "master_replid", gateway.Run.Id);
        Field(text, "master_repl_offset", status.Commit.Value);
        Field(text, "second_repl_offset", -1);
        Field(text, "repl_backlog_active", 1);
    }

    private static void Cpu(GatewayContext gateway, StringBuilder text)
    {
        var usage = Environment.CpuUsage;
        Field(text, "used_cpu_sys", usage.PrivilegedTime.TotalSeconds.ToString("0.000000", CultureInfo.InvariantCulture));
        Field(text, "used_cpu_user", usage.UserTime.TotalSeconds.ToString("0.000000", CultureInfo.InvariantCulture));
        Field(text, "used_cpu_sys_children", "0.000000");
        Field(text, "used_cpu_user_children", "0.000000");
    }

    private static void Cluster(GatewayContext gateway, StringBuilder text) =>
        Field(text, "cluster_enabled", gateway.Topology.IsClusterMode ? 1 : 0);

    private static void Keyspace(GatewayContext gateway, StringBuilder text)
    {
        var now = gateway.View.UnixMicroseconds / 1000;
        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            var (keys, expiring) = gateway.View.State.CountOf(database);
            var left = expiring == 0 ? 0 : Math.Max(0, gateway.View.State.MeanExpiryOf(database) - now);
            if (keys > 0)
                Field(text, $"db{database}", string.Create(CultureInfo.InvariantCulture, $"keys={keys},expires={expiring},avg_ttl={left}"));
        }
    }

    private static void AkkaKv(GatewayContext gateway, StringBuilder text)
    {
        var status = gateway.View.Status;
        var servers = gateway.Topology.Servers;
        int IdOf(ReplicaId ordinal) => servers.FirstOrDefault(server => server.Ordinal == ordinal)?.Id ?? status.Roster?.IdOf(ordinal) ?? 0;

        Field(text, "server", IdOf(status.Id));
        Field(text, "cluster_id", status.ClusterId == ClusterId.None ? "" : status.ClusterId.ToString());

        // Until a server has caught up, it may be part of a deployment without knowing it.
        var hasCaughtUp = gateway.UsersMonitor.HasCaughtUp;
        Field(text, "caught_up", hasCaughtUp ? 1 : 0);
        if (gateway.View.State.Shard is { } shard)
        {
            Field(text, "deployment_id", shard.Directory.Deployment.ToString());
            Field(text, "shard", shard.Id);
        }
        else if (gateway.Settings.AwaitsDeployment)
        {
            Field(text, "awaits_deployment", 1);
        }

        Field(text, "state", status.Role.ToString().ToLowerInvariant());
        Field(text, "store", status.Mode.ToString().ToLowerInvariant());
        Field(text, "ready", status.Ready ? 1 : 0);
        Field(text, "server_state", ServerFacts.NameOf(ServerFacts.StateOf(status)));
        Field(text, "write_refusal", ServerFacts.NameOf(ServerFacts.RefusalOf(status)));
        Field(text, "memory_limited_by", ServerFacts.NameOf(status.MemoryBound));
        Field(text, "cluster_condition", ServerFacts.NameOf(ClusterCondition.SeenBy(status, gateway).Kind));
        foreach (var member in status.Roster is null ? [] : ServerFacts.SeenBy(status))
            Field(text, $"member{member.Name}_state", ServerFacts.NameOf(member.State));
        if (status.OperatorReason is { } reason)
            Field(text, "not_ready_reason", reason.ReplaceLineEndings(" "));
        else if (!status.Ready)
            Field(text, "not_ready_cause", Readiness.Explain(status));
        Field(text, "clock_lead_ms", (long)status.ClockLead.TotalMilliseconds);
        Field(text, "lease", status.LeaseValid ? 1 : 0);
        Field(text, "divergence", status.Divergence.ToString().ToLowerInvariant());
        Field(text, "diverged_peers", string.Join(',', status.DivergedPeers.Select(IdOf)));
        Field(text, "checksum_disputed", status.IsChecksumDisputed ? 1 : 0);
        Field(text, "leader", gateway.Topology.LeaderEndpoint ?? "");
        Field(text, "primary", SentinelPolicy.PrimaryOf(gateway.Topology.RoutingStatus, servers) is { } primary ? IdOf(primary) : 0);
        Field(text, "leader_standby", status.IsLeaderStandby ? 1 : 0);
        Field(text, "roster_version", status.Roster?.Version ?? 0);
        foreach (var member in status.Roster?.Members ?? [])
            Field(text, string.Create(CultureInfo.InvariantCulture, $"member{member.Id}_role"), status.RoleOf(member.Ordinal).ToName());
        Field(text, "epoch", status.Epoch.ToString());
        Field(text, "commit_index", status.Commit.Value);
        Field(text, "apply_wait", ServerFacts.NameOf(status.ApplyWait));
        Field(text, "apply_wait_ms", (long)status.ApplyWaitTime.TotalMilliseconds);
        Field(text, "last_log_index", status.Last.Index.Value);
        Field(text, "snapshot_index", status.Snapshot.Value);
        foreach (var server in servers)
            Field(text, string.Create(CultureInfo.InvariantCulture, $"member{server.Id}"), server.ClientEndpoint);
        foreach (var peer in status.Peers.Where(peer => IdOf(peer.Id) != 0)) // The leader may report a roster that is uncommitted.
        {
            Field(text, string.Create(CultureInfo.InvariantCulture, $"peer{IdOf(peer.Id)}"), string.Create(
                CultureInfo.InvariantCulture,
                $"match={peer.Match.Value},reachable={(peer.Reachable ? 1 : 0)},lease={(peer.LeaseGranted ? 1 : 0)},"
                + $"lag={status.LagOf(peer)},ack_usec={(long)peer.AckTime.TotalMicroseconds},"
                + $"disk_wait_usec={(long)peer.DiskWait.TotalMicroseconds},condition={peer.Condition.ToName()}"));
        }

        foreach (var problem in Diagnosis.Of(status, Liveness.LongestStall(gateway.View, gateway.Settings.Statistics), IdOf))
        {
            var name = string.Create(CultureInfo.InvariantCulture, $"problem{problem.Server}");
            Field(text, name, problem.Condition);
            Field(text, $"{name}_cause", problem.Cause);
            Field(text, $"{name}_advice", problem.Advice);
        }
    }
}
