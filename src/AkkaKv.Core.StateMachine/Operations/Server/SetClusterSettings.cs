using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Server;

/// <summary>The logged form of CONFIG SET, for <see cref="ClusterSetting"/>s. It needs no memory, so a full cluster accepts it.</summary>
internal sealed class SetClusterSettings() : Operation(
    465, "server", "CONFIG|SET parameter value [parameter value ...]", "Changes settings of the whole cluster.",
    CommandFlags.Write | CommandFlags.Admin | CommandFlags.NoScript | CommandFlags.Composed | CommandFlags.ChangesUsers, KeySpec.None)
{
    /// <summary>The longest name or value. It bounds the work of a request.</summary>
    private const int TextBytesMax = 64;

    public override int Level => FeatureLevel.V3;

    internal override string? CheckAt(Features features, RequestArguments arguments) =>
        Change(ClusterSettings.Default, arguments, features) is null
            ? "ERR CONFIG SET names an unknown cluster setting or an invalid value"
            : null;

    internal override void Run(ref Execution x)
    {
        x.Budget.ChargeElements(x.Count);
        x.Log.Settings = Change(x.Settings, x.Arguments, x.Features)!;
        x.Reply.Ok();
    }

    private static ClusterSettings? Change(ClusterSettings? settings, RequestArguments arguments, Features features)
    {
        var known = ClusterSetting.All.Count(setting => setting.Level <= features.Level);
        if (arguments.Count % 2 != 0 || arguments.Count > 2 + (2 * known)) return null;
        for (var i = 2; i < arguments.Count; i += 2)
        {
            if (arguments[i].Length > TextBytesMax || arguments[i + 1].Length > TextBytesMax) return null;
            settings = settings?.With(BoundedText.Name(arguments[i]), BoundedText.Name(arguments[i + 1]), features);
        }

        return settings;
    }
}
