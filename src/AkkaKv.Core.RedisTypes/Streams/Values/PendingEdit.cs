using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// Changes to the pending entries list of a consumer group, with at most one change per id. They are applied in batches, so that the
/// temporary memory does not grow with their number.
/// </summary>
/// <param name="group">The group before the changes.</param>
/// <param name="entriesMax">The maximum number of entries to change.</param>
internal sealed class PendingEdit(StreamGroup group, long entriesMax) : IDisposable
{
    /// <summary>A change touches up to three elements: the entry, and its index entries under the old and the new consumer.</summary>
    private const int ElementsPerEntry = 3;

    /// <summary>The entries of one batch, whose buffers take about 2 MB.</summary>
    private const int BatchEntriesMax = 16 * 1024;

    private TreeEdit _edit = new(ElementsPerEntry * (int)Math.Min(entriesMax, BatchEntriesMax));
    private int _count;

    /// <summary>Estimates the memory of the buffers for this many entries.</summary>
    public static long BytesOf(long entries) => 144 * Math.Min(entries, BatchEntriesMax);

    /// <summary>Makes an entry pending for a consumer, replacing any previous owner.</summary>
    public void Put(StreamId id, in PendingEntry entry)
    {
        Reserve();
        group.Put(_edit, id, entry);
    }

    public void Remove(StreamId id, in PendingEntry entry)
    {
        Reserve();
        group.Remove(_edit, id, entry);
    }

    /// <summary>Returns the group with all changes applied.</summary>
    public StreamGroup Apply() => group with { All = _edit.ApplyTo(group.All) };

    public void Dispose() => _edit.Dispose();

    /// <summary>Counts one change, and first applies the batch if it is full.</summary>
    private void Reserve()
    {
        if (_count++ < BatchEntriesMax) return;
        group = Apply();
        _edit.Dispose();
        (_edit, _count) = (new TreeEdit(ElementsPerEntry * BatchEntriesMax), 1);
    }
}
