using System.Buffers.Binary;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// The indexing work of earlier entries that servers may not have done yet, as an <see cref="IndexingWeight"/> (rule R34). A query in the
/// log must do that work first, and is charged for it. It is stored in a <see cref="SystemTable"/>, which exists only while work remains.
/// </summary>
/// <param name="Since">The entry that began the debt. It tells one debt from the next, whose total starts at 0 again.</param>
/// <param name="Total">The sum of all that has been added since.</param>
/// <param name="Settled">The part of it that the leader's server has reported as done.</param>
internal readonly record struct IndexDebt(LogIndex Since, long Total, long Settled)
{
    /// <summary>More than any budget, and small enough that sums do not overflow.</summary>
    public const long Max = 1L << 60;

    private const int Bytes = 3 * sizeof(long);

    public static SystemTable Table { get; } = new("index-debt", KeptByRestore.Never);

    public long Owed => Total - Settled;

    /// <summary>The contents of the table.</summary>
    public HashValue Content
    {
        get
        {
            Span<byte> value = stackalloc byte[Bytes];
            BinaryPrimitives.WriteInt64LittleEndian(value, Since.Value);
            BinaryPrimitives.WriteInt64LittleEndian(value[sizeof(long)..], Total);
            BinaryPrimitives.WriteInt64LittleEndian(value[(2 * sizeof(long))..], Settled);
            return Owed > 0 ? default(HashValue).Put([], value) : default;
        }
    }

    public static IndexDebt Of(CollectionItem? table) => table is { Elements.First.Value: { Length: Bytes } value }
        ? new(new LogIndex(NumberAt(value, 0)), NumberAt(value, 1), NumberAt(value, 2))
        : default;

    /// <summary>Returns the debt with the work that an entry has left.</summary>
    public IndexDebt Add(long weight, LogIndex entry) => new(Owed > 0 ? Since : entry, Math.Min(Max, Total + weight), Settled);

    private static long NumberAt(ReadOnlySpan<byte> value, int index) =>
        BinaryPrimitives.ReadInt64LittleEndian(value[(index * sizeof(long))..]);
}
