using System.Runtime.InteropServices;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Chooses keys to evict (rule R23) from samples, as Redis does, because an exact order would add a cost to every access. Only the leader's
/// server chooses, and it proposes the removals through the log.
/// </summary>
internal sealed class KeyEvictor(long seed)
{
    /// <summary>The average number of keys sampled for each key to evict.</summary>
    private const int SamplesPerKey = 8;

    /// <summary>At most one of this many sampled keys is evicted, plus one, however small the keys are.</summary>
    private const int SamplesPerKeyMin = 4;

    private const int SampleMin = 32;

    /// <summary>The largest sample, which takes a few milliseconds.</summary>
    private const int SampleMax = 16 * 1024;

    private readonly List<(Item Item, int Database)> _sample = [];
    private readonly List<Item> _found = [];
    private DeterministicRandom _random = new(seed);

    /// <summary>Appends keys that together occupy <paramref name="bytes"/>, or fewer if one sample is not enough.</summary>
    public void Choose(KeyValueState state, EvictionPolicy policy, long bytes, List<(Item Item, int Database)> into)
    {
        var candidates = CandidatesIn(state, policy);
        if (candidates == 0) return;
        var average = state.MemoryBytes / state.Count;
        var count = Math.Clamp(SamplesPerKey * bytes / average, SampleMin, SampleMax);

        // The keys of all databases compete. Each has a share of the sample that is rounded at random, so that a small one is not spared.
        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            var share = ((count * CandidatesIn(state, policy, database)) + _random.NextBelow(candidates)) / candidates;
            if (share > 0) Sample(state, policy, database, (int)share);
        }

        // Other threads update usage concurrently, so the scores are copied before sorting.
        var clock = state.UsageClock;
        var scores = new ulong[_sample.Count];
        for (var i = 0; i < scores.Length; i++) scores[i] = ScoreOf(_sample[i].Item, policy, clock);
        var sample = CollectionsMarshal.AsSpan(_sample);
        scores.AsSpan().Sort(sample);
        for (var i = 0; i <= sample.Length / SamplesPerKeyMin && i < sample.Length && bytes > 0; i++)
        {
            into.Add(sample[i]);
            bytes -= sample[i].Item.Memory.At(state.Rules);
        }

        _sample.Clear();
    }

    /// <summary>Returns the number of keys that the policy may evict.</summary>
    public static long CandidatesIn(KeyValueState state, EvictionPolicy policy)
    {
        var all = 0L;
        for (var database = 0; database < Limits.DatabasesMax; database++) all += CandidatesIn(state, policy, database);
        return all;
    }

    /// <summary>
    /// Returns the part of the data that the policy cannot evict. A database's table counts only if it has no candidate, because it shrinks
    /// with the keys.
    /// </summary>
    public static long UnevictableBytes(KeyValueState state, EvictionPolicy policy)
    {
        var bytes = 0L;
        for (var database = 0; database <= Databases.ScriptDatabase; database++)
        {
            if (state.TableOf(database) is not { Count: > 0 } table || state.ExpiriesOf(database) is not { } expiries) continue;
            bytes += database == Databases.ScriptDatabase || CandidatesIn(state, policy, database) == 0
                ? table.Memory.At(state.Rules)
                : (expiries.LockMemory + (policy.IsVolatile() ? table.ItemMemory - expiries.Memory : default)).At(state.Rules);
        }

        return bytes;
    }

    private static long CandidatesIn(KeyValueState state, EvictionPolicy policy, int database)
    {
        var (keys, expiring) = state.CountOf(database);
        return (policy.IsVolatile() ? expiring : keys) - (state.ExpiriesOf(database)?.LockCount ?? 0);
    }

    /// <summary>A lock is never evicted (rule R32). A hash in which only fields expire is not volatile.</summary>
    private static bool IsCandidate(Item item, EvictionPolicy policy) =>
        !item.IsLock && (!policy.IsVolatile() || item.ExpireAt != Item.NoExpiry);

    /// <summary>Adds about <paramref name="count"/> keys of a database to the sample.</summary>
    private void Sample(KeyValueState state, EvictionPolicy policy, int database, int count)
    {
        if (policy == EvictionPolicy.VolatileTtl)
        {
            state.ExpiriesOf(database)!.Collect(Item.NoExpiry - 1, count, _found);
            _found.RemoveAll(static item => !IsCandidate(item, EvictionPolicy.VolatileTtl)); // Locks tend to expire first.
        }

        if (policy.IsVolatile())
        {
            if (_found.Count <= count / 2) state.ExpiriesOf(database)!.Sample(count, ref _random, _found);
        }
        else
        {
            // Keys are ordered by hash, so neighbours are as good as a random choice.
            count = (int)Math.Min(count, state.CountOf(database).Keys);
            var table = state.TableOf(database)!;
            if (table.Scan(_random.NextBelow(KeyValueState.ScanCursors), count, state.ExpiryTime, _found) == 0 && _found.Count < count)
                table.Scan(0, count - _found.Count, state.ExpiryTime, _found);
        }

        foreach (var item in _found)
            if (IsCandidate(item, policy)) _sample.Add((item, database));
        _found.Clear();
    }

    /// <summary>Returns an item's score; the lowest is evicted first. Items with equal recency are ordered by their last write.</summary>
    private ulong ScoreOf(Item item, EvictionPolicy policy, uint clock)
    {
        var usage = item.Usage;
        var recency = ((ulong)usage.RecencyAt(clock) << 32) | (uint)item.Version.Value;
        return policy switch
        {
            EvictionPolicy.AllKeysLru or EvictionPolicy.VolatileLru => recency,
            EvictionPolicy.AllKeysLfu or EvictionPolicy.VolatileLfu => ((ulong)usage.LevelAt(clock) << 59) | recency,
            EvictionPolicy.VolatileTtl => (ulong)item.ExpireAt,
            _ => (ulong)_random.NextBelow(long.MaxValue),
        };
    }
}
