using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search.Commands;

/// <summary>
/// A client's read of an index. In a deployment, each shard writes a part of the result, and the client's server merges them (rule S8).
/// </summary>
internal abstract class ShardedRead(int code, string line, string summary) : IndexRead(code, line, summary)
{
    private const string PartialError =
        "ERR a script or transaction cannot read an index, because its shard does not serve all slots; send the command by itself";

    /// <summary>Returns true if a read must ask the shards. Otherwise this server has the whole result, or an error.</summary>
    public bool NeedsShards(RequestArguments arguments, ShardState? shard, ListedIndex? index, User? caller) =>
        shard is { ServesAll: false } && index is not null && FindRefusal(shard) is null
        && caller?.Authorize(this, arguments, new KeyReach(index.Index.Definition.Prefixes)) is null;

    /// <summary>Writes this shard's part of the result. Returns the error, or null.</summary>
    /// <param name="arguments">The client's command.</param>
    /// <param name="index">An index for which the command need not wait.</param>
    public abstract string? WritePart(in Execution x, RequestArguments arguments, IndexSnapshot index, PartWriter part);

    protected sealed override string? Execute(ref Execution x, WorkBudget budget)
    {
        if (x.Read.Parts is { Index: { } index } parts)
        {
            var readers = parts.Open(budget);
            var input = new MergeInput(index, QueryContext.Of(x, index, parts.Context), readers, budget);
            var error = Authorize(x, index.Index.Definition, budget) ?? (budget.IsExhausted ? null : Merge(ref x, x.Arguments, input));
            return PartReader.FindMalformed(readers) ?? error;
        }

        // A command by itself gets here with a part of the slots only if the index is unknown, or closed to its user.
        var (opened, shard) = (x.Read.Index, x.Read.Index is { } snapshot ? snapshot.Shard : x.Shard);
        var isPartial = opened is null || x.Read.IsInPinnedTransaction
            ? shard is { ServesAll: false }
            : NeedsShards(x.Arguments, shard, opened.Listed, x.Caller);
        return FindRefusal(shard) ?? (isPartial ? PartialError : base.Execute(ref x, budget));
    }

    /// <summary>Writes the reply from the parts of all shards. Returns the error, or null.</summary>
    public abstract string? Merge(ref Execution x, scoped RequestArguments arguments, MergeInput input);

    private static string? FindRefusal(ShardState? shard) => shard switch
    {
        { Listing.IsRemoved: true } => "ERR this shard has been removed from its deployment; send the command to another shard",
        { HasDefinitions: false } => "TRYAGAIN this shard has not received the indexes from shard 0 yet",
        _ => null,
    };
}

/// <summary>What the client's server has when all shards have answered.</summary>
/// <param name="Parts">In the order of their shards.</param>
internal sealed record MergeInput(ListedIndex Index, QueryContext Context, List<PartReader> Parts, WorkBudget Budget);
