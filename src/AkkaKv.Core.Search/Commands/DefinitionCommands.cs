using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search.Commands;

/// <summary>A command that changes the <see cref="IndexTable"/>.</summary>
internal abstract class DefinitionCommand(int code, string line, string summary, CommandFlags flags, KeySpec keys = default)
    : SearchCommand(code, line, summary, CommandFlags.Write | flags, keys), IDefinitionChange
{
    /// <summary>The cost of decoding or encoding one byte of a definition, in elements.</summary>
    private const int CodingCost = 2;

    /// <summary>A new definition is decoded to check it, to measure it, and for its index.</summary>
    private const int DecodingsOfNew = 3;

    public bool Creates => this is FtCreate;

    /// <summary>Encodes a definition. Returns the error if it is too large to be stored; otherwise null.</summary>
    public static string? Encode(IndexDefinition definition, WorkBudget budget, out byte[] encoded)
    {
        encoded = budget.IsExhausted ? [] : DefinitionCodec.Encode(definition);
        if (encoded.Length > SchemaParser.BytesMax) return Errors.TooLong("the definition of the index", SchemaParser.BytesMax);
        if (!budget.Visit(CodingCost * encoded.Length)) return null;
        if (DefinitionCodec.Decode(encoded) is not { } decoded)
            return "ERR the regular expressions in the paths of the index are too large; use smaller counts of repetitions";
        budget.Allocate(decoded.ParsedBytes);
        return null;
    }

    protected sealed override string? Execute(ref Execution x, WorkBudget budget)
    {
        if (x.IsInScript && x.Log.Shard is not null)
            return "ERR a change of indexes applies to all shards, and so is not allowed in a script";
        var error = x.FindDefinitionRefusal() ?? Change(ref x, budget);
        if (error is null && !budget.IsExhausted && !x.Budget.IsRefused) x.RaiseDefinitionVersion();
        return error;
    }

    /// <inheritdoc cref="Execute"/>
    protected abstract string? Change(ref Execution x, WorkBudget budget);

    /// <summary>Finds an index by its name or an alias, and checks the user's permissions for it. Returns the error, or null.</summary>
    /// <param name="own">The index's own name; null if there is no such index.</param>
    protected string? Find(
        in Execution x, ReadOnlySpan<byte> name, WorkBudget budget, out byte[]? own, out IndexDefinition definition)
    {
        var cursor = x.GetIndexes().Resolve(name);
        own = cursor.IsFound ? NameTree.At(cursor).ToArray() : null;
        definition = cursor.IsFound ? DefinitionCodec.Decode(new IndexEntry(cursor.Value).Content)! : new IndexDefinition();
        if (x.Features.ChargesAllWork) budget.Visit(definition.ParsingWork);
        var isCharged = cursor.IsFound && budget.Visit(CodingCost * cursor.Value.Length) && budget.Compare(definition.ParsedBytes);
        return isCharged ? Authorize(x, definition, budget) : null;
    }

    /// <summary>Stores a definition, and replies. Returns the error, or null.</summary>
    protected static string? Define(ref Execution x, scoped ReadOnlySpan<byte> name, IndexDefinition definition, WorkBudget budget)
    {
        if (!definition.IsSupportedBy(x.Log.CommonFeatures)) return $"ERR {IndexDefinitions.NeedsUpgrade}";
        if (Encode(definition, budget, out var encoded) is { } error) return error;
        if (x.Features.ChargesAllWork && !budget.IsExhausted)
        {
            // The index is created when the entry ends, together with all others that a script or a transaction has defined.
            var decoded = DefinitionCodec.Decode(encoded)!;
            x.Log.Databases.UndoLog.Reserve(decoded.HeapBytes);
            budget.Visit(DecodingsOfNew * decoded.ParsingWork);
        }

        return budget.IsExhausted ? null : Put(ref x, name, x.NewIndexEntry(encoded), budget);
    }

    /// <summary>Stores an entry, and replies. Returns the error, or null.</summary>
    protected static string? Put(ref Execution x, scoped ReadOnlySpan<byte> name, scoped ReadOnlySpan<byte> entry, WorkBudget budget)
    {
        if (name.Length > IndexTable.NameBytesMax) return Errors.TooLong("the name", IndexTable.NameBytesMax);
        var table = x.GetIndexes().Put(name, entry);
        if (table.Count > Math.Max(IndexTable.EntriesMax, x.GetIndexes().Count))
            return $"ERR a store can have {IndexTable.EntriesMax} indexes and aliases";
        if (budget.IsExhausted) return null;
        x.SetIndexes(table);
        x.Reply.Ok();
        return null;
    }

    /// <summary>Returns false if the arguments alone are more than a definition may have.</summary>
    protected static bool MayParse(in Execution x, WorkBudget budget)
    {
        var bytes = 0L;
        for (var i = 1; i < x.Count; i++) bytes += 1 + x[i].Length;
        return bytes <= 4 * SchemaParser.BytesMax && budget.Visit(bytes);
    }
}

