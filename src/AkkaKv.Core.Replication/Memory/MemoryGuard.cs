using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// What one replica knows of the memory limits (rule R23): its own, those that the leader announces, and those in the state. Until the
/// state has limits, as below feature level 7, nothing enforces them when an entry is applied. The origin of a request then goes by the
/// others.
/// </summary>
internal sealed class MemoryGuard(ReplicationSettings settings, StoreRules rules, Instant start)
{
    /// <summary>See <see cref="ReplicationSettings.EvictionLagBytes"/>.</summary>
    private const int EvictionLagDivisor = 32;

    /// <summary>How long the limits of a server that does not respond still apply, so that it can restart with its heap.</summary>
    private static readonly TimeSpan AbsenceMax = TimeSpan.FromMinutes(1);

    private readonly ServerLimits _own =
        ServerLimits.Of(settings.MemoryBytesMax, settings.LowestMemoryBytesMax, settings.Heap.Limit, settings.DataBytesMax);

    private StoreMessage.LimitMemory? _announced;
    private Instant _announcedUntil;

    /// <summary>When the leader last announced limits that covered all members.</summary>
    private Instant _completeAt = start;

    /// <summary>The largest size measured, in bytes.</summary>
    public long Peak { get; private set; }

    /// <summary>True if this server is the only member, so that it need not wait for the limits of others.</summary>
    public bool IsAlone { get; set; }

    /// <inheritdoc cref="TieringSwitch.RequireFit" path="/exception"/>
    public void OnLimit(StoreMessage.LimitMemory limit, KeyValueState state, Instant now)
    {
        (_announced, _announcedUntil) = (limit, now + (settings.Lease * 2));
        if (limit.CoversAll) _completeAt = now;
        if (!_own.IsTiered) TieringSwitch.RequireFit(state, ServersAt(now), limit.Memory.Bytes);
    }

    /// <summary>Returns this server's report to the leader; null if neither it nor the others have a limit.</summary>
    public StoreMessage.MemoryMeasured? Report(Epoch epoch, KeyValueState state, Instant now) => ServersAt(now) == ServerLimits.None
        ? null
        : new StoreMessage.MemoryMeasured(epoch, Measure(state, now) with { Max = Math.Min(_own.Max, _own.Heap.DataBytes) }, _own);

    /// <summary>
    /// Returns this server's limit for a large command (rule R27). Logged limits lower it only when the command is applied.
    /// </summary>
    public long CommandBytesMax(KeyValueState state) => !state.HasMemoryLimits
        ? Math.Min(settings.CommandMemoryBytesMax, _own.Heap.CommandBytesBeside(state.ResidentBytes - state.Uploads.MemoryBytes))
        : settings.CommandMemoryBytesMax;

    /// <summary>Returns the size of the data at this server, and the limit in effect.</summary>
    public MemoryFigures Measure(KeyValueState state, Instant now)
    {
        var (bytes, use) = (state.MemoryBytes, new MemoryUse(state, WantedAt(state, now)));
        Peak = Math.Max(Peak, state.IsTiered ? state.RequiredBytes : bytes);
        return new MemoryFigures(bytes, use.Max, use.Evicts);
    }

    /// <summary>Returns this server's policy, with the smallest limit of all servers. CONFIG SET may have changed both.</summary>
    public MemoryLimit ConfiguredAt(KeyValueState state, Instant now)
    {
        // With tiering, large collections lower the limit only when the always-resident data takes the share of the values.
        var servers = WantedAt(state, now).Servers;
        var collectionBytes = state.IsTiered
            ? state.Tiers.AlwaysResidentCollectionBytes - DataLimits.ValueShareOf(servers.MaxBeside(0))
            : state.LargeCollectionBytes;
        return new(servers.MaxBeside(collectionBytes + state.Derived.MemoryBytes), settings.EvictionPolicy);
    }

    /// <summary>Returns the limit that the operator must raise to let the data grow.</summary>
    public MemoryBound BoundAt(KeyValueState state, Instant now)
    {
        var wanted = WantedAt(state, now);
        var (all, use) = (wanted.Servers, new MemoryUse(state, wanted));
        if (all == ServerLimits.None && state.Settings.Override(default).Max == 0) return MemoryBound.None;
        if (use.IsTiered && use.Data.Excess >= use.AlwaysResident.Excess)
            return _own.DataMax > all.DataMax ? MemoryBound.OtherServer : MemoryBound.MaxData;

        var lowest = MemoryFigures.SmallerMax(all.Max, all.Heap.DataBytes);
        var own = MemoryFigures.SmallerMax(_own.Max, _own.Heap.DataBytes);
        return state.Settings.Override(new MemoryLimit(lowest, default)).Max < lowest ? MemoryBound.ConfigSet
            : own > lowest ? MemoryBound.OtherServer
            : own == _own.Max && _own.WeightedMax == 0 ? MemoryBound.MaxMemory
            : MemoryBound.Heap;
    }

    /// <summary>Returns the use of memory by the limits that apply to the next command.</summary>
    public MemoryUse UseAt(KeyValueState state, Instant now) => new(state, state.MemoryLimits ?? EstimateAt(state, now));

    /// <summary>
    /// Returns the size of the data at the leader's server, which a replica that lags has not reached; 0 if it is unknown.
    /// </summary>
    public long AnnouncedBytesAt(Instant now) => AnnouncedAt(now)?.Memory.Bytes ?? 0;

    /// <summary>Returns the limits by which this server would evict keys if it were the leader's.</summary>
    public MemoryLimits WantedAt(KeyValueState state, Instant now)
    {
        var (servers, coversAll) = (ServersAt(now), IsAlone || AnnouncedAt(now)?.CoversAll == true);
        if (!coversAll && now < _completeAt + AbsenceMax && state.MemoryLimits is { } logged)
            servers = ServerLimits.Smaller(servers, logged.Servers);
        if (rules.GuardsTiering) servers = TieringSwitch.Choose(state, servers, coversAll);
        var max = state.Settings.Override(new MemoryLimit(servers.Max, settings.EvictionPolicy)).Max;
        var lag = Math.Max(settings.EvictionLagBytes, max / EvictionLagDivisor);
        return new MemoryLimits(servers, settings.EvictionPolicy, lag, FormerMax: 0, state.Derived.ExpectedBytes + state.SurplusSlabBytes);
    }

    /// <summary>Returns true if the other servers should learn which keys are read here.</summary>
    public bool SharesReads(KeyValueState state, Instant now) => UseAt(state, now) is { Max: > 0 } use && use.Policy.CountsReads();

    /// <summary>Below feature level 7, the leader announces only whether it evicts.</summary>
    private MemoryLimits EstimateAt(KeyValueState state, Instant now) => WantedAt(state, now) with
    {
        Policy = (AnnouncedAt(now)?.Memory.Evicts, settings.EvictionPolicy) switch
        {
            (false, _) => EvictionPolicy.NoEviction,
            (true, EvictionPolicy.NoEviction) => EvictionPolicy.AllKeysLru,
            (_, var own) => own,
        },
    };

    private ServerLimits ServersAt(Instant now) => AnnouncedAt(now) is { } announced ? ServerLimits.Smaller(_own, announced.Limits) : _own;

    private StoreMessage.LimitMemory? AnnouncedAt(Instant now) => now < _announcedUntil ? _announced : null;
}
