using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests replicas with more unapplied log than they keep in memory (rule R11).</summary>
[Trait("Speed", "Slow")]
public sealed class UnloadedEntryTests
{
    private const int Overwrites = 200;
    private const int ValueBytes = 1_000;

    /// <summary>A value that is uploaded in several chunks, and then stored by a large command.</summary>
    private static readonly string LongValue = string.Concat(Enumerable.Range(0, 300_000).Select(static i => $"{i:x8}"));

    private readonly TestCluster _cluster =
        TestCluster.Running(configure: static settings => settings with { LogTailBytes = 80_000, MessageBytes = 5_000 });

    public UnloadedEntryTests()
    {
        Write("first", "1");
        for (var i = 1; i <= Overwrites; i++) Write("k", ValueOf(i));
    }

    [Fact]
    public void Starting_replica_retains_only_the_end_of_its_log()
    {
        var (replica, payloads) = RecoverFromCopies(_cluster.Servers[1]);

        GC.Collect();

        var retained = payloads.Sum(static payload => (payload.Target as byte[])?.Length ?? 0);
        Assert.InRange(retained, ValueBytes, _cluster.Settings(default).Log.ReplicaTailBytes + ValueBytes);
        Assert.Equal(_cluster.Servers[1].Storage.Entries[^1].Position, replica.Status.Last);
        Assert.True(replica.State.LastWriteTo("first"u8) > replica.State.AppliedIndex);
    }

    [Fact]
    public void Replica_that_sees_only_notable_entries_knows_its_log_and_marks_all_keys()
    {
        _cluster.Servers[1].Lead();
        _cluster.Run(2_000);
        for (var i = 0; i < 5; i++) Write("k", ValueOf(i));
        var (server, notable) = (_cluster.Servers[2], new NotableEntries());
        var recovered = server.Storage.Recover();
        var all = recovered.Entries.ToList();
        foreach (var entry in all) notable.Add(entry);
        var seen = all.FindAll(entry => notable.FirstFrom(entry.Index) == entry.Index || entry == all[^1]);

        var replica = new Replica(_cluster.Settings(server.Id), recovered with { Entries = seen }, nonce: 1, server.Clock);

        Assert.InRange(seen.Count, 3, 10);
        Assert.All(all.Where(static entry => entry.Kind == EntryKind.Barrier), barrier => Assert.Contains(barrier, seen));
        Assert.Equal((all[^1].Position, all[^1].Index), (replica.Status.Last, replica.State.LastLogIndex));
        Assert.Equal(all[^2].Index, replica.State.LastWriteTo("first"u8));
        Assert.False(replica.State.AreUsersChanging);
    }

    [Fact]
    public void Unloaded_entries_are_read_again_and_applied()
    {
        foreach (var server in _cluster.Servers) server.Kill();
        foreach (var server in _cluster.Servers) server.Start();

        _cluster.Servers[0].Lead();
        _cluster.Run(2_000);

        Assert.All(_cluster.Servers, server =>
            Assert.Equal(
                ("1", ValueOf(Overwrites)), (_cluster.LocalGet(server.Id.Ordinal, "first"), _cluster.LocalGet(server.Id.Ordinal, "k"))));
    }

    [Fact]
    public void Uncommitted_unloaded_entries_are_replaced()
    {
        _cluster.Isolate(0);
        _cluster.Put(0, "k", new string('x', 20_000));
        _cluster.Run(10);
        var uncommitted = _cluster.Servers[0].Storage.Entries[^1];
        _cluster.Servers[0].Kill();
        _cluster.Servers[1].Lead();
        _cluster.Run(2_000);

        _cluster.Heal();
        _cluster.Servers[0].Start();
        _cluster.Run(2_000);

        Assert.True(uncommitted.EncodedLength > _cluster.Settings(default).Log.ReplicaTailBytes);
        Assert.DoesNotContain(uncommitted, _cluster.Servers[0].Storage.Entries);
        Assert.Equal(ValueOf(Overwrites), _cluster.LocalGet(0, "k"));
    }

