using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <content>Applying the log after a start.</content>
public sealed partial class ReplicaRuleTests
{
    /// <summary>The replica starts with a long committed log, and replies to its leader between batches.</summary>
    [Fact]
    public void Long_log_is_applied_in_batches()
    {
        var entries = Enumerable.Range(1, 5).Select(static index => Put(E1, index, "k")).ToArray();
        var replica = Recover(entries, E1, 1, messageBytes: entries[0].EncodedLength + 1);
        Assert.False(replica.MustFlushAgain);

        replica.Step(Leader, Replicate(E1, At(E1, 5), 5));
        Assert.Equal(new LogIndex(2), replica.State.AppliedIndex);
        Assert.True(replica.MustFlushAgain);
        replica.Step(Leader, Heartbeat(E1, 1, commit: 5));
        Assert.Equal(new LogIndex(4), replica.State.AppliedIndex);
        Assert.Contains(replica.Ready.Send, static outgoing => outgoing.Message is Message.HeartbeatAcknowledged { Match.Value: 5 });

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
            return replica.Ready.Send.Any(static outgoing => outgoing.Message is Message.DeclineLease);
        }
    }

    /// <summary>Batches are also bounded by work, because one message may carry thousands of small but expensive entries.</summary>
    [Fact]
    public void Short_but_expensive_log_is_applied_in_batches()
    {
        var entries = Enumerable.Range(1, 5).Select(static index => Request(E1, index, static commands =>
        {
            commands.Add("DEL", "k");
            commands.Add("SETBIT", "k", "33554432", "1"); // Allocates 4 MiB.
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
