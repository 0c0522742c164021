using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Keeps the old versions that snapshots, backups, slot moves and slow reads need within <see cref="HeapShare.OldVersions"/>. When the
/// share is used up, the reader that keeps the most fails. If that is the server's own snapshot, applying waits for it instead: it reads
/// the old versions first, and the disk would fill without it. A single entry cannot wait, and abandons a reader that would keep too much.
/// If that keeps happening to the server's own snapshot, applying waits for the next one from its start.
/// </summary>
internal sealed class ViewGuard(HeapTable heap, IClock clock)
{
    /// <summary>How long applying waits at a time before it gives up a snapshot. It is well below the timeout of a request.</summary>
    public static readonly TimeSpan PatienceMin = TimeSpan.FromSeconds(2);

    /// <summary>The share divided by this number remains to these readers, however much the queries of search indexes keep.</summary>
    private const int GuaranteedDivisor = 4;

    /// <summary>One interruption is common, because a flush or a large deletion causes it.</summary>
    private const int InterruptionsMax = 1;

    private static readonly TimeSpan PatienceMax = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    /// <summary>The open readers. They may belong to a state that has been replaced.</summary>
    private readonly List<OldVersionReader> _readers = [];

    private readonly HeapClaim _claim = new(heap, HeapShare.OldVersions);
    private Instant? _waitingSince;

    /// <summary>Doubles with each wait that does not suffice, so that a snapshot completes even if it takes long to write.</summary>
    private TimeSpan _patience = PatienceMin;

    /// <summary>The number of the server's own snapshots that entries have abandoned since one was completed.</summary>
    private int _interruptions;

    /// <summary>While applying must wait for the snapshot, the time of the next check; otherwise null.</summary>
    public Instant? WaitsUntil { get; private set; }

    /// <summary>One long string may exceed the share, so the readers also borrow from the clients.</summary>
    private long LeftBytes => heap.LeftOf(HeapShare.OldVersions) + heap.SpareClientBytes;

    private bool IsExceeded => LeftBytes < 0 && _claim.Bytes > heap.LimitOf(HeapShare.OldVersions) / GuaranteedDivisor;

    /// <summary>Takes over the new readers of a state, and forgets those that have ended. An entry may be running meanwhile.</summary>
    public void Collect(KeyValueState state)
    {
        while (state.NewReaders.TryDequeue(out var reader)) _readers.Add(reader);
        if (_readers.Count == 0) return;
        if (_readers.Exists(static reader => reader is { IsOwnSnapshot: true, IsClosed: true, IsAbandoned: false }))
            (_patience, _interruptions) = (PatienceMin, 0);
        if (_readers.Exists(static reader => reader is { IsOwnSnapshot: true, IsAbandoned: true })) _interruptions++;
        _readers.RemoveAll(static reader => reader.IsClosed || reader.IsAbandoned);
    }

    /// <summary>Measures the readers, and enforces the limit. Called on the replica's thread between entries.</summary>
    public void Check(KeyValueState state)
    {
        Collect(state);
        var bytes = 0L;
        foreach (var reader in _readers)
        {
            reader.Measure(state);
            bytes += reader.RetainedBytes;
        }

        _claim.Bytes = bytes;
        while (_readers.Count > 0 && IsExceeded)
        {
            var largest = _readers.MaxBy(static reader => reader.RetainedBytes)!;
            if (largest.IsOwnSnapshot && !state.IsMetadataOnly && TryWait()) return;
            _claim.Bytes = Math.Max(0, _claim.Bytes - largest.RetainedBytes);
            _readers.Remove(largest);
            largest.Abandon(state.IsMetadataOnly
                ? "this server needs the memory to load another server's snapshot"
                : "the data changes faster than it is read, and its old versions exceed their share of the heap, which is "
                    + $"{(heap.LimitOf(HeapShare.OldVersions) + heap.SpareClientBytes) >> 20} MiB");
        }

        if (_interruptions > InterruptionsMax && _readers.Find(static reader => reader.IsOwnSnapshot) is { } snapshot)
        {
            snapshot.IsAwaited = true;
            if (TryWait()) return;
            _interruptions = InterruptionsMax;
        }

        // The entries until the next check may exceed the share by the memory of a command.
        var room = (Math.Max(0, LeftBytes) + heap.Limit.CommandBytes) / Math.Max(1, _readers.Count);
        foreach (var reader in _readers) reader.RetainedBytesMax = reader.RetainedBytes + room;
        (_waitingSince, WaitsUntil) = (null, null);
    }

    private bool TryWait()
    {
        var now = clock.Now;
        WaitsUntil = now + PollInterval;
        if (now - (_waitingSince ??= now) < _patience) return true;
        if (_patience < PatienceMax) _patience *= 2;
        return false;
    }
}
