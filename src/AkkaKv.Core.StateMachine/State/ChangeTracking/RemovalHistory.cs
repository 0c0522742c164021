using System.Buffers;

namespace AkkaKv.Core.State;

/// <summary>
/// Remembers recent removals of keys and replacements of whole databases, which leave no version that WATCH could compare (rule R21). It
/// is part of the replicated state from level 3 on and has a fixed size: a query may report a removal that did not happen, but never misses
/// one. One writer; other threads read it under the sequence of <see cref="KeyValueState"/>.
/// </summary>
internal sealed class RemovalHistory : IWriteObserver, IStatePart
{
    /// <summary>A query is wrong only if two other keys of its bucket were written and removed after the index it asks about.</summary>
    private const int BucketCount = 4096;

    /// <summary>For each database, the last entry that flushed or swapped it.</summary>
    private readonly long[] _replacedAt = new long[Limits.DatabasesMax];

    /// <summary>Allocated by the first removal.</summary>
    private volatile RemovalBucket[]? _buckets;

    /// <summary>The entry that is being applied; zero while nothing is recorded.</summary>
    private LogIndex _entry;

    public SnapshotBlock Block => SnapshotBlock.Removals;

    public string Name => "removal history";

    /// <summary>Starts an entry. Below level 3 nothing is recorded, because older snapshots do not contain the history.</summary>
    public void Begin(LogIndex entry, Features features) => _entry = features.HasRemovalHistory ? entry : LogIndex.Zero;

    public void OnWrite(int database, Item? old, Item? item)
    {
        if (item is not null || !IsRecorded(database)) return;
        var (tag, version) = (TagOf(database, old!.Hash), old.Version.Value);
        ref var bucket = ref (_buckets ??= new RemovalBucket[BucketCount])[tag % BucketCount];
        bucket = bucket.Tag == tag ? bucket with { Version = Math.Max(bucket.Version, version) }
            : version > bucket.Version ? new RemovalBucket(tag, version, bucket.Version)
            : bucket with { OthersVersion = Math.Max(bucket.OthersVersion, version) };
    }

    public void OnReplace(int database)
    {
        if (IsRecorded(database)) _replacedAt[database] = _entry.Value;
    }

    /// <summary>Returns the last entry that flushed, swapped or restored the database; zero if none is recorded.</summary>
    public LogIndex ReplacedAt(int database) => new(_replacedAt[database]);

    /// <summary>Returns true if the database was flushed or swapped after the index.</summary>
    public bool WasReplacedAfter(int database, LogIndex index) => _replacedAt[database] > index.Value;

    /// <summary>Returns true if the key with this hash may have been written after the index and then removed.</summary>
    public bool MayHaveExistedAfter(int database, ulong hash, LogIndex index)
    {
        var tag = TagOf(database, hash);
        var bucket = _buckets is { } buckets ? buckets[tag % BucketCount] : default;
        return (bucket.Tag == tag ? bucket.Version : bucket.OthersVersion) > index.Value;
    }

    /// <summary>
    /// Encodes the history for a snapshot, as varints: the last replacement of each database, then tag, version and the version of other
    /// keys for each used bucket. The result is empty if nothing was recorded.
    /// </summary>
    public PartEncoder? Capture()
    {
        if (_buckets is null && !_replacedAt.AsSpan().ContainsAnyExcept(0)) return null;
        var output = new ArrayBufferWriter<byte>();
        foreach (var index in _replacedAt) Write(index);
        foreach (var bucket in _buckets ?? [])
        {
            if (bucket.Version == 0) continue;
            Write(bucket.Tag);
            Write(bucket.Version);
            Write(bucket.OthersVersion);
        }

        return _ => output.WrittenMemory;

        void Write(long number) => output.Advance(Varint.Write(output.GetSpan(Varint.BytesMax), (ulong)number));
    }

    public bool TryLoad(ReadOnlySpan<byte> bytes, Features features, LogIndex last)
    {
        if (!features.HasRemovalHistory) return false;
        for (var database = 0; database < _replacedAt.Length; database++)
            if (!TryRead(ref bytes, last.Value, out _replacedAt[database])) return false;

        while (!bytes.IsEmpty)
        {
            if (!TryRead(ref bytes, uint.MaxValue, out var tag) || !TryRead(ref bytes, last.Value, out var version)) return false;
            if (version == 0 || !TryRead(ref bytes, version, out var others)) return false;
            ref var bucket = ref (_buckets ??= new RemovalBucket[BucketCount])[tag % BucketCount];
            if (bucket.Version != 0) return false;
            bucket = new RemovalBucket((uint)tag, version, others);
        }

        return true;
    }

    private bool IsRecorded(int database) => _entry != LogIndex.Zero && database < Limits.DatabasesMax;

    /// <summary>The odd factor sends the same key of different databases to different buckets.</summary>
    private static uint TagOf(int database, ulong hash) => unchecked((uint)hash + ((uint)database * 0x9E3779B1));

    private static bool TryRead(ref ReadOnlySpan<byte> bytes, long max, out long number)
    {
        var isRead = Varint.TryRead(ref bytes, out var value) && value <= (ulong)max;
        number = isRead ? (long)value : 0;
        return isRead;
    }

    /// <param name="Tag">Identifies the removed key that had the highest version in this bucket.</param>
    /// <param name="Version">The version of that key when it was removed.</param>
    /// <param name="OthersVersion">The highest version that any other key of this bucket had when it was removed.</param>
    private readonly record struct RemovalBucket(uint Tag, long Version, long OthersVersion);
}
