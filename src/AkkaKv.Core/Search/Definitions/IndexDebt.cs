using System.Buffers.Binary;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>
/// The indexing that heavy writes may have left behind, as an <see cref="IndexingWeight"/> (rule R34). Writes do not wait for it, but a
/// query in the log must, and so pays for it. It is one of the <see cref="ScriptTables"/>, which exists only while any is owed.
/// </summary>
/// <param name="Total">The sum of all that has been recorded.</param>
/// <param name="Settled">The part of it that the leader's server has worked off.</param>
internal readonly record struct IndexDebt(long Total, long Settled)
{
    /// <summary>More than any budget, and small enough that sums do not overflow.</summary>
    public const long Max = 1L << 60;

    private const int Bytes = 2 * sizeof(long);

    public long Owed => Total - Settled;

    private static ReadOnlySpan<byte> Name => "index-debt"u8;

    public static IndexDebt Of(Databases databases) =>
        databases.Find(Databases.ScriptDatabase)?.Table is { } table
        && table.Find(Name, table.Hash(Name), ItemAccess.Copy) is CollectionItem { Elements.First.Value: { Length: Bytes } value }
            ? new(BinaryPrimitives.ReadInt64LittleEndian(value), BinaryPrimitives.ReadInt64LittleEndian(value[sizeof(long)..]))
            : default;

    /// <summary>Charges a command for the indexes that it has written to, and records the work beyond its entry's allowance.</summary>
    public static void AccountForWrites(ref Execution x)
    {
        var (elements, weight) = x.Log.Databases.Indexes.Ledger.TakeCharges();
        x.Budget.ChargeElements(elements);
        if (weight > 0 && Of(x.Log.Databases) is var debt) (debt with { Total = Math.Min(Max, debt.Total + weight) }).Store(ref x);
    }

    public void Store(ref Execution x)
    {
        Span<byte> value = stackalloc byte[Bytes];
        BinaryPrimitives.WriteInt64LittleEndian(value, Total);
        BinaryPrimitives.WriteInt64LittleEndian(value[sizeof(long)..], Settled);
        x.SetScriptTable(Name, Owed > 0 ? default(HashValue).Put([], value) : default);
    }
}
