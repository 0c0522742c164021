using AkkaKv.Core.Operations.Sharding;
using static AkkaKv.Core.Operations.Sharding.ShardOperation;

namespace AkkaKv.Core.Sharding;

/// <summary>At shard 0, keeps the <see cref="ShardLevels"/> current (rule S6).</summary>
internal sealed class LevelRecorder(AgentContext context)
{
    /// <summary>The levels that this agent has logged.</summary>
    private readonly Dictionary<ClusterId, long> _recorded = [];

    /// <summary>Polls a shard for as long as its level is below that of shard 0.</summary>
    public IEnumerable<Suspension> Follow(int other)
    {
        var polls = 0;
        while (true)
        {
            while (!context.Shard.Directory.Shards[other].HasJoined || !IsDue(other)) yield return Suspension.Idle;
            foreach (var wait in Record(other)) yield return wait;
            if (IsDue(other)) yield return context.BackOff(polls++);
        }
    }

    /// <summary>Makes one attempt to log the level of a shard, if that is due.</summary>
    public IEnumerable<Suspension> Record(int other)
    {
        if (!IsDue(other)) yield break;
        var cluster = context.Shard.Directory.Shards[other].Cluster;
        yield return context.Call(other, Request<ShardLevel>(), out var question);
        if (!question.HasSucceeded || question.Reply!.Integer <= _recorded.GetValueOrDefault(cluster)) yield break;
        yield return context.Call(0, Request<ShardReached>(question.Reply.Integer, ShardLevels.KeyOf(cluster)), out var record);
        if (record.HasSucceeded) _recorded[cluster] = question.Reply.Integer;
    }

    private bool IsDue(int other) => context.Shard.Id == 0
        && context.Inputs.State.Features is { HasExtendedDefinitions: true, Level: var own }
        && context.Shard.Directory.Shards[other] is { IsRemoved: false, Cluster: var cluster }
        && _recorded.GetValueOrDefault(cluster) < own;
}
