using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>What flushes, restores and the definitions from shard 0 do to the <see cref="IndexTable"/>.</summary>
internal sealed class IndexDefinitions : IDerivedDefinitions
{
    public const string NeedsUpgrade = "the index needs feature level 7 in every shard; upgrade all servers first";

    public SystemTable Table => IndexTable.Table;

    public string Noun => "search indexes";

    public bool IsValid(ReadOnlySpan<byte> value) => new IndexEntry(value).IsValidAt(Features.Current);

    public bool Accepts(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, Features features) =>
        name.Length <= IndexTable.NameBytesMax && value.Length <= 2 * SchemaParser.BytesMax
        && new IndexEntry(value) is var entry && entry.IsValidAt(features) && entry.Content.Length <= SchemaParser.BytesMax;

    public byte[] ToShared(ReadOnlySpan<byte> value) => new IndexEntry(value).Shared;

    public bool DefineSame(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) => new IndexEntry(one).DefinesSame(new IndexEntry(other));

    public long DecodedBytesOf(ApplyContext log, Tree table, long stopAbove) =>
        log.Databases.Indexes.Catalog.MeasureDefinitions(table, stopAbove);

    /// <summary>Drops all indexes and aliases. A shard keeps them, as the other shards do.</summary>
    public void OnFlushed(ref Execution x)
    {
        if (x.Log.Shard is not null) Rebuild(ref x);
        else if (!x.GetIndexes().IsEmpty) x.SetIndexes(default);
    }

    public void OnSwapped(ref Execution x) => Rebuild(ref x);

    public string? Stage(ref Execution staged, scoped ReadOnlySpan<byte> body)
    {
        if (!Varint.TryReadBytes(ref body, out var name) || !Accepts(name, body, staged.Features))
            return "an index definition is malformed";
        if (!Accepts(name, body, staged.Log.CommonFeatures)) return NeedsUpgrade;
        staged.Budget.ChargeElements(body.Length);
        var table = staged.GetIndexes().Put(name, new IndexEntry(body).Shared);
        if (table.Count > IndexTable.EntriesMax) return $"a store can have {IndexTable.EntriesMax} indexes and aliases";
        staged.SetTable(IndexTable.Table, table);
        return null;
    }

    /// <summary>A staged index or alias replaces either of the same name.</summary>
    public HashValue Merge(HashValue own, HashValue staged)
    {
        var table = own.IsEmpty ? staged : own;
        for (var cursor = staged.Elements.First; cursor.IsFound && !own.IsEmpty; cursor.MoveNext())
            table = table.Put(NameTree.At(cursor), cursor.Value);

        // An alias that has replaced an index leaves the aliases of that index without a target.
        for (var cursor = table.Elements.First; cursor.IsFound; cursor.MoveNext())
            if (!table.Resolve(NameTree.At(cursor)).IsFound) table = table.Remove(NameTree.At(cursor));
        return table;
    }

    public string? CheckMerged(HashValue table) => table.Count > IndexTable.EntriesMax
        ? $"ERR the store would have more than {IndexTable.EntriesMax} indexes and aliases; nothing was changed"
        : null;

    public void OnCommitted(ref Execution x, HashValue table)
    {
        if (!table.IsEmpty || !x.GetIndexes().IsEmpty) x.SetIndexes(table);
        Rebuild(ref x);
    }

    /// <summary>An index that stays as it is keeps its entry, and so is not built again.</summary>
    public void Receive(ref Execution x, List<DefinitionPart> parts, bool isComplete)
    {
        var old = x.GetIndexes();
        var changes = parts.FindAll(static part => part.Kind is DefinitionKind.Index or DefinitionKind.IndexRemoval);
        if (changes.Count == 0 && (!isComplete || old.IsEmpty)) return;
        var table = isComplete ? default : old;
        foreach (var (kind, name, value) in changes)
        {
            var own = old.Find(name.Span);
            var entry = value.Span;
            if (kind == DefinitionKind.IndexRemoval) table = table.Find(name.Span).IsFound ? table.Remove(name.Span) : table;
            else if (own.IsFound && DefineSame(own.Value, entry)) table = table.Put(name.Span, own.Value);
            else table = table.Put(name.Span, new IndexEntry(entry) is { IsAlias: false } index ? x.NewIndexEntry(index.Content) : entry);
        }

        x.SetIndexes(table);
    }

    /// <summary>Records that all indexes must be built again, because database 0 has other contents.</summary>
    private static void Rebuild(ref Execution x)
    {
        var table = x.GetIndexes();
        if (table.IsEmpty) return;
        for (var cursor = table.Elements.First; cursor.IsFound; cursor.MoveNext())
        {
            if (new IndexEntry(cursor.Value) is { IsAlias: false } entry)
                table = table.Put(NameTree.At(cursor), x.NewIndexEntry(entry.Content));
        }

        x.SetIndexes(table);
    }
}
