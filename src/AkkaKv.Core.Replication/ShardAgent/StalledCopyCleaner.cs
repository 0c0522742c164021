using AkkaKv.Core.Operations.Sharding;
using static AkkaKv.Core.Operations.Sharding.ShardOperation;

namespace AkkaKv.Core.Sharding;

/// <summary>Drops an incomplete copy whose source is down. It occupies the staging area, which other moves and restores need.</summary>
internal sealed class StalledCopyCleaner(AgentContext context)
{
    /// <summary>The time without growth after which the source is asked. It may only be scanning its keys.</summary>
    private static readonly TimeSpan Stall = TimeSpan.FromSeconds(5);

    private IncomingMove? Unsealed =>
        context.Inputs.State.Features.HasShardRepair && context.Shard.Incoming is { IsSealed: false } move ? move : null;

    public IEnumerable<Suspension> Run()
    {
        while (true)
        {
            if (Unsealed is not { } move)
            {
                yield return Suspension.Idle;
                continue;
            }

            var bytes = context.Inputs.State.StagedBytes;
            yield return context.Sleep(Stall);
            if (!IsStalled(move, bytes)) continue;
            yield return context.Call(move.Source, Request<ShardVersion>(), out var probe);
            if (probe.HasSucceeded || !IsStalled(move, bytes)) continue;
            yield return context.Call(context.Shard.Id, Request<ShardDiscard>(move.Source, move.Number), out _);
        }
    }

    private bool IsStalled(IncomingMove move, long bytes) => Unsealed == move && context.Inputs.State.StagedBytes == bytes;
}
