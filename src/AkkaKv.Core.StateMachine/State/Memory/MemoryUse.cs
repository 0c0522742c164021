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

    /// <summary>With tiering, what can never be cold leaves <c>max-memory</c> divided by this number to the other values.</summary>
    private const int ValueShareDivisor = 4;

    /// <summary>With tiering, the limit of the resident data, and what can be cold. Both are 0 without it.</summary>
    private readonly long _residentMax, _separableBytes;

    /// <summary>With tiering, the limit of the <see cref="Floor"/> beside its large collections; otherwise 0.</summary>
    private readonly long _floorMax;

    private readonly KeyValueState _state;
    private readonly MemoryLimits _limits;

    public MemoryUse(KeyValueState state, in MemoryLimits limits)
    {
        _state = state;
        _limits = limits;
        Bytes = state.StoredBytes + limits.LocalBytes;
        var servers = limits.Servers;
        var (max, policy) = state.Settings.Override(new MemoryLimit(servers.Max, limits.Policy));
        (UnweightedMax, Policy) = (Math.Min(max, servers.Heap.DataBytes), policy);
        var collectionBytes = servers.WeightedMax == 0 ? 0 : state.LargeCollectionBytes + limits.LocalBytes;
        Max = MemoryFigures.SmallerMax(UnweightedMax, servers.MaxBeside(collectionBytes));
        HeapBytes = Bytes;
        if (!servers.IsTiered || !state.Features.HasCheckpoints) return;

        var tiers = state.Tiers;
        (_residentMax, _separableBytes) = (MemoryFigures.SmallerMax(max, servers.Heap.DataBytes), tiers.SeparableBytes);
        _floorMax = MemoryFigures.SmallerMax(UnweightedFloorMax, servers.MaxBeside(tiers.FloorCollectionBytes + limits.LocalBytes));
        (UnweightedMax, Max) = (servers.DataMax, Math.Min(servers.DataMax, _floorMax + _separableBytes));

        // Values may fill the data's share, so a command can borrow none of it. LoadBudget adds what they must leave free.
        HeapBytes = Math.Max(servers.Heap.DataBytes, Bytes - OffloadedBytes);
    }

    /// <summary>The size of the data, with derived state, staged data, uploads and recorded results.</summary>
    public long Bytes { get; }

    /// <summary>What the data counts as in the formulas of the <see cref="Heap"/>. Without tiering, that is its size.</summary>
    public long HeapBytes { get; }

    /// <summary>The smallest of <c>max-memory</c>, the value from CONFIG SET, and the data's share of the heap; 0 for no limit.</summary>
    public long UnweightedMax { get; }

    /// <summary>The limit of a <see cref="Floor"/> without large collections; <see cref="UnweightedMax"/> without tiering.</summary>
    public long UnweightedFloorMax => IsTiered ? _residentMax - ValueShareBytes : UnweightedMax;

    /// <summary>The size at which data with this many large collections reaches its limit; 0 for no limit.</summary>
    public long Max { get; }

    /// <summary>All data. With tiering, its limit is <c>max-data</c>.</summary>
    public Occupancy Data => new(Bytes, IsTiered ? UnweightedMax : Max, _state.StagedBytes, _state.Shard?.Incoming is not null);

    /// <summary>The data without what can be cold. Without tiering, that is all <see cref="Data"/>.</summary>
    public Occupancy Floor => !IsTiered ? Data : Data with
    {
        Bytes = Bytes - _separableBytes,
        Max = _floorMax,
        StagedBytes = _state.StagedBytes - StagedSeparableBytes,
    };

    /// <summary>What can be cold outside the staging area; 0 without tiering.</summary>
    public long LiveSeparableBytes => IsTiered ? _separableBytes - StagedSeparableBytes : 0;

    /// <summary>With tiering, the bytes of the floor that eviction must free. Sessions count only if they make writes wait.</summary>
    public long FloorExcess => IsTiered ? Math.Max(-RoomInHeap, Floor.Excess - _state.SessionBytes) : 0;

    public bool IsTiered => _residentMax > 0;

    /// <inheritdoc cref="MemoryLimits.LocalBytes"/>
    public long LocalBytes => _limits.LocalBytes;

    /// <summary>With tiering, the <see cref="HeapLimit.SpareBytes"/> that the floor has not taken.</summary>
    public long SpareBytes => Math.Clamp(Heap.DataBytes - Floor.Bytes, 0, Heap.SpareBytes);

    /// <summary>With tiering, by how much the floor may grow until it reaches the hard limit.</summary>
    public long FloorGrowthBytes => Math.Max(0, Heap.HardBytes - (Bytes - OffloadedBytes));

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
    public long Excess => Math.Max(Data.Excess, Floor.Excess);

    /// <summary>The bytes that a cache may still add before its writes wait for eviction; negative if they wait.</summary>
    public long RoomBeforeWaiting
    {
        get
        {
            // Uploads and recorded results end without eviction, so they hold up writes only when the heap requires it.
            var inCache = _limits.LagBytes + Math.Max(0, _limits.FormerMax - UnweightedFloorMax) - (Excess - _state.SessionBytes);
            return Math.Min(inCache, RoomInHeap);
        }
    }

    public MemoryPressure Pressure
    {
        get
        {
            var isOverLimit = Max > 0 && Bytes >= Max;
            if (isOverLimit && !Evicts) return MemoryPressure.Full;
            if (isOverLimit && RoomBeforeWaiting < 0) return MemoryPressure.Evicting;
            return IsAtHardLimit ? MemoryPressure.Full : MemoryPressure.None;
        }
    }

    /// <summary>
    /// The part of the data that the policy cannot evict. A database's table counts only if it has no key to evict, because it shrinks with
    /// the keys. So does derived state.
    /// </summary>
    public long UnevictableBytes
    {
        get
        {
            var (bytes, features) = (_state.UserBytes, _state.Features);
            for (var database = 0; database <= Databases.SystemDatabase; database++)
            {
                if (_state.TableOf(database) is not { Count: > 0 } table) continue;
                var (all, expiries) = (table.Memory.At(features), table.Expiries);
                var own = database == Databases.SystemDatabase || table.EvictableCount(Policy) == 0
                    ? all
                    : (expiries.LockMemory + (Policy.IsVolatile() ? table.ItemMemory - expiries.Memory : default)).At(features);
                bytes += own + (database == 0 && _limits.LocalBytes > 0 ? (long)((Int128)_limits.LocalBytes * own / all) : 0);
            }

            return bytes;
        }
    }

    private long StagedSeparableBytes => _state.Staging.Area?.Databases.Tiers.SeparableBytes ?? 0;

    private long ValueShareBytes => ValueShareOf(_residentMax);

    /// <summary>With tiering, by how much the data exceeds the least memory in which it can be served.</summary>
    private long OffloadedBytes => _separableBytes - ValueShareBytes;

    private long RoomInHeap => Heap.DataBytes + (Heap.CommandBytes / HeapLagDivisor) - (Floor.Max + Floor.Excess + ValueShareBytes);

    /// <summary>What <see cref="Max"/> is without the evictable keys. With tiering, it falls with each value that can be cold.</summary>
    private long MaxAfterEviction
    {
        get
        {
            if (_floorMax == 0) return Max;
            var max = _floorMax;
            for (var database = 0; database < Limits.DatabasesMax; database++)
            {
                if (_state.TableOf(database) is not { Expiries: var expiries } table) continue;
                max += expiries.LockSeparableBytes + (Policy.IsVolatile() ? table.Files.SeparableBytes - expiries.SeparableBytes : 0);
            }

            return Math.Min(Max, max);
        }
    }

    /// <summary>Returns the part of <c>max-memory</c> that is for the values that can be cold.</summary>
    public static long ValueShareOf(long maxMemory) => maxMemory / ValueShareDivisor;
}
