using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search.Commands;

/// <summary>
/// Records that the leader's server has built an index and has a certain ceiling, or that it has lost the index (rule R34). It is
/// ignored if another build has begun meanwhile.
/// </summary>
internal sealed class IndexState() : Operation(
    643, "server", "INDEXSTATE index since ceiling", "Marks an index as built, or as lost.", CommandFlags.Internal, KeySpec.None)
{
    /// <summary>Stands in place of the ceiling if the index is lost.</summary>
    private const long Lost = 0;

    public override int Level => FeatureLevel.V6;

    public static void Write(OperationWriter writer, IndexAnnouncement index)
    {
        writer.Begin(OperationTable.Get<IndexState>(), 3);
        writer.Add(index.Name);
        writer.Add(index.BuildingSince.Value);
        writer.Add(index.Ceiling ?? Lost);
    }

    internal override void Run(ref Execution x)
    {
        var (table, ceiling) = (x.GetIndexes(), x.Integer(3));
        if (table.Find(x[1]) is { IsFound: true } cursor && new IndexEntry(cursor.Value) is { IsAlias: false } entry
            && entry.BuildingSince.Value == x.Integer(2))
        {
            var (buildingSince, kept) = ceiling == Lost ? (x.Index, entry.Ceiling) : (LogIndex.Zero, ceiling);

            // Charging for the whole table, as a client's change is, would let thousands of these displace all writes.
            x.Budget.ChargeBytes(cursor.Value.Length);
            x.SetTable(IndexTable.Table, table.Put(x[1], IndexEntry.OfIndex(entry.Content, buildingSince, kept)));
        }

        x.Reply.Ok();
    }
}

/// <summary>
/// Records that the leader's server has worked off the <see cref="IndexDebt"/> up to a total. It is ignored if that debt has ended.
/// </summary>
internal sealed class IndexSettled() : Operation(
    660, "server", "INDEXSETTLED since total", "Marks earlier writes as indexed.", CommandFlags.Internal, KeySpec.None)
{
    public override int Level => FeatureLevel.V6;

    public static void Write(OperationWriter writer, IndexDebt debt)
    {
        writer.Begin(OperationTable.Get<IndexSettled>(), 2);
        writer.Add(debt.Since.Value);
        writer.Add(debt.Total);
    }

    internal override void Run(ref Execution x)
    {
        if (x.Log.Databases.Indexes.Debt is { Owed: > 0 } debt && debt.Since.Value == x.Integer(1))
            x.SetTable(IndexDebt.Table, (debt with { Settled = Math.Max(debt.Settled, x.Integer(2)) }).Content);
        x.Reply.Ok();
    }
}
