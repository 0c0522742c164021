using System.Collections.Frozen;
using AkkaKv.Core.Operations;

namespace AkkaKv.Gateway.Access;

/// <summary>The commands that a server with outdated users still executes (rule R36). docs/security.md names them.</summary>
internal static class DiagnosticCommands
{
    public static readonly FrozenSet<string> Names =
    [
        // They affect only their connection. If SELECT or MULTI failed, the rest of a pipeline could be executed in another way.
        "auth", "hello", "ping", "echo", "quit", "reset", "select", "multi", "discard", "unwatch", "asking", "readonly", "readwrite",
        "client|id", "client|info", "client|getname", "client|setname", "client|setinfo", "client|capa", "client|reply", "client|no-touch",
        "client|no-evict", "client|tracking", "client|caching", "acl|whoami",

        // Clients that subscribe again after a restart do not retry an error. Their messages wait instead.
        "subscribe", "psubscribe", "ssubscribe", "unsubscribe", "punsubscribe", "sunsubscribe",

        // They describe the server.
        "info", "role", "time", "lastsave", "command", "module|list", "config|get", "client|list", "memory|stats", "memory|doctor",
        "slowlog|len", "latency|latest", "latency|history", "latency|histogram", "latency|doctor",
        "cluster|info", "cluster|myid", "cluster|myshardid", "cluster|nodes", "cluster|shards", "cluster|slots", "cluster|replicas",
        "cluster|slaves", "member|list", "member|roster", "shard|state",

        // They start a store, or end waits at this server.
        "member|init", "client|unpause", "script|kill", "function|kill",

        // They stand for unknown commands and subcommands, which the handshakes of some clients try.
        "unknown", "client", "cluster", "sentinel",
    ];

    public static bool Contains(CommandSpec command) => Names.Contains(command.Name);
}
