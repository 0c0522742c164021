using System.Text;
using AkkaKv.Core.State;

namespace AkkaKv.Gateway.Commands;

/// <summary>
/// Redis's parameters that setup scripts and operators send, but that no setting changes here. CONFIG SET accepts the value that describes
/// this server, and gives the reason for refusing any other. A parameter that no value describes is absent.
/// </summary>
internal static class FixedConfig
{
    private const string Durable = "every write is on disk before its reply";
    private const string Peers = "servers have no master to configure: they elect a leader, and replicate through their own ports";

    /// <summary>The patterns of absent parameters, with the reason.</summary>
    private static readonly (string Patterns, string Reason)[] Absent =
    [
        ("aof-* auto-aof-* append* rdb* dbfilename", "there is no AOF or RDB file, and `akkakv backup` copies the data"),
        ("repl-* replica-* slave-* min-replicas-* min-slaves-*", Peers),
        ("cluster-*", "`akkakv shard` and `akkakv member` change the cluster"),
        ("tls-*", "the server's configuration file sets it"),
        ("lua-time-limit busy-reply-threshold", "the setting max-command-time limits scripts"),
        ("client-query-buffer-limit", "the setting max-value-size limits requests"),
        ("maxmemory-* lfu-*", "eviction and the memory for clients have no such tuning"),
        ("hz dynamic-hz active* jemalloc-*", "background work has no such tuning"),
        ("loglevel syslog-*", "the server has one log level, and writes to standard output"),
    ];

    public static IEnumerable<ConfigParameter> Parameters =>
    [
        .. Of("appendfsync", "always", Durable),
        .. Of("appendonly", "yes", Durable),
        .. Of("no-appendfsync-on-rewrite", "no", Durable),
        .. Of("save", "", Durable),
        .. Of("stop-writes-on-bgsave-error", "no", "there are no RDB saves that could fail; a full disk does stop writes"),
        .. Of("replica-read-only slave-read-only", "no", "every server accepts writes"),
        .. Of("replica-serve-stale-data slave-serve-stale-data", "no", "every read is linearizable"),
        .. Of("masterauth masteruser replicaof slaveof", "", Peers),
        .. Of("cluster-require-full-coverage", "no", "a shard serves its slots while others are down"),
        .. Of(
            "lazyfree-lazy-eviction lazyfree-lazy-expire lazyfree-lazy-server-del lazyfree-lazy-user-del lazyfree-lazy-user-flush", "yes",
            "the garbage collector frees large values"),
        .. Of("activedefrag", "no", "the garbage collector compacts the heap"),
        .. Of("protected-mode", "no", "any client that reaches the port may log in"),
        .. Of("daemonize", "no", "the server runs in the foreground"),
        .. Of("logfile", "", "the server logs to standard output"),
        .. Of("unixsocket", "", "clients connect only over TCP"),
        .. Of("latency-tracking", "yes", "latency statistics are always collected"),
        .. Of("latency-tracking-info-percentiles", "50 99 99.9", "INFO always reports these percentiles"),
    ];

    /// <summary>Returns why a parameter of Redis does not exist here; null for an unknown name.</summary>
    public static string? ExplainAbsence(string name) => Array.Find(
        Absent, group => group.Patterns.Split(' ').Any(pattern => Glob.IsMatch(BytesOf(pattern), BytesOf(name)))).Reason;

    private static byte[] BytesOf(string text) => Encoding.ASCII.GetBytes(text);

    private static IEnumerable<ConfigParameter> Of(string names, string value, string reason) =>
        names.Split(' ').Select(name => new ConfigParameter(name, _ => value) { Reason = reason });
}
