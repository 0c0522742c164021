using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Chooses keys to evict (rule R23) from samples, as Redis does, because an exact order would add a cost to every access. Only the leader's
/// server chooses, and it proposes the removals through the log.
/// </summary>
internal sealed class KeyEvictor(long seed)
{
    private const int SampleMin = 32;

    /// <summary>A sample of the always-resident data also estimates the sizes of its two parts, which takes more keys.</summary>
    private const int AlwaysResidentSampleMin = 512;

    /// <summary>Keys above the memory's limit divided by this number, or above the size, can fill it and be in no sample.</summary>
    private const int RareDivisor = 4096, RareBytesMax = 128 * 1024;

    /// <summary>The limit divided by this number is evicted beyond the need, so that not every entry has to remove something.</summary>
    private const int MarginDivisor = 1024;

    private readonly EvictionSample _sample = new(seed);

    /// <inheritdoc cref="StoreRules.SharesAlwaysResidentLimit"/>
    public bool SharesAlwaysResidentLimit { get; init; } = true;

    /// <summary>Appends the keys to evict so that the data fits again, or some of them.</summary>
    /// <param name="loggedBytes">The bytes of entries that are not applied yet.</param>
    public void Choose(KeyValueState state, in MemoryUse use, long loggedBytes, List<(Item Item, int Database)> into)
    {
        if (use.Max == 0 || use.Policy == EvictionPolicy.NoEviction) return;

        // While an area is open, most of the unapplied log is its chunks.
        var max = use.Data.Max;
        var excess = use.Data.Excess + (state.Staging.Area is null ? loggedBytes : 0);
        if (excess > 0 && TryChooseOversized(state, new MemoryLimit(max, use.Policy), into)) return;

        // While large collections count twice, evicting them frees twice their size; the next round finds what is left.
        if (use is { AlwaysResidentExcess: > 0, Evicts: true }) ChooseAlwaysResident(state, use, into);
        else if (excess > 0) Choose(state, use.Policy, (max < use.UnweightedMax ? excess / 2 : excess) + (max / MarginDivisor) + 1, into);
    }

    /// <summary>Appends keys that together occupy <paramref name="bytes"/>, or fewer if one sample is not enough.</summary>
    public void Choose(KeyValueState state, EvictionPolicy policy, long bytes, List<(Item Item, int Database)> into)
    {
        _sample.Draw(state, policy, bytes, state.MemoryBytes, SampleMin, isUniform: false);
        _sample.Take(state, bytes, BytesOf, into);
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
                if (EvictionSample.IsCandidate(item, limit.Policy)) into.Add((item, database));
                if (into.Count >= EvictionSample.TakenMax) return true;
            }
        }

        return any;
    }

    /// <summary>Returns the memory that evicting a key frees, including its part of the derived state.</summary>
    public static long BytesOf(KeyValueState state, Item item, int database) =>
        item.Memory.At(state.Features) + (database == 0 ? state.Derived.BytesOf(item) : 0);

    /// <summary>Returns the part of <see cref="BytesOf"/> that stays in memory in a store with tiering.</summary>
    public static long AlwaysResidentBytesOf(KeyValueState state, Item item, int database) =>
        BytesOf(state, item, database) - KeySize.OffloadableBytesOf(item);

    /// <summary>
    /// Appends keys that bring the always-resident data back to its limit (rule R38). A key whose value can be cold frees only its stub, so
    /// a few resident values would displace all such keys. The two kinds therefore do not compete: the one that has more than half of the
    /// limit gives way.
    /// </summary>
    private void ChooseAlwaysResident(KeyValueState state, in MemoryUse use, List<(Item Item, int Database)> into)
    {
        var max = use.AlwaysResident.Max;
        var bytes = (use.AlwaysResidentExcess / (max < use.UnweightedAlwaysResidentMax ? 2 : 1)) + (max / MarginDivisor);
        var rareBytes = Math.Min(max / RareDivisor, RareBytesMax);
        _sample.Draw(state, use.Policy, bytes, max + use.AlwaysResidentExcess, AlwaysResidentSampleMin, isUniform: true);
        var keysPerSample = (double)EvictionSample.CandidatesIn(state, use.Policy) / Math.Max(1, _sample.Count);
        var (stubs, resident) = (0.0, 0.0);
        _sample.Filter(state, (item, database) =>
        {
            if (DataFileFormat.IsSeparate(item)) stubs += keysPerSample * AlwaysResidentBytesOf(state, item, database);
            else if (item.Location.Address.IsObject && item.Memory.Bytes > rareBytes) return false; // All of these are added below.
            else resident += keysPerSample * BytesOf(state, item, database);
            return true;
        });

        for (var database = 0; database < Limits.DatabasesMax; database++)
        {
            foreach (var item in state.TableOf(database)?.LargeResidentKeys.Above(rareBytes) ?? [])
            {
                if (!EvictionSample.IsCandidate(item, use.Policy)) continue;
                resident += BytesOf(state, item, database);
                _sample.Add(state, use.Policy, item, database, goesFirst: item.Memory.Bytes > max);
            }
        }

        var evictsStubs = resident <= Math.Max(0, stubs + resident - use.AlwaysResidentExcess) / 2;
        if (SharesAlwaysResidentLimit) _sample.Filter(state, (item, _) => DataFileFormat.IsSeparate(item) == evictsStubs);
        _sample.Take(state, bytes, AlwaysResidentBytesOf, into);
    }
}
