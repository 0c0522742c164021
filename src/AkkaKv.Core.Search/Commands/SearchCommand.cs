using AkkaKv.Core.Access;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>
/// A command on search indexes. It names no keys, and reaches all keys with the prefixes of its index (rule R39). That is checked when it
/// runs, because the index may have been replaced, or its alias changed, since the command was received.
/// </summary>
internal abstract class SearchCommand(int code, string line, string summary, CommandFlags flags, KeySpec keys)
    : BudgetedOperation(code, GroupName, line, summary, flags, keys)
{
    public const string GroupName = "search";

    /// <summary>The error for what must stay out of the log, after its name.</summary>
    public const string NotInLog = "is not allowed in a script, or in a transaction that has more than queries and reads of named keys";

    public override int Level => FeatureLevel.V6;

    public sealed override bool NeedsCaller => true;

    internal sealed override bool MayUseDerivedState => true;

    /// <summary>False for a command that is kept out of the log, so that its replies and costs can change in any release.</summary>
    public virtual bool RunsInLog => true;

    /// <summary>Adds Redis 8's words for an unknown index to those of Redis 7, because programs look for either.</summary>
    protected static string WithNoSuchIndex(string error, ReadOnlySpan<byte> name, Features features) =>
        features.HasCorrectedQueries ? $"{error} {BoundedText.Quote(name)}: no such index" : error;

    /// <summary>Returns the error if the command's user lacks permissions for the documents of an index; otherwise null.</summary>
    protected string? Authorize(in Execution x, IndexDefinition definition, WorkBudget budget, KeyRights rights = KeyRights.Read)
    {
        if (x.Caller is not { } user || !budget.Visit((long)user.KeyPatternCount * definition.Prefixes.Count)) return null;
        var reach = new KeyReach(definition.Prefixes, rights);
        var comparisons = 0L;
        var isAllowed = x.Features.ChecksReachInOneSelector
            ? user.Authorize(this, x.Arguments, reach, out comparisons) is null
            : LegacyReach.IsAllowed(user, reach);
        budget.Compare(comparisons);
        return isAllowed ? null : "NOPERM User does not have the required permissions for all keys of the index";
    }

    /// <summary>
    /// Opens an index for a command that is applied from the log. The command cannot wait, so the index is brought up to date now, and the
    /// command is charged for that. The result depends only on replicated state, and so is the same on all replicas (rule R34).
    /// </summary>
    protected static IndexSnapshot OpenInLog(ref Execution x, scoped ReadOnlySpan<byte> name, WorkBudget budget)
    {
        if (x.GetIndexes().Resolve(name) is not { IsFound: true } cursor) return IndexSnapshot.InLog(null, isCurrent: false, x.ExpiryTime);
        var indexes = x.Log.Databases.Indexes;
        var indexName = State.Collections.NameTree.At(cursor).ToArray();
        var entry = new IndexEntry(cursor.Value);
        var listed = new ListedIndex(indexName, indexes.Catalog.Get(indexName, entry), entry.BuildingSince);
        var isLongBuild = entry.IsBuilding && IndexReader.IndexingCost * listed.Index.BuildBytes > Limits.CommandElementsMax / 2;
        var isWithinBudget = !isLongBuild && budget.Compare(cursor.Value.Length)
            && indexes.Charges.TryChargeFirstQuery(listed.Index, entry.IsBuilding, x.Features, budget)
            && indexes.Charges.TryChargeBacklog(budget, x.Budget.IsLarge);
        var otherBytes = x.Log.Loads.ResidentBytesOf(x.Log.Databases, x.Features) + indexes.Charges.BytesBeside(listed.Index);
        var bytesMax = entry.BytesMaxBeside(otherBytes, x.Log.Allowance.CommandBytes);
        var isCurrent = isWithinBudget && indexes.TryComplete(listed.Index, bytesMax, x.Features.CountsWholeIndexes);
        return IndexSnapshot.InLog(listed, isCurrent, x.ExpiryTime, isTooLarge: isWithinBudget && !isCurrent);
    }

    protected sealed override string? Run(ref Execution x, WorkBudget budget)
    {
        // Even a read-only script often goes through the log, and must not work only sometimes.
        if (!RunsInLog && x.MayEnterLog) return $"ERR {Name.ToUpperInvariant()} {NotInLog}; send it by itself";

        // Arguments are parsed as numbers or converted to lower case, which takes far longer than copying them.
        for (var i = 1; i < x.Count; i++) budget.Visit(x[i].Length);
        var error = budget.IsExhausted ? null : Execute(ref x, budget);
        if (!x.IsInLog || !budget.IsExhausted) return error;

        // Replicas may reach the limits of work and of memory in different orders, so the reply must not say which came first.
        budget.ForgetCause();
        if (x.Features.ChargesTemporaryMemory) x.Budget.Large?.HasExhaustedQuery = true;
        return error;
    }

    /// <inheritdoc cref="Run(ref Execution, WorkBudget)"/>
    protected abstract string? Execute(ref Execution x, WorkBudget budget);
}

