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

    private static readonly string[] ServerKeys =
    [
        "id", "host", "cluster-port", "stream-port", "client-port", "http-host", "http-port",
        "sentinel-port", "announce-host", "announce-client-port", "announce-sentinel-port",
    ];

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
        var defaults = AkkaConfigFactory.LoadEmbedded("akkakv.conf");
        var user = ParseHocon(text, name);
        try
        {
            RejectUnknownKeys(user, defaults);
            return Build(user.WithFallback(defaults).GetConfig(Section), user).Validate();
        }
        catch (ConfigurationProblemException problem)
        {
            throw new ConfigurationProblemException($"{name}: {problem.Message}", problem);
        }
    }

    private static KeyValueStoreOptions Build(Config section, Config user) => new()
    {
        Servers = ReadServers(section),
        DataDirectory = ReadNonEmptyString(section, "data-directory"),
        Lease = ReadDuration(section, "lease"),
        HeartbeatInterval = ReadDuration(section, "heartbeat-interval"),
        Reads = ReadReadMode(section),
        CountReceived = ReadBoolean(section, "count-received"),
        RepairAcrossBuilds = ReadBoolean(section, "repair-across-builds"),
        InsecureCluster = ReadBoolean(section, "insecure-cluster"),
        RequestTimeout = ReadDuration(section, "request-timeout"),
        DownAfter = ReadDuration(section, "down-after"),
        SentinelName = ReadString(section, "sentinel-name"),
        MaxClients = ReadInteger(section, "max-clients"),
        MaxClientsPerAddress = ReadInteger(section, "max-clients-per-address"),
        ClientThreads = ReadInteger(section, "client-threads"),
        ClientIdleTimeout = ReadDuration(section, "client-idle-timeout"),
        Requirepass = ReadString(section, "requirepass"),
        UsersFile = ReadString(section, "users-file"),
        Tls = ReadTls(section.GetConfig("tls"), user),
        Traces = new TracesOptions
        {
            Endpoint = ReadString(section.GetConfig("traces"), "endpoint", $"{Section}.traces"),
            OneIn = ReadInteger(section.GetConfig("traces"), "one-in", $"{Section}.traces"),
        },
        NotifyKeyspaceEvents = ReadNotifiedEvents(section),
        ClientRequestDeadline = ReadDuration(section, "client-request-deadline"),
        MaxKeySize = (int)ReadSize(section, "max-key-size", int.MaxValue),
        MaxValueSize = (int)ReadSize(section, "max-value-size", int.MaxValue),
        MaxMemory = ReadSize(section, "max-memory"),
        MaxMemoryPolicy = ReadPolicy(section),
        MaxCommandTime = ReadDuration(section, "max-command-time"),
        MaxCommandMemory = ReadSize(section, "max-command-memory"),
        SnapshotAfter = ReadSize(section, "snapshot-after"),
        LogSegmentSize = (int)ReadSize(section, "log-segment-size", int.MaxValue),
        LogRetention = ReadSize(section, RenamedSettings.ResolveKey(user, Section, "log-retention"), OptionsValidator.LogRetentionMax),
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

    private static void RejectUnknownKeys(Config user, Config defaults)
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

        RejectUnknownKeys(section.GetObject(), defaults.GetValue(Section).GetObject(), Section);
    }

    private static void RejectUnknownKeys(HoconObject user, HoconObject defaults, string parent)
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
            RejectUnknownKeys(value.GetObject(), known.GetObject(), $"{parent}.{key}");
        }
    }

    private static ImmutableArray<ServerEndpoint> ReadServers(Config section)
    {
        const string key = $"{Section}.servers";
        var value = section.GetValue("servers");
        if (value is null || !value.Values.Exists(part => part.IsArray()))
            throw ConfigurationProblemException.ForKey(key, "must be a list of servers");

        return [.. value.GetArray().Select((item, i) => ReadServer(item, $"{key}[{i}]").Validate($"{key}[{i}]"))];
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
            ReadInteger(server, "id", key), ReadNonEmptyString(server, "host", key), ReadInteger(server, "cluster-port", key),
            ReadInteger(server, "client-port", key))
        {
            HttpPort = ReadInteger(server, "http-port", key),
            SentinelPort = ReadOptionalPort("sentinel-port"),
            AnnounceHost = server.HasPath("announce-host") ? ReadString(server, "announce-host", key) : null,
            AnnounceClientPort = ReadOptionalPort("announce-client-port"),
            AnnounceSentinelPort = ReadOptionalPort("announce-sentinel-port"),
        };
        if (server.HasPath("http-host"))
            endpoint = endpoint with { HttpHost = ReadNonEmptyString(server, "http-host", key) };
        return server.HasPath("stream-port") ? endpoint with { StreamPort = ReadInteger(server, "stream-port", key) } : endpoint;

        int ReadOptionalPort(string name) => server.HasPath(name) ? ReadInteger(server, name, key) : 0;
    }

    private static TlsOptions ReadTls(Config section, Config user)
    {
        const string key = $"{Section}.tls";
        return new TlsOptions
        {
            CertificateFile = ReadString(section, "certificate-file", key),
            KeyFile = ReadString(section, "key-file", key),
            CaFile = ReadString(section, RenamedSettings.ResolveKey(user, key, "ca-file"), key),
            Clients = ReadBoolean(section, "clients", key),
            ClientCertificates = ReadBoolean(section, "client-certificates", key),
        };
    }

    private static ReadMode ReadReadMode(Config section) => ReadNonEmptyString(section, "reads") switch
    {
        "lease" => ReadMode.Lease,
        "read-index" => ReadMode.ReadIndex,
        var other => throw ConfigurationProblemException.ForKey($"{Section}.reads", $"invalid value '{other}' (use lease or read-index)"),
    };

    private static EvictionPolicy ReadPolicy(Config section)
    {
        var name = ReadNonEmptyString(section, "max-memory-policy");
        var policy = EvictionPolicies.Names.IndexOf(name);
        return policy >= 0
            ? (EvictionPolicy)policy
            : throw ConfigurationProblemException.ForKey(
                $"{Section}.max-memory-policy", $"invalid policy '{name}' (use one of {string.Join(", ", EvictionPolicies.Names)})");
    }

    private static NotifiedEvents ReadNotifiedEvents(Config section) =>
        NotifiedEvents.Read(ReadString(section, "notify-keyspace-events"))
        ?? throw ConfigurationProblemException.ForKey(
            $"{Section}.notify-keyspace-events", "invalid flag; use A, K, E, g, $, l, s, h, z, t, x, e, m, n, d, o or c");

    private static bool ReadBoolean(Config config, string key, string parent = Section) =>
        ReadValue(config, key, parent, "boolean", "on", static value => value.GetBoolean());

    private static string ReadString(Config config, string key, string parent = Section) =>
        ReadValue(config, key, parent, "string", "\"text\"", static value => value.GetString());

    private static string ReadNonEmptyString(Config config, string key, string parent = Section) =>
        ReadString(config, key, parent) is { Length: > 0 } text
            ? text
            : throw ConfigurationProblemException.ForKey($"{parent}.{key}", "must not be empty");

    private static int ReadInteger(Config config, string key, string parent = Section)
    {
        var number = ReadValue(config, key, parent, "integer", "10", value => value.GetLong());
        OptionsValidator.RequireInRange(number, int.MinValue, int.MaxValue, $"{parent}.{key}");
        return (int)number;
    }

    private static long ReadSize(Config config, string key, long max = long.MaxValue)
    {
        var size = ReadValue(config, key, Section, "size", "64KiB", value => value.GetByteSize() ?? 0);
        OptionsValidator.RequireInRange(size, 0, max, $"{Section}.{key}");
        return size;
    }

    private static TimeSpan ReadDuration(Config config, string key) =>
        ReadValue(config, key, Section, "duration", "400ms", value => value.GetTimeSpan(allowInfinite: false));

    private static T ReadValue<T>(Config config, string key, string parent, string type, string example, Func<HoconValue, T> read)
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
