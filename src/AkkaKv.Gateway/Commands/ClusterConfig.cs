using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Access;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>CONFIG GET and CONFIG SET for the <see cref="ClusterSetting"/>s, whose changes go through the log.</summary>
internal static class ClusterConfig
{
    /// <summary>One parameter for each name and alias.</summary>
    public static IEnumerable<ConfigParameter> Parameters =>
        from setting in ClusterSetting.All
        from name in new[] { setting.Name, setting.Alias }
        where name is not null
        select new ConfigParameter(name, gateway => setting.Format(ValueOf(gateway.View, setting))) { Setting = setting };

    /// <summary>Returns the limit in effect. The replica's status alone could be a heartbeat older than a client's CONFIG SET.</summary>
    public static MemoryLimit MemoryLimitOf(IReplicaView view) => view.State.Settings.Override(view.Status.ConfiguredMemoryLimit);

    /// <summary>Translates a CONFIG SET into a log command; returns null unless it consists of acceptable cluster settings.</summary>
    public static ComposedRequest? Compose(IReplicaView view, RequestArguments arguments)
    {
        if (arguments.Count % 2 != 0) return null;
        var names = new HashSet<string>(StringComparer.Ordinal);
        var values = new OrderedDictionary<string, string>(StringComparer.Ordinal);
        for (var i = 2; i < arguments.Count; i += 2)
        {
            var name = BoundedText.Name(arguments[i]).ToLowerInvariant();
            var text = BoundedText.Name(arguments[i + 1]);
            if (ClusterSetting.Find(name) is not { } setting || !names.Add(name) || Validate(view, setting, text) is not null) return null;
            values[setting.Name] = setting.Format(setting.Parse(text)!.Value);
        }

        return new("config|set", values.SelectMany(static pair => new[] { pair.Key, pair.Value }));
    }

    /// <summary>Returns true unless the value is the one in effect, which CONFIG SET accepts in any request and at any level.</summary>
    public static bool IsChange(IReplicaView view, ClusterSetting setting, string text) => setting.Parse(text) != ValueOf(view, setting);

    /// <summary>Returns the reason why a value cannot be set; null if it can.</summary>
    public static string? Validate(IReplicaView view, ClusterSetting setting, string text)
    {
        if (setting.Parse(text) is not { } value) return setting.Rule;
        if (view.State.Level < setting.Level)
            return "it applies to all servers, and some still run an older release; upgrade them first";
        return setting == ClusterSetting.MaxMemory && view.Status.ConfiguredMemoryLimit.Max is > 0 and var max && value > max
            ? string.Create(CultureInfo.InvariantCulture, $"it exceeds a server's max-memory of {max} bytes; raise that first")
            : null;
    }

    private static long ValueOf(IReplicaView view, ClusterSetting setting) =>
        setting == ClusterSetting.MaxMemory ? MemoryLimitOf(view).Max
        : setting == ClusterSetting.MaxMemoryPolicy ? (long)MemoryLimitOf(view).Policy
        : view.State.Settings[setting];
}
