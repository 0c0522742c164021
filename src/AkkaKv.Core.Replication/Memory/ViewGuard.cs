using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Keeps the old versions that snapshots, backups, slot moves and slow reads need within <see cref="HeapShare.OldVersions"/>. When the
/// share is used up, the reader that keeps the most fails. The disk would fill without the server's own snapshot, so applying waits for
/// that instead, and it reads the old versions first. A single entry cannot wait, and abandons a reader that would keep too much. If that
/// keeps happening to the server's own snapshot, applying waits for the next one from its start.
/// </summary>
internal sealed class ViewGuard(HeapTable heap, IClock clock)
{
    /// <summary>How long applying waits at a time before it gives up a snapshot. It is well below the timeout of a request.</summary>
    public static readonly TimeSpan PatienceMin = TimeSpan.FromSeconds(2);

    /// <summary>How long applying waits for all of a snapshot. Only a small heap needs that, whose snapshot takes seconds.</summary>
    public static readonly TimeSpan AwaitedTimeMax = TimeSpan.FromMinutes(1);

    /// <summary>The share divided by this number remains to these readers, however much the queries of derived state keep.</summary>
    private const int GuaranteedDivisor = 4;

    /// <summary>One interruption is common, because a flush or a large deletion causes it.</summary>
    private const int InterruptionsMax = 1;

    private static readonly TimeSpan PatienceMax = TimeSpan.FromMinutes(5);

    /// <summary>The open readers. They may belong to a state that has been replaced.</summary>
    private readonly List<OldVersionReader> _readers = [];

    private readonly HeapClaim _claim = new(heap, HeapShare.OldVersions);
    private readonly HeapClaim _loaded = new(heap, HeapShare.OldVersions);
    private Instant? _waitingSince;

    /// <summary>Doubles with each wait that does not suffice, so that a snapshot completes even if it takes long to write.</summary>
    private TimeSpan _patience = PatienceMin;

    /// <summary>The number of the server's own snapshots that entries have abandoned since one was completed.</summary>
    private int _interruptions;

    /// <summary>True if applying will wait for all of the server's next snapshot.</summary>
    public bool AwaitsNextSnapshot => _interruptions > InterruptionsMax;

    /// <summary>True if a reader <see cref="OldVersionReader.KeepsFiles"/>.</summary>
    public bool KeepFiles => _readers.Exists(static reader => reader is { HasEnded: false, KeepsFiles: true });

    /// <summary>One long string may exceed the share, so the readers also borrow from the clients.</summary>
    private long LeftBytes => heap.LeftOf(HeapShare.OldVersions) + heap.BorrowableClientBytes;

    private bool IsExceeded => LeftBytes < 0 && _claim.Bytes > heap.LimitOf(HeapShare.OldVersions) / GuaranteedDivisor;

    /// <summary>What each reader may add until the next check. Together they may exceed the share by the memory of a command.</summary>
    private long AllowanceOfEach => (Math.Max(0, LeftBytes) + heap.Limit.CommandBytes) / _readers.Count;

    /// <summary>Forgets the readers that have ended, and takes over the new ones of a state. An entry may be running meanwhile.</summary>
    public void Collect(KeyValueState state)
    {
        if (_readers.Find(static reader => reader is { IsOwnSnapshot: true, HasEnded: true }) is { } snapshot)
        {
            _interruptions = snapshot.IsAbandoned ? _interruptions + 1 : 0;
            if (!snapshot.IsAbandoned) _patience = PatienceMin;
        }

        _readers.RemoveAll(static reader => reader.HasEnded);
        while (state.NewReaders.TryDequeue(out var reader))
        {
            reader.IsAwaited = reader.IsOwnSnapshot && AwaitsNextSnapshot;
            if (reader is { IsOwnSnapshot: false, HasEnded: true }) continue;
            _readers.Add(reader);

            // A read can begin between the last check and a large entry.
            reader.RetainedBytesMax = AllowanceOfEach;
        }
    }

    /// <summary>Measures the readers, and enforces the limit. Called on the replica's thread between entries.</summary>
    /// <returns>True if applying must wait for the snapshot.</returns>
    public bool Check(KeyValueState state)
    {
        Collect(state);
        foreach (var reader in _readers) reader.Measure(state);
        Count();
        while (FindBlockingReader() is { } blocking)
        {
            if (blocking.IsOwnSnapshot && !state.IsMetadataOnly)
            {
                if (TryWait(blocking.IsAwaited ? AwaitedTimeMax : _patience)) return true;
                if (_patience < PatienceMax) _patience *= 2;
            }

            if (IsExceeded) Abandon(blocking, state);
            blocking.IsAwaited = false;
            Count();
        }

        _waitingSince = null;
        foreach (var reader in _readers) reader.RetainedBytesMax = reader.RetainedBytes + AllowanceOfEach;
        return false;
    }

    /// <summary>Makes the readers fail that keep data files on disk (rule R19).</summary>
    public void AbandonReadersOfFiles(KeyValueState state)
    {
        Collect(state);
        foreach (var reader in _readers.Where(static reader => reader is { HasEnded: false, KeepsFiles: true }))
            reader.AbandonForDiskSpace();
    }

    private void Count()
    {
        var (retained, loaded) = (0L, 0L);
        foreach (var reader in _readers) (retained, loaded) = (retained + reader.RetainedBytes, loaded + reader.LoadedBytes);
        (_claim.Bytes, _loaded.Bytes) = (retained, loaded);
    }

    /// <summary>Returns the reader that must advance or fail before the next entry; null if there is none.</summary>
    private OldVersionReader? FindBlockingReader() => IsExceeded
        ? _readers.MaxBy(static reader => reader.RetainedBytes)
        : _readers.Find(static reader => reader is { IsAwaited: true, HasEnded: false });

    private bool TryWait(TimeSpan timeMax)
    {
        var now = clock.Now;
        return now - (_waitingSince ??= now) < timeMax;
    }

    private void Abandon(OldVersionReader reader, KeyValueState state)
    {
        _readers.Remove(reader);
        reader.Abandon(state.IsMetadataOnly
            ? "this server needs the memory to load another server's snapshot"
            : "the data changes faster than it is read, and its old versions exceed their share of the heap, which is "
                + $"{(heap.LimitOf(HeapShare.OldVersions) + heap.BorrowableClientBytes) >> 20} MiB");
    }
}
