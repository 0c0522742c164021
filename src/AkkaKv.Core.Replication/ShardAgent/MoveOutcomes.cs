using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Resp;
using static AkkaKv.Core.Operations.Sharding.ShardOperation;

namespace AkkaKv.Core.Sharding;

/// <summary>Tells the targets of moves whether those were released or aborted (rule S4), however long that takes.</summary>
internal sealed class MoveOutcomes(AgentContext context)
{
    /// <summary>
    /// Ends the outgoing move, if there is one. An undecided move is aborted, because its copy was lost with the attempt that made it. A
    /// target that does not confirm the outcome is left to <see cref="DeliverTo"/>, so that it holds up no move to another shard.
    /// </summary>
    /// <param name="problem">The reason for an abort.</param>
    /// <param name="onDelay">Called when a call has failed.</param>
    public IEnumerable<Suspension> Settle(string problem, Action onDelay)
    {
        for (var failures = 0; context.Shard is { Outgoing: { } move } shard;)
        {
            var next = move.IsDecided ? Request<ShardFinish>(move.Number) : Request<ShardAbort>(move.Number, problem);
            if (move.IsDecided && DeliveryOf(move) is { } delivery)
            {
                yield return context.Await(delivery);
                if (!delivery.HasSucceeded)
                {
                    onDelay();
                    next = context.Inputs.State.Features.HasShardRepair ? Request<ShardDefer>(move.Number) : null;
                }
            }

            if (next is not null)
            {
                yield return context.Call(shard.Id, next, out var call);
                if (call.HasSucceeded) continue;
                onDelay();
            }

            yield return PauseFor(move, failures++);
        }
    }

    /// <summary>Delivers the outcomes of the deferred moves to one shard.</summary>
    public IEnumerable<Suspension> DeliverTo(int target)
    {
        var failures = 0;
        while (true)
        {
            if (!context.Shard.Deferred.TryGetValue(target, out var move))
            {
                failures = 0;
                yield return Suspension.Idle;
                continue;
            }

            var call = DeliveryOf(move);
            if (call is not null) yield return context.Await(call);
            if (call is null or { HasSucceeded: true })
                yield return context.Call(context.Shard.Id, Request<ShardFinish>(move.Number), out call);
            if (!call.HasSucceeded) yield return PauseFor(move, failures++);
        }
    }

    /// <summary>Returns the call that tells the target of a decided move; null if that shard has left, and may be gone.</summary>
    private ShardCall? DeliveryOf(OutgoingMove move) =>
        context.Shard.Directory.Shards[move.Target].IsRemoved ? null : new ShardCall(move.Target, OutcomeOf(move));

    private OwnedRequest OutcomeOf(OutgoingMove move) => move.Phase == MovePhase.Released
        ? Request<ShardOwn>(context.Shard.Id, move.Number, move.Generation, move.ReleasedAt)
        : Request<ShardCancel>(context.Shard.Id, move.Number);

    /// <summary>Clients wait for a released move, so the pause between its retries stays short.</summary>
    private Suspension PauseFor(OutgoingMove move, int failures) =>
        context.BackOff(move.Phase == MovePhase.Aborted ? failures : Math.Min(failures, 2));
}
