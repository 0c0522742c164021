using AkkaKv.Core.Sharding;
using AkkaKv.Server.Commands.Shards;
using AkkaKv.Transfer;
using static AkkaKv.Server.Tests.Commands.Shards.TestViews;

namespace AkkaKv.Server.Tests.Commands.Shards;

public sealed class PlanProgressTests
{
    private readonly PlanProgress _progress = new(Planned);

    [Fact]
    public void Progress_shows_the_remaining_slots_and_keys_with_the_rate()
    {
        Assert.Equal("100 slots and 9,000 keys left to move.", Describe(View(Planned, Up(new(0, Planned), keysToSend: 9000))));

        var target = new ShardView(1, Ready(1, new(1, Planned) { Incoming = new(0, 7, Moved) }) with { StagedBytes = 2048 });
        Assert.Equal(
            "100 slots and 1,000 keys left to move, 4,000 keys/s, 2.0 KiB in transit.",
            Describe(View(Planned, Up(new(0, Planned), keysToSend: 1000), target)));
    }

    [Fact]
    public void Obstacles_are_named()
    {
        Assert.EndsWith(
            "Shard 0 is retrying a move that failed: shard 1 does not reply. Waiting for shard 1, which is unreachable.",
            Describe(View(Planned, Up(new(0, Planned) { Problem = "shard 1 does not reply" }), Down(1))), StringComparison.Ordinal);
        Assert.EndsWith(
            "Shard 1 has not received the plan from shard 0 yet.", Describe(View(Planned, Up(new(1, Idle)))), StringComparison.Ordinal);
    }

    [Fact]
    public void Plan_is_complete_only_when_the_move_is_finished_purged_and_announced()
    {
        var released = new OutgoingMove(7, 1, Moved, MovePhase.Released);

        Assert.Equal("Shard 0 is finishing a move.", Describe(View(Done, Up(new(0, Done) { Outgoing = released }))));
        Assert.Equal("Shard 0 is deleting 0 moved keys.", Describe(View(Done, Up(new(0, Done) { Leftover = Moved }))));
        Assert.Equal("Shard 2 has not received the last changes yet.", Describe(View(Done, Up(new(2, Planned)))));
        Assert.Null(Describe(View(Done)));
    }

    [Fact]
    public void Only_a_shard_that_gains_or_loses_slots_is_awaited_while_it_is_down()
    {
        Assert.Equal("Waiting for shard 0, which is unreachable.", Describe(View(Done, Down(0))));
        Assert.Null(Describe(View(Done, Down(2))));
    }

    [Fact]
    public void Removal_is_complete_only_when_shard_0_has_logged_it()
    {
        var draining = Idle with { Plan = Idle.Plan with { Version = 5, Draining = [2] } };
        var removed = draining.With(2, draining.Shards[2] with { IsRemoved = true });
        var progress = new PlanProgress(draining);
        DeploymentView[] views = [View(draining), View(removed, Down(0)), View(removed, Up(new(0, draining))), View(removed)];

        Assert.Equal(
            ["Shard 2 is leaving.", "Waiting for shard 0, which is unreachable.", "Shard 0 has not received the last changes yet.", null],
            views.Select(view => progress.Describe(view, TimeSpan.Zero)));
    }

    private string? Describe(DeploymentView view) => _progress.Describe(view, TimeSpan.FromSeconds(2));
}
