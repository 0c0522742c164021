using AkkaKv.Core.Operations;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests one replica, ordinal 2 of three. The test plays the other servers.</summary>
public sealed partial class ReplicaRuleTests
{
    private static readonly ReplicaId Leader = new(0);
    private static readonly ClusterId Cluster = new(new Guid("00000000-0000-0000-0000-0000000000aa"));
    private static readonly StoreId Storage = new(new Guid(1, 2, 3, new byte[8]));
    private static readonly Epoch E1 = new(1, 0, 7);
    private static readonly Epoch E2 = new(2, 1, 8);

    private readonly TestClock _clock = new();
    private readonly Replica _replica;
    private long _ticket;

    public ReplicaRuleTests() => _replica = Recover([], Epoch.None, 1);

    [Fact]
    public void Promise_is_sent_only_when_it_is_durable()
    {
        Assert.Empty(Step(Prepare(E1)));
        var promised = Assert.IsType<Message.Promised>(Assert.Single(Persist()));
        Assert.Equal(E1, promised.Epoch);
        Assert.Equal(LogPosition.Start, promised.Last);
        Assert.IsType<Message.Promised>(Assert.Single(Step(Prepare(E1))));
    }

    [Fact]
    public void Older_leader_is_refused_and_newer_leader_is_ignored_until_promised()
    {
        Promise(E2);
        Assert.Equal(E2, Assert.IsType<Message.Refused>(Assert.Single(Step(Prepare(E1)))).Later);
        Assert.IsType<Message.Refused>(Assert.Single(Step(Heartbeat(E1, 1))));
        Assert.Empty(Step(new Message.Replicate(new Epoch(3, 0, 1), LogPosition.Start, [Put(new Epoch(3, 0, 1), 1, "k")], LogIndex.Zero)));
    }

    [Fact]
    public void An_entry_is_acknowledged_when_the_disk_has_it_and_applied_when_it_is_committed()
    {
        Promise(E1);
        Assert.Empty(Step(Replicate(E1, LogPosition.Start, 0, Put(E1, 1, "k"))));
        Assert.Equal(1, Assert.IsType<Message.Acknowledged>(Assert.Single(Persist())).Match.Value);
        Assert.Equal(LogIndex.Zero, _replica.State.AppliedIndex);
        Step(new Message.Advance(E1, new LogIndex(1)));
        Assert.Equal(new LogIndex(1), _replica.State.AppliedIndex);
    }

    [Fact]
    public void Disk_write_from_an_older_epoch_is_not_acknowledged_in_the_new_one()
    {
        Promise(E1);
        Step(Replicate(E1, LogPosition.Start, 0, Put(E1, 1, "k")));
        Step(Prepare(E2));
        Assert.IsType<Message.Promised>(Assert.Single(Persist()));
    }

    [Fact]
    public void Commit_index_beyond_the_verified_log_applies_nothing()
    {
        Promise(E1);
        Step(Replicate(E1, LogPosition.Start, 0, Put(E1, 1, "stale"), Put(E1, 2, "stale")));
        Persist();
        Promise(E2);
        Step(Heartbeat(E2, 1, commit: 2));
        Assert.Equal(LogIndex.Zero, _replica.State.AppliedIndex);

        // The new leader has a different entry at index 1.
        Step(Replicate(E2, LogPosition.Start, 1, Put(E2, 1, "k")));
        Persist();
        Assert.Equal(new LogIndex(1), _replica.State.AppliedIndex);
        Assert.Equal(new LogPosition(E2, new LogIndex(1)), _replica.State.Applied);
        Assert.Equal(new LogIndex(1), _replica.State.LastLogIndex);
    }

    [Fact]
    public void Gap_and_conflict_are_rejected_with_a_hint()
    {
        Promise(E1);
        Step(Replicate(E1, LogPosition.Start, 1, Put(E1, 1, "a"), Put(E1, 2, "b"), Put(E1, 3, "c")));
        Persist();
        var gap = Assert.IsType<Message.Diverged>(Assert.Single(Step(Replicate(E1, At(E1, 7), 0))));
        Assert.Equal(new LogIndex(3), gap.Hint);

        Promise(E2);
        var conflict = Assert.IsType<Message.Diverged>(Assert.Single(Step(Replicate(E2, At(E2, 3), 0))));
        Assert.Equal(new LogIndex(1), conflict.Hint);
    }

