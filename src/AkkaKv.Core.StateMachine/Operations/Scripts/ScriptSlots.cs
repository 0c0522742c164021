using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>
/// The slots that one script may access in a shard. The rules depend on the replicated state, and not on a server's
/// <c>redis-cluster</c> setting, so they do not apply to a store outside a deployment.
/// </summary>
internal sealed class ScriptSlots(ScriptContext context)
{
    private const string NonLocalKey = "ERR Script attempted to access a non local key in a cluster node";

    /// <summary>The slots to which the script is confined: those of its declared keys, or else the first that it accesses.</summary>
    private readonly SortedSet<int> _allowed = [];
    private bool _isConfined;

    private ShardState? Shard => context.Apply is { } log ? log.Shard : context.Read.State?.Shard;

    /// <summary>Prepares for a script whose context is set. Returns the error if it must not run; otherwise null.</summary>
    /// <param name="flags">See <see cref="FunctionFlags"/>; null for a script without a <c>#!</c> line, which may use any slots.</param>
    public string? Begin(int? flags)
    {
        _isConfined = false;
        if (flags is null || Shard is null || !context.ClusterFeatures.EnforcesScriptClusterFlags) return null;
        if ((flags & FunctionFlags.NoClusterBit) != 0) return "ERR Can not run script on cluster, 'no-cluster' flag is set.";
        _isConfined = (flags & FunctionFlags.AllowCrossSlotKeysBit) == 0;
        _allowed.Clear();
        foreach (var key in context.Keys) _allowed.Add(HashSlot.Of(key.Span));
        return null;
    }

    /// <summary>Returns the error for a command that reaches beyond the script's slots; otherwise null.</summary>
    public string? Check(CommandSpec command, RequestArguments arguments)
    {
        if (Shard is not { } shard) return null;
        if (command is Operation operation)
        {
            return shard.FindUnserved(operation, arguments) is not null ? NonLocalKey
                : operation.CheckInClusterMode(arguments) ?? Confine(operation.Keys, arguments);
        }

        if (!context.ClusterFeatures.EnforcesScriptClusterFlags || command.Name != "spublish") return null;
        return shard.Owns(HashSlot.Of(arguments[1])) ? Confine(KeySpec.One, arguments) : NonLocalKey;
    }

    private string? Confine(KeySpec keys, RequestArguments arguments)
    {
        if (!_isConfined) return null;
        foreach (var slot in new RequestSlots(keys, arguments))
        {
            if (_allowed.Count == 0) _allowed.Add(slot);
            if (!_allowed.Contains(slot)) return "ERR Script attempted to access keys that do not hash to the same slot";
        }

        return null;
    }
}
