using AkkaKv.Core.Access;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>Where a command names channels.</summary>
public enum ChannelUse : byte
{
    None,

    /// <summary>Its first argument is one.</summary>
    First,

    /// <summary>All arguments are.</summary>
    All,

    /// <summary>All arguments are patterns for names.</summary>
    Patterns,
}

/// <summary>
/// What everybody may know of a command: dispatch, errors about its arguments, COMMAND, the console and the documentation all read it
/// here.
/// </summary>
public abstract class Declaration
{
    /// <param name="group">Redis's group of commands: string, generic, connection, server, pubsub, transactions.</param>
    /// <param name="line">
    /// Name and arguments as help shows them, what may be left out in brackets: the arity follows from it. A subcommand has its command in
    /// front, with a bar between: <c>XGROUP|DESTROY key group</c>.
    /// </param>
    /// <param name="summary">One sentence.</param>
    /// <param name="flags">What it does and when it may be sent.</param>
    /// <param name="keys">Where it names keys.</param>
    protected Declaration(string group, string line, string summary, CommandFlags flags, KeyPlaces keys)
    {
        var end = line.IndexOf(' ', StringComparison.Ordinal);
        Name = (end < 0 ? line : line[..end]).ToLowerInvariant();
        Syntax = end < 0 ? "" : line[(end + 1)..];
        Arity = RequiredWordsOf(line).Count * (line.Contains('[', StringComparison.Ordinal) ? -1 : 1);
        Group = group;
        Summary = summary;
        Flags = flags;
        Keys = keys;
        Categories = CategoriesOf(group, flags, keys);
    }

    /// <summary>The version of Redis whose commands there are, as clients and scripts ask for it.</summary>
    public static Version RedisVersion { get; } = new(8, 4, 0);

    /// <summary>In lower case; that of a subcommand with its command: <c>xgroup|destroy</c>.</summary>
    public string Name { get; }

    /// <summary>The command whose subcommand this is; null for other commands.</summary>
    public string? Parent => Name.IndexOf('|', StringComparison.Ordinal) is > 0 and var bar ? Name[..bar] : null;

    /// <summary>The arguments as help shows them.</summary>
    public string Syntax { get; }

    /// <summary>Arguments with the name, as in Redis: exactly this many, or at least as many as it is negative.</summary>
    public int Arity { get; }

    public string Group { get; }

    public string Summary { get; }

    public CommandFlags Flags { get; }

    public KeyPlaces Keys { get; }

    /// <summary>By which users are allowed many commands at once.</summary>
    public Categories Categories { get; protected init; }

    /// <summary>Where it names channels.</summary>
    public ChannelUse Channels { get; protected init; }

    public bool Is(CommandFlags flag) => (Flags & flag) != 0;

    /// <summary>True for a possible number of arguments, the name included.</summary>
    public bool Accepts(int arguments) => Arity >= 0 ? arguments == Arity : arguments >= -Arity;

    /// <summary>What the command does with its keys by its flags, see <see cref="CommandFlags.Blind"/>.</summary>
    public KeyRights Rights =>
        (Is(CommandFlags.Write) ? KeyRights.Write : KeyRights.None) | (Is(CommandFlags.Blind) ? KeyRights.None : KeyRights.Read);

    /// <summary>The same for a request, where its options decide.</summary>
    public virtual KeyRights RightsIn(RequestArguments arguments) => Rights;

    /// <summary>What a user must be allowed to do with one of the keys that stand together.</summary>
    /// <param name="all">See <see cref="RightsIn"/>.</param>
    public KeyRights RightsFor(bool isFirst, bool isLast, KeyRights all) => Keys.Roles switch
    {
        KeyRoles.IntoFirst => isFirst ? all : KeyRights.Read,
        KeyRoles.IntoLast => isLast ? KeyRights.Write : KeyRights.Read,
        KeyRoles.MovesToLast => isLast ? KeyRights.Write : KeyRights.Both,
        _ => Keys.Target > 0 || Keys.StoreFrom > 0 ? KeyRights.Read : all,
    };

    /// <summary>The option by which a request reads keys that it does not name, in words for an error; null when it has none.</summary>
    public virtual string? OptionAboutOthers(RequestArguments arguments) => null;

    /// <summary>Another command whose effect this request has, and for which the user therefore needs permission too.</summary>
    public virtual Declaration? ImpliedCommand(RequestArguments arguments) => null;

    private static Categories CategoriesOf(string group, CommandFlags flags, KeyPlaces keys)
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
            "string" => Categories.String,
            "bitmap" => Categories.Bitmap,
            "hyperloglog" => Categories.HyperLogLog,
            "list" => Categories.List,
            "set" => Categories.Set,
            "hash" => Categories.Hash,
            "sorted-set" => Categories.SortedSet,
            "geo" => Categories.Geo,
            "stream" => Categories.Stream,
            "connection" => Categories.Connection,
            "transactions" => Categories.Transaction,
            "scripting" => Categories.Scripting,
            _ => keys.IsWholeStore ? Categories.Keyspace : Categories.None,
        };
    }

    /// <summary>The words of a line that stand outside brackets; a subcommand is one, too.</summary>
    private protected static List<string> RequiredWordsOf(string line)
    {
        var all = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var (words, depth) = (new List<string>(all[0].Split('|')), 0);
        foreach (var word in all.AsSpan(1))
        {
            if (depth == 0 && word[0] != '[') words.Add(word);
            foreach (var letter in word) depth += letter == '[' ? 1 : letter == ']' ? -1 : 0;
        }

        return words;
    }
}
