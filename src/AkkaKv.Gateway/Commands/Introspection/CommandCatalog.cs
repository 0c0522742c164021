using System.Collections.Frozen;
using System.Collections.Immutable;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Cluster;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands.Introspection;

/// <summary>
/// The commands and subcommands that COMMAND describes: those of the <see cref="CommandTable"/>, and the subcommands that their parent
/// dispatches itself.
/// </summary>
internal static class CommandCatalog
{
    /// <summary>The subcommands without an entry in the command table, apart from HELP.</summary>
    private static readonly (string Line, string Summary)[] DispatchedByParent =
    [
        ("COMMAND|COUNT", "Counts the commands."),
        ("COMMAND|DOCS [command-name ...]", "Returns the summaries and arguments of commands."),
        ("COMMAND|GETKEYS command [arg ...]", "Returns the keys of a request."),
        ("COMMAND|GETKEYSANDFLAGS command [arg ...]", "Returns the keys of a request, and how it accesses each."),
        ("COMMAND|INFO [command-name ...]", "Returns the arity, flags and key positions of commands."),
        ("COMMAND|LIST [FILTERBY MODULE|ACLCAT|PATTERN filter]", "Returns the names of commands and subcommands."),
        ("OBJECT|ENCODING key", "Returns the encoding that Redis would use for a value."),
        ("OBJECT|FREQ key", "Returns the logarithmic access count of a key."),
        ("OBJECT|IDLETIME key", "Returns the seconds since the last access to a key."),
        ("OBJECT|REFCOUNT key", "Returns 1: values are not shared."),
        ("PUBSUB|CHANNELS [pattern]", "Returns the channels that have subscribers on this server."),
        ("PUBSUB|NUMPAT", "Counts the patterns that have subscribers on this server."),
        ("PUBSUB|NUMSUB [channel ...]", "Counts the subscribers of channels on this server."),
        ("PUBSUB|SHARDCHANNELS [pattern]", "Returns the shard channels that have subscribers on this server."),
        ("PUBSUB|SHARDNUMSUB [shardchannel ...]", "Counts the subscribers of shard channels on this server."),
    ];

    private static readonly FrozenDictionary<CommandSpec, ImmutableArray<CommandSpec>> ByParent =
        CommandTable.All.ToFrozenDictionary(static command => command, CollectSubcommands);

    /// <summary>All commands, each followed by its subcommands.</summary>
    public static readonly ImmutableArray<CommandSpec> All =
        [.. CommandTable.All.SelectMany(static command => ByParent[command].Prepend(command))];

    private static readonly FrozenDictionary<string, CommandSpec> ByName =
        All.ToFrozenDictionary(static command => command.Name, StringComparer.OrdinalIgnoreCase);

    public static ImmutableArray<CommandSpec> SubcommandsOf(CommandSpec command) => ByParent.GetValueOrDefault(command, []);

    /// <summary>Looks up a command, or a subcommand written as <c>parent|name</c>. Returns null if there is none.</summary>
    public static CommandSpec? Find(ReadOnlySpan<byte> name) => ByName.GetValueOrDefault(BoundedText.Name(name));

    private static ImmutableArray<CommandSpec> CollectSubcommands(CommandSpec parent)
    {
        List<CommandSpec> subcommands =
        [
            .. parent == ClusterCommands.Parent ? ClusterCommands.InClusterMode : (parent as LocalCommand)?.Subcommands ?? [],
            .. DispatchedByParent.Where(entry => entry.Line.StartsWith(parent.Name + "|", StringComparison.OrdinalIgnoreCase))
                .Select(entry => new Description(parent, entry.Line, entry.Summary, parent.Keys)),
        ];
        if (subcommands.Count > 0) subcommands.Add(new Description(parent, parent.Name + "|HELP", "Lists the subcommands.", KeySpec.None));
        return [.. subcommands];
    }

    /// <summary>A subcommand that its parent executes. It has the parent's flags and ACL categories.</summary>
    private sealed class Description : CommandSpec
    {
        public Description(CommandSpec parent, string line, string summary, KeySpec keys)
            : base(parent.Group, line, summary, parent.Flags, keys) => Categories = parent.Categories;
    }
}
