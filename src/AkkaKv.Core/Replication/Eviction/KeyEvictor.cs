using System.Runtime.InteropServices;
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

    private readonly List<Item> _sample = [];
    private ulong _random = (ulong)seed;

    /// <summary>Appends keys that together occupy <paramref name="bytes"/>, or fewer if one sample is not enough.</summary>
    /// <returns>The database of the keys.</returns>
    public int Choose(KeyValueState state, EvictionPolicy policy, long bytes, List<Item> into)
    {
        var database = ChooseDatabase(state, policy);
        var average = state.MemoryBytes / Math.Max(1, state.Count);
        Sample(state, policy, database, (int)Math.Clamp(SamplesPerKey * bytes / average, SampleMin, SampleMax));

        // Other threads update usage concurrently, so the scores are copied before sorting.
        var clock = state.UsageClock;
        var scores = new ulong[_sample.Count];
        for (var i = 0; i < scores.Length; i++) scores[i] = ScoreOf(_sample[i], policy, clock);
        var items = CollectionsMarshal.AsSpan(_sample);
        scores.AsSpan().Sort(items);
        for (var i = 0; i <= items.Length / SamplesPerKeyMin && i < items.Length && bytes > 0; i++)
        {
            into.Add(items[i]);
            bytes -= items[i].MemoryBytes;
        }

        _sample.Clear();
        return database;
    }

    /// <summary>Returns the number of keys that the policy may evict.</summary>
    public static long CandidatesIn(KeyValueState state, EvictionPolicy policy)
    {
        var all = 0L;
        for (var database = 0; database < Limits.DatabasesMax; database++) all += CandidatesIn(state, policy, database);
        return all;
    }

    private static long CandidatesIn(KeyValueState state, EvictionPolicy policy, int database)
    {
        var (keys, expiring) = state.CountOf(database);
        return policy.IsVolatile() ? expiring : keys;
    }

    /// <summary>Returns a random database, weighted by its number of candidates.</summary>
    private int ChooseDatabase(KeyValueState state, EvictionPolicy policy)
    {
        var position = (long)NextRandom() % CandidatesIn(state, policy);
        var database = 0;
        while ((position -= CandidatesIn(state, policy, database)) >= 0) database++;
        return database;
    }

    /// <summary>Samples consecutive keys. Keys are ordered by hash, so neighbours are as good as a random choice.</summary>
    private void Sample(KeyValueState state, EvictionPolicy policy, int database, int count)
    {
        if (policy == EvictionPolicy.VolatileTtl)
        {
            state.ExpiriesOf(database)!.Collect(Item.NoExpiry - 1, count, _sample);
        }
        else if (policy.IsVolatile())
        {
            state.ExpiriesOf(database)!.Sample(NextRandom(), count, _sample);
        }
        else if (state.Scan((long)(NextRandom() % KeyValueState.ScanCursors), count, _sample, database) == 0 && _sample.Count < count)
        {
            state.Scan(0, count - _sample.Count, _sample, database); // Duplicates are harmless.
        }

        if (policy.IsVolatile()) _sample.RemoveAll(static item => item.ExpireAt == Item.NoExpiry); // Only hash fields expire there.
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
            _ => NextRandom(),
        };
    }

    /// <summary>Returns the next number of Knuth's linear congruential generator, which is good enough for sampling.</summary>
    private ulong NextRandom()
    {
        _random = (_random * 6364136223846793005) + 1442695040888963407;
        return _random >> 33;
    }
}
