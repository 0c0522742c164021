using System.Text.RegularExpressions;

namespace AkkaKv.Hosting.Configuration;

/// <summary>Recognizes a <c>redis.conf</c> and its directives, so that an error can name the matching settings.</summary>
internal static partial class RedisConfiguration
{
    private const string AlwaysDurable = "not needed: every write is on a majority's disks before it is acknowledged";
    private const string AlwaysReplicated = "servers, which lists all replicas";

    private static readonly Dictionary<string, string> Equivalents = new(StringComparer.OrdinalIgnoreCase)
    {
        ["bind"] = "host, in an entry of servers",
        ["port"] = "client-port, in an entry of servers",
        ["dir"] = "data-directory",
        ["requirepass"] = "requirepass",
        ["aclfile"] = "users-file",
        ["user"] = "a line of the users-file",
        ["maxmemory"] = "max-memory",
        ["maxmemory-policy"] = "max-memory-policy",
        ["maxclients"] = "max-clients",
        ["timeout"] = "client-idle-timeout, with a unit (300s)",
        ["client-output-buffer-limit"] = "client-output-buffer-limit, with all classes in one quoted value",
        ["io-threads"] = "client-threads",
        ["proto-max-bulk-len"] = "max-value-size",
        ["lua-time-limit"] = "max-command-time",
        ["busy-reply-threshold"] = "max-command-time",
        ["notify-keyspace-events"] = "notify-keyspace-events",
        ["tls-port"] = "client-port, with tls.clients = on",
        ["tls-cert-file"] = "tls.certificate-file",
        ["tls-key-file"] = "tls.key-file",
        ["tls-ca-cert-file"] = "tls.ca-file",
        ["tls-auth-clients"] = "tls.client-certificates",
        ["replicaof"] = AlwaysReplicated,
        ["slaveof"] = AlwaysReplicated,
        ["sentinel"] = "not needed: the servers elect their leader",
        ["cluster-enabled"] = "redis-cluster",
        ["cluster-announce-ip"] = "announce-host, in an entry of servers",
        ["cluster-announce-port"] = "announce-client-port, in an entry of servers",
        ["save"] = AlwaysDurable,
        ["appendonly"] = AlwaysDurable,
        ["appendfsync"] = AlwaysDurable,
        ["daemonize"] = "not needed: run the server under a supervisor",
        ["logfile"] = "not needed: the log goes to standard output",
        ["databases"] = "not needed: there are always 16",
    };

    /// <summary>Returns what replaces a Redis directive; null if the name is not one.</summary>
    public static string? EquivalentOf(string directive) => Equivalents.GetValueOrDefault(directive);

    /// <exception cref="ConfigurationProblemException">The file is a <c>redis.conf</c>.</exception>
    public static void RejectFile(ConfigurationText source)
    {
        if (HoconSection().IsMatch(source.Text))
            return;

        // Only the names are repeated, because an argument may be a password.
        var lines = Directive().Matches(source.Text).Select(static match => match.Groups["name"].Value).Distinct()
            .Where(Equivalents.ContainsKey).Select(static name => $"\n  {name}: {Equivalents[name]}").ToList();
        if (lines.Count > 0)
        {
            throw new ConfigurationProblemException(
                $"{source.Name}: this is a Redis configuration file. AkkaKv's has the form akkakv {{ name = value }}, "
                + $"with these settings for the file's directives:{string.Concat(lines)}");
        }
    }

    [GeneratedRegex(@"^[^#\n]*\bakka(kv)?""?\s*[{=:]|^[ \t]*akka(kv)?\.", RegexOptions.Multiline)]
    private static partial Regex HoconSection();

    [GeneratedRegex(@"^[ \t]*(?<name>[A-Za-z-]+)[ \t]+[^\s=:{]", RegexOptions.Multiline)]
    private static partial Regex Directive();
}
