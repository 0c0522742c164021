using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.Replication;

public sealed class ChecksumPollTests
{
    private static readonly Instant Start = new(0);
    private static readonly Instant Later = Start + TimeSpan.FromSeconds(1);
    private static readonly LogIndex Probe = new(10);
    private static readonly LogIndex Commit = new(20);

    /// <param name="votes">One letter for each server's checksum, the leader's first. A capital is a copy; a hyphen is no reply.</param>
    [Theory]
    [InlineData("a", 'a', false)]
    [InlineData("aaa", 'a', false)]
    [InlineData("baa", 'a', false)]
    [InlineData("a-a", 'a', false)]
    [InlineData("a--", null, false)]
    [InlineData("ab-", null, true)]
    [InlineData("abc", null, true)]
    [InlineData("aabb", null, true)]
    [InlineData("aab--", null, true)]
    [InlineData("bbaaa", 'a', false)]
    [InlineData("aAb", null, true)]
    [InlineData("aA-", null, false)]
    [InlineData("aaB", 'a', false)]
    [InlineData("aAA", 'a', false)]
    public void Only_a_majority_of_the_configured_servers_decides(string votes, char? agreed, bool isDisputed)
    {
        var poll = Open(votes.Length);
        for (byte ordinal = 0; ordinal < votes.Length; ordinal++)
        {
            if (votes[ordinal] != '-') poll.OnReport(new ReplicaId(ordinal), 1, Vote(Probe, votes[ordinal]), Start);
        }

        var round = poll.NextRound(Commit, Later);

        Assert.Equal((agreed, isDisputed, Commit), ((char?)round.Agreed?.Checksum.Value, round.IsDisputed, round.Probe));
    }

    [Fact]
    public void The_probe_waits_for_late_votes_and_ignores_those_for_other_indexes()
    {
        var poll = Open(3);
        poll.OnReport(new ReplicaId(0), 1, Vote(Probe, 'a'), Start);
        poll.OnReport(new ReplicaId(1), 1, Vote(Probe, 'b'), Start);
        poll.OnReport(new ReplicaId(2), 1, Vote(Probe.Previous, 'a'), Start);

        var round = poll.NextRound(Commit, Start);
        Assert.Equal((Probe, null, false), (round.Probe, round.Agreed, round.IsDisputed));

        poll.OnReport(new ReplicaId(2), 2, Vote(Probe, 'b'), Start);
        Assert.Equal(new ChecksumSample(Probe, new StateChecksum('b')), poll.NextRound(Commit, Start).Agreed);
    }

    [Fact]
    public void The_probe_moves_on_when_a_replica_has_only_later_checksums()
    {
        var poll = Open(3);

        poll.OnReport(new ReplicaId(1), 1, Vote(Probe.Next, 'a'), Start);

        Assert.Equal(Commit, poll.NextRound(Commit, Start).Probe);
    }

    [Fact]
    public void Builds_are_the_same_only_if_every_server_has_last_reported_so()
    {
        var poll = Open(2);
        poll.OnReport(new ReplicaId(0), 1, Vote(Probe, 'a'), Start);
        Assert.False(poll.NextRound(Commit, Start).IsSameBuild);

        poll.OnReport(new ReplicaId(1), 2, Vote(Probe, 'a'), Start);
        Assert.True(poll.NextRound(Commit, Start).IsSameBuild);

        poll.OnReport(new ReplicaId(1), 4, report: null, Start);
        poll.OnReport(new ReplicaId(1), 3, Vote(Probe, 'a'), Start);
        Assert.False(poll.NextRound(Commit, Start).IsSameBuild);
    }

    private static ChecksumPoll Open(int servers)
    {
        var settings = new ReplicationSettings { Self = new ReplicaId(0), Roster = Roster.Configured(servers), Configuration = 1 };
        var poll = new ChecksumPoll(settings, StoreRules.Default, settings.Roster);
        poll.NextRound(Probe, Start);
        return poll;
    }

    private static ChecksumReport Vote(LogIndex index, char checksum) => new(
        new ChecksumSample(index, new StateChecksum(char.ToLowerInvariant(checksum))), Divergence.None, Build: 0, char.IsUpper(checksum));
}
