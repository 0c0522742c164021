using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <content>Serving fetches, and detecting storage that was rolled back.</content>
public sealed partial class ReplicaRuleTests
{
    /// <summary>
    /// Entries beyond the limit may be stale. A third replica that received them would acknowledge them as this leader's.
    /// </summary>
    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    [InlineData(9, 2)]
    public void Fetch_returns_only_entries_known_to_match_the_leader(long upTo, int count)
    {
        Promise(E1);
        Step(Replicate(E1, LogPosition.Start, 0, Put(E1, 1, "a"), Put(E1, 2, "b"), Put(E1, 3, "c")));
        Persist();
        Promise(E2);
        var fetched = Assert.IsType<Message.Fetched>(
            Assert.Single(Step(new Message.Fetch(E2, new ReplicaId(1), new LogIndex(1), new LogIndex(upTo), 1_000))));
        Assert.Equal(count, fetched.Entries.Length);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public void Storage_that_acknowledged_more_than_it_holds_ends_the_process(long acknowledged, bool ends)
    {
        Promise(E1);
        Step(Replicate(E1, LogPosition.Start, 0, Put(E1, 1, "a"), Put(E1, 2, "b")));
        Persist();
        var heartbeat = Heartbeat(E1, 1) with { Peers = [Of(0, 9), Of(2, acknowledged)] };
        if (ends) Assert.Throws<StorageRolledBackException>(() => Step(heartbeat));
        else Assert.IsType<Message.HeartbeatAcknowledged>(Assert.Single(Step(heartbeat)));
    }

    [Fact]
    public void Storage_that_lost_a_promise_ends_the_process()
    {
        Promise(E1);
        Assert.Throws<StorageRolledBackException>(() => Step(Heartbeat(E2, 1)));
    }

    [Fact]
    public void Replaced_storage_ends_the_process()
    {
        Promise(E1);
        var other = new StoreId(new Guid(4, 5, 6, new byte[8]));
        Assert.Empty(Step(new Message.Replaced(E1, other, Storage)));
        Assert.Empty(Step(new Message.Replaced(E2, Storage, other)));
        Assert.Throws<StorageRolledBackException>(() => Step(new Message.Replaced(E1, Storage, other)));
    }

    [Fact]
    public void Heartbeat_of_an_older_epoch_does_not_trigger_rollback_detection()
    {
        Promise(E2);
        Assert.IsType<Message.Refused>(Assert.Single(Step(Heartbeat(E1, 1) with { Peers = [Of(2, 7)] })));
    }
}
