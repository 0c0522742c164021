using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// The pub/sub commands. A message reaches subscribers on all servers; PUBLISH and PUBSUB count only those on this server, as in Redis
/// Cluster.
/// </summary>
internal static class PubSubCommands
{
    private const CommandFlags BaseFlags = CommandFlags.PubSub | CommandFlags.Loading | CommandFlags.Stale;
    private const CommandFlags SubscribeFlags = BaseFlags | CommandFlags.NoScript | CommandFlags.WhileSubscribed;
    private const CommandFlags PublishFlags = BaseFlags | CommandFlags.Fast;

    public static readonly LocalCommand[] Commands =
    [
        new("pubsub", "SUBSCRIBE channel [channel ...]", "Subscribes to channels.", SubscribeFlags,
            static (context, arguments) => Subscribe(context, arguments, ChannelKind.Channel, "subscribe")) { Channels = ChannelUse.All },
        new("pubsub", "PSUBSCRIBE pattern [pattern ...]", "Subscribes to channels that match patterns.", SubscribeFlags,
            static (context, arguments) => Subscribe(context, arguments, ChannelKind.Pattern, "psubscribe"))
        { Channels = ChannelUse.Patterns },
        new("pubsub", "SSUBSCRIBE shardchannel [shardchannel ...]", "Subscribes to shard channels.", SubscribeFlags,
            static (context, arguments) => Subscribe(context, arguments, ChannelKind.Shard, "ssubscribe")) { Channels = ChannelUse.All },
        new("pubsub", "UNSUBSCRIBE [channel ...]", "Unsubscribes from the given channels, or from all.", SubscribeFlags,
            static (context, arguments) => Unsubscribe(context, arguments, ChannelKind.Channel, "unsubscribe"), HasManySubscriptions),
        new("pubsub", "PUNSUBSCRIBE [pattern ...]", "Unsubscribes from the given patterns, or from all.", SubscribeFlags,
            static (context, arguments) => Unsubscribe(context, arguments, ChannelKind.Pattern, "punsubscribe"), HasManySubscriptions),
        new("pubsub", "SUNSUBSCRIBE [shardchannel ...]", "Unsubscribes from the given shard channels, or from all.", SubscribeFlags,
            static (context, arguments) => Unsubscribe(context, arguments, ChannelKind.Shard, "sunsubscribe"), HasManySubscriptions),
        new("pubsub", "PUBLISH channel message", "Sends a message to a channel's subscribers on all servers.", PublishFlags,
            static (context, arguments) => Publish(context, arguments, ChannelKind.Channel),
            IsExpensivePublish) { Channels = ChannelUse.First },
        new("pubsub", "SPUBLISH shardchannel message", "Sends a message to a shard channel's subscribers on all servers.",
            PublishFlags, static (context, arguments) => Publish(context, arguments, ChannelKind.Shard), IsExpensivePublish)
        { Channels = ChannelUse.First },
        new("pubsub", "PUBSUB CHANNELS|NUMPAT|NUMSUB|SHARDCHANNELS|SHARDNUMSUB|HELP [argument ...]",
            "Describes the subscriptions on this server.", BaseFlags, PubSub, IsExpensiveQuery),
    ];

    public static bool IsPublish(CommandSpec command) => command == CommandTable.Publish || command == CommandTable.ShardPublish;

    public static bool ChangesSubscriptions(CommandSpec command) =>
        command.Is(CommandFlags.PubSub) && command.Is(CommandFlags.WhileSubscribed);

    /// <summary>Returns true if a reply confirms a subscription change. CLIENT REPLY suppresses neither these nor messages.</summary>
    public static bool IsConfirmation(CommandSpec command, ReadOnlySpan<byte> reply) =>
        ChangesSubscriptions(command) && reply[0] != (byte)'-';

    /// <summary>Returns true if the client has so many subscriptions that removing them all is slow.</summary>
    public static bool HasManySubscriptions(CommandContext context, RequestArguments arguments) =>
        context.Client.Subscriptions?.Total > ReadSet.InlineKeysMax;

    /// <summary>
    /// Returns true if publishing is slow. A message is copied for the other servers, for the subscribers, and once per matching pattern.
    /// </summary>
    private static bool IsExpensivePublish(CommandContext context, RequestArguments arguments) =>
        arguments[2].Length > ReadSet.InlineBytesMax || context.Gateway.Channels.IsMatchingExpensive(arguments[1].Length);

    private static bool IsExpensiveQuery(CommandContext context, RequestArguments arguments) =>
        (arguments.Is(1, "CHANNELS"u8) && context.Gateway.Channels[ChannelKind.Channel].Names > ReadSet.InlineKeysMax)
        || (arguments.Is(1, "SHARDCHANNELS"u8) && context.Gateway.Channels[ChannelKind.Shard].Names > ReadSet.InlineKeysMax);

    private static void Subscribe(CommandContext context, RequestArguments arguments, ChannelKind kind, string command)
    {
        var bytes = 0L;
        for (var i = 1; i < arguments.Count; i++)
        {
            bytes += Subscriptions.EntryBytes + arguments[i].Length;
            if (TooLong(arguments[i], kind) is not { } error)
                continue;
            context.Replies.Error(error);
            return;
        }

        if (!context.Client.Memory.TryKeep(bytes))
        {
            context.Replies.Error(context.Gateway.ClientMemory.Error);
            return;
        }

        var subscriptions = context.Client.ExpectSubscriptions();
        for (var i = 1; i < arguments.Count; i++)
        {
            subscriptions.Add(kind, arguments[i]);
            Confirm(context, kind, command, arguments[i]);
            if (kind == ChannelKind.Shard)
                context.Gateway.ShardChannels.OnSubscribed(context.Client, arguments[i]);
        }
    }

