using System.Net;
using Akka.Configuration;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.PubSub;

namespace AkkaKv.Hosting.Configuration;

/// <summary>
/// Reads a configuration on top of the defaults in <c>hocon/akkakv.conf</c>. An error names the invalid key, or the line of a syntax error.
/// A value that may not mean what its author intended is logged as a warning when the server starts.
/// </summary>
public static class SettingsReader
{
    internal const string Section = "akkakv";

    /// <summary>
    /// Reads the configuration that all servers share. Use <see cref="KeyValueStoreOptions.For"/> to select one server. The only
    /// environment variables that are read are those that the file names as <c>${NAME}</c>.
    /// </summary>
    /// <param name="file">A file that sets at least <c>akkakv.servers</c>.</param>
    /// <exception cref="ConfigurationProblemException">The file is unreadable or invalid.</exception>
    public static KeyValueStoreOptions Read(string file) => Load(ConfigurationText.Read(file), null);

    /// <summary>
    /// Reads the configuration as the server program does: an environment variable such as <c>AKKAKV_MAX_MEMORY</c> overrides the setting
    /// of that name, and one such as <c>AKKAKV_REQUIREPASS_FILE</c> names a file that holds the value.
    /// </summary>
    /// <param name="file">The configuration file; null if the variables set everything, including <c>AKKAKV_SERVERS</c>.</param>
    /// <exception cref="ConfigurationProblemException">The configuration is unreadable or invalid.</exception>
    public static KeyValueStoreOptions ReadWithEnvironment(string? file) =>
        Load(file is null ? ConfigurationText.None : ConfigurationText.Read(file), SettingVariables.OfProcess());

    /// <summary>Parses a configuration from text.</summary>
    /// <param name="text">The HOCON text.</param>
    /// <param name="name">The name of the source, for error messages. Includes are relative to it.</param>
    /// <exception cref="ConfigurationProblemException">The configuration is invalid.</exception>
    public static KeyValueStoreOptions Parse(string text, string name) => Load(ConfigurationText.From(text, name), null);

    /// <param name="source">The user's file.</param>
    /// <param name="environment">The variables that override it; null for none.</param>
    /// <param name="hasRoster">Returns true if the server does not need <c>akkakv.servers</c>, which may then have any length.</param>
    /// <exception cref="ConfigurationProblemException">The configuration is invalid.</exception>
    internal static KeyValueStoreOptions Load(
        ConfigurationText source, IReadOnlyDictionary<string, string>? environment, Func<KeyValueStoreOptions, bool>? hasRoster = null)
    {
        var warnings = new ConfigurationWarnings();
        var variables = new SettingVariables(environment, warnings);
        var document = HoconDocument.Parse(source, variables, warnings);
        var origins = new SettingOrigins(source.Name, document, variables, warnings);
        var defaults = AkkaConfigFactory.LoadEmbedded("akkakv.conf").GetValue(Section).GetObject();
        try
        {
            SettingNames.RejectUnknown(document.Values, defaults);
            var section = new SettingsSection(Section, document.Values.GetValue(Section)?.GetObject(), defaults, origins);
            var options = Build(section, document.Values);
            variables.WarnOfUnknown();
            return (hasRoster?.Invoke(options) == true ? options.ValidateSettings() : options.Validate()) with
            {
                Source = new()
                {
                    Warnings = [.. warnings.All, .. InitialUsers.WarningsOf(options)],
                    Variables = variables.Used,
                    SetsMaxMemory = section.IsSet("max-memory"),
                },
            };
        }
        catch (ConfigurationProblemException problem)
        {
            throw origins.Locate(problem);
        }
    }

