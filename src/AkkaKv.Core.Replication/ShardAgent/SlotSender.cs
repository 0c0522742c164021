namespace AkkaKv.Core.Sharding;

/// <summary>Moves the slots that the plan assigns to other shards, one batch at a time, and settles the moves that it finds.</summary>
internal sealed class SlotSender(AgentContext context, MoveLimits limits, HeapTable heap) : IDisposable
{
    /// <summary>After this many failures in a row the index is dropped, because it grows with every key that is written.</summary>
    private const int IndexFailuresMax = 3;

    /// <summary>The wait after a slot has failed a move again. An attempt may copy a hot key several times.</summary>
    private static readonly TimeSpan StuckSlotDelay = TimeSpan.FromSeconds(10);

    /// <summary>The slots that have failed a move. They are tried last and alone, so that they hold up no others.</summary>
    private SlotSet _stuck = SlotSet.Empty;

    /// <summary>The last state in which there was nothing to move.</summary>
    private ShardState? _settled;

    /// <summary>Counts the moves that have failed, and thereby rotates through the targets.</summary>
    private int _rotation;

    /// <summary>The most keys of one move. It is halved while a target lacks memory, because that may have room for fewer.</summary>
    private long _keysMax = limits.Keys;

    private SlotKeyIndex? _index;

    public IEnumerable<Suspension> Run()
    {
        var failures = 0;
        while (true)
        {
            var isUnsettled = context.Shard.Outgoing is not null;
            var batch = isUnsettled ? null : NextBatch(context.Shard);
            var attempt = batch is null ? null : new MoveAttempt(context, limits, batch.Target, batch.Slots, _index!);
            foreach (var wait in attempt?.Run() ?? [])
            {
                if (!batch!.IsPlannedIn(context.Shard)) break;
                heap.CollectGarbage(); // Sent values become garbage while the shard may apply no entry.
                yield return wait;
            }

            // The index grows with the keys that are written, so it must not outlast a wait for the target.
            foreach (var wait in new MoveOutcomes(context).Settle(attempt?.Problem ?? "", onDelay: Dispose)) yield return wait;
            if (attempt is null || failures >= IndexFailuresMax || context.Inputs.State.Tracker != _index?.Tracker) Dispose();
            if (attempt is not { HasFailed: true })
            {
                failures = 0;
                yield return attempt is null && !isUnsettled ? Suspension.Idle : context.Sleep(batch?.Pause ?? TimeSpan.Zero);
                continue;
            }

            _rotation++;
            if (attempt.IsTargetFull) _keysMax = Math.Max(1, Math.Min(_keysMax, context.Inputs.State.CountIn(batch!.Slots)) / 2);
            var wasStuck = attempt.StuckSlot is { } known && _stuck.Contains(known);
            if (attempt.StuckSlot is { } slot) _stuck = _stuck.Union(SlotSet.Of([slot]));
            yield return wasStuck ? context.Sleep(StuckSlotDelay) : context.BackOff(failures++);
        }
    }

    /// <summary>Drops the index. A later move creates another.</summary>
    public void Dispose()
    {
        _index?.Dispose();
        _index = null;
    }

    private Batch? NextBatch(ShardState shard)
    {
        if (ReferenceEquals(shard, _settled) || shard.IsSuspended) return null;
        var directory = shard.Directory;
        var unavailable = Enumerable.Range(0, directory.Shards.Length)
            .Where(target => directory.Shards[target].IsRemoved || shard.Deferred.ContainsKey(target));
        var leaving = unavailable.Aggregate(shard.Leaving, (slots, target) => slots.Except(directory.Plan.Goal.SlotsOf(target)));
        var isStuck = leaving.Except(_stuck).IsEmpty;
        var candidates = isStuck ? leaving : leaving.Except(_stuck);
        var targets = candidates.Select(slot => directory.Plan.Goal[slot].Shard).Distinct().ToList();
        if (targets.Count == 0)
        {
            (_settled, _keysMax) = (shard, limits.Keys);
            return null;
        }

        var target = targets[_rotation % targets.Count];
        var slots = candidates.Intersect(directory.Plan.Goal.SlotsOf(target));
        if (isStuck) slots = SlotSet.Of([slots.ElementAt(_rotation % slots.Count)]);
        var state = context.Inputs.State;
        var keysByBytes = limits.Bytes / Math.Max(1, state.DataBytes / Math.Max(1, state.Count));
        if (_index?.Unclaimed.Contains(slots.First()) != true)
        {
            Dispose();
            var keysMin = Math.Clamp(keysByBytes, limits.Keys, limits.Keys * limits.IndexedMovesMin);
            var keys = Math.Min(Math.Max(keysMin, state.Count / limits.IndexDivisor), SlotKeyIndex.KeysMaxIn(heap, state));
            _index = new SlotKeyIndex(First(slots, keys), heap);
        }

        var load = new IndexingLoad(state, limits);
        slots = First(slots.Intersect(_index.Unclaimed), Math.Min(Math.Min(_keysMax, keysByBytes), load.KeysMax ?? long.MaxValue));
        return new Batch(target, slots, load.PauseAfter(state.CountIn(slots)));
    }

    /// <summary>Returns the first slots that together have at most this many keys, but at least one slot.</summary>
    private SlotSet First(SlotSet slots, long keys) =>
        SlotSet.Of(slots.TakeWhile((slot, position) => (keys -= context.Inputs.State.CountIn(slot)) >= 0 || position == 0));

    /// <summary>The slots of one move.</summary>
    /// <param name="Pause">The time that the target gets to index the keys before the next move.</param>
    private sealed record Batch(int Target, SlotSet Slots, TimeSpan Pause)
    {
        private MovePlan? _confirmedBy;

        /// <summary>Returns false if a newer plan wants some of the slots elsewhere.</summary>
        public bool IsPlannedIn(ShardState shard)
        {
            var plan = shard.Directory.Plan;
            if (plan.Version != _confirmedBy?.Version && Slots.Except(plan.Goal.SlotsOf(Target)).IsEmpty) _confirmedBy = plan;
            return plan.Version == _confirmedBy?.Version;
        }
    }
}
