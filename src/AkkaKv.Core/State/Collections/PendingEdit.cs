namespace AkkaKv.Core.State.Collections;

/// <summary>Many changes to what is pending in a group, made at once; of each id one change.</summary>
/// <param name="group">As it is before.</param>
/// <param name="entriesMax">How many will change, at most.</param>
internal sealed class PendingEdit(StreamGroup group, long entriesMax) : IDisposable
{
    /// <summary>An entry is an element, and stands with its consumer: with the one before, and with the next one.</summary>
    private const int ElementsPerEntry = 3;

    private readonly TreeEdit _edit = new(checked(ElementsPerEntry * (int)entriesMax));

    /// <summary>An entry is pending for a consumer, and for nobody else.</summary>
    public void Put(StreamId id, in PendingEntry entry) => group.Put(_edit, id, entry);

    public void Remove(StreamId id, in PendingEntry entry) => group.Remove(_edit, id, entry);

    /// <summary>The group with all these changes.</summary>
    public StreamGroup Apply() => group with { All = _edit.ApplyTo(group.All) };

    public void Dispose() => _edit.Dispose();
}
