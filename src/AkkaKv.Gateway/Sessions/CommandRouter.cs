using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.RedisTypes.Streams;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>Decides how and where a command is executed. Pure, and therefore callable from any thread.</summary>
internal static class CommandRouter
{
    public const string CrossSlotError = "CROSSSLOT Keys in request don't hash to the same slot";

    /// <summary>
    /// Finds the shard of a request in cluster mode, and returns the error that rejects or redirects it; null if it is routed here. The
    /// state may be outdated, so ownership is checked again when the command is executed (rule S1).
    /// </summary>
    /// <param name="shard">Null if the store is not part of a deployment.</param>
    /// <param name="allowsCrossSlot">True if the keys only have to be in this shard.</param>
    /// <param name="slot">The slot of the request's keys or shard channels; null if it has none.</param>
    public static string? Locate(CommandSpec command, RequestArguments arguments, ShardState? shard, bool allowsCrossSlot, out int? slot)
    {
        slot = null;
        int? foreign = null;
        foreach (var next in new RequestSlots(RoutedArgumentsOf(command), arguments))
        {
            slot ??= next;
            if (slot != next && !allowsCrossSlot)
                return CrossSlotError;
            foreign ??= shard?.Redirects(next) == true ? next : null;
        }

        return foreign is null ? command.CheckInClusterMode(arguments) : shard!.MovedError(foreign.Value);
    }

    /// <summary>Returns the arguments whose slots determine the shard of a command: its keys or its shard channels.</summary>
    public static KeySpec RoutedArgumentsOf(CommandSpec command) =>
        command == CommandTable.ShardPublish ? KeySpec.One : command == CommandTable.ShardSubscribe ? KeySpec.All : command.Keys;

    /// <summary>Returns the route of a request that has passed <see cref="CommandValidator"/>.</summary>
    public static Route Choose(CommandSpec command, RequestArguments arguments, RoutingFlags client)
    {
        var isSlow = arguments.Count > ReadSet.InlineKeysMax || command.Is(CommandFlags.Slow)
            || client.HasAny(RoutingFlags.Slow | RoutingFlags.Escalated);
        var tier = isSlow ? ExecutionTier.ThreadPool : ExecutionTier.Inline;

        // Applications load scripts on the fly, so SCRIPT LOAD also works in the client's shard alone. A full shard only caches the
        // script, whereas shard 0 would store it and send it here.
        if (client.HasAny(RoutingFlags.ChangesDeployment)
            && !(command is ScriptLoad && client.HasAny(RoutingFlags.InTransaction | RoutingFlags.Forwarded | RoutingFlags.FullShard)))
        {
            return new(RouteKind.Forwarded);
        }

        if (client.HasAny(RoutingFlags.InTransaction))
        {
            // The live state is unlikely to stay unchanged for as long as a large transaction takes.
            var isRead = client.HasAny(RoutingFlags.TransactionOnlyReads) && !client.HasAny(RoutingFlags.Large);
            if (command == CommandTable.Exec)
                return new(RouteKind.Exec, isRead ? tier : ExecutionTier.Log);
            if (!command.Is(CommandFlags.Immediate))
                return command.Is(CommandFlags.NoMulti) ? new(RouteKind.NotQueueable) : new(RouteKind.Queued, tier);
        }

        if (command is Operation operation)
            return ForOperation(operation, arguments, client, tier);
        if (command == CommandTable.Multi)
            return new(RouteKind.Multi);
        if (command == CommandTable.Watch)
            return new(RouteKind.Watch, tier);
        return ((LocalCommand)command).IsDone is null ? new(RouteKind.Local, tier) : new(RouteKind.LocalAfterWait);
    }

    private static Route ForOperation(Operation operation, RequestArguments arguments, RoutingFlags client, ExecutionTier tier)
    {
        if (operation is IBlockingCommand blocking && !client.HasAny(RoutingFlags.Attempt)
            && (client.HasAny(RoutingFlags.Blocked)
                || (operation.CheckAt(Features.Current, arguments) is null && blocking.TimeoutIn(arguments) is not null)))
        {
            return new(RouteKind.Blocking);
        }

        if (!operation.IsReadOnly(arguments))
        {
            // A script reads the live state, which cannot be pinned for the thread pool, so it escalates straight to the log.
            return operation is not ScriptOperation { IsTriedOutside: true } ? new(RouteKind.Write, ExecutionTier.Log)
                : new(RouteKind.StoreRead, client.HasAny(RoutingFlags.RestrictedUser | RoutingFlags.Escalated) ? ExecutionTier.Log : tier);
        }

        // A fast read joins the pending writes. Otherwise a mixed pipeline would wait for the disk before every read.
        var isSingleKey = IsSingleKey(operation, arguments);
        if (client.HasAny(RoutingFlags.HasPendingWrites) && !client.HasAny(RoutingFlags.ObservesReads) && isSingleKey
            && operation.Is(CommandFlags.Fast))
        {
            return new(RouteKind.KeyRead, ExecutionTier.Log);
        }

        return ChangeLog.IsReadBy(operation, arguments)
            ? new(RouteKind.ChangeLogRead, ExecutionTier.ThreadPool)
            : new(isSingleKey ? RouteKind.KeyRead : RouteKind.StoreRead, tier);
    }

    private static bool IsSingleKey(Operation operation, RequestArguments arguments)
    {
        var first = operation.Keys.FirstIn(arguments);
        return first > 0 && first == operation.Keys.LastIn(arguments) && !operation.Keys.IsIncomplete;
    }

    private static bool HasAny(this RoutingFlags flags, RoutingFlags any) => (flags & any) != 0;
}
