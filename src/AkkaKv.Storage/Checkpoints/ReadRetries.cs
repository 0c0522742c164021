using System.Collections.Concurrent;
using AkkaKv.Core.State;

namespace AkkaKv.Storage.Checkpoints;

/// <summary>
/// Repeats failed reads of data files, and alone decides when an I/O error is damage: after one read has kept failing for
/// <see cref="DamageAfter"/> (rule R38). Separate failures never add up. Thread-safe.
/// </summary>
/// <param name="now">Reads a monotonic clock.</param>
internal sealed class ReadRetries(Func<TimeSpan> now, Action<TimeSpan> sleep)
{
    public static readonly TimeSpan DamageAfter = TimeSpan.FromSeconds(10);

    /// <summary>The limit for errors that say nothing about the file, such as a lack of descriptors.</summary>
    public static readonly TimeSpan GiveUpAfter = TimeSpan.FromMinutes(1);

    /// <summary>An error that follows damage of its file within this time is damage at once. A file has thousands of values.</summary>
    public static readonly TimeSpan RememberedFor = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<DataFileId, TimeSpan> _damagedAt = [];

    public ReadRetries()
        : this(static () => TimeSpan.FromMilliseconds(Environment.TickCount64), Thread.Sleep)
    {
    }

    public TimeSpan Now => now();

    /// <summary>Waits until a failed read should be repeated, or throws as <see cref="IDataFiles.Read"/> does.</summary>
    /// <param name="since">The time of the read's first failure; null if it must not be repeated.</param>
    public void WaitOrThrow(DataFileId id, long offset, StorageFailureException failure, TimeSpan? since)
    {
        var isLasting = Now - since >= DamageAfter || (_damagedAt.TryGetValue(id, out var at) && Now - at < RememberedFor);
        if (isLasting && (failure.IsIoError || failure.IsMissing))
        {
            _damagedAt[id] = Now;
            throw new SnapshotDamagedException(offset, failure.Message);
        }

        if (since is null || Now - since >= GiveUpAfter) throw new IOException(failure.Message, failure);
        sleep(Pause);
    }

    public void Forget(DataFileId id) => _damagedAt.TryRemove(id, out _);
}
