using System.Runtime.InteropServices;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>Keys that a policy may evict, in the order of that policy (rule R23).</summary>
internal sealed class EvictionSample(long seed)
{
    /// <summary>About the most keys that one sample yields.</summary>
    public const int TakenMax = SampleMax / SamplesPerKeyMin;

    /// <summary>The average number of keys sampled for each key to evict.</summary>
    private const int SamplesPerKey = 8;

    /// <summary>At most one of this many sampled keys is evicted, plus one, however small the keys are.</summary>
    private const int SamplesPerKeyMin = 4;

    /// <summary>The largest sample, which takes a few milliseconds.</summary>
    private const int SampleMax = 16 * 1024;

    private readonly List<Candidate> _sample = [];
    private readonly List<ulong> _scores = [];
    private readonly List<BlockAddress> _found = [];
    private readonly RecordItem _view = new();
    private DeterministicRandom _random = new(seed);

    public int Count => _sample.Count;

    /// <summary>Returns the number of keys that the policy may evict.</summary>
    public static long CandidatesIn(KeyValueState state, EvictionPolicy policy)
    {
        var all = 0L;
        for (var database = 0; database < Limits.DatabasesMax; database++) all += CandidatesIn(state, policy, database);
        return all;
    }

    /// <summary>A lock is never evicted (rule R32). A hash in which only fields expire is not volatile.</summary>
    public static bool IsCandidate(Item item, EvictionPolicy policy) =>
        !item.IsLock && (!policy.IsVolatile() || item.ExpireAt != Item.NoExpiry);

    public void Add(KeyValueState state, EvictionPolicy policy, Item item, int database, bool goesFirst = false)
    {
        _sample.Add(new Candidate(item.Location.Address, database));
        _scores.Add(goesFirst ? 0 : ScoreOf(item, policy, state));
    }

    public void Filter(KeyValueState state, Func<Item, int, bool> keeps)
    {
        var count = 0;
        for (var i = 0; i < _sample.Count; i++)
        {
            var (address, database) = _sample[i];
            if (!keeps(state.TableOf(database)!.Heap.Read(address, hash: 0, _view)!, database)) continue;
            (_sample[count], _scores[count]) = (_sample[i], _scores[i]);
            count++;
        }

        CollectionsMarshal.SetCount(_sample, count);
        CollectionsMarshal.SetCount(_scores, count);
    }

    /// <summary>Appends the sampled keys with the lowest scores until they free enough, and empties the sample.</summary>
    public void Take(KeyValueState state, long bytes, Func<KeyValueState, Item, int, long> freedBy, List<(Item Item, int Database)> into)
    {
        CollectionsMarshal.AsSpan(_scores).Sort(CollectionsMarshal.AsSpan(_sample));
        for (var i = 0; i <= _sample.Count / SamplesPerKeyMin && i < _sample.Count && bytes > 0; i++)
        {
            var (address, database) = _sample[i];
            var heap = state.TableOf(database)!.Heap;
            into.Add((heap.KeyAt(address, _view), database));
            bytes -= freedBy(state, heap.Read(address, hash: 0, _view)!, database);
        }

        _sample.Clear();
        _scores.Clear();
        _view.Clear();
    }

    /// <summary>Samples enough keys to free some bytes of a total to which all keys contribute.</summary>
    /// <param name="isUniform">True if the sample must represent all candidates, even if the policy knows its first ones.</param>
    public void Draw(KeyValueState state, EvictionPolicy policy, long bytes, long totalBytes, int countMin, bool isUniform)
    {
        var candidates = CandidatesIn(state, policy);
        if (candidates == 0) return;
        var average = Math.Max(1, totalBytes / state.Count);
        var count = Math.Clamp(SamplesPerKey * bytes / average, countMin, SampleMax);

        // The keys of all databases compete. Each has a share of the sample that is rounded at random, so that a small one is not spared.
        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            var share = ((count * CandidatesIn(state, policy, database)) + _random.NextBelow(candidates)) / candidates;
            if (share > 0) Sample(state, policy, database, (int)share, isUniform);
        }
    }

    private static long CandidatesIn(KeyValueState state, EvictionPolicy policy, int database) =>
        state.TableOf(database)?.EvictableCount(policy) ?? 0;

    /// <summary>Adds about <paramref name="count"/> keys of a database to the sample.</summary>
    private void Sample(KeyValueState state, EvictionPolicy policy, int database, int count, bool isUniform)
    {
        var table = state.TableOf(database)!;
        if (policy == EvictionPolicy.VolatileTtl && !isUniform)
        {
            table.Expiries.Collect(Item.NoExpiry - 1, count, _found);
            _found.RemoveAll(address => !IsCandidate(table.Heap.Read(address, hash: 0, _view)!, policy)); // Locks tend to expire first.
        }

        if (!policy.IsVolatile()) table.Sample((int)_random.NextBelow(KeyTable.PartitionCount), count, _found);
        else if (_found.Count <= count / 2) table.Expiries.Sample(count, ref _random, _found);

        foreach (var address in _found)
        {
            var item = table.Heap.Read(address, hash: 0, _view)!;
            if (IsCandidate(item, policy)) Add(state, policy, item, database);
        }

        _found.Clear();
    }

    /// <summary>Returns an item's score; the lowest is evicted first. Items with equal recency are ordered by their last write.</summary>
    private ulong ScoreOf(Item item, EvictionPolicy policy, KeyValueState state)
    {
        // Expiry may lag behind, and what it has left goes before any live key.
        if (item.IsExpired(state.ExpiryTime)) return 0;
        var (usage, clock) = (item.Usage, state.UsageClock);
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