    [Fact]
    public void Truncating_a_committed_entry_ends_the_process()
    {
        Promise(E1);
        Step(Replicate(E1, LogPosition.Start, 1, Put(E1, 1, "a")));
        Persist();
        Assert.Equal(new LogIndex(1), _replica.State.AppliedIndex);
        Promise(E2);
        Assert.Throws<InvariantException>(() => Step(Replicate(E2, At(E2, 1), 0)));
    }

    [Fact]
    public void A_lease_counts_from_the_heartbeat_and_not_from_its_grant()
    {
        Promise(E1);
        Step(Heartbeat(E1, 1));
        Pass(300);
        Step(Heartbeat(E1, 2, grant: 1));
        Assert.True(Readable());
        Pass(90);
        Assert.True(Readable());
        Pass(10);
        Assert.False(Readable());
    }

    [Fact]
    public void Duplicate_heartbeat_does_not_move_the_anchor()
    {
        Promise(E1);
        Step(Heartbeat(E1, 1));
        Pass(450);
        Step(Heartbeat(E1, 1));
        Step(Heartbeat(E1, 2, grant: 1));
        Assert.False(Readable());
    }

    [Fact]
    public void Duplicate_heartbeat_after_a_revoke_does_not_revive_the_lease()
    {
        Promise(E1);
        Step(Heartbeat(E1, 1));
        Step(Heartbeat(E1, 2, grant: 1));
        Assert.True(Readable());
        Assert.IsType<Message.Revoked>(Assert.Single(Step(new Message.Revoke(E1, 1))));
        Assert.False(Readable());
        Step(Heartbeat(E1, 1));
        Step(Heartbeat(E1, 3, grant: 1));
        Assert.False(Readable());
        Step(Heartbeat(E1, 4, grant: 3));
        Assert.True(Readable());
    }

    [Fact]
    public void Grant_to_an_earlier_incarnation_is_ignored_even_if_its_heartbeat_is_duplicated()
    {
        var replica = Recover([], E1, incarnation: 2);
        replica.Step(Leader, Heartbeat(E1, 1));
        replica.Step(Leader, Heartbeat(E1, 2, grant: 1, incarnation: 1));
        Assert.False(replica.Reads.TryGet("k"u8, static _ => { }));
        replica.Step(Leader, Heartbeat(E1, 3, grant: 2, incarnation: 2));
        Assert.True(replica.Reads.TryGet("k"u8, static _ => { }));
    }

    [Fact]
    public void A_promise_ends_the_lease_of_the_older_epoch_at_once()
    {
        Promise(E1);
        Step(Heartbeat(E1, 1));
        Step(Heartbeat(E1, 2, grant: 1));
        Assert.True(Readable());
        Step(Prepare(E2));
        Assert.False(Readable());
    }

    [Fact]
    public void Promise_reports_the_time_since_the_last_acknowledged_heartbeat_or_the_start()
    {
        Promise(E1);
        Step(Heartbeat(E1, 1));
        Pass(70);
        Step(Prepare(E2));
        Assert.Equal(TimeSpan.FromMilliseconds(70), Assert.IsType<Message.Promised>(Assert.Single(Persist())).SinceAck);

        var restarted = Recover([], E2, 2);
        Pass(30);
        restarted.Step(Leader, Prepare(E2));
        var promised = Assert.IsType<Message.Promised>(Assert.Single(restarted.Ready.Send).Message);
        Assert.Equal(TimeSpan.FromMilliseconds(30), promised.SinceAck);
    }

    [Fact]
    public void A_read_waits_for_an_entry_on_its_key_and_for_no_other()
    {
        Promise(E1);
        Step(Heartbeat(E1, 1));
        Step(Heartbeat(E1, 2, grant: 1));
        Step(Replicate(E1, LogPosition.Start, 0, Put(E1, 1, "k")));
        Persist();
        Assert.False(Readable());
        Assert.True(_replica.Reads.TryGet("other"u8, static _ => { }));

        var read = new TestRead("k");
        _replica.Read(new ClientRead(ReadScope.Key, "k"u8.ToArray(), read));
        Assert.Null(read.Value);

        // A parked read needs only the commit, even if the lease has expired.
        Pass(1000);
        Step(new Message.Advance(E1, new LogIndex(1)));
        Assert.Equal("v", read.Value);
    }

