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

    private readonly List<Candidate> _sample = [];
    private readonly List<ulong> _scores = [];
    private readonly List<BlockAddress> _found = [];
    private readonly RecordItem _view = new();
    private DeterministicRandom _random = new(seed);

    /// <summary>Appends the keys to evict so that the data fits again, or some of them.</summary>
    /// <param name="loggedBytes">The bytes of entries that are not applied yet.</param>
    public void Choose(KeyValueState state, in MemoryUse use, long loggedBytes, List<(Item Item, int Database)> into)
    {
        if (use.Max == 0 || use.Policy == EvictionPolicy.NoEviction) return;

        // While an area is open, most of the unapplied log is its chunks.
        var excess = use.Excess + (state.Staging.Area is null ? loggedBytes : 0);
        if (excess <= 0 || TryChooseOversized(state, new MemoryLimit(use.Max, use.Policy), into)) return;

        // A little more than necessary is evicted, so that not every entry has to remove something. While large collections count twice,
        // evicting them frees twice their size; the next round finds what is left.
        Choose(state, use.Policy, (use.Max < use.UnweightedMax ? excess / 2 : excess) + (use.Max / 1024) + 1, into);
    }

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

        CollectionsMarshal.AsSpan(_scores).Sort(CollectionsMarshal.AsSpan(_sample));
        for (var i = 0; i <= _sample.Count / SamplesPerKeyMin && i < _sample.Count && bytes > 0; i++)
        {
            var (address, database) = _sample[i];
            var item = state.TableOf(database)!.Heap.KeyAt(address, _view);
            into.Add((item, database));
            bytes -= BytesOf(state, item, database);
        }

        _sample.Clear();
        _scores.Clear();
        _view.Clear();
    }

    /// <summary>
    /// Returns true if a key alone exceeds the limit, and appends such keys if the policy may evict them. Evicting other keys cannot help
    /// then. A short command can create such a key, and because it is the newest, all others would go before it.
    /// </summary>
    public static bool TryChooseOversized(KeyValueState state, MemoryLimit limit, List<(Item Item, int Database)> into)
    {
        var any = false;
        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            foreach (var item in state.TableOf(database)?.LargeKeys.Above(limit.Max) ?? [])
            {
                any = true;
                if (IsCandidate(item, limit.Policy)) into.Add((item, database));
                if (into.Count >= SampleMax / SamplesPerKeyMin) return true;
            }
        }

        return any;
    }

    /// <summary>Returns the number of keys that the policy may evict.</summary>
    public static long CandidatesIn(KeyValueState state, EvictionPolicy policy)
    {
        var all = 0L;
        for (var database = 0; database < Limits.DatabasesMax; database++) all += CandidatesIn(state, policy, database);
        return all;
    }

    /// <summary>Returns the memory that evicting a key frees, including its part of the derived state.</summary>
    public static long BytesOf(KeyValueState state, Item item, int database) =>
        item.Memory.At(state.Features) + (database == 0 ? state.Derived.BytesOf(item) : 0);

    private static long CandidatesIn(KeyValueState state, EvictionPolicy policy, int database) =>
        state.TableOf(database)?.EvictableCount(policy) ?? 0;

    /// <summary>A lock is never evicted (rule R32). A hash in which only fields expire is not volatile.</summary>
    private static bool IsCandidate(Item item, EvictionPolicy policy) =>
        !item.IsLock && (!policy.IsVolatile() || item.ExpireAt != Item.NoExpiry);

    /// <summary>Adds about <paramref name="count"/> keys of a database to the sample.</summary>
    private void Sample(KeyValueState state, EvictionPolicy policy, int database, int count)
    {
        var table = state.TableOf(database)!;
        if (policy == EvictionPolicy.VolatileTtl)
        {
            table.Expiries.Collect(Item.NoExpiry - 1, count, _found);
            _found.RemoveAll(address => !IsCandidate(table.Heap.Read(address, hash: 0, _view)!, policy)); // Locks tend to expire first.
        }

        if (!policy.IsVolatile()) table.Sample((int)_random.NextBelow(KeyTable.PartitionCount), count, _found);
        else if (_found.Count <= count / 2) table.Expiries.Sample(count, ref _random, _found);

        foreach (var address in _found)
        {
            var item = table.Heap.Read(address, hash: 0, _view)!;
            if (!IsCandidate(item, policy)) continue;
            _sample.Add(new Candidate(address, database));

            // Expiry may lag behind, and what it has left goes before any live key.
            _scores.Add(item.IsExpired(state.ExpiryTime) ? 0 : ScoreOf(item, policy, state.UsageClock));
        }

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

    private readonly record struct Candidate(BlockAddress Address, int Database);
}
