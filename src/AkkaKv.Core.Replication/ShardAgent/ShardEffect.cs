using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>
/// Work that the <see cref="ShardAgent"/> or the <see cref="DefinitionCoordinator"/> asks its host to do. The host completes it between two
/// steps, or never: both have their own timeouts.
/// </summary>
internal abstract class ShardEffect
{
    public virtual bool IsDone { get; protected set; }

    /// <summary>Appends what the host must execute for this effect.</summary>
    public virtual void AddTo(List<ShardEffect> effects) => effects.Add(this);
}

/// <summary>A command for the log of a shard, which may be the agent's own. Any server of that shard can submit it.</summary>
internal sealed class ShardCall(int shard, OwnedRequest request) : ShardEffect
{
    public int Shard => shard;

    public OwnedRequest Request => request;

    /// <summary>The reply; null while there is none, and if the outcome is unknown.</summary>
    public RespValue? Reply { get; private set; }

    public bool HasSucceeded => Reply is { IsError: false };

    /// <param name="reply">
    /// Null if the shard was unreachable or had no leader, so that the call is worth repeating. A lack of memory or disk space is an error.
    /// </param>
    public void Complete(RespValue? reply) => (Reply, IsDone) = (reply, true);
}

/// <summary>Calls that are in flight together, and may be executed in any order. The host sees only the single calls.</summary>
internal sealed class ConcurrentCalls(ShardCall[] calls) : ShardEffect
{
    public override bool IsDone => Array.TrueForAll(calls, static call => call.IsDone);

    public override void AddTo(List<ShardEffect> effects) => effects.AddRange(calls);
}

/// <summary>A linearizable read of the whole local state.</summary>
internal sealed class StateRead(Action<KeyValueState> read) : ShardEffect
{
    /// <summary>The work for the replica's thread, see <see cref="IClientReadSink.OnReadable"/>.</summary>
    public Action<KeyValueState> Read => read;

    public bool HasSucceeded { get; private set; }

    public void Complete(bool hasRun) => (HasSucceeded, IsDone) = (hasRun, true);
}

/// <summary>A call of <see cref="LoadedValues.Load"/>.</summary>
internal sealed class ValueRead(LoadedValues values) : ShardEffect
{
    public LoadedValues Values => values;

    public void Complete() => IsDone = true;
}
