using System.Collections.Immutable;
using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sentinel;

/// <summary>
/// All commands of the Sentinel port. Most clients send no password to a sentinel, so none of these commands needs one, and none may reach
/// the data or another client.
/// </summary>
internal static class SentinelCommandTable
{
    /// <summary>The maximum subscriptions of one client. Redis Sentinel has fewer event types than this.</summary>
    public const int SubscriptionsMax = 64;

    /// <summary>The maximum length of a channel or pattern. With the count, it bounds the memory of an anonymous client.</summary>
    public const int ChannelBytesMax = 64;

    /// <summary>The commands that behave as on the client port.</summary>
    private static readonly string[] SharedNames =
    [
        "auth", "hello", "ping", "echo", "quit", "unsubscribe", "punsubscribe",
        "client|id", "client|getname", "client|setname", "client|setinfo", "client|info",
    ];

    private static readonly ImmutableArray<CommandSpec> All = Subcommands.Group(
    [
        .. SentinelCommands.Commands, .. SharedNames.Select(Shared),
        WithLimits("SUBSCRIBE channel [channel ...]", Shared("subscribe")),
        WithLimits("PSUBSCRIBE pattern [pattern ...]", Shared("psubscribe")),
        HelpOf("SENTINEL"), HelpOf("CLIENT"),
    ]);

    /// <inheritdoc cref="CommandTable.Find(RequestArguments)"/>
    public static CommandSpec? Find(RequestArguments arguments)
    {
        foreach (var command in All)
        {
            if (Ascii.EqualsIgnoreCase(arguments[0], command.Name))
                return Subcommands.Resolve(command, arguments);
        }

        return null;
    }

    private static LocalCommand Shared(string name) => (LocalCommand)CommandTable.AllWithSubcommands.Single(entry => entry.Name == name);

    private static LocalCommand HelpOf(string name) => new("sentinel", $"{name}|HELP", "Lists the subcommands.", CommandFlags.None,
        static (context, arguments) =>
        {
            var parent = (LocalCommand)All.Single(command => command.Name == context.Client.LastCommand!.Parent);
            context.Replies.Lines(Subcommands.HelpFor(parent, parent.Subcommands));
        });

    private static LocalCommand WithLimits(string syntax, LocalCommand subscribe) =>
        new(subscribe.Group, syntax, subscribe.Summary, subscribe.Flags, (context, arguments) =>
        {
            if (CheckLimits(context.Client, arguments) is { } error)
                context.Replies.Error(error);
            else
                subscribe.Run(context, arguments);
        });

    private static string? CheckLimits(ClientState client, RequestArguments arguments)
    {
        if ((client.Subscriptions?.Total ?? 0) + arguments.Count - 1 > SubscriptionsMax)
            return $"ERR a client of the Sentinel port cannot have more than {SubscriptionsMax} subscriptions";
        for (var i = 1; i < arguments.Count; i++)
        {
            if (arguments[i].Length > ChannelBytesMax)
                return Errors.TooLong("channel", ChannelBytesMax);
        }

        return null;
    }
}
