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

    /// <summary>A sample for the floor also estimates the sizes of its two parts, which takes more keys.</summary>
    private const int FloorSampleMin = 512;

    /// <summary>Keys above the floor's limit divided by this number, or above the size, can fill it and still be in no sample.</summary>
    private const int RareDivisor = 4096, RareBytesMax = 128 * 1024;

    /// <summary>The limit divided by this number is evicted beyond the need, so that not every entry has to remove something.</summary>
    private const int MarginDivisor = 1024;

    private readonly List<Candidate> _sample = [];
    private readonly List<ulong> _scores = [];
    private readonly List<BlockAddress> _found = [];
    private readonly RecordItem _view = new();
    private DeterministicRandom _random = new(seed);

    /// <inheritdoc cref="ProtocolRules.DividesFloor"/>
    public bool DividesFloor { get; init; } = true;

    /// <summary>Appends the keys to evict so that the data fits again, or some of them.</summary>
    /// <param name="loggedBytes">The bytes of entries that are not applied yet.</param>
    public void Choose(KeyValueState state, in MemoryUse use, long loggedBytes, List<(Item Item, int Database)> into)
    {
        if (use.Max == 0 || use.Policy == EvictionPolicy.NoEviction) return;

        // While an area is open, most of the unapplied log is its chunks.
        var max = use.FloorMax > 0 ? use.UnweightedMax : use.Max;
        var excess = use.Excess + use.Max - max + (state.Staging.Area is null ? loggedBytes : 0);
        if (excess > 0 && TryChooseOversized(state, new MemoryLimit(max, use.Policy), into)) return;

        // While large collections count twice, evicting them frees twice their size; the next round finds what is left.
        if (use is { FloorExcess: > 0, Evicts: true }) ChooseForFloor(state, use, into);
        else if (excess > 0) Choose(state, use.Policy, (max < use.UnweightedMax ? excess / 2 : excess) + (max / MarginDivisor) + 1, into);
    }

    /// <summary>Appends keys that together occupy <paramref name="bytes"/>, or fewer if one sample is not enough.</summary>
    public void Choose(KeyValueState state, EvictionPolicy policy, long bytes, List<(Item Item, int Database)> into)
    {
        Sample(state, policy, bytes, state.MemoryBytes, SampleMin);
        Take(state, bytes, BytesOf, into);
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

    private static long FloorBytesOf(KeyValueState state, Item item, int database) =>
        BytesOf(state, item, database) - KeySize.SeparableBytesOf(item);

    /// <summary>
    /// Appends keys that bring the floor back to its limit (rule R38). A key whose value can be cold frees only its stub, so a few resident
    /// values would displace all such keys. The two kinds therefore do not compete: the one that has more than half of the room gives way.
    /// </summary>
    private void ChooseForFloor(KeyValueState state, in MemoryUse use, List<(Item Item, int Database)> into)
    {
        var (bytes, rareBytes) = (use.FloorExcess + (use.FloorMax / MarginDivisor), Math.Min(use.FloorMax / RareDivisor, RareBytesMax));
        Sample(state, use.Policy, bytes, use.FloorMax + use.FloorExcess, FloorSampleMin);
        var keysPerSample = (double)CandidatesIn(state, use.Policy) / Math.Max(1, _sample.Count);
        var (stubs, resident) = (0.0, 0.0);
        Filter(state, (item, database) =>
        {
            if (DataFileFormat.IsSeparate(item)) stubs += keysPerSample * FloorBytesOf(state, item, database);
            else if (item.Location.Address.IsObject && item.Memory.Bytes > rareBytes) return false; // All of these are added below.
            else resident += keysPerSample * BytesOf(state, item, database);
            return true;
        });

        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            foreach (var item in state.TableOf(database)?.LargeResidentKeys.Above(rareBytes) ?? [])
            {
                if (!IsCandidate(item, use.Policy)) continue;
                resident += BytesOf(state, item, database);
                _sample.Add(new Candidate(item.Location.Address, database));
                _scores.Add(item.Memory.Bytes > use.FloorMax ? 0 : ScoreOf(item, use.Policy, state));
            }
        }

        var evictsStubs = resident <= Math.Max(0, stubs + resident - use.FloorExcess) / 2;
        if (DividesFloor) Filter(state, (item, _) => DataFileFormat.IsSeparate(item) == evictsStubs);
        Take(state, bytes, FloorBytesOf, into);
    }

    private void Filter(KeyValueState state, Func<Item, int, bool> keeps)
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
    private void Take(KeyValueState state, long bytes, Func<KeyValueState, Item, int, long> freedBy, List<(Item Item, int Database)> into)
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
    private void Sample(KeyValueState state, EvictionPolicy policy, long bytes, long totalBytes, int countMin)
    {
        var candidates = CandidatesIn(state, policy);
        if (candidates == 0) return;
        var average = Math.Max(1, totalBytes / state.Count);
        var count = Math.Clamp(SamplesPerKey * bytes / average, countMin, SampleMax);

        // The keys of all databases compete. Each has a share of the sample that is rounded at random, so that a small one is not spared.
        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            var share = ((count * CandidatesIn(state, policy, database)) + _random.NextBelow(candidates)) / candidates;
            if (share > 0) Sample(state, policy, database, (int)share);
        }
    }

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
            _scores.Add(ScoreOf(item, policy, state));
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