    [Fact]
    public void Entries_that_arrive_while_a_snapshot_is_loaded_wait_on_disk_and_stay_pending()
    {
        var server = _cluster.Servers[2];
        server.HoldsLoading = true;
        _cluster.Isolate(2);
        for (var i = 1; i <= Overwrites; i++) Write("k", ValueOf(i));
        _cluster.Run(2_000);
        foreach (var other in _cluster.Servers[..2]) other.TakeSnapshot();
        _cluster.Heal();
        _cluster.Run(5_000);
        var replica = server.Replica!;
        Assert.True(replica.State.IsMetadataOnly);

        Write("first", "2");
        for (var i = 1; i <= Overwrites; i++) Write("k", ValueOf(Overwrites + i));
        _cluster.Run(100);

        Assert.Equal(_cluster.Servers[0].Replica!.Status.Last, replica.Status.Last);
        Assert.InRange(replica.UnloadableBytes, 0, _cluster.Settings(default).Log.BacklogBytes);
        var loaded = server.Storage.Recover().State;
        replica.OnSnapshotLoaded(loaded);
        Assert.True(loaded.LastWriteTo("first"u8) > loaded.AppliedIndex);
        _cluster.Run(5_000);
        Assert.Equal(("2", ValueOf(2 * Overwrites)), (_cluster.LocalGet(2, "first"), _cluster.LocalGet(2, "k")));
    }

    [Fact]
    public void Entries_that_arrive_before_a_new_leader_can_commit_wait_on_disk()
    {
        _cluster.Isolate(2);
        _cluster.Run(2_000);
        Write("first", "2");
        for (var i = 1; i <= Overwrites; i++) Write("k", ValueOf(Overwrites + i));
        _cluster.Servers[0].Kill();
        var replica = _cluster.Servers[2].Replica!;
        var peak = 0L;
        _cluster.Drops = (_, _) =>
        {
            peak = Math.Max(peak, replica.LoadedBacklogBytes);
            return false;
        };

        _cluster.Servers[1].Lead();
        _cluster.Run(5_000);

        Assert.InRange(peak, ValueBytes, _cluster.Settings(default).LogTailBytes);
        Assert.Equal(("2", ValueOf(2 * Overwrites)), (_cluster.LocalGet(2, "first"), _cluster.LocalGet(2, "k")));
    }

    [Fact]
    public void Repair_continues_with_the_unloaded_entries_after_its_snapshot()
    {
        var (server, replica) = (_cluster.Servers[2], _cluster.Servers[2].Replica!);
        var (state, keyspace) = (replica.State, replica.State.OpenForRestore(0));
        keyspace.Write(keyspace.LookupForWrite("stray"u8, state.Timestamp), "wrong"u8, null, state.AppliedIndex, Item.NoExpiry);
        _cluster.Drops = static (_, outgoing) => outgoing.Message is Message.RequestSnapshot;
        Write("first", "2");
        _cluster.Run(2_000);
        Assert.Contains(server.Notices, static notice => notice is StoreNotice.StateDiverged);

        // Entries are unloaded both before and after the position of the snapshot.
        WriteAndCount();
        _cluster.Drops = static (_, outgoing) => outgoing.Message is Message.SnapshotChunk;
        _cluster.Run(500);
        var snapshot = _cluster.Servers[0].Replica!.State.Applied;
        Write("long", LongValue);
        WriteAndCount();
        Assert.Same(state, replica.State);
        AssertIsUnloading(replica);

        server.HoldsLargeWork = true;
        _cluster.Heal();
        _cluster.Run(2_000);
        Assert.Equal((snapshot, true), (server.Storage.SnapshotPosition, replica.IsExecutingLargeWork));
        replica.OnLargeWorkExecuted();
        _cluster.Run(5_000);

        Assert.Contains(server.Notices, static notice => notice is StoreNotice.StateRepaired);
        Assert.Equal(("(none)", $"{2 * Overwrites}"), (_cluster.LocalGet(2, "stray"), _cluster.LocalGet(2, "count")));
        Assert.True(LongValue == _cluster.LocalGet(2, "long"));
    }

