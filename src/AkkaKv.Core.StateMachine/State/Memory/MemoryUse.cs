using AkkaKv.Core.Replication;

namespace AkkaKv.Core.State;

/// <summary>What happens to a command that creates data (rule R23).</summary>
internal enum MemoryPressure
{
    /// <summary>It runs.</summary>
    None,

    /// <summary>It waits until eviction has made room.</summary>
    Evicting,

    /// <summary>It gets an OOM error.</summary>
    Full,
}

/// <summary>
/// The size of the data, compared with its limits (rule R23). All replicas get the same figures from the same state and limits, so these
/// formulas are part of the replicated state machine. An instance is valid until the state changes.
/// </summary>
internal readonly struct MemoryUse
{
    /// <summary>Eviction may lag by at most <see cref="HeapLimit.CommandBytes"/> divided by this number beyond the data's share.</summary>
    private const int HeapLagDivisor = 4;

    /// <summary>With tiering, the memory of the values that can be cold; otherwise 0.</summary>
    private readonly long _offloadableBytes;

    private readonly DataLimits _dataLimits;
    private readonly KeyValueState _state;
    private readonly MemoryLimits _limits;

    public MemoryUse(KeyValueState state, in MemoryLimits limits)
    {
        _state = state;
        _limits = limits;
        Bytes = state.StoredBytes + limits.LocalBytes;
        var servers = limits.Servers;
        (var max, Policy) = state.Settings.Override(new MemoryLimit(servers.Max, limits.Policy));
        if (!servers.IsTiered || !state.Features.HasCheckpoints)
        {
            var collectionBytes = servers.WeightedMax == 0 ? 0 : state.LargeCollectionBytes + limits.LocalBytes;
            _dataLimits = DataLimits.WithoutTiering(servers, max, collectionBytes);
            HeapBytes = Bytes;
            return;
        }

        var tiers = state.Tiers;
        _offloadableBytes = tiers.OffloadableBytes;
        _dataLimits = DataLimits.WithTiering(servers, max, tiers.AlwaysResidentCollectionBytes + limits.LocalBytes, _offloadableBytes);

        // Values may fill the data's share, so a command can borrow none of it. LoadBudget adds what they must leave free.
        HeapBytes = Math.Max(servers.Heap.DataBytes, Bytes - OffloadedBytes);
    }

    /// <summary>The size of the data, with derived state, staged data, uploads and recorded results.</summary>
    public long Bytes { get; }

    /// <summary>What the data counts as in the formulas of the <see cref="Heap"/>. Without tiering, that is its size.</summary>
    public long HeapBytes { get; }

    /// <summary>The smallest of <c>max-memory</c>, the value from CONFIG SET, and the data's share of the heap; 0 for no limit.</summary>
    public long UnweightedMax => _dataLimits.UnweightedMax;

    /// <summary>
    /// The limit of a <see cref="AlwaysResident"/> without large collections; <see cref="UnweightedMax"/> without tiering.
    /// </summary>
    public long UnweightedAlwaysResidentMax => IsTiered ? _dataLimits.ResidentMax - ValueShareBytes : UnweightedMax;

    /// <summary>The size at which data with this many large collections reaches its limit; 0 for no limit.</summary>
    public long Max => _dataLimits.Max;

    /// <summary>All data. With tiering, its limit is <c>max-data</c>.</summary>
    public Occupancy Data => new(Bytes, IsTiered ? UnweightedMax : Max, _state.StagedBytes, _state.Shard?.Incoming is not null);

    /// <summary>The data without what can be cold. Without tiering, that is all <see cref="Data"/>.</summary>
    public Occupancy AlwaysResident => !IsTiered ? Data : Data with
    {
        Bytes = Bytes - _offloadableBytes,
        Max = _dataLimits.AlwaysResidentMax,
        StagedBytes = _state.StagedBytes - StagedOffloadableBytes,
    };

    /// <summary>What can be cold outside the staging area; 0 without tiering.</summary>
    public long LiveOffloadableBytes => IsTiered ? _offloadableBytes - StagedOffloadableBytes : 0;

    /// <summary>With tiering, the always-resident bytes that eviction must free. Sessions count only if they make writes wait.</summary>
    public long AlwaysResidentExcess => IsTiered ? Math.Max(-FreeHeapBytes, AlwaysResident.Excess - _state.SessionBytes) : 0;

    public bool IsTiered => _dataLimits.ResidentMax > 0;

    /// <inheritdoc cref="MemoryLimits.LocalBytes"/>
    public long LocalBytes => _limits.LocalBytes;

    /// <summary>With tiering, the <see cref="HeapLimit.LoadReserveBytes"/> that the always-resident data has not taken.</summary>
    public long LoadReserveBytes => Math.Clamp(Heap.DataBytes - AlwaysResident.Bytes, 0, Heap.LoadReserveBytes);

    /// <summary>With tiering, by how much the always-resident data may grow until it reaches the hard limit.</summary>
    public long AlwaysResidentGrowthBytes => Math.Max(0, Heap.HardBytes - (Bytes - OffloadedBytes));

    /// <summary>The part of the data that does not count toward <c>max-memory</c>; 0 without tiering.</summary>
    public long UncountedBytes => Math.Max(0, OffloadedBytes);

    public EvictionPolicy Policy { get; }

    public HeapLimit Heap => _limits.Servers.Heap;

    /// <summary>The memory that the smallest heap has left for a command.</summary>
    public long CommandBytes => Heap.CommandBytesBeside(HeapBytes);

    public bool IsAtHardLimit => HeapBytes >= Heap.HardBytes;

    /// <summary>True if evicting keys can bring the data below its limit. An empty cache has no key to evict, but soon will.</summary>
    public bool Evicts => Policy != EvictionPolicy.NoEviction && (Max == 0 || UnevictableBytes < MaxAfterEviction);

    /// <inheritdoc cref="Occupancy.Excess"/>
    public long Excess => Math.Max(Data.Excess, AlwaysResident.Excess);

    /// <summary>The bytes that a cache may still add before its writes wait for eviction; negative if they wait.</summary>
    public long BytesBeforeWaiting
    {
        get
        {
            // Uploads and recorded results end without eviction, so they hold up writes only when the heap requires it.
            var inCache = _limits.LagBytes + Math.Max(0, _limits.FormerMax - UnweightedAlwaysResidentMax) - (Excess - _state.SessionBytes);
            return Math.Min(inCache, FreeHeapBytes);
        }
    }

    public MemoryPressure Pressure
    {
        get
        {
            var isOverLimit = Max > 0 && Bytes >= Max;
            if (isOverLimit && !Evicts) return MemoryPressure.Full;
            if (isOverLimit && BytesBeforeWaiting < 0) return MemoryPressure.Evicting;
            return IsAtHardLimit ? MemoryPressure.Full : MemoryPressure.None;
        }
    }

    /// <summary>The part of the data that the policy cannot evict.</summary>
    public long UnevictableBytes => UnevictableData.BytesOf(_state, Policy, LocalBytes);

    private long StagedOffloadableBytes => _state.Staging.Area?.Databases.Tiers.OffloadableBytes ?? 0;

    private long ValueShareBytes => DataLimits.ValueShareOf(_dataLimits.ResidentMax);

    /// <summary>With tiering, by how much the data exceeds the least memory in which it can be served.</summary>
    private long OffloadedBytes => _offloadableBytes - ValueShareBytes;

    private long FreeHeapBytes =>
        Heap.DataBytes + (Heap.CommandBytes / HeapLagDivisor) - (AlwaysResident.Max + AlwaysResident.Excess + ValueShareBytes);

    /// <summary>What <see cref="Max"/> is without the evictable keys. With tiering, it falls with each value that can be cold.</summary>
    private long MaxAfterEviction => _dataLimits.AlwaysResidentMax == 0
        ? Max
        : Math.Min(Max, _dataLimits.AlwaysResidentMax + UnevictableData.OffloadableBytesOf(_state, Policy));
}
