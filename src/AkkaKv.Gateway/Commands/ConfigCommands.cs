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
            Flags, static (context, arguments) => context.ReplyOkOrError(Set(context.Gateway, arguments)))
        { Compose = ComposeSet },
        new("server", "CONFIG|RESETSTAT", "Resets the statistics that INFO reports.", Flags, Reset),
        new("server", "CONFIG|REWRITE", "Writes no file, and fails if a restart would undo a CONFIG SET.", Flags, Rewrite),
    ];

    /// <summary>Sends the default user's password and the cluster settings through the log, because all servers share them.</summary>
    private static ComposedRequest? ComposeSet(CommandContext context, RequestArguments arguments) =>
        arguments.Count == 4 && arguments.Is(2, "REQUIREPASS"u8)
            ? AccessCommands.SetPassword(context, arguments[3])
            : ClusterConfig.Compose(context.View, arguments);

    private static void Get(CommandContext context, RequestArguments arguments)
    {
        var missing = ConfigParameter.All.ToDictionary(static one => one.Name, static one => Encoding.ASCII.GetBytes(one.Name));
        for (var i = 2; i < arguments.Count; i++)
        {
            var pattern = Encoding.UTF8.GetBytes(BoundedText.Name(arguments[i]).ToLowerInvariant());
            foreach (var (name, bytes) in missing)
            {
                if (Glob.IsMatch(pattern, bytes))
                    missing.Remove(name);
            }
        }

        var found = Array.FindAll(ConfigParameter.All, parameter => !missing.ContainsKey(parameter.Name));
        context.Replies.Map(found.Length);
        foreach (var parameter in found)
            context.Replies.Field(parameter.Name, parameter.Get(context.Gateway));
    }

    /// <summary>Sets the parameters of this server, all or none. Returns an error, or null.</summary>
    public static string? Set(GatewayContext gateway, RequestArguments arguments)
    {
        if (arguments.Count % 2 != 0)
            return Errors.WrongNumberOfArguments("config|set");
        var changes = new Dictionary<ConfigParameter, Action?>();
        string? clusterChange = null;
        for (var i = 2; i < arguments.Count; i += 2)
        {
            var name = BoundedText.Name(arguments[i]).ToLowerInvariant();
            var value = BoundedText.Name(arguments[i + 1]);
            if (Array.Find(ConfigParameter.All, parameter => parameter.Name == name) is not { } parameter)
                return Unknown(name);
            if (parameter.Setting is { } setting && ClusterConfig.IsChange(gateway.View, setting, value))
            {
                if (ClusterConfig.Validate(gateway.View, setting, value) is { } reason)
                    return Failed(name, reason);
                clusterChange ??= name;
            }

            if (parameter is { Set: null, Setting: null } && parameter.Refuse(gateway, value) is { } refusal)
                return Failed(name, refusal);
            var change = parameter.Set?.Invoke(gateway, value);
            if (change?.Problem is { } problem)
                return Failed(name, problem);
            if (!changes.TryAdd(parameter, change?.Apply))
                return Failed(name, "duplicate parameter");
        }

        if (clusterChange is not null)
            return Failed(clusterChange, "it applies to all servers; set it in a CONFIG SET without other kinds of parameters");
        foreach (var (parameter, apply) in changes.Where(static change => change.Value is not null))
        {
            gateway.Runtime.InitialValues.TryAdd(parameter.Name, parameter.Get(gateway));
            apply!();
        }

        return null;
    }

    /// <summary>Scripts send REWRITE after SET to keep their changes. The error begins with Redis's text.</summary>
    private static void Rewrite(CommandContext context, RequestArguments arguments)
    {
        var gateway = context.Gateway;
        var changed = string.Join(", ",
            from parameter in ConfigParameter.All
            where gateway.Runtime.InitialValues.TryGetValue(parameter.Name, out var initial) && initial != parameter.Get(gateway)
            select parameter.Name);
        context.ReplyOkOrError(
            changed == "" ? null : $"ERR The server is running without a config file that it may write; a restart resets {changed}");
    }

    private static string Unknown(string name) => $"ERR Unknown option or number of arguments for CONFIG SET - '{name}'"
        + (FixedConfig.ExplainAbsence(name) is { } reason ? $": {reason}" : "");

    private static string Failed(string name, string reason) => $"ERR CONFIG SET failed (possibly related to argument '{name}') - {reason}";

    private static void Reset(CommandContext context, RequestArguments arguments)
    {
        context.Gateway.Statistics.Reset();
        context.Gateway.Statistics.TieringMissesAtReset = context.View.ReadStorage().Tiering?.Misses ?? 0;
        context.Replies.Ok();
    }
}
