using System.Collections.Immutable;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.PubSub;

namespace AkkaKv.Hosting.Configuration;

/// <summary>
/// Reads a configuration file on top of the defaults in <c>hocon/akkakv.conf</c>. An error names the invalid key, or the line of a syntax
/// error.
/// </summary>
public static class SettingsReader
{
    private const string Section = "akkakv";

    private static readonly string[] ServerKeys = ["id", "host", "cluster-port", "stream-port", "client-port", "http-host", "http-port"];

    /// <summary>Reads the configuration that all servers share. Use <see cref="KeyValueStoreOptions.For"/> to select one server.</summary>
    /// <param name="file">A file that sets at least <c>akkakv.servers</c>.</param>
    /// <exception cref="ConfigurationProblemException">The file is unreadable or invalid.</exception>
    public static KeyValueStoreOptions Read(string file)
    {
        try
        {
            return Parse(File.ReadAllText(file), file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationProblemException($"{file} cannot be read: {e.Message}", e);
        }
    }

    /// <summary>Parses a configuration from text.</summary>
    /// <param name="text">The HOCON text.</param>
    /// <param name="name">The name of the source, for error messages.</param>
    /// <exception cref="ConfigurationProblemException">The configuration is invalid.</exception>
    public static KeyValueStoreOptions Parse(string text, string name)
    {
        var defaults = EngineConfig.Shipped("akkakv.conf");
        var user = ParseHocon(text, name);
        try
        {
            RefuseUnknownKeys(user, defaults);
            return Build(user.WithFallback(defaults).GetConfig(Section), user).Check();
        }
        catch (ConfigurationProblemException problem)
        {
            throw new ConfigurationProblemException($"{name}: {problem.Message}", problem);
        }
    }

    private static KeyValueStoreOptions Build(Config section, Config user) => new()
    {
        Servers = ReadServers(section),
        DataDirectory = Text(section, "data-directory"),
        Lease = Duration(section, "lease"),
        HeartbeatInterval = Duration(section, "heartbeat-interval"),
        Reads = ReadReads(section),
        CountReceived = Switch(section, "count-received"),
        RepairAcrossBuilds = Switch(section, "repair-across-builds"),
        InsecureCluster = Switch(section, "insecure-cluster"),
        RequestTimeout = Duration(section, "request-timeout"),
        DownAfter = Duration(section, "down-after"),
        MaxClients = Number(section, "max-clients"),
        MaxClientsPerAddress = Number(section, "max-clients-per-address"),
        ClientThreads = Number(section, "client-threads"),
        ClientIdleTimeout = Duration(section, "client-idle-timeout"),
        Requirepass = TextOrNone(section, "requirepass"),
        UsersFile = TextOrNone(section, "users-file"),
        Tls = ReadTls(section.GetConfig("tls"), user),
        Traces = new TracesOptions
        {
            Endpoint = TextOrNone(section.GetConfig("traces"), "endpoint", $"{Section}.traces"),
            OneIn = Number(section.GetConfig("traces"), "one-in", $"{Section}.traces"),
        },
        NotifyKeyspaceEvents = ReadNotifiedEvents(section),
        ClientRequestDeadline = Duration(section, "client-request-deadline"),
        MaxKeySize = (int)Size(section, "max-key-size", int.MaxValue),
        MaxValueSize = (int)Size(section, "max-value-size", int.MaxValue),
        MaxMemory = Size(section, "max-memory"),
        MaxMemoryPolicy = ReadPolicy(section),
        SnapshotAfter = Size(section, "snapshot-after"),
        LogSegmentSize = (int)Size(section, "log-segment-size", int.MaxValue),
        LogRetention = Size(section, RenamedSettings.ResolveKey(user, Section, "log-retention"), OptionsCheck.LogRetentionMax),
        AkkaConfig = user.GetConfig("akka") is { } akka ? akka.Root.AtKey("akka") : Config.Empty,
    };

    private static Config ParseHocon(string text, string name)
    {
        try
        {
            return HoconSyntax.Parse(text);
        }
        catch (FormatException e)
        {
            throw new ConfigurationProblemException($"{name}: {e.Message}", e);
        }
    }

    private static void RefuseUnknownKeys(Config user, Config defaults)
    {
        foreach (var (key, _) in user.AsEnumerable())
        {
            if (key is not (Section or "akka"))
                throw ConfigurationProblemException.ForKey(key, "unknown section (expected akkakv or akka)");
        }

        var section = user.GetValue(Section);
        if (section is null)
            return;
        if (!section.IsObject())
            throw ConfigurationProblemException.ForKey(Section, "must be a section in braces");

        RefuseUnknownKeys(section.GetObject(), defaults.GetValue(Section).GetObject(), Section);
    }

    private static void RefuseUnknownKeys(HoconObject user, HoconObject defaults, string parent)
    {
        foreach (var (key, value) in user.Items)
        {
            if (RenamedSettings.IsFormerPath($"{parent}.{key}"))
                continue;
            if (!defaults.Items.TryGetValue(key, out var known))
                throw ConfigurationProblemException.ForKey($"{parent}.{key}", "unknown setting");
            if (!known.IsObject())
                continue;
            if (!value.IsObject())
                throw ConfigurationProblemException.ForKey($"{parent}.{key}", "must be a section in braces");
            RefuseUnknownKeys(value.GetObject(), known.GetObject(), $"{parent}.{key}");
        }
    }

    private static ImmutableArray<ServerEndpoint> ReadServers(Config section)
    {
        const string key = $"{Section}.servers";
        var value = section.GetValue("servers");
        if (value is null || !value.Values.Exists(part => part.IsArray()))
            throw ConfigurationProblemException.ForKey(key, "must be a list of servers");

        return [.. value.GetArray().Select((item, i) => ReadServer(item, $"{key}[{i}]").Check($"{key}[{i}]"))];
    }

    private static ServerEndpoint ReadServer(HoconValue item, string key)
    {
        if (!item.IsObject())
            throw ConfigurationProblemException.ForKey(key, "must be { id, host, cluster-port, client-port, http-port }");

        foreach (var name in item.GetObject().Items.Keys)
        {
            if (!ServerKeys.Contains(name))
                throw ConfigurationProblemException.ForKey($"{key}.{name}", "unknown server setting");
        }

        var server = item.ToConfig();
        var endpoint = new ServerEndpoint(
            Number(server, "id", key), Text(server, "host", key), Number(server, "cluster-port", key), Number(server, "client-port", key))
        {
            HttpPort = Number(server, "http-port", key),
        };
        if (server.HasPath("http-host"))
            endpoint = endpoint with { HttpHost = Text(server, "http-host", key) };
        return server.HasPath("stream-port") ? endpoint with { StreamPort = Number(server, "stream-port", key) } : endpoint;
    }

    private static TlsOptions ReadTls(Config section, Config user)
    {
        const string key = $"{Section}.tls";
        return new TlsOptions
        {
            CertificateFile = TextOrNone(section, "certificate-file", key),
            KeyFile = TextOrNone(section, "key-file", key),
            CaFile = TextOrNone(section, RenamedSettings.ResolveKey(user, key, "ca-file"), key),
            Clients = Switch(section, "clients", key),
            ClientCertificates = Switch(section, "client-certificates", key),
        };
    }

    private static ReadMode ReadReads(Config section) => Text(section, "reads") switch
    {
        "lease" => ReadMode.Lease,
        "read-index" => ReadMode.ReadIndex,
        var other => throw ConfigurationProblemException.ForKey($"{Section}.reads", $"invalid value '{other}' (use lease or read-index)"),
    };

    private static EvictionPolicy ReadPolicy(Config section)
    {
        var name = Text(section, "max-memory-policy");
        var policy = EvictionPolicies.Names.IndexOf(name);
        return policy >= 0
            ? (EvictionPolicy)policy
            : throw ConfigurationProblemException.ForKey(
                $"{Section}.max-memory-policy", $"invalid policy '{name}' (use one of {string.Join(", ", EvictionPolicies.Names)})");
    }

    private static NotifiedEvents ReadNotifiedEvents(Config section) =>
        NotifiedEvents.Read(TextOrNone(section, "notify-keyspace-events"))
        ?? throw ConfigurationProblemException.ForKey(
            $"{Section}.notify-keyspace-events", "invalid flag; use A, K, E, g, $, l, s, h, z, t, x, e, m, n, d, o or c");

    private static bool Switch(Config config, string key, string parent = Section) =>
        Value(config, key, parent, "boolean", "on", static value => value.GetBoolean());

    private static string TextOrNone(Config config, string key, string parent = Section) =>
        Value(config, key, parent, "string", "\"text\"", static value => value.GetString());

    private static string Text(Config config, string key, string parent = Section) =>
        TextOrNone(config, key, parent) is { Length: > 0 } text
            ? text
            : throw ConfigurationProblemException.ForKey($"{parent}.{key}", "must not be empty");

    private static int Number(Config config, string key, string parent = Section)
    {
        var number = Value(config, key, parent, "integer", "10", value => value.GetLong());
        OptionsCheck.InRange(number, int.MinValue, int.MaxValue, $"{parent}.{key}");
        return (int)number;
    }

    private static long Size(Config config, string key, long max = long.MaxValue)
    {
        var size = Value(config, key, Section, "size", "64KiB", value => value.GetByteSize() ?? 0);
        OptionsCheck.InRange(size, 0, max, $"{Section}.{key}");
        return size;
    }

    private static TimeSpan Duration(Config config, string key) =>
        Value(config, key, Section, "duration", "400ms", value => value.GetTimeSpan(allowInfinite: false));

    private static T Value<T>(Config config, string key, string parent, string type, string example, Func<HoconValue, T> read)
    {
        var value = config.GetValue(key) ?? throw ConfigurationProblemException.ForKey($"{parent}.{key}", "required setting is missing");
        try
        {
            return read(value);
        }
        catch (Exception e)
        {
            // Akka.NET throws many different exception types here, none with a useful message.
            var quoted = value.GetString() is { } text ? $" '{text}'" : "";
            throw new ConfigurationProblemException($"{parent}.{key}: invalid {type}{quoted} (example: {example})", e);
        }
    }
}