internal sealed class FtCreate() : DefinitionCommand(
    640,
    "FT.CREATE index [ON HASH|JSON] [PREFIX count prefix [prefix ...]] [FILTER expression] [LANGUAGE language] [LANGUAGE_FIELD field] "
        + "[SCORE score] [SCORE_FIELD field] [PAYLOAD_FIELD field] [STOPWORDS count [stopword ...]] "
        + "SCHEMA field [AS name] TEXT|TAG|NUMERIC|GEO|VECTOR [option ...]",
    "Creates an index on hashes or JSON documents.", CommandFlags.DenyOutOfMemory)
{
    public const string DatabaseError = "Cannot create index on db != 0";

    protected override string? Change(ref Execution x, WorkBudget budget)
    {
        if (x.Database != 0) return DatabaseError;
        if (x.GetIndexes().Find(x[1]).IsFound) return "Index already exists";
        if (!MayParse(x, budget)) return Errors.TooLong("the definition of the index", SchemaParser.BytesMax);
        var reader = new ArgumentReader(x.Arguments, first: 2);
        var (definition, common) = (SchemaParser.ReadDefinition(ref reader, budget, x.Features), x.Log.CommonFeatures);
        definition = definition with
        {
            Rules = common.HasExtendedDefinitions ? TextRules.Unicode : TextRules.Ascii,
            IsFilterStrict = common.HasStrictFilters && definition.FilterText is not null,
        };
        return reader.Error ?? Authorize(x, definition, budget) ?? Define(ref x, x[1], definition, budget);
    }
}

/// <summary>The index is built again, so queries wait as they do after FT.CREATE.</summary>
internal sealed class FtAlter() : DefinitionCommand(
    641, "FT.ALTER index [SKIPINITIALSCAN] SCHEMA ADD field [AS name] TEXT|TAG|NUMERIC|GEO|VECTOR [option ...]",
    "Adds fields to an index.", CommandFlags.DenyOutOfMemory)
{
    protected override string? Change(ref Execution x, WorkBudget budget)
    {
        if (Find(x, x[1], budget, out var name, out var definition) is { } denial) return denial;
        if (name is null) return WithNoSuchIndex("Unknown index name", x[1], x.Features);
        if (!MayParse(x, budget)) return Errors.TooLong("the definition of the index", SchemaParser.BytesMax);
        var reader = new ArgumentReader(x.Arguments, first: 2);
        reader.TryTake("SKIPINITIALSCAN"u8);
        if (!reader.TryTake("SCHEMA"u8) || !reader.TryTake("ADD"u8)) return "ALTER must be followed by SCHEMA ADD";
        definition = SchemaParser.ReadFields(ref reader, budget, x.Features, definition);
        return reader.Error ?? Define(ref x, name, definition, budget);
    }
}
