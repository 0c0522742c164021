using AkkaKv.Core.Access;
using AkkaKv.Core.Modules;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>Which arguments of a command are channel names.</summary>
internal enum ChannelUse : byte
{
    None,

    /// <summary>The first argument is a channel.</summary>
    First,

    /// <summary>All arguments are channels.</summary>
    All,

    /// <summary>All arguments are channel patterns.</summary>
    Patterns,
}

/// <summary>
/// The static description of a command. Dispatch, arity errors, COMMAND, ACLs and the console's help are all derived from it.
/// </summary>
internal abstract class CommandSpec
{
    /// <param name="group">Redis's command group, such as string, generic or server.</param>
    /// <param name="line">
    /// The name and arguments as help shows them, with optional ones in brackets; the arity is derived from it. A subcommand is preceded by
    /// its command and a bar: <c>XGROUP|DESTROY key group</c>.
    /// </param>
    /// <param name="summary">One sentence of help.</param>
    /// <param name="flags">The command's properties.</param>
    /// <param name="keys">The positions of its keys.</param>
    protected CommandSpec(string group, string line, string summary, CommandFlags flags, KeySpec keys)
    {
        var end = line.IndexOf(' ', StringComparison.Ordinal);
        Name = (end < 0 ? line : line[..end]).ToLowerInvariant();
        Syntax = end < 0 ? "" : line[(end + 1)..];
        Arity = RequiredTokensOf(line).Count * (line.Contains('[', StringComparison.Ordinal) ? -1 : 1);
        Group = group;
        Summary = summary;
        Flags = flags;
        Keys = keys;
        Categories = CategoriesOf(group, flags, keys);
    }

    /// <summary>The Redis version that clients and scripts are told, and whose command set is implemented.</summary>
    public static Version RedisVersion { get; } = new(8, 4, 0);

    /// <summary>The name in lower case. A subcommand's name includes its command: <c>xgroup|destroy</c>.</summary>
    public string Name { get; }

    /// <summary>The name of the container command of a subcommand; null for other commands.</summary>
    public string? Parent => Name.IndexOf('|', StringComparison.Ordinal) is > 0 and var bar ? Name[..bar] : null;

    /// <summary>The arguments as help shows them.</summary>
    public string Syntax { get; }

    /// <summary>The number of arguments including the name, as in Redis. A negative arity is a minimum.</summary>
    public int Arity { get; }

    public string Group { get; }

    public string Summary { get; }

    public CommandFlags Flags { get; }

    public KeySpec Keys { get; }

    /// <summary>The ACL categories that include the command.</summary>
    public Categories Categories { get; protected init; }

    /// <summary>Which arguments are channel names.</summary>
    public ChannelUse Channels { get; protected init; }

    public bool Is(CommandFlags flag) => (Flags & flag) != 0;

    /// <summary>Returns true if the arity allows this number of arguments, including the name.</summary>
    public bool Accepts(int arguments) => Arity >= 0 ? arguments == Arity : arguments >= -Arity;

    /// <summary>The key permissions that the command's flags require, see <see cref="CommandFlags.HidesContents"/>.</summary>
    public KeyRights Permissions =>
        (Is(CommandFlags.Write) ? KeyRights.Write : KeyRights.None)
            | (Is(CommandFlags.HidesContents) ? KeyRights.None : KeyRights.Read);

    /// <summary>Returns the key permissions that a request requires, for commands whose options change them.</summary>
    public virtual KeyRights PermissionsIn(RequestArguments arguments) => Permissions;

    /// <summary>Returns the permissions that one key of the key range requires.</summary>
    /// <param name="all">The result of <see cref="PermissionsIn"/>.</param>
    public KeyRights PermissionsFor(bool isFirst, bool isLast, KeyRights all) => Keys.Roles switch
    {
        KeyRoles.IntoFirst => isFirst ? all : KeyRights.Read,
        KeyRoles.IntoLast => isLast ? KeyRights.Write : KeyRights.Read,
        KeyRoles.MovesToLast => isLast ? KeyRights.Write : KeyRights.Both,
        _ => Keys.Destination > 0 || Keys.StoreFrom > 0 ? KeyRights.Read : all,
    };

    /// <summary>
    /// Returns the option by which a request reads keys that it does not name, as an error shows it; null if there is none.
    /// </summary>
    public virtual string? UndeclaredKeyOption(RequestArguments arguments) => null;

    /// <summary>
    /// Returns the keys that a request reaches without naming them; null if there are none. A command whose reach depends on the state,
    /// such as a query of an index, is authorized again when it runs.
    /// </summary>
    public virtual KeyReach? ReachIn(RequestArguments arguments) => null;

    /// <summary>Returns the arguments that decide a request's permissions at a feature level.</summary>
    public virtual RequestArguments ToAuthorize(Features features, RequestArguments arguments) => arguments;

    /// <summary>Returns the error for a request that cluster mode forbids, because it reaches beyond its slot; otherwise null.</summary>
    public virtual string? CheckInClusterMode(RequestArguments arguments) => null;

    /// <summary>Another command whose effect this request has, and for which the user therefore needs permission too.</summary>
    public virtual CommandSpec? ImpliedCommand(RequestArguments arguments) => null;

    private static Categories CategoriesOf(string group, CommandFlags flags, KeySpec keys)
    {
        var categories = (flags & CommandFlags.Fast) != 0 ? Categories.Fast : Categories.Slow;
        if ((flags & CommandFlags.Write) != 0) categories |= Categories.Write;
        if ((flags & CommandFlags.ReadOnly) != 0) categories |= Categories.Read;
        if ((flags & CommandFlags.PubSub) != 0) categories |= Categories.PubSub;
        if ((flags & CommandFlags.Blocking) != 0) categories |= Categories.Blocking;
        if ((flags & CommandFlags.Admin) != 0) categories |= Categories.Admin | Categories.Dangerous;
        if ((flags & CommandFlags.Dangerous) != 0) categories |= Categories.Dangerous;
        return categories | group switch
        {
            "generic" => Categories.Keyspace,
            "connection" => Categories.Connection,
            "transactions" => Categories.Transaction,
            "scripting" => Categories.Scripting,
            _ => ModuleTable.CategoryOf(group) ?? (keys.IsWholeStore ? Categories.Keyspace : Categories.None),
        };
    }

    /// <summary>Returns the tokens of a syntax line that are not in brackets, including the subcommand.</summary>
    internal static List<string> RequiredTokensOf(string line)
    {
        var all = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var (tokens, depth) = (new List<string>(all[0].Split('|')), 0);
        foreach (var token in all.AsSpan(1))
        {
            if (depth == 0 && token[0] != '[') tokens.Add(token);
            foreach (var character in token) depth += character == '[' ? 1 : character == ']' ? -1 : 0;
        }

        return tokens;
    }
}
