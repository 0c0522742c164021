using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search.Commands;

internal sealed class FtAliasAdd() : AliasCommand(644, "FT.ALIASADD alias index", "Gives an index another name.", replaces: false);

internal sealed class FtAliasUpdate() : AliasCommand(645, "FT.ALIASUPDATE alias index", "Adds an alias, or moves it.", replaces: true);

internal abstract class AliasCommand(int code, string line, string summary, bool replaces)
    : DefinitionCommand(code, line, summary, CommandFlags.DenyOutOfMemory)
{
    private const string NotAnIndex = "Unknown index name (or name is an alias itself)";

    protected sealed override string? Change(ref Execution x, WorkBudget budget)
    {
        if (Find(x, x[2], budget, out var index, out _) is { } denial) return denial;
        if (index is null) return WithNoSuchIndex(NotAnIndex, x[2], x.Features);
        if (!x[2].SequenceEqual(index)) return NotAnIndex;
        if (x.GetIndexes().Find(x[1]) is { IsFound: true } existing)
        {
            if (!new IndexEntry(existing.Value).IsAlias) return "Alias conflicts with an existing index name";
            if (!replaces) return "Alias already exists";
        }

        return Find(x, x[1], budget, out _, out _) ?? Put(ref x, x[1], IndexEntry.OfAlias(index), budget);
    }
}

internal sealed class FtAliasDel() : DefinitionCommand(646, "FT.ALIASDEL alias", "Removes an alias.", CommandFlags.None)
{
    protected override string? Change(ref Execution x, WorkBudget budget)
    {
        var table = x.GetIndexes();
        if (table.Find(x[1]) is not { IsFound: true } cursor || !new IndexEntry(cursor.Value).IsAlias) return "Alias does not exist";
        if (Find(x, x[1], budget, out _, out _) is { } denial) return denial;
        if (budget.IsExhausted) return null;
        x.SetIndexes(table.Remove(x[1]));
        x.Reply.Ok();
        return null;
    }
}
