namespace AkkaKv.Core.State;

/// <summary>Copies of a batch of records, in memory that the next batch reuses. Not thread-safe.</summary>
internal sealed class RecordCopies
{
    private readonly List<RecordItem> _views = [];
    private byte[] _bytes = [];
    private int _length;
    private int _count;

    /// <summary>Returns a copy that is valid until <see cref="Clear"/>.</summary>
    public RecordItem Add(RecordItem item)
    {
        var header = item.Record.Header;
        var end = _length + (int)header.Bytes;
        if (end > _bytes.Length) _bytes = new byte[2 * end]; // The earlier copies keep their array.
        var copy = KeyRecord.Write(_bytes, _length, header);
        item.Key.CopyTo(copy.Key);
        item.CopyValueTo(copy);
        _length = end;
        if (_count == _views.Count) _views.Add(new RecordItem());
        _views[_count].Bind(copy, item.Hash, item.Location, item.Usage);
        return _views[_count++];
    }

    public void Clear() => (_length, _count) = (0, 0);
}
