using System.Buffers;

namespace AkkaKv.Core.Search;

/// <summary>
/// What an index knows of a document without loading it: its version, its key, its <see cref="DocumentStatistics"/>, and for some fields
/// their ordinal and a stored value. That is the numbers of a NUMERIC or GEO field, or the sort key of a sortable string.
/// </summary>
internal readonly ref struct DocumentRecord
{
    private readonly ReadOnlySpan<byte> _fields;

    public DocumentRecord(ReadOnlySpan<byte> bytes)
    {
        Invariant.Holds(Varint.TryRead(ref bytes, out var version) & Varint.TryReadBytes(ref bytes, out var key));
        Invariant.Holds(Varint.TryReadBytes(ref bytes, out var statistics));
        Statistics = statistics;
        Version = (long)version;
        Key = key;
        _fields = bytes;
    }

    public long Version { get; }

    public ReadOnlySpan<byte> Key { get; }

    public ReadOnlySpan<byte> Statistics { get; }

    /// <summary>Begins a record. <see cref="WriteField"/> then adds the fields in the order of the schema.</summary>
    public static void Begin(IBufferWriter<byte> output, LogIndex version, ReadOnlySpan<byte> key, ReadOnlySpan<byte> statistics)
    {
        output.WriteVarint(version.Value);
        output.WriteCounted(key);
        output.WriteCounted(statistics);
    }

    public static void WriteField(IBufferWriter<byte> output, IndexField field, ReadOnlySpan<byte> value)
    {
        output.WriteVarint(field.Ordinal);
        output.WriteCounted(value);
    }

    /// <summary>Returns the most work of <see cref="TryGet"/>, in elements. It skips the values of all earlier fields.</summary>
    public static int CostOf(IndexField field) => field.Ordinal / 2;

    public bool TryGet(IndexField field, out ReadOnlySpan<byte> value)
    {
        for (var rest = _fields; Varint.TryRead(ref rest, out var ordinal) && Varint.TryReadBytes(ref rest, out value);)
            if ((int)ordinal == field.Ordinal) return true;
        value = default;
        return false;
    }
}
