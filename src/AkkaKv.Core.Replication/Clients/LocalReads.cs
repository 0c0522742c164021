using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Implements rule R7 for any thread: note the valid lease, read, then verify that the lease has held without a gap. The read is linearized
/// at the time at which the lease was noted. Every write that was visible anywhere by then is in this log and has marked its keys, because
/// its commit had to wait for this holder.
/// </summary>
internal sealed class LocalReads(LeaseHolder leases, StoreRules rules, IClock clock, KeyValueState state) : ILocalReads
{
    private const int AttemptsMax = 4;

    private volatile KeyValueState _state = state;

    /// <summary>The state that is read. Installing a snapshot replaces it, while no lease is held.</summary>
    public KeyValueState State
    {
        get => _state;
        set => _state = value;
    }

    /// <summary>A change that was visible when the lease was valid is committed, so no later epoch removes its mark.</summary>
    public bool HasCurrentUsers => rules.AreUsersCurrent(leases.IsValid(clock.Now), _state.AreUsersChanging);

    public bool TryGet(ReadOnlySpan<byte> key, Action<Item?> read, int database = 0) => TryBorrow(key, read, null, database);

    public bool TryBorrow(ReadOnlySpan<byte> key, Action<Item?> read, RecordItem? view, int database)
    {
        if (leases.Current is not { } lease || !lease.IsValid(clock.Now)) return false;
        return _state.TryReadOne(key, read, view, out _, database) && StillHolds(lease);
    }

    public bool TryRead<TArg>(TArg arg, Action<KeyValueState, TArg> read)
    {
        if (leases.Current is not { } lease || !lease.IsValid(clock.Now)) return false;
        var state = _state;
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            if (!state.TryBeginRead(out var token)) return false;
            read(state, arg);
            if (state.IsUnchanged(token)) return StillHolds(lease);
        }

        return false;
    }

    private bool StillHolds(Lease noted) =>
        leases.Current is { } lease && lease.Tenure == noted.Tenure && lease.IsValid(clock.Now);
}
