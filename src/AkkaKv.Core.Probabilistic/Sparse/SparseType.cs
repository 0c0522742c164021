using AkkaKv.Core.Access;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Probabilistic;

/// <summary>A type whose value is a <see cref="SparseValue"/>: a filter or a sketch.</summary>
/// <remarks>A value without its header, which no command creates, behaves as if it had the type's default header.</remarks>
internal abstract class SparseType(ItemType code, string name, int version, string group, Categories category)
    : ModuleType(code, name, version, group, category)
{
    /// <summary>The id, the tags and the footer of a DUMP payload with one region.</summary>
    private const int FramingBytes = 256;

    public sealed override bool HasOnlyElements => false;

    public sealed override bool ReservesMemory => true;

    public sealed override bool IsElement(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => key.Length == sizeof(ulong)
        && (Child.OrderOf(key) == SparseValue.HeaderKey ? SizeOf(value) is not null : IsData(Child.OrderOf(key), value));

    /// <summary>Returns the index of a value, which depends only on its elements.</summary>
    public Reservation? IndexOf(Tree elements) => Reservation.Of(elements, SizeOf(new SparseValue(elements).Header) ?? 0);

    /// <summary>Returns about the memory that a value with this header counts as.</summary>
    public long MemoryOf(ReadOnlySpan<byte> header) => Reservation.BytesOf(SizeOf(header) ?? 0);

    public sealed override bool TryRestoreIndex(Tree elements, Tree auxiliary, bool buildsIndex, out ICollectionIndex? index)
    {
        index = IndexOf(elements);
        return auxiliary.IsEmpty;
    }

    public sealed override void Add(
        ReadOnlySpan<byte> fragment, int count, ref Tree elements, ref ICollectionIndex? index, TreeWriter writer)
    {
        base.Add(fragment, count, ref elements, ref index, writer);
        index = IndexOf(elements);
    }

    public sealed override void Edit(in ReceivedEdit edit, ref Tree elements, ref ICollectionIndex? index, TreeWriter writer)
    {
        base.Edit(edit, ref elements, ref index, writer);
        index = IndexOf(elements);
    }

    /// <summary>Writes RESTORE, because no other command sets the counters of a sketch.</summary>
    public override void Export(Item item, long now, CommandWriter commands)
    {
        var (value, dump) = (new SparseValue(((CollectionItem)item).Elements), new DumpWriter());
        var fields = BeginDump(dump);
        fields.Reserve((int)Math.Min(CostOfDump(value).Bytes, Limits.UploadedValueBytesMax) + FramingBytes);
        WriteFields(value, fields);
        fields.End();
        commands.Add("RESTORE"u8).Add(item.Key).Add(0).Add(dump.Complete(RdbVersion.BinaryScores));
    }

    /// <summary>The payload also holds the zeroes that are not stored, so its size is checked before it is built.</summary>
    protected sealed override void Write(ref Execution x, CollectionItem item, ModuleWriter fields)
    {
        var value = new SparseValue(item.Elements);
        var (bytes, work) = CostOfDump(value);

        // The reply is a second copy of the payload.
        if (!x.Budget.TryAdmit(work, 2 * (bytes + FramingBytes)) || !x.Budget.TryChargeElements(work)) return;
        fields.Reserve((int)bytes + FramingBytes);
        WriteFields(value, fields);
    }

    /// <summary>Writes a region as one string.</summary>
    protected static void WriteRegion(SparseValue value, Region region, ModuleWriter fields) =>
        value.CopyTo(region, offset: 0, fields.WriteZeroes((int)region.Length));

    /// <summary>Reads a string that must have the length of a region.</summary>
    protected static void ReadRegion(ref ModuleReader fields, Region region, SparseBuilder builder)
    {
        var bytes = fields.ReadString();
        if (bytes.Length == region.Length) builder.Add(region, bytes);
        else fields.Fail();
    }

    /// <summary>Returns the bytes that a value with this header reserves; null if the header is invalid.</summary>
    protected abstract long? SizeOf(ReadOnlySpan<byte> header);

    /// <summary>Returns true for a valid element other than the header.</summary>
    protected virtual bool IsData(ulong key, ReadOnlySpan<byte> value) =>
        key > uint.MaxValue && value.Length is > 0 and <= SparseValue.ChunkBytes;

    /// <summary>Estimates the length of a value's fields, and the work of writing them in elements.</summary>
    protected virtual (long Bytes, long Work) CostOfDump(SparseValue value)
    {
        var bytes = (SizeOf(value.Header) ?? 0) + (2 * value.Header.Length);
        return (bytes, bytes / Limits.ElementBytes);
    }

    /// <summary>Writes the fields of a value in Redis's encoding.</summary>
    protected abstract void WriteFields(SparseValue value, ModuleWriter fields);
}