/// <summary>A read of the index that its first argument names.</summary>
internal abstract class IndexRead(int code, string line, string summary, CommandFlags flags = CommandFlags.None)
    : SearchCommand(code, line, summary, CommandFlags.ReadOnly | flags, KeySpec.WholeStore)
{
    public sealed override bool IsQuery => true;

    /// <summary>Returns the error for an index that is being built.</summary>
    /// <param name="code">The error's prefix. Not LOADING inside a script: clients would repeat the script, and with it its writes.</param>
    public static string BuildingError(ReadOnlySpan<byte> name, string code = "ERR") =>
        $"{code} the index '{BoundedText.Quote(name)}' is being built; FT.INFO shows the progress";

    public static string MemoryError(ReadOnlySpan<byte> name) =>
        $"OOM the index '{BoundedText.Quote(name)}' does not fit into memory; raise the limit, or remove data or indexes";

    /// <summary>Returns true if the command has to wait until the index has caught up.</summary>
    public virtual bool MustWaitFor(IndexSnapshot index) => index.IsBehind;

    internal sealed override IDerivedView OpenDerived(KeyValueState state, RequestArguments arguments) =>
        IndexSnapshot.Open(state, arguments[1]);

    protected override string? Execute(ref Execution x, WorkBudget budget)
    {
        if (x.IsInLog && x.Log.IsStaged) return "ERR an index cannot be read during a restore or an import";

        // Only a pinned read or an entry runs on a thread that may wait for cold documents.
        if (x.Read is { Index: null, State.HasColdValues: true })
        {
            x.Budget.RefuseAsTooLarge();
            return null;
        }

        // A single query or a pinned transaction has opened the index in advance. Any other caller opens it here.
        using var opened = x.IsInLog ? OpenInLog(ref x, x[1], budget)
            : x.Read.Index is null ? IndexSnapshot.Open(x.Read.State!, x[1])
            : null;
        var index = opened ?? x.Read.Index!;

        // A script or transaction cannot pause until the index is current. Exhausting its budget makes the gateway run it again, as a
        // pinned transaction or through the log.
        if (!x.IsInLog && opened is not null && MustWaitFor(index)) budget.Visit(long.MaxValue);
        if (budget.IsExhausted) return null;
        if (index.Listed is not { Index.Definition: var definition })
            return index.IsBehind ? BuildingError(x[1]) : UnknownError(x[1], x.Features);
        try
        {
            if (!x.IsInLog) budget.Poll(index.ThrowIfReleased);
            return Authorize(x, definition, budget) ?? Read(ref x, index, budget);
        }
        catch (InsufficientMemoryException) when (budget.IsExhausted)
        {
            return null;
        }
        catch (IndexVersionReleasedException)
        {
            return $"OOM the query of the index '{BoundedText.Quote(x[1])}' was ended, because the server has no memory left for the old "
                + "versions of the data that changed while it ran; try again, or use a faster query";
        }
    }

    /// <summary>Returns the error for an unknown index. Its text differs between Redis's commands, and clients match it.</summary>
    protected virtual string UnknownError(ReadOnlySpan<byte> name, Features features) => $"{BoundedText.Quote(name)}: no such index";

    /// <summary>Reads an index that exists, but may not have all documents yet.</summary>
    protected abstract string? Read(ref Execution x, IndexSnapshot index, WorkBudget budget);
}

/// <summary>A read that needs all documents of its index. It never answers from a part of them.</summary>
internal abstract class IndexQuery(int code, string line, string summary) : ShardedRead(code, line, summary)
{
    public sealed override string? WritePart(in Execution x, RequestArguments arguments, IndexSnapshot index, PartWriter part)
    {
        var context = QueryContext.Of(x, index.Listed!, part.Context);
        return WritePart(arguments, new IndexReader(index, part.Budget) { Slots = part.Slots, Context = context }, part);
    }

    /// <param name="arguments">The command's own begin at index 2. FT.PROFILE passes a part of its arguments.</param>
    public abstract string? Read(ref Execution x, scoped RequestArguments arguments, IndexReader reader);

    public abstract string? WritePart(RequestArguments arguments, IndexReader reader, PartWriter part);

    /// <summary>The error begins with the text of Redis 8, and ends with that of Redis 7.</summary>
    protected override string UnknownError(ReadOnlySpan<byte> name, Features features) =>
        (features.HasCorrectedQueries ? "No such index " : "") + base.UnknownError(name, features);

    protected sealed override string? Read(ref Execution x, IndexSnapshot index, WorkBudget budget) =>
        index.IsTooLarge ? MemoryError(x[1])
        : index.IsBehind ? BuildingError(x[1])
        : Read(ref x, x.Arguments, new IndexReader(index, budget) { Context = QueryContext.Of(x, index.Listed!) });
}
