using System.Runtime.CompilerServices;
using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests snapshot transfer: failed installs, competing senders, and seeding uninitialized storage.</summary>
public sealed class SnapshotTransferTests
{
    private static readonly ReplicaId Sender = new(0);
    private static readonly ReplicaId Other = new(1);
    private static readonly ReplicaId Receiver = new(2);
    private static readonly Epoch CurrentEpoch = new(2, 0, 7);
    private static readonly LogPosition Position = new(new Epoch(1, 0, 6), new LogIndex(5));
    private static readonly LogPosition LaterPosition = Position with { Index = new LogIndex(9) };
    private static readonly SnapshotTransfer AtSender = new(CurrentEpoch, 1, Receiver);
    private static readonly SnapshotTransfer AtReceiver = new(CurrentEpoch, 1, Sender);

    private readonly ReplicationSettings _settings = new()
    {
        Self = Sender,
        Roster = Roster.Configured(3),
        Configuration = 42,
        SnapshotChunkBytes = 10,
    };

    private readonly Ready _sent = new();
    private readonly Ready _received = new();
    private Instant _now = new(1_000_000_000);

    /// <summary>The receiver discards a snapshot that it cannot install, so the sender must start again.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_snapshot_that_could_not_be_installed_is_sent_again_from_its_beginning(int failures)
    {
        var sender = Sending();
        var receiver = new SnapshotReceiver(_settings, StoreRules.Default, _received);

        for (var round = 0; round < failures; round++)
        {
            Assert.True(Transfer(sender, receiver), "The whole snapshot arrives.");
            Assert.True(receiver.Finish(AtReceiver, done: false));
        }

        Assert.True(Transfer(sender, receiver), "The whole snapshot arrives again.");
        Assert.True(receiver.Finish(AtReceiver, done: true));
    }

    [Theory]
    [InlineData(true, true, false, true)]
    [InlineData(true, false, true, true)]
    [InlineData(true, false, false, false)]
    [InlineData(false, true, true, false)]
    public void A_superseded_snapshot_is_closed_if_the_log_needs_its_space_or_the_receiver_begins_again(
        bool isSuperseded, bool isLogBlocked, bool beginsAgain, bool isClosed)
    {
        var sender = Sending();
        Acknowledge(sender, 20);
        if (beginsAgain) Acknowledge(sender, 0);

        sender.Tick(_now + _settings.RetryInterval, (isSuperseded ? LaterPosition : Position).Index, isLogBlocked);

        Assert.Equal(isClosed, _sent.Effects.Contains(new Effect.CloseSnapshot(AtSender)));
    }

    [Fact]
    public void A_transfer_ends_if_no_attempt_gets_further_than_the_first()
    {
        var (sender, end) = (Sending(), _now + _settings.TransferTimeout);
        while (_now < end)
        {
            Assert.DoesNotContain(new Effect.CloseSnapshot(AtSender), _sent.Effects);
            Acknowledge(sender, 20);
            Acknowledge(sender, 0);
            _now += _settings.RetryInterval;
            sender.Tick(_now, Position.Index, isLogBlocked: false);
        }

        Assert.Contains(new Effect.CloseSnapshot(AtSender), _sent.Effects);
    }

    [Fact]
    public void A_long_transfer_survives_a_late_restart_of_its_receiver()
    {
        var sender = Sending(length: 1_000);
        foreach (var offset in Enumerable.Range(0, 100).Concat(Enumerable.Range(0, 100)))
        {
            Acknowledge(sender, 10 * offset);
            _now += _settings.TransferTimeout / 10;
            sender.Tick(_now, Position.Index, isLogBlocked: false);
        }

        Assert.DoesNotContain(new Effect.CloseSnapshot(AtSender), _sent.Effects);
    }

