using System.Buffers;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.State;

/// <summary>
/// Remembers recent removals of keys and replacements of whole databases, which leave no version that WATCH could compare (rule R21). It
/// is part of the replicated state from level 3 on and has a fixed size: a query may report a removal that did not happen, but never misses
/// one. One writer; other threads read it under the sequence of <see cref="KeyValueState"/>.
/// </summary>
internal sealed class RemovalHistory
{
    /// <summary>A query is wrong only if two other keys of its slot were both written and removed after the index it asks about.</summary>
    private const int SlotCount = 4096;

    /// <summary>For each database, the last entry that flushed or swapped it.</summary>
    private readonly long[] _replacedAt = new long[Limits.DatabasesMax];

    /// <summary>Allocated by the first removal.</summary>
    private volatile RemovalSlot[]? _slots;

    /// <summary>The entry that is being applied; zero while nothing is recorded.</summary>
    private LogIndex _entry;

    /// <summary>Starts an entry. Below level 3 nothing is recorded, because older snapshots do not contain the history.</summary>
    public void Begin(LogIndex entry, Rules rules) => _entry = rules.HasRemovalHistory ? entry : LogIndex.Zero;

    public void RecordRemoval(int database, Item item)
    {
        if (!IsRecorded(database)) return;
        var (tag, version) = (TagOf(database, item.Hash), item.Version.Value);
        ref var slot = ref (_slots ??= new RemovalSlot[SlotCount])[tag % SlotCount];
        slot = slot.Tag == tag ? slot with { Version = Math.Max(slot.Version, version) }
            : version > slot.Version ? new RemovalSlot(tag, version, slot.Version)
            : slot with { OthersVersion = Math.Max(slot.OthersVersion, version) };
    }

    public void RecordReplacement(int database)
    {
        if (IsRecorded(database)) _replacedAt[database] = _entry.Value;
    }

    /// <summary>Returns true if the database was flushed or swapped after the index.</summary>
    public bool WasReplacedAfter(int database, LogIndex index) => _replacedAt[database] > index.Value;

    /// <summary>Returns true if the key with this hash may have been written after the index and then removed.</summary>
    public bool MayHaveExistedAfter(int database, ulong hash, LogIndex index)
    {
        var tag = TagOf(database, hash);
        var slot = _slots is { } slots ? slots[tag % SlotCount] : default;
        return (slot.Tag == tag ? slot.Version : slot.OthersVersion) > index.Value;
    }

    /// <summary>
    /// Encodes the history for a snapshot, as varints: the last replacement of each database, then tag, version and the version of other
    /// keys for each used slot. The result is empty if nothing was recorded.
    /// </summary>
    public ReadOnlyMemory<byte> Encode()
    {
        if (_slots is null && !_replacedAt.AsSpan().ContainsAnyExcept(0)) return default;
        var output = new ArrayBufferWriter<byte>();
        foreach (var index in _replacedAt) Write(index);
        foreach (var slot in _slots ?? [])
        {
            if (slot.Version == 0) continue;
            Write(slot.Tag);
            Write(slot.Version);
            Write(slot.OthersVersion);
        }

        return output.WrittenMemory;

        void Write(long number) => output.Advance(Varint.Write(output.GetSpan(Varint.BytesMax), (ulong)number));
    }

    /// <summary>Fills an empty history from the result of <see cref="Encode"/>. Returns false if the bytes are malformed.</summary>
    /// <param name="bytes">The encoded history.</param>
    /// <param name="last">The last entry of the snapshot.</param>
    public bool TryRestore(ReadOnlySpan<byte> bytes, LogIndex last)
    {
        for (var database = 0; database < _replacedAt.Length; database++)
            if (!TryRead(ref bytes, last.Value, out _replacedAt[database])) return false;

        while (!bytes.IsEmpty)
        {
            if (!TryRead(ref bytes, uint.MaxValue, out var tag) || !TryRead(ref bytes, last.Value, out var version)) return false;
            if (version == 0 || !TryRead(ref bytes, version, out var others)) return false;
            ref var slot = ref (_slots ??= new RemovalSlot[SlotCount])[tag % SlotCount];
            if (slot.Version != 0) return false;
            slot = new RemovalSlot((uint)tag, version, others);
        }

        return true;
    }

    private bool IsRecorded(int database) => _entry != LogIndex.Zero && database < Limits.DatabasesMax;

    /// <summary>The odd factor sends the same key of different databases to different slots.</summary>
    private static uint TagOf(int database, ulong hash) => unchecked((uint)hash + ((uint)database * 0x9E3779B1));

    private static bool TryRead(ref ReadOnlySpan<byte> bytes, long max, out long number)
    {
        var isRead = Varint.TryRead(ref bytes, out var value) && value <= (ulong)max;
        number = isRead ? (long)value : 0;
        return isRead;
    }

    /// <param name="Tag">Identifies the removed key that had the highest version in this slot.</param>
    /// <param name="Version">The version of that key when it was removed.</param>
    /// <param name="OthersVersion">The highest version that any other key of this slot had when it was removed.</param>
    private readonly record struct RemovalSlot(uint Tag, long Version, long OthersVersion);
}
