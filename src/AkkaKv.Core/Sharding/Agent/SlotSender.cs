using AkkaKv.Core.Operations.Sharding;
using static AkkaKv.Core.Operations.Sharding.ShardOperation;

namespace AkkaKv.Core.Sharding;

/// <summary>Moves the slots that the plan assigns to other shards, one batch at a time, and settles the moves that it finds.</summary>
internal sealed class SlotSender(AgentContext context, MoveLimits limits) : IDisposable
{
    /// <summary>After this many failures in a row the index is dropped, because it grows with every key that is written.</summary>
    private const int IndexFailuresMax = 3;

    /// <summary>The wait after a hot key has failed a move. Each attempt copies the key several times.</summary>
    private static readonly TimeSpan HotSlotDelay = TimeSpan.FromSeconds(10);

    /// <summary>The slots that have failed a move. They are tried last and alone, so that they hold up no others.</summary>
    private SlotSet _hot = SlotSet.Empty;

    /// <summary>The last state in which there was nothing to move.</summary>
    private ShardState? _settled;

    /// <summary>Counts the moves that have failed, and thereby rotates through the targets.</summary>
    private int _rotation;

    private SlotKeyIndex? _index;

    public IEnumerable<Suspension> Run()
    {
        for (var failures = 0; ;)
        {
            var isUnsettled = context.Shard.Outgoing is not null;
            var attempt = isUnsettled ? null : NextMove(context.Shard);
            foreach (var wait in attempt?.Run() ?? []) yield return wait;
            foreach (var wait in Settle(attempt?.Problem ?? "")) yield return wait;
            if (attempt is null || failures >= IndexFailuresMax) Dispose();
            if (attempt?.Problem is null)
            {
                failures = 0;
                yield return attempt is null && !isUnsettled ? Suspension.Idle : context.Sleep(TimeSpan.Zero);
                continue;
            }

            _rotation++;
            var wasHot = attempt.HotSlot is { } known && _hot.Contains(known);
            if (attempt.HotSlot is { } slot) _hot = _hot.Union(SlotSet.Of([slot]));
            yield return wasHot ? context.Sleep(HotSlotDelay) : context.BackOff(failures++);
        }
    }

    /// <summary>Drops the index. A later move creates another.</summary>
    public void Dispose()
    {
        _index?.Dispose();
        _index = null;
    }

    private MoveAttempt? NextMove(ShardState shard)
    {
        if (ReferenceEquals(shard, _settled)) return null;
        var (directory, leaving) = (shard.Directory, shard.Leaving);
        var isHot = leaving.Except(_hot).IsEmpty;
        var candidates = isHot ? leaving : leaving.Except(_hot);
        var targets = candidates.Select(slot => directory.Plan.Goal[slot].Shard).Distinct()
            .Where(target => !directory.Shards[target].IsRemoved).ToList();
        if (targets.Count == 0)
        {
            _settled = shard;
            return null;
        }

        var target = targets[_rotation % targets.Count];
        var slots = candidates.Intersect(directory.Plan.Goal.SlotsOf(target));
        if (isHot) slots = SlotSet.Of([slots.ElementAt(_rotation % slots.Count)]);
        if (_index?.Unclaimed.Contains(slots.First()) != true)
        {
            Dispose();
            _index = new SlotKeyIndex(First(slots, Math.Max(limits.Keys, context.Inputs.State.Count / limits.IndexDivisor)));
        }

        return new MoveAttempt(context, limits, target, First(slots.Intersect(_index.Unclaimed), limits.Keys), _index);
    }

    /// <summary>Returns the first slots that together have at most this many keys, but at least one slot.</summary>
    private SlotSet First(SlotSet slots, long keys) =>
        SlotSet.Of(slots.TakeWhile((slot, position) => (keys -= context.Inputs.State.CountIn(slot)) >= 0 || position == 0));

    /// <summary>
    /// Ends the outgoing move, if there is one. An undecided move is aborted, because its copy was lost with the attempt that made it. The
    /// decision is then delivered to the target, however long that takes.
    /// </summary>
    private IEnumerable<Suspension> Settle(string problem)
    {
        for (var failures = 0; context.Shard is { Outgoing: { } move } shard;)
        {
            ShardCall? call = null;
            var isDecided = move.Phase is MovePhase.Released or MovePhase.Aborted;
            if (isDecided && !shard.Directory.Shards[move.Target].IsRemoved)
            {
                var decision = move.Phase == MovePhase.Released
                    ? Request<ShardOwn>(shard.Id, move.Number, move.Generation, move.ReleasedAt)
                    : Request<ShardCancel>(shard.Id, move.Number);
                yield return context.Call(move.Target, decision, out call);
            }

            if (call?.HasSucceeded != false)
            {
                var request = isDecided ? Request<ShardFinish>(move.Number) : Request<ShardAbort>(move.Number, problem);
                yield return context.Call(shard.Id, request, out call);
            }

            // Clients wait for a released move, so the pause between its retries stays short.
            if (!call.HasSucceeded) yield return context.BackOff(move.Phase == MovePhase.Aborted ? failures++ : Math.Min(failures++, 2));
        }
    }
}
