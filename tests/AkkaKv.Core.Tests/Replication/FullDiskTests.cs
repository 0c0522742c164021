using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests what continues to work when disks are full (rule R19).</summary>
public sealed class FullDiskTests
{
    private readonly TestCluster _cluster = TestCluster.Running();

    public FullDiskTests()
    {
        Assert.Equal(ReplyStatus.Committed, Settle(_cluster.Put(1, "k", "v")));
    }

    [Fact]
    public void Deletes_and_reads_continue_while_all_disks_are_full_and_writes_resume_later()
    {
        Fill(0, 1, 2);
        Assert.Equal(ReplyStatus.DiskFull, _cluster.Put(1, "k", "w").Status);
        Assert.Equal("v", _cluster.LocalGet(1, "k"));
        Assert.True(_cluster.Servers[1].Replica!.Status.RefusesGrowth);
        Assert.Equal(ReplyStatus.Committed, Settle(Delete(1)));
        Assert.Equal("(none)", _cluster.LocalGet(2, "k"));

        foreach (var server in _cluster.Servers) server.Replica!.OnDiskSpace(DiskRoom.Enough);
        _cluster.Run(200);
        Assert.Equal(ReplyStatus.Committed, Settle(_cluster.Put(1, "k", "w")));
    }

    [Fact]
    public void Reads_do_not_wait_for_an_entry_that_no_disk_can_take()
    {
        Array.ForEach(_cluster.Servers, static server => server.DiskHangs = true);
        var write = _cluster.Put(1, "k", "w");
        _cluster.Run(50);
        Array.ForEach(_cluster.Servers, static server => server.Replica!.OnDiskSpace(DiskRoom.None));
        _cluster.Run(500);

        var (key, store) = (_cluster.Get(1, "k"), new TestRead("k"));
        _cluster.Servers[2].Replica!.Read(new ClientRead(ReadScope.WholeStore, default, store));
        _cluster.Run(200);

        Assert.Equal(("v", "v", null), (key.Value, store.Value, write.Status));
    }

    [Fact]
    public void Failover_works_while_all_disks_are_full()
    {
        Fill(0, 1, 2);
        _cluster.Servers[0].Kill();
        _cluster.Servers[1].Lead();
        _cluster.Run(2_000);

        Assert.Equal("v", _cluster.LocalGet(1, "k"));
        Assert.Equal("v", _cluster.LocalGet(2, "k"));
        Assert.Equal(ReplyStatus.DiskFull, _cluster.Put(2, "k", "w").Status);
        Assert.Equal(ReplyStatus.Committed, Settle(Delete(2)));
    }

    [Fact]
    public void One_full_disk_delays_no_write_and_reserves_its_space_for_when_it_is_needed()
    {
        Fill(2);
        for (var i = 0; i < 5; i++) Assert.Equal(ReplyStatus.Committed, Settle(_cluster.Put(1, "k", $"{i}")));
        var last = _cluster.Servers[2].Replica!.Status.Last;
        Assert.True(last.Index < _cluster.Servers[1].Replica!.Status.Last.Index);
        Assert.Null(_cluster.LocalGet(2, "k"));

        // Now the full server is needed for a majority.
        _cluster.Servers[1].Kill();
        _cluster.Run(3_000);
        Assert.Equal("4", _cluster.LocalGet(2, "k"));
        Assert.Equal(ReplyStatus.DiskFull, _cluster.Put(2, "k", "w").Status);
        Assert.Equal(ReplyStatus.Committed, Settle(Delete(2)));
    }

    [Fact]
    public void Leader_stands_down_when_only_its_own_disk_is_full()
    {
        Fill(0, 1, 2);
        _cluster.Servers[1].StartStandby();
        _cluster.Run(10_000);
        Assert.Equal(LeaderPhase.Leading, _cluster.Servers[0].Leader!.Phase);

        foreach (var server in _cluster.Servers[1..]) server.Replica!.OnDiskSpace(DiskRoom.Enough);
        _cluster.Run(1_000);
        Assert.Contains(_cluster.Servers[0].Notices, static notice => notice is Notice.StoodDown { Reason: StandDownReason.DiskFull });
        Assert.Equal(LeaderPhase.Leading, _cluster.Servers[1].Leader!.Phase);
    }

    [Fact]
    public void Unsent_requests_are_refused_when_the_disks_fill_up()
    {
        var sent = new List<TestReply>();
        _cluster.Drops = static (from, outgoing) => outgoing.Message is Message.Forward && from.Ordinal == 1;
        for (var i = 0; i < 6; i++) sent.Add(_cluster.Put(1, $"large{i}", new string('x', Limits.ForwardedBytesInFlightMax / 4)));
        _cluster.Run(50);
        Fill(0, 1, 2);

        Assert.All(sent[..3], static reply => Assert.Null(reply.Status));
        Assert.All(sent[3..], static reply => Assert.Equal(ReplyStatus.DiskFull, reply.Status));
    }

    [Fact]
    public void Unfinished_uploads_are_refused_when_the_disks_fill_up()
    {
        _cluster.Drops = static (from, outgoing) => outgoing.Message is Message.Forward && from.Ordinal == 1;
        var value = new string('x', 2 * Limits.EntryBytesTarget);
        TestReply[] uploads = [_cluster.Put(1, "begun", value), _cluster.Put(1, "waiting", value)];
        _cluster.Run(50);
        Fill(0, 1, 2);
        _cluster.Heal();

        Assert.All(uploads, reply => Assert.Equal(ReplyStatus.DiskFull, Settle(reply)));
        Assert.Equal("(none)", _cluster.LocalGet(0, "begun"));
    }

    private void Fill(params int[] ordinals)
    {
        foreach (var ordinal in ordinals) _cluster.Servers[ordinal].Replica!.OnDiskSpace(DiskRoom.Short);
        _cluster.Run(200);
    }

    [Fact]
    public void Long_script_is_not_uploaded_to_full_disks()
    {
        _cluster.Drops = static (from, outgoing) => outgoing.Message is Message.Forward && from.Ordinal == 1;
        var argument = new string('x', 2 * Limits.EntryBytesTarget);
        var begun = _cluster.Submit(1, writer => writer.Add("EVAL", "return 1", "0", argument));
        _cluster.Run(50);
        Fill(0, 1, 2);
        _cluster.Heal();
        var late = _cluster.Submit(2, writer => writer.Add("EVAL", "return 1", "0", argument));

        Assert.All([begun, late], reply => Assert.Equal(ReplyStatus.DiskFull, Settle(reply)));
        Assert.Equal(0, _cluster.Servers[0].Replica!.State.Uploads.MemoryBytes);
    }

    /// <summary>The manual tells operators to delete in requests of at most 1 MiB.</summary>
    [Theory]
    [InlineData(1024, false)]
    [InlineData(1536, true)]
    public void Deletion_on_full_disks_is_refused_only_if_it_needs_an_upload(int kibibytes, bool isRefused)
    {
        Fill(0, 1, 2);
        var reply = _cluster.Submit(1, writer => writer.Add(["DEL", .. Enumerable.Repeat(new string('k', 1024), kibibytes)]));

        Assert.Equal(isRefused ? ReplyStatus.DiskFull : ReplyStatus.Committed, Settle(reply));
    }

    private TestReply Delete(int ordinal) => _cluster.Submit(ordinal, static writer => writer.Add("DEL", "k"));

    private ReplyStatus? Settle(TestReply reply)
    {
        _cluster.Run(1_000);
        return reply.Status;
    }
}
