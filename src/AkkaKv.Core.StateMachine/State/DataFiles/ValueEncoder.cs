using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>Writes the separate values and the key lists of a data file, each with its checksum (<see cref="DataFileFormat"/>).</summary>
internal sealed class ValueEncoder(IBufferWriter<byte> output)
{
    private uint _checksum;

    /// <summary>The number of bytes written so far.</summary>
    public long Length { get; private set; }

    /// <param name="offset">The offset in the file.</param>
    public void WriteValue(Item item, long offset)
    {
        _checksum = DataFileFormat.SeedAt(offset);
        PutValue(item);
        PutUInt32(_checksum);
    }

    /// <inheritdoc cref="WriteValue"/>
    public void WriteKeyList(byte[] entries, long offset)
    {
        _checksum = DataFileFormat.SeedAt(offset);
        PutUInt32((uint)entries.Length);
        Put(entries);
        PutUInt32(_checksum);
    }

    private void PutValue(Item item)
    {
        if (item.Type == ItemType.String)
        {
            Put(item.Value);
            return;
        }

        var auxiliary = (item as CollectionItem)?.Index?.AuxiliaryElements ?? default;
        Span<byte> counts = stackalloc byte[2 * Varint.BytesMax];
        var length = Varint.Write(counts, (ulong)item.ElementCount);
        Put(counts[..(length + Varint.Write(counts[length..], (ulong)auxiliary.Count))]);
        if (item is RecordItem record) Put(record.Record.Value);
        else Put(((CollectionItem)item).Elements);
        if (!auxiliary.IsEmpty) Put(auxiliary);
    }

    private void Put(Tree elements)
    {
        var page = elements.First;
        for (var isFound = page.IsFound; isFound; isFound = page.MoveToNextPage()) Put(page.CurrentPage.AsSpan(page.Start));
    }

    private void PutUInt32(uint number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, number);
        Put(bytes);
    }

    private void Put(ReadOnlySpan<byte> bytes)
    {
        _checksum = Crc32C.Append(_checksum, bytes);
        Length += bytes.Length;
        output.Write(bytes);
    }
}