    private static void Unsubscribe(CommandContext context, RequestArguments arguments, ChannelKind kind, string command)
    {
        var subscriptions = context.Client.Subscriptions;
        if (arguments.Count == 1)
        {
            var names = subscriptions?.Names(kind) ?? [];
            foreach (var name in names)
            {
                subscriptions!.Remove(kind, name);
                Confirm(context, kind, command, name);
            }

            if (names.Length == 0)
                Confirm(context, kind, command, default, hasName: false);
        }

        for (var i = 1; i < arguments.Count; i++)
        {
            subscriptions?.Remove(kind, arguments[i]);
            Confirm(context, kind, command, arguments[i]);
        }
    }

    private static void Publish(CommandContext context, RequestArguments arguments, ChannelKind kind)
    {
        var gateway = context.Gateway;
        if ((TooLong(arguments[1], kind) ?? Broadcast(context, kind, arguments[1], arguments[2])) is { } error)
        {
            context.Replies.Error(error);
            return;
        }

        context.Publisher.OnBroadcast();
        if (kind == ChannelKind.Channel)
            gateway.CrossShardMessages.Forward(arguments[1], arguments[2]);
        context.Replies.Integer(context.CountReceivers(gateway.Channels.Publish(kind, arguments[1], arguments[2])));
    }

    /// <summary>Queues a message for the other servers. Returns an error if they would not get it, otherwise null.</summary>
    private static string? Broadcast(CommandContext context, ChannelKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content)
    {
        var gateway = context.Gateway;
        var wireKind = kind == ChannelKind.Shard ? PublicationKind.ShardMessage : PublicationKind.Message;
        if (content.Length > Limits.ValueBytesMax && gateway.Topology.Servers.Length > 1)
            return $"ERR message is longer than the {Limits.ValueBytesMax} bytes that can be sent to the other servers";
        return gateway.Receipts.TryBroadcast(wireKind, channel, content, context.Now)
            ? null
            : "TRYAGAIN too many messages are queued for the other servers; the message was not published";
    }

    private static void PubSub(CommandContext context, RequestArguments arguments)
    {
        var count = arguments.Count;
        var isShard = arguments.Is(1, "SHARDCHANNELS"u8) || arguments.Is(1, "SHARDNUMSUB"u8);
        var table = context.Gateway.Channels[isShard ? ChannelKind.Shard : ChannelKind.Channel];
        if ((arguments.Is(1, "CHANNELS"u8) || arguments.Is(1, "SHARDCHANNELS"u8)) && count <= 3)
        {
            ListChannels(context, arguments, table);
        }
        else if (arguments.Is(1, "NUMSUB"u8) || arguments.Is(1, "SHARDNUMSUB"u8))
        {
            CountSubscribers(context, arguments, table);
        }
        else if (arguments.Is(1, "NUMPAT"u8) && count == 2)
        {
            context.Replies.Integer(context.Gateway.Channels[ChannelKind.Pattern].Names);
        }
        else if (arguments.Is(1, "HELP"u8) && count == 2)
        {
            context.Replies.Lines("PUBSUB <subcommand> [<arg> ...]. Subcommands are:",
                "CHANNELS [<pattern>], NUMPAT, NUMSUB [<channel> ...], SHARDCHANNELS [<pattern>], SHARDNUMSUB [<shardchannel> ...]");
        }
        else
        {
            context.Replies.Error(
                Errors.UnknownSubcommand(arguments, "pubsub", "CHANNELS", "NUMPAT", "NUMSUB", "SHARDCHANNELS", "SHARDNUMSUB"));
        }
    }

    private static void ListChannels(CommandContext context, RequestArguments arguments, SubscriberTable<ClientState> table)
    {
        var found = new List<byte[]>();
        foreach (var subscribers in table.All)
        {
            if (arguments.Count == 2 || Channels.IsMatch(arguments[2], subscribers.Name))
                found.Add(subscribers.Name);
        }

        context.Replies.Array(found.Count);
        for (var i = 0; i < found.Count && context.TryHoldLocalReply(); i++)
            context.Replies.Bulk(found[i]);
    }

    private static void CountSubscribers(CommandContext context, RequestArguments arguments, SubscriberTable<ClientState> table)
    {
        context.Replies.Array(2 * (arguments.Count - 2));
        for (var i = 2; i < arguments.Count; i++)
        {
            context.Replies.Bulk(arguments[i]);
            context.Replies.Integer(table.Find(arguments[i])?.Count ?? 0);
        }
    }

    private static string? TooLong(ReadOnlySpan<byte> name, ChannelKind kind) => name.Length <= Limits.KeyBytesMax ? null
        : Errors.TooLong(kind == ChannelKind.Pattern ? "pattern" : "channel", Limits.KeyBytesMax);

    /// <summary>Confirms a subscription or unsubscription.</summary>
    /// <param name="hasName">False if there was nothing to unsubscribe from.</param>
    private static void Confirm(CommandContext context, ChannelKind kind, string command, ReadOnlySpan<byte> name, bool hasName = true)
    {
        context.Replies.Push(3);
        context.Replies.Bulk(command);
        if (hasName)
            context.Replies.Bulk(name);
        else
            context.Replies.Null();
        context.Replies.Integer(context.Client.Subscriptions?.ConfirmationCount(kind) ?? 0);
    }
}
