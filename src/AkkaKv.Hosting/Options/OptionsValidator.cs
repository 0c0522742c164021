using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Hosting;

/// <summary>Validates options: the range of each setting, and the constraints between settings.</summary>
internal static class OptionsValidator
{
    public const long LogRetentionMax = 1L << 40;

    /// <summary>The segment size that is valid with <see cref="KeyValueStoreOptions.IsTemporary"/>, whatever the size of values.</summary>
    public const int TemporarySegmentBytes = Limits.EntryBytesTarget + SegmentOverhead;

    private const string Section = "akkakv";

    // The bytes that a segment needs in addition to the largest value: the key, framing, and the reserve for a full disk.
    private const int SegmentOverhead = 4 * 1024 * 1024;

    // The memory that a full heap leaves to a command, see HeapTable.BesideDataBytesMin.
    private const int CommandMemoryMin = 16 * 1024 * 1024;

    // The log is written in whole disk blocks.
    private const int SegmentUnit = 4096;

    private static readonly int[] ServerCounts = [1, 3, 5, 7];

    /// <exception cref="ConfigurationProblemException">The options are invalid; the message names the setting.</exception>
    public static KeyValueStoreOptions Validate(this KeyValueStoreOptions options)
    {
        if (options.StoredRoster is null)
            ValidateServers(options);
        return options.ValidateSettings();
    }