    private static KeyValueStoreOptions Build(SettingsSection section, Config user) => new()
    {
        Servers = ServerListReader.Read(section),
        BindHost = section.ReadString("bind-host"),
        DualStack = section.ReadBoolean("dual-stack"),
        DataDirectory = section.ReadNonEmptyString("data-directory"),
        Bootstrap = section.ReadBoolean("bootstrap"),
        BootstrapDelay = section.ReadDuration("bootstrap-delay"),
        Join = [.. section.ReadList("join").Select(address => ParseJoinAddress(address, section))],
        Lease = section.ReadDuration("lease"),
        HeartbeatInterval = section.ReadDuration("heartbeat-interval"),
        Reads = section.ReadChoice("reads", ["lease", "read-index"]) == 0 ? ReadMode.Lease : ReadMode.ReadIndex,
        CountReceived = section.ReadBoolean("count-received"),
        RepairAcrossBuilds = section.ReadBoolean("repair-across-builds"),
        Indexing = section.ReadBoolean("indexing"),
        InsecureCluster = section.ReadBoolean("insecure-cluster"),
        RequestTimeout = section.ReadDuration("request-timeout"),
        StartupTimeout = section.ReadDuration("startup-timeout"),
        DownAfter = section.ReadDuration("down-after"),
        SentinelName = section.ReadString("sentinel-name"),
        RedisCluster = section.ReadBooleanOr("redis-cluster", "shard") != false,
        AwaitsDeployment = section.ReadBooleanOr("redis-cluster", "shard") is null,
        MaxClients = section.ReadInteger("max-clients"),
        MaxClientsPerAddress = section.ReadInteger("max-clients-per-address"),
        ClientThreads = section.ReadInteger("client-threads"),
        ClientIdleTimeout = section.ReadDuration("client-idle-timeout"),
        Requirepass = section.ReadString("requirepass"),
        UsersFile = section.ReadString("users-file"),
        Tls = ReadTls(section.Section("tls")),
        Traces = ReadTraces(section.Section("traces")),
        NotifyKeyspaceEvents = ReadNotifiedEvents(section),
        ClientRequestDeadline = section.ReadDuration("client-request-deadline"),
        ClientOutputBufferLimit = ReadOutputLimits(section),
        MaxKeySize = (int)section.ReadSize("max-key-size", int.MaxValue, plausibleMin: 128),
        MaxValueSize = (int)section.ReadSize("max-value-size", int.MaxValue, plausibleMin: 4096),
        MaxMemory = section.ReadSize("max-memory"),
        MaxMemoryPolicy = (EvictionPolicy)section.ReadChoice("max-memory-policy", EvictionPolicies.Names),
        MaxCommandTime = section.ReadDuration("max-command-time"),
        MaxCommandMemory = section.ReadSize("max-command-memory"),
        SnapshotAfter = section.ReadSize("snapshot-after"),
        Tiering = section.ReadBoolean("tiering"),
        MaxData = section.ReadSize("max-data"),
        ScrubInterval = section.ReadDuration("scrub-interval"),
        LogSegmentSize = (int)section.ReadSize("log-segment-size", int.MaxValue),
        LogRetention = section.ReadSize(RenamedSettings.ResolveKey(section, "log-retention"), OptionsValidator.LogRetentionMax),
        AkkaConfig = user.GetConfig("akka") is { } akka ? akka.Root.AtKey("akka") : Config.Empty,
    };

    private static DnsEndPoint ParseJoinAddress(string address, SettingsSection section) =>
        Uri.TryCreate($"tcp://{address}", UriKind.Absolute, out var uri) && uri is { Port: > 0, UserInfo: "", PathAndQuery: "/" }
            ? new DnsEndPoint(uri.DnsSafeHost, uri.Port)
            : throw section.Problem("join", $"invalid address '{address}' (example: \"10.0.0.1:6379\", in quotes)");

    /// <summary>Each class of clients has four words, of which the second and the third are sizes.</summary>
    private static string ReadOutputLimits(SettingsSection section)
    {
        const string key = "client-output-buffer-limit";
        var limits = section.ReadString(key);
        foreach (var size in limits.Split(' ').Where(static (_, index) => index % 4 is 1 or 2))
            section.Warn(key, SettingFormats.DoubtBareSize(size, plausibleBytesMin: 4096));
        return limits;
    }

    private static TlsOptions ReadTls(SettingsSection section) => new()
    {
        CertificateFile = section.ReadString("certificate-file"),
        KeyFile = section.ReadString("key-file"),
        CaFile = section.ReadString(RenamedSettings.ResolveKey(section, "ca-file")),
        Clients = section.ReadBoolean("clients"),
        ClientCertificates = section.ReadBoolean("client-certificates"),
    };

    private static TracesOptions ReadTraces(SettingsSection section) =>
        new() { Endpoint = section.ReadString("endpoint"), OneIn = section.ReadInteger("one-in") };

    private static NotifiedEvents ReadNotifiedEvents(SettingsSection section) =>
        NotifiedEvents.Read(section.ReadString("notify-keyspace-events"))
        ?? throw section.Problem("notify-keyspace-events", "invalid flag; use A, K, E, g, $, l, s, h, z, t, x, e, m, n, d, o or c");
}
