using System.Collections.Immutable;
using System.Globalization;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Replication;

namespace AkkaKv.Core.State;

/// <summary>
/// A parameter that CONFIG SET changes for the whole cluster. Names, defaults and the accepted values are part of the replicated state
/// machine, and change only with a feature level.
/// </summary>
internal sealed class ClusterSetting
{
    /// <summary>The value of <see cref="MaxMemoryPolicy"/> with which the configuration files decide.</summary>
    public const long ConfiguredPolicy = -1;

    private const string ConfiguredName = "default";

    private readonly ValueFormat _format;
    private readonly long _min;
    private readonly long _max;

    private ClusterSetting(string name, long initial, ValueFormat format, long min = 0, long max = long.MaxValue)
    {
        Name = name;
        Default = initial;
        _format = format;
        _min = min;
        _max = max;
    }

    private enum ValueFormat
    {
        Integer,
        Bytes,
        Policy,
    }

    /// <summary>The memory limit in bytes; 0 if only the servers' configured limits apply.</summary>
    public static ClusterSetting MaxMemory { get; } = new("maxmemory", 0, ValueFormat.Bytes, max: 1L << 50);

    public static ClusterSetting MaxMemoryPolicy { get; } = new("maxmemory-policy", ConfiguredPolicy, ValueFormat.Policy);

    public static ClusterSetting HashEntries { get; } = new("hash-max-listpack-entries", 512, ValueFormat.Integer) { HasAlias = true };

    public static ClusterSetting HashValueBytes { get; } = new("hash-max-listpack-value", 64, ValueFormat.Bytes) { HasAlias = true };

    /// <summary>A number of elements if positive; -1 to -5 stand for 4 to 64 KiB.</summary>
    public static ClusterSetting ListSize { get; } =
        new("list-max-listpack-size", -2, ValueFormat.Integer, int.MinValue, int.MaxValue) { HasAlias = true };

    public static ClusterSetting IntSetEntries { get; } = new("set-max-intset-entries", 512, ValueFormat.Integer);

    public static ClusterSetting SetEntries { get; } = new("set-max-listpack-entries", 128, ValueFormat.Integer);

    public static ClusterSetting SetValueBytes { get; } = new("set-max-listpack-value", 64, ValueFormat.Integer);

    public static ClusterSetting SortedSetEntries { get; } =
        new("zset-max-listpack-entries", 128, ValueFormat.Integer) { HasAlias = true };

    public static ClusterSetting SortedSetValueBytes { get; } = new("zset-max-listpack-value", 64, ValueFormat.Bytes) { HasAlias = true };

    /// <summary>The state machine's settings. The last four tune layouts of Redis, and have no effect.</summary>
    public static ImmutableArray<ClusterSetting> Own { get; } =
    [
        MaxMemory, MaxMemoryPolicy, HashEntries, HashValueBytes, ListSize, IntSetEntries, SetEntries, SetValueBytes, SortedSetEntries,
        SortedSetValueBytes,
        new("hll-sparse-max-bytes", 3000, ValueFormat.Bytes),
        new("list-compress-depth", 0, ValueFormat.Integer, max: int.MaxValue),
        new("stream-node-max-bytes", 4096, ValueFormat.Bytes),
        new("stream-node-max-entries", 100, ValueFormat.Integer),
    ];

    public static IEnumerable<ClusterSetting> All => Own.Concat(ModuleTable.All.SelectMany(static module => module.Settings));

    public string Name { get; }

    /// <summary>Below this feature level, the setting has its default.</summary>
    public int Level { get; private init; } = FeatureLevel.V3;

    /// <summary>The name that the setting had before Redis 7; null if there is none.</summary>
    public string? Alias => HasAlias ? Name.Replace("listpack", "ziplist", StringComparison.Ordinal) : null;

    /// <summary>Describes the valid values, for an error.</summary>
    public string Rule => _format switch
    {
        ValueFormat.Bytes => "argument must be a memory value",
        ValueFormat.Policy => "argument(s) must be one of the following: " + string.Join(", ", EvictionPolicies.Names.Add(ConfiguredName)),
        _ => string.Create(CultureInfo.InvariantCulture, $"argument must be between {_min} and {_max} inclusive"),
    };

    public long Default { get; }

    private bool HasAlias { get; init; }

    public static ClusterSetting OfModule(string name, long initial, long min, long max, int level) =>
        new(name, initial, ValueFormat.Integer, min, max) { Level = level };

    /// <summary>Returns the setting with this lowercase name or alias; null if there is none.</summary>
    public static ClusterSetting? Find(string name) => All.FirstOrDefault(setting => setting.Name == name || setting.Alias == name);

    /// <summary>Parses a value in Redis's notation, in which <c>k</c> is 1000 and <c>kb</c> is 1024. Returns null if invalid.</summary>
    public long? Parse(string text)
    {
        text = text.ToLowerInvariant();
        if (_format == ValueFormat.Policy)
            return text == ConfiguredName ? ConfiguredPolicy : EvictionPolicies.Names.IndexOf(text) is >= 0 and var index ? index : null;

        var digits = _format == ValueFormat.Bytes ? text.TrimEnd('k', 'm', 'g', 'b') : text;
        var unit = text[digits.Length..] switch
        {
            "" or "b" => 1,
            "k" => 1000,
            "kb" => 1024,
            "m" => 1000 * 1000,
            "mb" => 1024 * 1024,
            "g" => 1000 * 1000 * 1000,
            "gb" => 1024 * 1024 * 1024,
            _ => 0,
        };
        return unit > 0 && long.TryParse(digits, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            && number >= _min && number <= _max / unit ? number * unit : null;
    }

    /// <summary>Formats a value as CONFIG GET returns it.</summary>
    public string Format(long value) => _format != ValueFormat.Policy ? value.ToString(CultureInfo.InvariantCulture)
        : value == ConfiguredPolicy ? ConfiguredName
        : ((EvictionPolicy)value).Name();
}