    /// <summary>Validates everything but the list of servers.</summary>
    /// <exception cref="ConfigurationProblemException">The options are invalid; the message names the setting.</exception>
    public static KeyValueStoreOptions ValidateSettings(this KeyValueStoreOptions options)
    {
        if (options.DataDirectory.Length == 0)
            throw ConfigurationProblemException.ForKey($"{Section}.data-directory", "must not be empty");
        if (options.BindHost is [_, ..] bind && (Uri.CheckHostName(bind) == UriHostNameType.Unknown || bind[0] == '['))
            throw ConfigurationProblemException.ForKey($"{Section}.bind-host", $"invalid host '{bind}' (example: 0.0.0.0)");
        RequireDurationInRange(options.Lease, TimeSpan.FromMilliseconds(60), TimeSpan.FromMinutes(1), "lease");
        RequireDurationInRange(options.HeartbeatInterval, TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(10), "heartbeat-interval");
        RequireDurationInRange(options.RequestTimeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1), "request-timeout");
        RequireDurationInRange(options.StartupTimeout, TimeSpan.Zero, TimeSpan.FromHours(1), "startup-timeout");
        RequireDurationInRange(options.DownAfter, TimeSpan.FromMilliseconds(500), TimeSpan.FromHours(1), "down-after");
        RequireDurationInRange(options.BootstrapDelay, TimeSpan.Zero, TimeSpan.FromMinutes(10), "bootstrap-delay");
        if (options.Join.IsDefault)
            throw ConfigurationProblemException.ForKey($"{Section}.join", "must be a list, which may be empty");
        RequireToken(options.SentinelName, $"{Section}.sentinel-name");
        RequireInRange(options.MaxClients, 1, 1_000_000, $"{Section}.max-clients");
        RequireInRange(options.MaxClientsPerAddress, 0, 1_000_000, $"{Section}.max-clients-per-address");
        RequireInRange(options.ClientThreads, 0, 64, $"{Section}.client-threads");
        RequireDurationInRange(options.ClientIdleTimeout, TimeSpan.Zero, TimeSpan.FromDays(7), "client-idle-timeout");
        RequireDurationInRange(options.ClientRequestDeadline, TimeSpan.Zero, TimeSpan.FromHours(1), "client-request-deadline");
        if (Gateway.Sessions.OutputBufferLimits.Default.With(options.ClientOutputBufferLimit ?? " ", out var problem) is null)
            throw ConfigurationProblemException.ForKey($"{Section}.client-output-buffer-limit", $"{problem} Example: pubsub 32mb 8mb 60");
        RequireInRange(options.MaxKeySize, 16, Limits.KeyBytesMax, $"{Section}.max-key-size");
        RequireInRange(options.MaxValueSize, 1024, Limits.UploadedValueBytesMax, $"{Section}.max-value-size");
        RequireInRange(options.MaxMemory, 0, 1L << 50, $"{Section}.max-memory");
        RequireInRange(options.MaxData, 0, 1L << 50, $"{Section}.max-data");
        if (options is { MaxData: > 0, Tiering: false })
            throw ConfigurationProblemException.ForKey($"{Section}.max-data", "requires tiering = on. Without tiering, set max-memory");
        RequireDurationInRange(options.MaxCommandTime, TimeSpan.FromMilliseconds(50), TimeSpan.FromMinutes(10), "max-command-time");
        if (options.MaxCommandMemory != 0)
            RequireInRange(options.MaxCommandMemory, CommandMemoryMin, Limits.CommandMemoryBytesMax, $"{Section}.max-command-memory");
        RequireInRange(options.SnapshotAfter, 64 * 1024, 1L << 40, $"{Section}.snapshot-after");
        RequireDurationInRange(options.ScrubInterval, TimeSpan.FromSeconds(1), TimeSpan.FromDays(365), "scrub-interval");
        RequireInRange(options.LogSegmentSize, 1024 * 1024, 1 << 30, $"{Section}.log-segment-size");
        RequireInRange(options.LogRetention, 0, LogRetentionMax, $"{Section}.log-retention");
        _ = InitialUsers.Read(options);
        _ = options.Tls.Open();
        options.Traces.Validate();
        ValidateCombinations(options);
        return options;
    }

    /// <exception cref="ConfigurationProblemException">The value is out of range.</exception>
    public static void RequireInRange(long value, long min, long max, string key)
    {
        if (value < min || value > max)
            throw ConfigurationProblemException.ForKey(key, $"must be between {min} and {max}, but is {value}");
    }

    /// <summary>Checks a value that appears in Sentinel events, whose fields are separated by spaces.</summary>
    /// <exception cref="ConfigurationProblemException">The value is empty, or has a space or a special character.</exception>
    public static void RequireToken(string value, string key)
    {
        if (value.Length == 0 || value.AsSpan().ContainsAnyExceptInRange('!', '~'))
            throw ConfigurationProblemException.ForKey(key, $"must be printable ASCII without spaces, but is '{value}'");
    }

    /// <summary>Returns why the configured servers cannot become a new cluster; null if they can.</summary>
    public static string? FindBootstrapProblem(this KeyValueStoreOptions options) => ServerCounts.Contains(options.Servers.Length)
        ? null
        : $"{Section}.servers must list 1, 3, 5 or 7 servers for a new cluster, not {options.Servers.Length}";

    private static void ValidateServers(KeyValueStoreOptions options)
    {
        const string key = $"{Section}.servers";
        var servers = options.Servers;

        // The file of a server that joins may list whatever members the cluster has by now.
        var mayJoin = !options.Join.IsDefaultOrEmpty && servers.Length <= MembershipChange.MembersMax;
        if (!ServerCounts.Contains(servers.Length) && !mayJoin)
            throw ConfigurationProblemException.ForKey(key, $"must list 1, 3, 5 or 7 servers, not {servers.Length}");

        var taken = new HashSet<(string, int)>();
        for (var i = 0; i < servers.Length; i++)
        {
            var server = servers[i].Validate($"{key}[{i}]");
            if (i > 0 && server.Id == servers[i - 1].Id)
                throw ConfigurationProblemException.ForKey(key, $"two servers have the id {server.Id}");
            if (server.Ports.Cast<int?>().FirstOrDefault(port => !taken.Add((server.Host, port!.Value))) is { } shared)
                throw ConfigurationProblemException.ForKey(key, $"{server.Host}:{shared} is used twice; choose another port");
        }
    }

    private static void ValidateCombinations(KeyValueStoreOptions options)
    {
        if (options.Lease < options.HeartbeatInterval * 6)
        {
            throw ConfigurationProblemException.ForKey(
                $"{Section}.lease", $"must be at least 6 times heartbeat-interval, but is {options.Lease.TotalMilliseconds} ms");
        }

        if (options.LogSegmentSize % SegmentUnit != 0)
            throw ConfigurationProblemException.ForKey($"{Section}.log-segment-size", $"must be a multiple of {SegmentUnit} bytes");

        // Until the cluster reaches feature level 3, a value must fit into one entry, and so into one segment.
        var valueBytes = options.IsTemporary ? Limits.EntryBytesTarget : Limits.ValueBytesWithoutUploads(options.MaxValueSize);
        if (options.LogSegmentSize < valueBytes + SegmentOverhead)
        {
            throw ConfigurationProblemException.ForKey(
                $"{Section}.log-segment-size",
                $"must be at least {valueBytes + SegmentOverhead} bytes (the longest value in one entry plus 4 MiB, see max-value-size), "
                + $"but is {options.LogSegmentSize}");
        }
    }

    private static void RequireDurationInRange(TimeSpan value, TimeSpan min, TimeSpan max, string key)
    {
        if (value < min || value > max)
        {
            throw ConfigurationProblemException.ForKey(
                $"{Section}.{key}",
                $"must be between {min.TotalMilliseconds} and {max.TotalMilliseconds} ms, but is {value.TotalMilliseconds} ms");
        }
    }
}
