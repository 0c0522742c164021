using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <content>What a replica that starts does with its log.</content>
public sealed partial class ReplicaRuleTests
{
    /// <summary>A start finds a long log whose end is committed: between its pieces the replica answers its leader.</summary>
    [Fact]
    public void A_long_log_is_applied_piece_by_piece()
    {
        var entries = Enumerable.Range(1, 5).Select(static index => Put(E1, index, "k")).ToArray();
        var replica = Recover(entries, E1, 1, messageBytes: entries[0].EncodedLength + 1);
        Assert.False(replica.MustFlushAgain);

        replica.Step(Leader, Replicate(E1, At(E1, 5), 5));
        Assert.Equal(new LogIndex(2), replica.State.AppliedIndex);
        Assert.True(replica.MustFlushAgain);
        replica.Step(Leader, Heartbeat(E1, 1, commit: 5));
        Assert.Equal(new LogIndex(4), replica.State.AppliedIndex);
        Assert.Contains(replica.Ready.Send, static mail => mail.Message is Message.HeartbeatAcknowledged { Match.Value: 5 });

        replica.Flush();
        Assert.Equal(new LogIndex(5), replica.State.AppliedIndex);
        Assert.False(replica.MustFlushAgain);
    }

    [Fact]
    public void A_lease_is_declined_until_most_of_a_long_log_is_applied()
    {
        var entries = Enumerable.Range(1, 1000).Select(static index => Put(E1, index, "k")).ToArray();
        var replica = Recover(entries, E1, 1, messageBytes: entries[0].EncodedLength + 1);
        replica.Step(Leader, Replicate(E1, At(E1, 1000), 1000));
        Assert.True(Declines(sequence: 1));

        while (replica.MustFlushAgain) replica.Flush();
        Assert.False(Declines(sequence: 2));

        bool Declines(ulong sequence)
        {
            replica.Ready.Clear();
            replica.Step(Leader, Heartbeat(E1, sequence, commit: 1000));
            return replica.Ready.Send.Any(static mail => mail.Message is Message.DeclineLease);
        }
    }

    /// <summary>Piece by piece, too, where a few bytes ask for much: a message may bring thousands of such entries.</summary>
    [Fact]
    public void A_short_log_that_takes_long_is_applied_piece_by_piece()
    {
        var entries = Enumerable.Range(1, 5).Select(static index => Request(E1, index, static commands =>
        {
            commands.Add("DEL", "k");
            commands.Add("SETBIT", "k", "33554432", "1"); // 4 MiB of zeroes and a bit.
        })).ToArray();
        var replica = Recover(entries, E1, 1);
        replica.Step(Leader, Replicate(E1, At(E1, 5), 5));
        for (var applied = 1; applied < entries.Length; applied++)
        {
            Assert.Equal(new LogIndex(applied), replica.State.AppliedIndex);
            Assert.True(replica.MustFlushAgain);
            replica.Flush();
        }

        Assert.False(replica.MustFlushAgain);
    }
}
