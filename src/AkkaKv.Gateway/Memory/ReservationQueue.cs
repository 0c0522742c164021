namespace AkkaKv.Gateway.Memory;

/// <summary>
/// Grants reservations of the <see cref="ClientMemory"/> in the order of arrival. Any number of clients may reserve while buffers take less
/// than stays free. Beyond that only one client at a time may, until its command ends. Requests and transactions grow in steps, so they
/// would otherwise fill the memory together, and none could be completed. Thread-safe.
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

    /// <summary>Grants a reservation if that overtakes no other client.</summary>
    public bool TryGrant(MemoryReservation reservation)
    {
        lock (_lock)
        {
            if ((_hasWaiting && reservation != _preferred) || Offer(reservation) is not { } bytes)
                return false;
            Grant(reservation, bytes);
            return true;
        }
    }

    /// <summary>Queues a reservation, or checks one that is queued. Its client is woken when the result may have changed.</summary>
    public ReserveOutcome Await(MemoryReservation reservation)
    {
        lock (_lock)
        {
            var isNew = !reservation.Charge.IsWaiting;
            if (isNew)
                Enqueue(reservation);
            var isNext = FindNext() == reservation;
            if (isNext && Offer(reservation) is { } bytes)
            {
                Grant(reservation, bytes);
                return ReserveOutcome.Granted;
            }

            if (reservation.LeastBytes > memory.ReservableBytes - memory.KeptBytes || (isNext && !IsObtainable(reservation)))
            {
                Leave(reservation);
                return ReserveOutcome.Refused;
            }

            WakeNext(); // This client's buffers may be what the next one has waited for.
            if (!isNew || !isNext)
                return ReserveOutcome.MustWait;
        }

        memory.Evictor.EvictStalledFor(reservation.MissingBytes);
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

    /// <summary>Wakes the client whose turn it is, if it need not wait any longer.</summary>
    public void WakeNext()
    {
        if (!_hasWaiting)
            return;
        lock (_lock)
        {
            if (FindNext() is { } next && (Offer(next) is not null || !IsObtainable(next)))
                next.Client.Wake();
        }
    }

    /// <summary>Makes room for the client whose turn it is, at the expense of those that have stalled meanwhile.</summary>
    public void Sweep()
    {
        long missingBytes;
        lock (_lock)
        {
            if (FindNext() is not { } next)
                return;
            missingBytes = next.MissingBytes;
        }

        memory.Evictor.EvictStalledFor(missingBytes);
        WakeNext();
    }

    /// <summary>A client that needs the buffers of other waiting clients lets those go first. If all do, the first is refused.</summary>
    private MemoryReservation? FindNext()
    {
        if (_preferred is { Charge.IsWaiting: true })
            return _preferred;
        foreach (var reservation in _waiting)
        {
            if (IsObtainable(reservation))
                return reservation;
        }

        return _waiting.First?.Value;
    }

    private bool IsObtainable(MemoryReservation reservation) => reservation.MissingBytes <= ObtainableBytes;

    /// <summary>Returns the bytes by which a reservation can be raised now; null if its client must wait.</summary>
    private long? Offer(MemoryReservation reservation)
    {
        var wanted = Math.Max(0, reservation.WantedBytes - reservation.Charge.CommandBytes);
        if (wanted <= Math.Max(0, SharedBytes))
            return wanted;
        var mayBePreferred = _preferred is null || _preferred == reservation || _preferred.Client.IsStalled(memory.Evictor.Now);
        var free = memory.FreeBytes;
        return mayBePreferred && free >= reservation.MissingBytes ? Math.Min(wanted, free) : null;
    }

    private void Grant(MemoryReservation reservation, long bytes)
    {
        if (bytes > Math.Max(0, SharedBytes) || reservation.Charge.CommandBytes + bytes < reservation.WantedBytes)
            _preferred = reservation;
        Dequeue(reservation);
        reservation.Charge.Reserve(reservation.Charge.CommandBytes + bytes);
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
