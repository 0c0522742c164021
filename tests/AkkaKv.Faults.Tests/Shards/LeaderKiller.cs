using AkkaKv.Core.Sharding;

namespace AkkaKv.Faults.Tests.Shards;

/// <summary>Kills leaders at chosen points of the moves that one shard sends, and restarts them at once.</summary>
/// <param name="shards">All shards, by id.</param>
/// <param name="source">The shard whose moves are observed.</param>
/// <param name="command">The subcommand that waits for the moves.</param>
/// <param name="log">Receives the progress.</param>
internal sealed class LeaderKiller(IReadOnlyList<ProcessShard> shards, ProcessShard source, Task command, Action<string> log)
{
    /// <summary>The last move whose source lost its leader. It is still listed until the next leader aborts it.</summary>
    private long _abandoned;

    /// <summary>
    /// Kills a shard's leader while keys are being copied, which needs a throttled move. A kill counts only if the source reports the same
    /// move before and after the leader has stopped; otherwise it is repeated.
    /// </summary>
    public async Task KillDuringCopyAsync(ProcessShard victim)
    {
        while (!command.IsCompleted)
        {
            var leader = await victim.LeaderAsync();
            var witness = source.Servers.Where(server => server != leader).MinBy(static server => server.StartedAt)!;
            if (await FindCopyingMoveAsync(witness) is not { } move || !await HasDataArrivedAsync(move) || !await leader.IsLeaderAsync())
            {
                await Task.Delay(50);
                continue;
            }

            // A frozen leader is replaced later than a dead one, so the witness replies before the next leader aborts the move.
            leader.Freeze();
            var isHit = (await FindCopyingMoveAsync(witness))?.Number == move.Number;
            Restart(victim, leader, move, isHit ? "during" : "after");
            if (victim == source)
                _abandoned = move.Number;
            if (isHit)
                return;
            await victim.WaitUntilReadyAsync();
        }

        await command;
        Assert.Fail($"The moves ended before the leader of shard {victim.Id} was killed.");
    }

    /// <summary>Kills a shard's leader as soon as a move has frozen or released its slots. Those phases last only milliseconds.</summary>
    /// <returns>False if the moves ended before such a phase was observed.</returns>
    public async Task<bool> TryKillDuringHandOverAsync(ProcessShard victim)
    {
        var (leader, witness) = (await victim.LeaderAsync(), await source.LeaderAsync());
        for (; !command.IsCompleted; await Task.Delay(1))
        {
            if ((await source.ReportAsync(witness))?.State?.Outgoing is not { Phase: MovePhase.Frozen or MovePhase.Released } move)
                continue;
            Restart(victim, leader, move, "during");
            return true;
        }

        return false;
    }

    private async Task<OutgoingMove?> FindCopyingMoveAsync(ServerUnderTest witness) =>
        (await source.ReportAsync(witness))?.State?.Outgoing is { Phase: MovePhase.Copying } move && move.Number > _abandoned ? move : null;

    private async Task<bool> HasDataArrivedAsync(OutgoingMove move) =>
        await shards[move.Target].WaitForAsync("its state", static _ => true) is { StagedBytes: > 0, State.Incoming: { } incoming }
        && (incoming.Source, incoming.Number) == (source.Id, move.Number);

    private void Restart(ProcessShard victim, ServerUnderTest leader, OutgoingMove move, string when)
    {
        leader.Kill();
        leader.Start();
        log($"Killed the leader of shard {victim.Id}, server {leader.Id}, {when} move {move.Number} "
            + $"from shard {source.Id} to shard {move.Target} ({move.Phase}, {move.Slots.Count} slots)");
    }
}
