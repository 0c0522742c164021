using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Probabilistic.Sketches;

/// <summary>
/// The type of the TOPK commands. Redis dumps the heap as an array of C structures, and then each item with a terminating zero.
/// </summary>
internal sealed class TopKType() : SparseType(ItemType.TopK, "TopK-TYPE", version: 0, Group, Categories.TopK)
{
    public const string Group = "topk";

    /// <summary>A dumped entry of the heap has a fingerprint and a length of four bytes each, a pointer, a count and padding.</summary>
    private const int EntryBytes = 24, LengthOffset = 4, CountOffset = 16;

    /// <summary>The most bytes that frame a dumped item.</summary>
    private const int ItemFramingBytes = 7;

    public override string Noun => "top-k sketch";

    protected override long? SizeOf(ReadOnlySpan<byte> header) =>
        TopKHeader.Parse(header) is { } parsed ? parsed.Counters.Length + parsed.Heap.Length : null;

    protected override bool IsData(ulong key, ReadOnlySpan<byte> value) =>
        key >> 32 == TopKHeader.ItemsRegion ? value.Length <= TopKHeader.ItemsBytesMax : base.IsData(key, value);

    protected override (long Bytes, long Work) CostOfDump(SparseValue value)
    {
        var header = TopKHeader.Of(value);
        var itemBytes = Math.Min(value.Elements.Bytes, TopKHeader.ItemsBytesMax);
        var bytes = header.Counters.Length + (header.K * (EntryBytes + ItemFramingBytes)) + itemBytes;
        return (bytes, (bytes / Limits.ElementBytes) + (2 * header.K * SparseDraft.LookupWork));
    }

    protected override void WriteFields(SparseValue value, ModuleWriter fields)
    {
        var header = TopKHeader.Of(value);
        foreach (var number in (ReadOnlySpan<long>)[header.K, header.Width, header.Depth]) fields.WriteInteger(number);
        fields.WriteDouble(header.Decay);
        WriteRegion(value, header.Counters, fields);

        var heap = new byte[header.Heap.Length];
        value.CopyTo(header.Heap, offset: 0, heap);
        var entries = fields.WriteZeroes((int)header.K * EntryBytes);
        for (var position = 0; position < header.K; position++)
        {
            if (!header.TryGetItem(value, position, out var item)) continue;
            var counter = TopKCounter.Of(LittleEndian.Read(heap.AsSpan(position * sizeof(ulong))));
            var entry = entries.Slice(position * EntryBytes, EntryBytes);
            LittleEndian.Write(entry[..LengthOffset], counter.Fingerprint);
            LittleEndian.Write(entry.Slice(LengthOffset, sizeof(uint)), (ulong)item.Length);
            LittleEndian.Write(entry[CountOffset..], counter.Count);
        }

        for (var position = 0; position < header.K; position++)
        {
            if (header.TryGetItem(value, position, out var item)) item.CopyTo(fields.WriteZeroes(item.Length + 1));
            else fields.WriteZeroes(1);
        }
    }

    protected override Tree Read(ref ModuleReader fields, int version)
    {
        var header = new TopKHeader(fields.ReadInteger(), fields.ReadInteger(), fields.ReadInteger(), fields.ReadDouble());
        if (version != 0 || !header.IsValid) fields.Fail();
        var builder = new SparseBuilder();
        ReadRegion(ref fields, header.Counters, builder);
        var entries = fields.ReadString();
        if (entries.Length != header.K * EntryBytes) fields.Fail();
        if (!fields.TryCharge(entries.Length / EntryBytes * SparseDraft.LookupWork)) return default;

        var heap = new byte[header.Heap.Length];
        for (var position = 0; position < header.K; position++)
        {
            var entry = entries.Slice(position * EntryBytes, EntryBytes);
            var counter = new TopKCounter((uint)LittleEndian.Read(entry), (uint)LittleEndian.Read(entry[CountOffset..]));
            LittleEndian.Write(heap.AsSpan(position * sizeof(ulong)), counter.Word);
        }

        builder.Add(header.Heap, heap);
        for (var position = 0; position < header.K && fields.Error is null; position++)
        {
            // The empty item and a vacant position have the same text, but only the former has a fingerprint.
            if (fields.ReadString() is not [.. var item, 0] || item.Length > header.ItemBytesMax) fields.Fail();
            else if (!item.IsEmpty || LittleEndian.Read(heap.AsSpan(position * sizeof(ulong))) != 0)
                builder.Add(TopKHeader.KeyOfItem(position), item);
        }

        return builder.Complete(header.Encode());
    }
}