    /// <summary>The entry that is being executed is unloaded, and so are the chunks and the commit of the next upload.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Entries_that_arrive_during_a_large_command_wait_on_disk_and_are_applied_once(int ordinal)
    {
        var (server, replica) = (_cluster.Servers[ordinal], _cluster.Servers[ordinal].Replica!);
        server.HoldsLargeWork = true;
        Write("long", LongValue);
        _cluster.Run(500);
        Assert.True(replica.IsExecutingLargeWork);

        _cluster.Submit(1, static writer => writer.Add("APPEND", "long", LongValue));
        _cluster.Run(500);
        WriteAndCount();
        AssertIsUnloading(replica);
        Assert.Null(_cluster.LocalGet(ordinal, "count"));

        replica.OnLargeWorkExecuted();
        _cluster.Run(500);
        Assert.True(replica.IsExecutingLargeWork);
        replica.OnLargeWorkExecuted();
        _cluster.Run(5_000);

        Assert.Equal($"{Overwrites}", _cluster.LocalGet(ordinal, "count"));
        Assert.True(LongValue + LongValue == _cluster.LocalGet(ordinal, "long"));
        Assert.Equal(_cluster.Servers[1].Replica!.State.Checksum, replica.State.Checksum);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void Entries_longer_than_the_queue_are_committed_when_all_disks_are_slow(int servers, bool countReceived)
    {
        var cluster = TestCluster.Running(
            servers, settings => settings with { LogTailBytes = 80_000, MessageBytes = 5_000, CountReceived = countReceived });
        var replies = Enumerable.Range(0, 10).Select(i => cluster.Put(0, $"{i}", new string('x', 200_000))).ToList();

        for (var round = 0; round < 12; round++)
        {
            foreach (var server in cluster.Servers) server.DiskHangs = true;
            cluster.Run(20);
            foreach (var server in cluster.Servers) server.DiskHangs = false;
            foreach (var server in cluster.Servers) server.Sync();
        }

        Assert.All(replies, static reply => Assert.Equal(ReplyStatus.Committed, reply.Status));
    }

    /// <summary>The leader would otherwise wait for its retransmission timer, while the disk is idle.</summary>
    [Theory]
    [InlineData(0, 0)]
    [InlineData(2, 0)]
    [InlineData(2, 1_000)]
    public void Ignored_entries_are_sent_again_as_soon_as_the_disk_returns(int ordinal, int idleMilliseconds)
    {
        var server = _cluster.Servers[ordinal];
        server.DiskHangs = true;
        for (var i = 1; i <= 150; i++) Write("k", ValueOf(i));
        _cluster.Run(idleMilliseconds);
        var last = _cluster.Servers[1].Replica!.State.LastLogIndex;
        Assert.True(server.Replica!.State.LastLogIndex < last);

        server.DiskHangs = false;
        _cluster.Run(1);

        Assert.InRange(server.Storage.Entries[^1].Index.Value, last.Value, long.MaxValue);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Follower_with_a_stalled_disk_queues_a_bounded_amount_and_catches_up_afterwards(bool countReceived)
    {
        var cluster = TestCluster.Running(
            configure: settings => settings with { LogTailBytes = 80_000, MessageBytes = 5_000, CountReceived = countReceived });
        var server = cluster.Servers[2];
        server.DiskHangs = true;
        for (var i = 1; i <= 5 * Overwrites; i++)
        {
            cluster.Put(0, "k", ValueOf(i));
            cluster.Run(5);
        }

        Assert.InRange(server.Replica!.UnwrittenBytes, 80_000, 85_000);
        server.DiskHangs = false;
        cluster.Run(30_000);
        Assert.Equal(ValueOf(5 * Overwrites), cluster.LocalGet(2, "k"));
    }

    /// <summary>The replacements have the indexes of the entries that were read ahead.</summary>
    [Fact]
    public void Entries_that_were_read_ahead_and_truncated_are_not_applied_in_place_of_their_unloaded_replacements()
    {
        var (log, ready) = (new ReplicaLog(LogPosition.Start), new Ready());
        var reloader = new LogReloader(_cluster.Settings(default), ready, log);
        var (old, replacements) = (Entries(first: 1, count: 3, round: 1), Entries(first: 2, count: Overwrites, round: 2));
        foreach (var entry in old) log.Append(entry);
        log.Unload(bytesMax: 0);
        reloader.ReadAhead(LogIndex.Zero);
        reloader.OnLogRead(old);

        log.TruncateFrom(old[1].Index);
        foreach (var entry in replacements) log.Append(entry);
        reloader.UnloadBacklog(LogIndex.Zero, log.Last.Index);
        reloader.OnLogRead(old[1..]);

        Assert.Equal(old[0].Index, reloader.AvailableUpTo(LogIndex.Zero));
        reloader.OnLogRead(replacements[..2]);
        Assert.Equal(replacements[0].Position, reloader[old[1].Index].Position);

        static ImmutableArray<Entry> Entries(int first, int count, ulong round) =>
        [
            .. Enumerable.Range(first, count).Select(index => new Entry(
                new LogPosition(new Epoch(round, 0, 0), new LogIndex(index)), 0, EntryKind.Requests, new byte[ValueBytes])),
        ];
    }

    [Fact]
    public void Log_knows_the_positions_and_barriers_of_unloaded_entries_until_they_are_truncated()
    {
        _cluster.Servers[1].Lead();
        _cluster.Run(2_000);
        Write("last", "1");
        var (entries, log) = (_cluster.Servers[2].Storage.Entries, new ReplicaLog(LogPosition.Start));
        var barriers = entries.Where(static entry => entry.Kind == EntryKind.Barrier).Reverse().ToList();
        foreach (var entry in entries) log.Append(entry);

        log.Unload(bytesMax: 0);

        Assert.Equal(entries.Select(static entry => entry.Position), entries.Select(entry => log.PositionOf(entry.Index)));
        Assert.Equal(barriers.Select(Content), log.BarriersAfter(LogIndex.Zero).Select(Content));
        log.TruncateFrom(barriers[0].Index);
        Assert.Equal(entries.Last(entry => entry.Index < barriers[0].Index).Position, log.Last);
        Assert.Equal(Content(barriers[1]), Content(log.BarriersAfter(LogIndex.Zero).First()));

        static (LogPosition, string) Content(Entry entry) => (entry.Position, Convert.ToHexString(entry.Payload.Span));
    }

    private static string ValueOf(int number) => $"{number}".PadLeft(ValueBytes);

    private void Write(string key, string value)
    {
        _cluster.Put(0, key, value);
        _cluster.Run(1);
    }

    /// <summary>Writes more than a replica keeps in memory. The counter reveals an entry that is skipped or applied twice.</summary>
    private void WriteAndCount()
    {
        for (var i = 1; i <= Overwrites; i++)
        {
            _cluster.Submit(1, static writer => writer.Add("INCR", "count"));
            _cluster.Put(1, "k", ValueOf(i));
            _cluster.Run(1);
        }
    }

    private void AssertIsUnloading(Replica replica)
    {
        Assert.Equal(_cluster.Servers[1].Replica!.State.LastLogIndex, replica.State.LastLogIndex);
        Assert.InRange(replica.LoadedBacklogBytes, 1, _cluster.Settings(default).Log.BacklogBytes);
    }

    /// <summary>Recovers a replica from entries that nothing else references, as those of a real disk.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private (Replica Replica, List<WeakReference> Payloads) RecoverFromCopies(TestServer server)
    {
        var (recovered, payloads) = (server.Storage.Recover(), new List<WeakReference>());
        var copies = recovered.Entries.Select(entry =>
        {
            var payload = entry.Payload.ToArray();
            payloads.Add(new WeakReference(payload));
            return new Entry(entry.Position, entry.Timestamp, entry.Kind, payload);
        });
        return (new Replica(_cluster.Settings(server.Id), recovered with { Entries = copies }, nonce: 1, server.Clock), payloads);
    }
}
