using System.Collections.Immutable;
using AkkaKv.Core.Replication;

namespace AkkaKv.Core.State;

/// <summary>The values of all <see cref="ClusterSetting"/>s. An immutable part of the replicated state.</summary>
internal sealed class ClusterSettings
{
    /// <summary>The values, in the order of <see cref="ClusterSetting.All"/>.</summary>
    private readonly ImmutableArray<long> _values;

    // Every write request reads these two.
    private readonly long _maxMemory;
    private readonly long _policy;

    private ClusterSettings(ImmutableArray<long> values)
    {
        _values = values;
        (_maxMemory, _policy) = (this[ClusterSetting.MaxMemory], this[ClusterSetting.MaxMemoryPolicy]);
    }

    public static ClusterSettings Default { get; } = new([.. ClusterSetting.All.Select(static setting => setting.Default)]);

    public long this[ClusterSetting setting] => _values[ClusterSetting.All.IndexOf(setting)];

    /// <summary>
    /// Returns the limit in effect (rule R23). A configured limit protects a server's process, so the cluster's setting can only lower it.
    /// </summary>
    public MemoryLimit Override(MemoryLimit configured) => new(
        MemoryFigures.SmallerMax(configured.Max, _maxMemory), HasPolicy ? (EvictionPolicy)_policy : configured.Policy);

    /// <summary>True if the cluster's eviction policy replaces those of the configuration files.</summary>
    public bool HasPolicy => _policy != ClusterSetting.ConfiguredPolicy;

    /// <summary>True if every setting has its default, as it has again after a change has been undone.</summary>
    public bool IsDefault => _values.SequenceEqual(Default._values);

    /// <summary>Returns the settings with one value changed; null if the name or the value is invalid.</summary>
    public ClusterSettings? With(string name, string text) => ClusterSetting.Find(name) is { } setting && setting.Parse(text) is { } value
        ? new(_values.SetItem(ClusterSetting.All.IndexOf(setting), value))
        : null;

    /// <summary>Parses the result of <see cref="ToString"/>. Returns null if it is malformed.</summary>
    public static ClusterSettings? Parse(string text)
    {
        var settings = Default;
        foreach (var line in text.Split('\n')) settings = line.Split(' ') is [var name, var value] ? settings?.With(name, value) : null;
        return settings;
    }

    /// <summary>Returns a line with the name and the value of each setting that differs from its default. Snapshots store this.</summary>
    public override string ToString() => string.Join('\n', ClusterSetting.All
        .Where(setting => this[setting] != setting.Default).Select(setting => $"{setting.Name} {setting.Format(this[setting])}"));
}
