using System.Collections.Immutable;
using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

public sealed class StateRepairTests
{
    private static readonly Instant Start = new(0);
    private static readonly ChecksumRound Round = new(new LogIndex(5), Agreed: null, IsDisputed: false, IsSameBuild: true, Diverged: []);
    private static readonly ImmutableArray<PeerStatus> Peers =
        [.. Enumerable.Range(0, 3).Select(static ordinal => new PeerStatus(new ReplicaId((byte)ordinal), default, false, Reachable: true))];

    private readonly StateRepair _repair =
        new(new ReplicationSettings { Self = new ReplicaId(0), Roster = Roster.Configured(3), Configuration = 1 });

    public StateRepairTests() => _repair.OnMismatch();

    [Fact]
    public void The_source_is_a_reachable_healthy_peer()
    {
        var round = Round with { Diverged = [new ReplicaId(1)] };

        Assert.Null(_repair.Advance(round, Peers.SetItem(2, Peers[2] with { Reachable = false }), 0, Start));
        Assert.Equal(new ReplicaId(2), _repair.Advance(round, Peers, 0, Start));
    }

    [Fact]
    public void A_silent_source_is_replaced_and_one_that_sends_is_not()
    {
        Assert.Equal(new ReplicaId(1), _repair.Advance(Round, Peers, 0, Start));
        Assert.Equal(new ReplicaId(2), _repair.Advance(Round, Peers, 0, Start + StateRepair.SourceTimeout));

        _repair.OnChunk(Start + (StateRepair.SourceTimeout * 1.5));

        Assert.Equal(new ReplicaId(2), _repair.Advance(Round, Peers, 0, Start + (StateRepair.SourceTimeout * 2)));
    }

    [Theory]
    [InlineData(false, false, 0)]
    [InlineData(true, true, 0)]
    [InlineData(true, false, StateRepair.BacklogBytesMax + 1)]
    public void An_attempt_is_abandoned_and_the_next_waits(bool isSameBuild, bool isDisputed, long backlogBytes)
    {
        _repair.Advance(Round, Peers, 0, Start);
        Assert.True(_repair.IsFetching);

        _repair.Advance(Round with { IsSameBuild = isSameBuild, IsDisputed = isDisputed }, Peers, backlogBytes, Start);

        Assert.Equal(Divergence.Detected, _repair.Divergence);
        Assert.Null(_repair.Advance(Round, Peers, 0, Start + TimeSpan.FromSeconds(0.5)));
        Assert.NotNull(_repair.Advance(Round, Peers, 0, Start + TimeSpan.FromSeconds(1)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Damage_is_repaired_without_a_server_that_is_down_unless_the_checksum_has_differed_too(bool hasDiffered)
    {
        var repair = new StateRepair(new ReplicationSettings { Self = new ReplicaId(0), Roster = Roster.Configured(3), Configuration = 1 });
        repair.OnMismatch(isDamage: true);
        if (hasDiffered) repair.OnMismatch();

        var source = repair.Advance(Round with { IsSameBuild = false }, Peers.SetItem(1, Peers[1] with { Reachable = false }), 0, Start);
        repair.OnReplaced(new LogIndex(9), ticket: 4);

        Assert.Equal(hasDiffered ? null : new ReplicaId(2), source);
        Assert.Equal(!hasDiffered, repair.TryComplete(isConfirmed: false, new LogIndex(9), persisted: 4));
    }

    [Theory]
    [InlineData(false, 9, 4, false)]
    [InlineData(true, 8, 4, false)]
    [InlineData(true, 9, 3, false)]
    [InlineData(true, 9, 4, true)]
    public void A_repair_ends_when_the_new_state_is_confirmed_and_durable(bool isConfirmed, long snapshot, long persisted, bool ends)
    {
        _repair.OnReplaced(new LogIndex(9), ticket: 4);

        Assert.Equal(ends, _repair.TryComplete(isConfirmed, new LogIndex(snapshot), persisted));
        Assert.Equal(!ends, _repair.IsDiverged);
    }
}
