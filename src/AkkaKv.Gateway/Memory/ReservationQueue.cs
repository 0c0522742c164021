namespace AkkaKv.Gateway.Memory;

/// <summary>
/// Grants reservations of the <see cref="ClientMemory"/> to the first client that fits, so that a long transfer holds up no shorter one.
/// Any number of clients may reserve while buffers take less than stays free. Beyond that only one client at a time may, until its command
/// ends. Requests and transactions grow in steps, so they would otherwise fill the memory together, and none could be completed.
/// Thread-safe.
/// </summary>
internal sealed class ReservationQueue(ClientMemory memory)
{
    private readonly Lock _lock = new();
    private readonly LinkedList<MemoryReservation> _waiting = new();
    private volatile bool _hasWaiting;

    /// <summary>The buffers of the waiting clients. They are not freed before these clients have had their turn.</summary>
    private long _waitingBytes;

    /// <summary>The client that may reserve all that is free; null if there is none.</summary>
    private MemoryReservation? _preferred;

    public bool HasWaiting => _hasWaiting;

    /// <summary>The number of clients that wait.</summary>
    public int Count => _waiting.Count;

    /// <summary>The memory that is free, or that running commands and reading clients will free.</summary>
    private long ObtainableBytes => Math.Max(0, memory.ReservableBytes - memory.KeptBytes - Volatile.Read(ref _waitingBytes));

    /// <summary>The bytes that can be reserved while as much stays free as the buffers of all but the preferred client take.</summary>
    private long SharedBytes => (memory.FreeBytes - memory.BufferBytes + (_preferred?.Charge.BufferBytes ?? 0)) / 2;

    /// <summary>A stalled client cannot keep its preference from the others.</summary>
    private bool IsPreferenceFree => _preferred is null || _preferred.Client.IsStalled(memory.Evictor.Now);

    /// <summary>Grants a reservation if it fits now. The preference goes to the clients that wait.</summary>
    public bool TryGrant(MemoryReservation reservation)
    {
        lock (_lock)
        {
            if (!Fits(reservation, mayBecomePreferred: !_hasWaiting && IsPreferenceFree))
                return false;
            Grant(reservation);
            return true;
        }
    }

    /// <summary>Queues a reservation, or checks one that is queued. Its client is woken when the result may have changed.</summary>
    public ReserveOutcome Await(MemoryReservation reservation)
    {
        bool isFirst;
        lock (_lock)
        {
            isFirst = !_hasWaiting;
            if (!reservation.Charge.IsWaiting)
                Enqueue(reservation);
            var next = FindNext();
            if (next == reservation && Fits(reservation, IsPreferenceFree))
            {
                Grant(reservation);
                return ReserveOutcome.Granted;
            }

            if (next == reservation || reservation.Bytes > memory.ReservableBytes - memory.KeptBytes)
            {
                Leave(reservation);
                return ReserveOutcome.Refused;
            }

            next?.Client.Wake(); // This client's buffers may be what the next one has waited for.
        }

        if (isFirst)
            Sweep();
        return ReserveOutcome.MustWait;
    }

    /// <summary>Raises a reservation towards a size, by what other clients will not miss.</summary>
    public void Extend(MemoryCharge charge, long bytes)
    {
        lock (_lock)
        {
            var added = Math.Min(bytes - charge.CommandBytes, (memory.FreeBytes - memory.BufferBytes) / 4);
            if (added > 0 && !_hasWaiting)
                charge.Reserve(charge.CommandBytes + added);
        }
    }

    /// <summary>Takes a client out of the queue, and ends its preference.</summary>
    public void Leave(MemoryReservation reservation)
    {
        lock (_lock)
        {
            Dequeue(reservation);
            if (_preferred == reservation)
                _preferred = null;
            WakeNext();
        }
    }

    /// <summary>Records a change of a waiting client's buffers.</summary>
    public void AddWaitingBytes(long bytes) => Interlocked.Add(ref _waitingBytes, bytes);

    /// <summary>Wakes the next client that need not wait any longer.</summary>
    public void WakeNext()
    {
        if (!_hasWaiting)
            return;
        lock (_lock)
            FindNext()?.Client.Wake();
    }

    /// <summary>Makes room for the clients that wait, at the expense of those that have stalled.</summary>
    public void Sweep()
    {
        long neededBytes;
        lock (_lock)
        {
            if (!_hasWaiting)
                return;

            // Only one client can be preferred. The others need half of the memory to stay free.
            var isOnlyOne = _waiting.Count == 1 && (IsPreferenceFree || _preferred == _waiting.First!.Value);
            neededBytes = _waiting.Sum(static waiting => waiting.MissingBytes)
                + (isOnlyOne ? 0 : (memory.ReservableBytes - memory.KeptBytes) / 2);
        }

        memory.Evictor.EvictStalledFor(neededBytes);
        WakeNext();
    }

    /// <summary>
    /// Returns the first client that fits. If none does, and the clients wait only for each other's buffers, it returns one to refuse.
    /// </summary>
    private MemoryReservation? FindNext()
    {
        var (isPreferenceFree, mayFitLater) = (IsPreferenceFree, false);
        foreach (var reservation in _waiting)
        {
            if (Fits(reservation, isPreferenceFree))
                return reservation;
            mayFitLater |= IsObtainable(reservation);
        }

        if (_preferred is { Charge.IsWaiting: true })
            return IsObtainable(_preferred) ? null : _preferred;
        return mayFitLater ? null : _waiting.First?.Value;
    }

    private bool IsObtainable(MemoryReservation reservation) => reservation.MissingBytes <= ObtainableBytes;

    private bool Fits(MemoryReservation reservation, bool mayBecomePreferred) => FitsWithoutPreference(reservation)
        || ((mayBecomePreferred || _preferred == reservation) && reservation.MissingBytes <= memory.FreeBytes);

    private bool FitsWithoutPreference(MemoryReservation reservation) =>
        reservation.MissingBytes <= Math.Max(0, SharedBytes) || memory.IsSmallAndFits(reservation.Bytes);

    private void Grant(MemoryReservation reservation)
    {
        if (!FitsWithoutPreference(reservation))
            _preferred = reservation;
        Dequeue(reservation);
        reservation.Charge.Reserve(reservation.Bytes);
        WakeNext();
    }

    private void Enqueue(MemoryReservation reservation)
    {
        _waiting.AddLast(reservation.Node);
        (reservation.Charge.IsWaiting, _hasWaiting) = (true, true);
        AddWaitingBytes(reservation.Charge.BufferBytes); // Also a barrier: memory that is freed from now on wakes a client.
    }

    private void Dequeue(MemoryReservation reservation)
    {
        if (!reservation.Charge.IsWaiting)
            return;
        _waiting.Remove(reservation.Node);
        (reservation.Charge.IsWaiting, _hasWaiting) = (false, _waiting.Count > 0);
        AddWaitingBytes(-reservation.Charge.BufferBytes);
    }
}
