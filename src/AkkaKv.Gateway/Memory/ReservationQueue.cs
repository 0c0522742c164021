namespace AkkaKv.Gateway.Memory;

/// <summary>
/// Grants reservations of the <see cref="ClientMemory"/> to the first client that fits, so that a long transfer holds up no shorter one.
/// Any number of clients may reserve while buffers take less than stays free. Beyond that only the one client that has priority may, until
/// its command ends. Requests and transactions grow in steps, so they would otherwise fill the memory together, and none could be
/// completed. Thread-safe.
/// </summary>
internal sealed class ReservationQueue(ClientMemory memory)
{
    private readonly Lock _lock = new();
    private readonly LinkedList<MemoryReservation> _waiting = new();
    private volatile bool _hasWaiting;

    /// <summary>The buffers of the waiting clients. They are not freed before these clients have had their turn.</summary>
    private long _waitingBytes;

    /// <summary>The client that may reserve all that is free; null if there is none.</summary>
    private MemoryReservation? _priority;

    private enum Verdict : byte
    {
        Wait,
        Grant,
        GrantWithPriority,
        Refuse,
    }

    public bool HasWaiting => _hasWaiting;

    /// <summary>The number of clients that wait.</summary>
    public int Count => _waiting.Count;

    /// <summary>A stalled client cannot keep the priority from the others.</summary>
    private bool IsPriorityFree => _priority is null || _priority.Client.IsStalled(memory.Evictor.Now);

    /// <summary>Grants a reservation if it fits now. It can take the priority only if no client is queued.</summary>
    public bool TryGrant(MemoryReservation reservation)
    {
        lock (_lock)
        {
            var verdict = Judge(reservation, Measure(), mayTakePriority: !_hasWaiting && IsPriorityFree);
            if (verdict == Verdict.Wait)
                return false;
            Grant(reservation, verdict);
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
            var (next, verdict) = FindNext();
            if (next == reservation && verdict != Verdict.Refuse)
            {
                Grant(reservation, verdict);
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

    /// <summary>
    /// Raises a reservation towards a size, by at most a quarter of the amount by which the free memory exceeds all buffers. Does nothing
    /// while clients wait.
    /// </summary>
    public void Extend(MemoryCharge charge, long bytes)
    {
        lock (_lock)
        {
            var added = Math.Min(bytes - charge.CommandBytes, (memory.FreeBytes - memory.BufferBytes) / 4);
            if (added > 0 && !_hasWaiting)
                charge.Reserve(charge.CommandBytes + added);
        }
    }

    /// <summary>Takes a client out of the queue, and ends its priority.</summary>
    public void Leave(MemoryReservation reservation)
    {
        lock (_lock)
        {
            Dequeue(reservation);
            if (_priority == reservation)
                _priority = null;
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
            FindNext().Reservation?.Client.Wake();
    }

    /// <summary>Evicts stalled clients until the waiting reservations fit.</summary>
    public void Sweep()
    {
        long neededBytes;
        lock (_lock)
        {
            if (!_hasWaiting)
                return;

            // A single client can take the priority. Several can reserve only while half of the memory stays free.
            var canTakePriority = _waiting.Count == 1 && (IsPriorityFree || _priority == _waiting.First!.Value);
            neededBytes = _waiting.Sum(static waiting => waiting.MissingBytes)
                + (canTakePriority ? 0 : (memory.ReservableBytes - memory.KeptBytes) / 2);
        }

        memory.Evictor.EvictStalledFor(neededBytes);
        WakeNext();
    }

    /// <summary>
    /// Returns the first client that fits. If none does, and the clients wait only for each other's buffers, it returns one to refuse.
    /// </summary>
    private (MemoryReservation? Reservation, Verdict Verdict) FindNext()
    {
        var free = Measure();
        var isPriorityFree = IsPriorityFree;
        var mayFitLater = false;
        foreach (var reservation in _waiting)
        {
            var verdict = Judge(reservation, free, isPriorityFree);
            if (verdict != Verdict.Wait)
                return (reservation, verdict);
            mayFitLater |= reservation.MissingBytes <= free.ObtainableBytes;
        }

        if (_priority is { Charge.IsWaiting: true })
            return _priority.MissingBytes <= free.ObtainableBytes ? (null, Verdict.Wait) : (_priority, Verdict.Refuse);
        return mayFitLater ? (null, Verdict.Wait) : (_waiting.First?.Value, Verdict.Refuse);
    }

    private FreeMemory Measure()
    {
        var bytes = memory.FreeBytes;

        // The input of a waiting client stays in its socket until it has had its turn.
        var socketBytes = memory.Sockets.ExcessBytes is > 0 and var excess
            ? Math.Min(excess, _waiting.Sum(static waiting => waiting.Charge.Socket.Bytes))
            : 0;
        return new FreeMemory(
            bytes,
            SharedBytes: Math.Max(0, (bytes - memory.BufferBytes + (_priority?.Charge.BufferBytes ?? 0)) / 2),
            ObtainableBytes: Math.Max(0, memory.ReservableBytes - memory.KeptBytes - Volatile.Read(ref _waitingBytes) - socketBytes),
            memory.HasRoomForSmallWork);
    }

    private Verdict Judge(MemoryReservation reservation, in FreeMemory free, bool mayTakePriority)
    {
        if (reservation.MissingBytes <= free.SharedBytes || (reservation.Bytes <= ClientMemory.SmallWorkBytesMax && free.FitsSmallWork))
            return Verdict.Grant;
        var hasPriority = mayTakePriority || _priority == reservation;
        return hasPriority && reservation.MissingBytes <= free.Bytes ? Verdict.GrantWithPriority : Verdict.Wait;
    }

    private void Grant(MemoryReservation reservation, Verdict verdict)
    {
        if (verdict == Verdict.GrantWithPriority)
            _priority = reservation;
        Dequeue(reservation);
        reservation.Charge.Reserve(reservation.Bytes);
        WakeNext();
    }

    private void Enqueue(MemoryReservation reservation)
    {
        _waiting.AddLast(reservation.Node);
        reservation.Charge.IsWaiting = true;
        _hasWaiting = true;
        AddWaitingBytes(reservation.Charge.BufferBytes); // Also a barrier: memory that is freed from now on wakes a client.
    }

    private void Dequeue(MemoryReservation reservation)
    {
        if (!reservation.Charge.IsWaiting)
            return;
        _waiting.Remove(reservation.Node);
        reservation.Charge.IsWaiting = false;
        _hasWaiting = _waiting.Count > 0;
        AddWaitingBytes(-reservation.Charge.BufferBytes);
    }

    /// <summary>The free memory at one instant. Other threads change the account at any time, so each decision reads it once.</summary>
    /// <param name="Bytes">What the client with priority may reserve.</param>
    /// <param name="SharedBytes">What any client may reserve: as much stays free as the buffers of those without priority take.</param>
    /// <param name="ObtainableBytes">What is free, or will be freed by running commands and reading clients.</param>
    private readonly record struct FreeMemory(long Bytes, long SharedBytes, long ObtainableBytes, bool FitsSmallWork);
}
