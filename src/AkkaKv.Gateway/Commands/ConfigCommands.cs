using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>
/// The CONFIG subcommands, for the Redis parameters that clients and tools use. CONFIG SET applies to this server until it stops, except
/// notify-keyspace-events, requirepass and the <see cref="ClusterConfig"/>, which apply to all servers. Other settings are changed in the
/// configuration file.
/// </summary>
internal static class ConfigCommands
{
    private const CommandFlags Flags = CommandFlags.Admin | CommandFlags.NoScript | CommandFlags.Loading | CommandFlags.Stale;

    public static readonly LocalCommand[] Commands =
    [
        new("server", "CONFIG|GET parameter [parameter ...]", "Returns the values of parameters whose names match patterns.", Flags, Get),
        new("server", "CONFIG|SET parameter value [parameter value ...]", "Sets parameters at run time, either all or none.",
            Flags, Set) { Compose = ComposeSet },
        new("server", "CONFIG|RESETSTAT", "Resets the statistics that INFO reports.", Flags, Reset),
        new("server", "CONFIG|REWRITE", "Not supported: edit the configuration file instead.", Flags,
            static (context, _) => context.Replies.Error("ERR The server is running without a config file that it may write")),
    ];

    /// <summary>Returns true if a CONFIG SET names a cluster setting or the default user's password.</summary>
    public static bool SetsReplicatedState(RequestArguments arguments)
    {
        for (var i = 2; i < arguments.Count; i += 2)
        {
            if (arguments.Is(i, "REQUIREPASS"u8) || ClusterSetting.Find(ArgumentText.Decode(arguments[i]).ToLowerInvariant()) is not null)
                return true;
        }

        return false;
    }

    /// <summary>Sends the default user's password and the cluster settings through the log, because all servers share them.</summary>
    private static ComposedRequest? ComposeSet(CommandContext context, RequestArguments arguments) =>
        arguments.Count == 4 && arguments.Is(2, "REQUIREPASS"u8)
            ? AccessCommands.SetPassword(context, arguments[3])
            : ClusterConfig.Compose(context.Gateway.View, arguments);

    private static void Get(CommandContext context, RequestArguments arguments)
    {
        var patterns = new List<byte[]>();
        for (var i = 2; i < arguments.Count; i++)
            patterns.Add(Encoding.UTF8.GetBytes(ArgumentText.Decode(arguments[i]).ToLowerInvariant()));
        var found = Array.FindAll(ConfigParameter.All, parameter =>
            patterns.Exists(pattern => Glob.IsMatch(pattern, Encoding.ASCII.GetBytes(parameter.Name))));
        context.Replies.Map(found.Length);
        foreach (var parameter in found)
        {
            context.Replies.Bulk(parameter.Name);
            context.Replies.Bulk(parameter.Get(context.Gateway));
        }
    }

    private static void Set(CommandContext context, RequestArguments arguments)
    {
        var changes = new Dictionary<string, Action?>(StringComparer.Ordinal);
        string? clusterChange = null;
        var error = arguments.Count % 2 != 0 ? Errors.WrongNumberOfArguments("config|set") : null;
        for (var i = 2; i < arguments.Count && error is null; i += 2)
        {
            var (name, value) = (ArgumentText.Decode(arguments[i]).ToLowerInvariant(), ArgumentText.Decode(arguments[i + 1]));
            var parameter = Array.Find(ConfigParameter.All, parameter => parameter.Name == name);
            var change = parameter?.Set?.Invoke(context.Gateway, value);
            var changesCluster = parameter?.Setting is { } setting && ClusterConfig.IsChange(context.Gateway.View, setting, value);
            clusterChange ??= changesCluster ? name : null;
            error = parameter is null ? $"ERR Unknown option or number of arguments for CONFIG SET - '{name}'"
                : changesCluster && ClusterConfig.Validate(context.Gateway.View, parameter.Setting!, value) is { } reason
                    ? Failed(name, reason)
                : parameter is { Set: null, Setting: null } && parameter.Get(context.Gateway) != value
                    ? Failed(name, "can't set immutable config; change the server's configuration file")
                : change?.Problem is { } problem ? Failed(name, problem)
                : !changes.TryAdd(name, change?.Apply) ? Failed(name, "duplicate parameter")
                : null;
        }

        if (error is null && clusterChange is not null)
            error = Failed(clusterChange, "it applies to all servers; set it in a CONFIG SET without other kinds of parameters");
        if (error is null)
        {
            foreach (var change in changes.Values)
                change?.Invoke();
        }

        context.ReplyOkOrError(error);
    }

    private static string Failed(string name, string reason) => $"ERR CONFIG SET failed (possibly related to argument '{name}') - {reason}";

    private static void Reset(CommandContext context, RequestArguments arguments)
    {
        context.Gateway.Statistics.Reset();
        context.Replies.Ok();
    }
}
