using System.Collections.Immutable;
using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Backups;
using AkkaKv.Gateway.Cluster;
using AkkaKv.Gateway.Members;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Scripting;
using AkkaKv.Gateway.Search;
using AkkaKv.Gateway.Shards;
using AkkaKv.Gateway.Statistics;
using AkkaKv.Gateway.Tracking;
using AkkaKv.Gateway.Transactions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>
/// All commands that clients can send: the data commands and the gateway's own. Dispatch, arity errors, COMMAND and the console's hints all
/// use this table.
/// </summary>
internal static class CommandTable
{
    private static readonly ImmutableArray<CommandSpec> Known = Subcommands.Group(
    [
        .. OperationTable.All.Where(
            operation => !operation.Is(CommandFlags.Internal | CommandFlags.Composed) || SearchCommands.IsShardRequest(operation)),
        .. ConnectionCommands.Commands, .. AccessCommands.Commands, .. ClientCommands.Commands, .. TrackingCommands.Commands,
        .. ServerCommands.Commands, .. ConfigCommands.Commands, .. MemoryCommands.Commands, .. MonitoringCommands.Commands,
        .. PubSubCommands.Commands, .. ClusterCommands.Commands,
        .. TransactionCommands.Commands, .. WaitCommands.Commands, .. BackupCommands.Commands, .. SyncCommands.Commands,
        .. ScriptCommands.Commands,
        .. MemberCommands.Commands, .. ShardStateCommand.Commands, .. CursorCommands.Commands, .. SearchConfig.Commands,
    ]);

    private static readonly CommandIndex ByName = new(Known);

    /// <summary>The supported commands, as COMMAND lists them. The remaining table entries only return an explanatory error.</summary>
    public static readonly ImmutableArray<CommandSpec> All = [.. Known.Where(command => !command.Flags.HasFlag(CommandFlags.Unlisted))];

    /// <summary>The supported commands and their subcommands.</summary>
    public static IEnumerable<CommandSpec> AllWithSubcommands =>
        All.SelectMany(static entry => (entry as LocalCommand)?.Subcommands.Prepend(entry) ?? [entry]);

    /// <summary>The placeholder for any name that is not in the table, so that dispatch needs no null check.</summary>
    public static readonly CommandSpec Unknown =
        new LocalCommand("", "unknown [argument ...]", "", CommandFlags.NoAuth, static (_, _) => { });

    public static readonly CommandSpec Put = Find("put"u8)!;

    public static readonly CommandSpec Multi = Find("multi"u8)!;

    public static readonly CommandSpec Exec = Find("exec"u8)!;

    public static readonly CommandSpec Ping = Find("ping"u8)!;

    public static readonly CommandSpec Select = Find("select"u8)!;

    public static readonly CommandSpec Watch = Find("watch"u8)!;

    public static readonly CommandSpec Publish = Find("publish"u8)!;

    public static readonly CommandSpec ShardPublish = Find("spublish"u8)!;

    public static readonly CommandSpec ShardSubscribe = Find("ssubscribe"u8)!;

    public static readonly CommandSpec Monitor = Find("monitor"u8)!;

    public static readonly CommandSpec Tracking = AllWithSubcommands.Single(static entry => entry.Name == "client|tracking");

    public static readonly CommandSpec BeginBackup = AllWithSubcommands.Single(static entry => entry.Name == "backup|begin");

    /// <summary>Returns true if an ACL rule names an existing command or subcommand.</summary>
    public static bool IsKnown(CommandRule rule) => Find(Encoding.UTF8.GetBytes(rule.Command)) is { } command
        && (rule.Command == rule.Name || command is not LocalCommand { Subcommands.IsEmpty: false } parent
            || parent.Subcommands.Any(entry => entry.Name == rule.Name));

    /// <summary>Returns the command or subcommand of a request; null if the command is unknown.</summary>
    public static CommandSpec? Find(RequestArguments arguments) => Subcommands.Resolve(Find(arguments[0]), arguments);

    /// <summary>Looks up a name case-insensitively, without allocating. Returns null if the command is unknown.</summary>
    public static CommandSpec? Find(ReadOnlySpan<byte> name) => ByName.Find(name);
}
