using AkkaKv.Core.Sharding;

namespace AkkaKv.Core.Operations.Sharding;

/// <summary>
/// Makes an empty store a shard. The first arguments are the shard and a directory. Marks all keys, which it stops serving.
/// </summary>
internal abstract class JoinOperation(int code, string line, string summary) : ShardOperation(
    code, line, summary, CommandFlags.None, KeySpec.WholeStore)
{
    private protected sealed override string? Run(ref Execution x, ShardState shard) =>
        shard.Id == x.Integer(2) && shard.Directory.Deployment == ShardDecoder.DecodeDirectory(x[3])!.Deployment
            ? null
            : $"ERR this store is already shard {shard.Id} of a deployment";

    private protected sealed override string? RunOutsideDeployment(ref Execution x)
    {
        var (id, directory) = ((int)x.Integer(2), ShardDecoder.DecodeDirectory(x[3])!);
        if (FindProblem(id, directory) is { } error) return error;
        if (x.Log.Staging.LiveKeys is > 0 and var keys) return $"NOTEMPTY the store holds {keys} keys; nothing was changed";
        x.Log.Shard = CreateState(x, id, directory) with { SlotsChangedAt = x.Index };
        x.Log.Databases.NotifyAll();
        return null;
    }

    /// <summary>Returns the error if the directory has no place for the store; otherwise null.</summary>
    private protected abstract string? FindProblem(int id, ShardDirectory directory);

    private protected abstract ShardState CreateState(in Execution x, int id, ShardDirectory directory);
}