    [Fact]
    public void A_transfer_that_is_opened_twice_ends_and_reads_nothing_more()
    {
        var sender = Sending();
        _sent.Effects.Clear();

        sender.OnOpened(AtSender, LaterPosition, 50, _now);
        sender.Tick(_now + _settings.RetryInterval, Position.Index, isLogBlocked: false);

        Assert.Equal([new Effect.CloseSnapshot(AtSender)], _sent.Effects);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Receiver_soon_discards_a_silent_transfer_only_if_its_log_is_blocked(bool isLogBlocked)
    {
        var receiver = new SnapshotReceiver(_settings, StoreRules.Default, _received);
        Arrive(receiver, Sender, Position, offset: 0);

        receiver.Tick(_now + _settings.TakeoverTimeout, isLogBlocked);

        Assert.Equal(isLogBlocked, _received.Effects.Contains(new Effect.DiscardSnapshot()));
    }

    [Fact]
    public void Receiver_has_time_to_read_a_large_snapshot_back()
    {
        const long Length = 100L * Limits.SlowestBytesPerSecond;
        var sender = Sending(Length);
        Acknowledge(sender, Length);

        sender.Tick(_now + _settings.TransferTimeout + TimeSpan.FromSeconds(99), LaterPosition.Index, isLogBlocked: false);
        Assert.DoesNotContain(new Effect.CloseSnapshot(AtSender), _sent.Effects);
        sender.Tick(_now + _settings.TransferTimeout + TimeSpan.FromSeconds(100), LaterPosition.Index, isLogBlocked: false);
        Assert.Contains(new Effect.CloseSnapshot(AtSender), _sent.Effects);
    }

    /// <summary>The leader has ordered a snapshot from one server and then from another, and the two snapshots differ.</summary>
    [Fact]
    public void First_of_two_competing_senders_completes_and_the_second_is_stopped()
    {
        var receiver = new SnapshotReceiver(_settings, StoreRules.Default, _received);
        for (var offset = 0; offset < 30; offset += 10)
        {
            Arrive(receiver, Sender, Position, offset);
            Arrive(receiver, Other, LaterPosition, offset);
        }

        Assert.Equal(3, EndsOf(Other));
        Assert.Equal(Position, _received.Effects.OfType<Effect.InstallSnapshot>().Single().Position);
    }

    [Fact]
    public void A_snapshot_comes_from_another_server_when_the_first_is_silent()
    {
        var receiver = new SnapshotReceiver(_settings, StoreRules.Default, _received);
        Arrive(receiver, Sender, Position, offset: 0);
        _now += _settings.TakeoverTimeout;
        for (var offset = 0; offset < 30; offset += 10) Arrive(receiver, Other, LaterPosition, offset);

        Assert.Equal(0, EndsOf(Other));
        Assert.Equal(LaterPosition, _received.Effects.OfType<Effect.InstallSnapshot>().Single().Position);
    }

    [Fact]
    public void Server_catches_up_after_a_snapshot_install_fails_for_lack_of_space()
    {
        var cluster = TestCluster.Running(3, static settings => settings with { SnapshotChunkBytes = 1_000 });
        cluster.Servers[2].Kill();
        for (var i = 0; i < 20; i++) cluster.Put(1, $"k{i}", new string('x', 1_000));
        cluster.Run(1_000);
        foreach (var ordinal in (int[])[0, 1])
        {
            cluster.Servers[ordinal].TakeSnapshot();
            cluster.Servers[ordinal].Kill();
            cluster.Servers[ordinal].Start();
        }

        cluster.Servers[2].InstallsThatFail = 1;
        cluster.Servers[1].Lead();
        cluster.Run(1_000);
        cluster.Servers[2].Start();
        cluster.Run(5_000);
        Assert.Equal(0, cluster.Servers[2].InstallsThatFail);
        Assert.Equal(new string('x', 1_000), cluster.LocalGet(2, "k19"));
    }

    /// <summary>A server may not have the memory for two states.</summary>
    [Fact]
    public void Old_state_is_released_before_a_snapshot_is_loaded_and_reads_are_refused_meanwhile()
    {
        var cluster = TestCluster.Running(3);
        cluster.Put(1, "k", "old");
        cluster.Run(100);
        var old = StateOf(cluster.Servers[2]);
        cluster.Isolate(2);
        cluster.Put(1, "k", "new");
        cluster.Run(1_000);
        foreach (var ordinal in (int[])[0, 1])
        {
            cluster.Servers[ordinal].TakeSnapshot();
            cluster.Servers[ordinal].Kill();
            cluster.Servers[ordinal].Start();
        }

        var loadings = 0;
        cluster.Servers[2].OnLoading = () =>
        {
            loadings++;
            GC.Collect();
            Assert.False(old.IsAlive, "Two states are in memory.");
            Assert.Null(cluster.LocalGet(2, "k"));
            Assert.Equal(ReplyStatus.Loading, cluster.Get(2, "k").Refusal);
        };
        cluster.Heal();
        cluster.Servers[1].Lead();
        cluster.Run(5_000);

        Assert.Equal(1, loadings);
        Assert.Equal("new", cluster.LocalGet(2, "k"));
    }

    /// <summary>Option R acknowledges entries in memory, but seeded storage must first be a voter on disk.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Seeded_storage_acknowledges_nothing_before_it_is_durably_a_voter(bool countReceived)
    {
        var cluster = TestCluster.Running(3, settings => settings with { CountReceived = countReceived });
        cluster.Put(1, "k", "v");
        cluster.Run(100);
        cluster.Servers[2].Kill();
        cluster.Servers[2].Storage.Wipe(cluster.NewStoreId());
        cluster.Run(1_000);
        var acknowledged = false;
        cluster.Drops = (from, outgoing) =>
        {
            var counts = outgoing.Message is Message.Acknowledged or Message.HeartbeatAcknowledged or Message.Promised;
            acknowledged |= from.Ordinal == 2 && counts && cluster.Servers[2].Storage.Mode == StoreMode.Blank;
            return false;
        };
        cluster.Servers[2].DiskHangs = true;
        cluster.Servers[2].Start();
        cluster.Run(3_000);
        Assert.Contains(cluster.Servers[2].Notices, static notice => notice is Notice.StorageSeeded);
        Assert.Equal(StoreMode.Blank, cluster.Servers[2].Storage.Mode);
        Assert.False(acknowledged);

        cluster.Servers[2].DiskHangs = false;
        cluster.Run(3_000);
        Assert.Equal(StoreMode.Voter, cluster.Servers[2].Storage.Mode);
        Assert.Equal("v", cluster.LocalGet(2, "k"));
        Assert.False(acknowledged);
    }

    /// <summary>The epoch that seeds the storage has no older lease to wait for.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Writes_are_not_delayed_while_wiped_storage_is_seeded(int servers)
    {
        var cluster = TestCluster.Running(servers);
        cluster.Servers[2].Kill();
        cluster.Servers[2].Storage.Wipe(cluster.NewStoreId());
        cluster.Run(1_000);
        cluster.Servers[2].Start();
        for (var i = 0; i < 100; i++)
        {
            var put = cluster.Put(1, "k", $"v{i}");
            cluster.Run(50);
            Assert.True(put.Status == ReplyStatus.Committed, $"Write {i} has no reply after 50 ms.");
        }

        Assert.Equal("v99", cluster.LocalGet(2, "k"));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference StateOf(TestServer server) => new(server.Replica!.State);

    private SnapshotSender Sending(long length = 35)
    {
        var sender = new SnapshotSender(_settings, StoreRules.Default, _sent);
        sender.OnOrder(new Message.SendSnapshot(CurrentEpoch, Receiver, 1, StoreId.None), ClusterId.None, LogIndex.Zero);
        sender.OnOpened(AtSender, Position, length, _now);
        return sender;
    }

    private void Acknowledge(SnapshotSender sender, long offset) =>
        sender.OnAcknowledged(Receiver, new Message.SnapshotAcknowledged(CurrentEpoch, 1, offset, Done: false), _now);

    /// <summary>Delivers and writes one 10-byte chunk of a 30-byte snapshot.</summary>
    private void Arrive(SnapshotReceiver receiver, ReplicaId from, LogPosition position, long offset)
    {
        var chunk = new Message.SnapshotChunk(CurrentEpoch, 1, position, 30, offset, new byte[10], StoreId.None, ClusterId.None);
        var writes = _received.Effects.Count;
        receiver.OnChunk(from, chunk, _now);
        if (writes < _received.Effects.Count) receiver.OnWritten(new SnapshotTransfer(CurrentEpoch, 1, from), offset + 10);
    }

    private int EndsOf(ReplicaId sender) =>
        _received.Send.Count(outgoing => outgoing.To == sender && outgoing.Message is Message.SnapshotAcknowledged { Done: true });

    /// <summary>Exchanges chunks and acknowledgements until the receiver requests the install.</summary>
    private bool Transfer(SnapshotSender sender, SnapshotReceiver receiver)
    {
        for (var round = 0; round < 20; round++)
        {
            if (TransferOnce(sender, receiver)) return true;
            _now += _settings.RetryInterval;
            sender.Tick(_now, Position.Index, isLogBlocked: false);
        }

        return false;
    }

    private bool TransferOnce(SnapshotSender sender, SnapshotReceiver receiver)
    {
        foreach (var read in _sent.Effects.OfType<Effect.ReadSnapshot>())
            sender.OnRead(read.Transfer, read.Offset, new byte[read.Length]);
        _sent.Effects.Clear();
        foreach (var chunk in _sent.Send.Select(static outgoing => outgoing.Message).OfType<Message.SnapshotChunk>())
            receiver.OnChunk(Sender, chunk, _now);
        _sent.Send.Clear();
        foreach (var write in _received.Effects.OfType<Effect.WriteSnapshot>().ToList())
            receiver.OnWritten(write.Transfer, write.Offset + write.Bytes.Length);
        var installs = _received.Effects.Exists(static effect => effect is Effect.InstallSnapshot);
        _received.Effects.Clear();
        foreach (var answer in _received.Send.Select(static outgoing => outgoing.Message).OfType<Message.SnapshotAcknowledged>())
            sender.OnAcknowledged(Receiver, answer, _now);
        _received.Send.Clear();
        return installs;
    }
}
