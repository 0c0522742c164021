namespace AkkaKv.Core.State.Collections;

/// <summary>A batch of changes to the pending entries list of a consumer group, with at most one change per id.</summary>
/// <param name="group">The group before the changes.</param>
/// <param name="entriesMax">The maximum number of entries to change.</param>
internal sealed class PendingEdit(StreamGroup group, long entriesMax) : IDisposable
{
    /// <summary>A change touches up to three elements: the entry, and its index entries under the old and the new consumer.</summary>
    private const int ElementsPerEntry = 3;

    private readonly TreeEdit _edit = new(checked(ElementsPerEntry * (int)entriesMax));

    /// <summary>Makes an entry pending for a consumer, replacing any previous owner.</summary>
    public void Put(StreamId id, in PendingEntry entry) => group.Put(_edit, id, entry);

    public void Remove(StreamId id, in PendingEntry entry) => group.Remove(_edit, id, entry);

    /// <summary>Returns the group with all changes applied.</summary>
    public StreamGroup Apply() => group with { All = _edit.ApplyTo(group.All) };

    public void Dispose() => _edit.Dispose();
}
