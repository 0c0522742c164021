using System.Collections.Immutable;
using AkkaKv.Core.Replication;

namespace AkkaKv.Core.State;

/// <summary>The values of all <see cref="ClusterSetting"/>s. An immutable part of the replicated state.</summary>
internal sealed class ClusterSettings
{
    /// <summary>The values that differ from their defaults.</summary>
    private readonly ImmutableArray<(ClusterSetting Setting, long Value)> _changed;

    // Every write request reads these two.
    private readonly long _maxMemory;
    private readonly long _policy;

    private ClusterSettings(ImmutableArray<(ClusterSetting, long)> changed)
    {
        _changed = changed;
        (_maxMemory, _policy) = (this[ClusterSetting.MaxMemory], this[ClusterSetting.MaxMemoryPolicy]);
    }

    public static ClusterSettings Default { get; } = new([]);

    public long this[ClusterSetting setting]
    {
        get
        {
            foreach (var (changed, value) in _changed)
                if (changed == setting) return value;
            return setting.Default;
        }
    }

    /// <summary>
    /// Returns the limit in effect (rule R23). A configured limit protects a server's process, so the cluster's setting can only lower it.
    /// </summary>
    public MemoryLimit Override(MemoryLimit configured) => new(
        MemoryFigures.SmallerMax(configured.Max, _maxMemory), HasPolicy ? (EvictionPolicy)_policy : configured.Policy);

    /// <summary>True if the cluster's eviction policy replaces those of the configuration files.</summary>
    public bool HasPolicy => _policy != ClusterSetting.ConfiguredPolicy;

    /// <summary>True if every setting has its default, as it has again after a change has been undone.</summary>
    public bool IsDefault => _changed.IsEmpty;

    /// <summary>Returns the settings with one value changed; null if the name or the value is invalid.</summary>
    public ClusterSettings? With(string name, string text, Features features)
    {
        if (ClusterSetting.Find(name) is not { } setting || setting.Level > features.Level || setting.Parse(text) is not { } value)
            return null;
        var others = _changed.RemoveAll(one => one.Setting == setting);
        return new(value == setting.Default ? others : others.Add((setting, value)));
    }

    /// <summary>Parses the result of <see cref="ToString"/>. Returns null if it is malformed.</summary>
    public static ClusterSettings? Parse(string text, Features features)
    {
        var settings = Default;
        foreach (var line in text.Split('\n'))
            settings = line.Split(' ') is [var name, var value] ? settings?.With(name, value, features) : null;
        return settings;
    }

    /// <summary>Returns a line with the name and the value of each setting that differs from its default. Snapshots store this.</summary>
    public override string ToString() => string.Join('\n', ClusterSetting.All
        .Where(setting => this[setting] != setting.Default).Select(setting => $"{setting.Name} {setting.Format(this[setting])}"));
}