    /// <summary>The leader may hold a request until its barrier is committed, and the server may restart meanwhile.</summary>
    [Fact]
    public void Read_index_for_an_earlier_incarnation_serves_no_read()
    {
        var (_, _, earlier) = StartRead(Recover([], E1, incarnation: 1, nonce: 1_000));
        var (replica, read, requestId) = StartRead(Recover([], E1, incarnation: 2, nonce: 2_000));
        replica.Step(Leader, new Message.ReadIndexed(E1, earlier, LogIndex.Zero));
        Assert.Null(read.Value);
        replica.Step(Leader, new Message.ReadIndexed(E1, requestId, LogIndex.Zero));
        Assert.NotNull(read.Value);
    }

    /// <summary>The recovered log may end with uncommitted entries, and the messages of those that replace them are new (R24).</summary>
    [Fact]
    public void Replay_ends_at_the_read_index_and_nothing_beyond_the_first_commit_is_applied_before_it()
    {
        var replica = Recover([.. Enumerable.Range(1, 4).Select(static index => Put(E1, index, "k"))], E1, incarnation: 2);
        replica.Step(Leader, Heartbeat(E1, 1));
        replica.Step(Leader, Replicate(E1, new LogPosition(E1, new LogIndex(4)), 1));
        replica.Step(Leader, new Message.Advance(E1, new LogIndex(3)));
        replica.Flush();
        Assert.Equal((1, false), (replica.State.AppliedIndex.Value, replica.Status.Ready));

        var request = replica.Ready.Send.Select(static outgoing => outgoing.Message).OfType<Message.ReadIndex>().Single();
        replica.Step(Leader, new Message.ReadIndexed(E1, request.Id, new LogIndex(2)));
        replica.Flush();
        Assert.Equal((2, 3), (replica.State.ReplayedUpTo.Value, replica.State.AppliedIndex.Value));
    }

    [Fact]
    public void Uninitialized_storage_promises_and_acknowledges_nothing()
    {
        var uninitialized = new Replica(
            Settings(),
            new RecoveredReplica
            {
                Mode = StoreMode.Blank,
                StoreId = new StoreId(Guid.Empty),
                Incarnation = 1,
                ClusterId = ClusterId.None,
                Promised = Epoch.None,
                State = new KeyValueState(ClusterId.None),
                Snapshot = LogPosition.Start,
                Entries = [],
            },
            1,
            _clock);
        foreach (Message message in (Message[])[Prepare(E1), Heartbeat(E1, 1), Replicate(E1, LogPosition.Start, 0, Put(E1, 1, "k"))])
        {
            uninitialized.Ready.Clear();
            uninitialized.Step(Leader, message);
            Assert.IsType<Message.Uninitialized>(Assert.Single(uninitialized.Ready.Send).Message);
            Assert.Empty(uninitialized.Ready.Persist);
        }
    }

    [Fact]
    public void Malformed_replicate_messages_are_ignored()
    {
        Promise(E1);
        Assert.Empty(Step(Replicate(E1, LogPosition.Start, 0, Put(E1, 2, "k"))));
        Assert.Empty(Step(Replicate(E1, LogPosition.Start, 0, Put(E2, 1, "k"))));
        Assert.Empty(Step(Replicate(E1, At(E1, 0), 0, Put(E1, 1, "k"), Put(E1, 3, "k"))));
        Assert.Equal(LogIndex.Zero, _replica.State.LastLogIndex);
    }

    [Fact]
    public void Every_message_is_for_a_replica_or_for_a_leader()
    {
        var unhandled = new List<string>();
        var types = typeof(Message).GetNestedTypes().Concat(typeof(StoreMessage).GetNestedTypes())
            .Where(static type => type.IsSubclassOf(typeof(Message)) && !type.IsAbstract);
        foreach (var type in types)
        {
            var message = (Message)System.Runtime.CompilerServices.RuntimeHelpers.GetUninitializedObject(type);
            var leader = LeaderStore.NewLeader(Settings(), 1, Cluster, _clock);
            leader.OnSingleton(isHere: true);
            var inspection = leader.Ready.Send[0].Message.Epoch;
            var uninitialized = new Message.Inspected(inspection, StoreMode.Blank, StoreId.None, ClusterId.None, HasActiveLeader: false);
            var election = default(ElectionStatus) with { Eligibility = Eligibility.Eligible };
            leader.Step(Settings().Self, uninitialized with { Election = election });
            var forReplica = IsDispatched(() => Recover([], E1, 1).Step(Leader, message));
            var forLeader = IsDispatched(() => leader.Step(Leader, message with { Epoch = leader.Epoch }));

            // A replica passes StandDown on to its standby.
            if (message is Message.StandDown ? !forReplica || !forLeader : forReplica == forLeader) unhandled.Add(type.Name);
        }

        Assert.Empty(unhandled);
    }

    private static bool IsDispatched(Action step)
    {
        try
        {
            step();
            return true;
        }
        catch (System.Diagnostics.UnreachableException)
        {
            return false;
        }
        catch (NullReferenceException)
        {
            return true; // The message was dispatched, and its fields are null.
        }
    }

    /// <summary>The logs of these tests raise no feature level, so the replica must not wait for one.</summary>
    private static ReplicationSettings Settings() => new()
    {
        Self = new ReplicaId(2),
        Roster = Roster.Configured(3),
        Configuration = 42,
        Operations = TestCluster.SoftwareAt(FeatureLevel.Initial),
    };

    private Replica Recover(
        IReadOnlyList<Entry> entries,
        Epoch promised,
        long incarnation,
        long nonce = 1,
        int messageBytes = Limits.MessageBytesTarget) => new(
        Settings() with { MessageBytes = messageBytes },
        new RecoveredReplica
        {
            Mode = StoreMode.Voter,
            StoreId = Storage,
            Incarnation = incarnation,
            ClusterId = Cluster,
            Promised = promised,
            State = new KeyValueState(Cluster),
            Snapshot = LogPosition.Start,
            Entries = entries,
        },
        nonce,
        _clock);

    private static (Replica Replica, TestRead Read, long RequestId) StartRead(Replica replica)
    {
        var read = new TestRead("k");
        replica.Step(Leader, Heartbeat(E1, 1));
        replica.Flush();
        replica.Ready.Clear();
        replica.Read(new ClientRead(ReadScope.Key, "k"u8.ToArray(), read));
        replica.Flush();
        return (replica, read, replica.Ready.Send.Select(static outgoing => outgoing.Message).OfType<Message.ReadIndex>().Single().Id);
    }

    private List<Message> Step(Message message)
    {
        _replica.Step(Leader, message);
        return Take();
    }

    private List<Message> Persist()
    {
        _replica.OnPersisted(_ticket);
        return Take();
    }

    private List<Message> Take()
    {
        var messages = _replica.Ready.Send.Select(static outgoing => outgoing.Message).ToList();
        if (_replica.Ready.Persist.Count > 0) _ticket = _replica.Ready.Persist[^1].Ticket;
        _replica.Ready.Clear();
        return messages;
    }

    private void Promise(Epoch epoch)
    {
        Step(Prepare(epoch));
        Persist();
    }

    private void Pass(int milliseconds) => _clock.Now += TimeSpan.FromMilliseconds(milliseconds);

    private bool Readable() => _replica.Reads.TryGet("k"u8, static _ => { });

    private static LogPosition At(Epoch epoch, long index) => new(epoch, new LogIndex(index));

    private static PeerStatus Of(byte ordinal, long match) => new(new ReplicaId(ordinal), new LogIndex(match), false, true);

    private static Message.Prepare Prepare(Epoch epoch) => new(epoch, Cluster, 42);

    private static Message.Replicate Replicate(Epoch epoch, LogPosition previous, long commit, params Entry[] entries) =>
        new(epoch, previous, [.. entries], new LogIndex(commit));

    private static Message.Heartbeat Heartbeat(Epoch epoch, ulong sequence, long commit = 0, ulong grant = 0, long incarnation = 1) =>
        new(epoch, sequence, new LogIndex(commit), new LeaseGrant(grant, incarnation), Cluster, 42, false, 1_700_000_000_000_000, []);

    private static Entry Put(Epoch epoch, long index, string key) =>
        Request(epoch, index, commands => commands.Set(TestCluster.Bytes(key), "v"u8));

    private static Entry Request(Epoch epoch, long index, Action<OperationWriter> write)
    {
        var commands = new OperationWriter();
        write(commands);
        var payload = new System.Buffers.ArrayBufferWriter<byte>();
        RequestCodec.Write(payload, 1, index, 0, commands.Count, commands.Written);

        // The entry first opens a session for the request.
        var open = new OperationWriter();
        open.OpenSession(new ReplicaId(1), 99);
        var all = new System.Buffers.ArrayBufferWriter<byte>();
        RequestCodec.Write(all, 0, 1, 0, 1, open.Written);
        System.Buffers.BuffersExtensions.Write(all, payload.WrittenSpan);
        return new Entry(new LogPosition(epoch, new LogIndex(index)), 1, EntryKind.Requests, all.WrittenMemory);
    }
}
