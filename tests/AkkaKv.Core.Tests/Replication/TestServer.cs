using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>One server of a <see cref="TestCluster"/>. It acts as the host of a replica and a leader.</summary>
internal sealed class TestServer(TestCluster cluster, ReplicaId id, TestStorage storage)
{
    private readonly Dictionary<SnapshotTransfer, List<byte>> _arriving = [];
    private readonly Dictionary<SnapshotTransfer, byte[]> _open = [];

    public ReplicaId Id { get; } = id;

    public TestStorage Storage { get; } = storage;

    public ServerClock Clock { get; } = new(cluster.Clock);

    public Replica? Replica { get; private set; }

    public LeaderInstance? Leader { get; private set; }

    public ChangeFeed Changes { get; } = new();

    /// <summary>Whether the disk accepts writes but never completes them.</summary>
    public bool DiskHangs { get; set; }

    /// <summary>The number of upcoming snapshot installs that fail for lack of disk space.</summary>
    public int InstallsThatFail { get; set; }

    /// <summary>Called just before an installed snapshot is loaded.</summary>
    public Action? OnLoading { get; set; }

    /// <summary>Whether the test, and not the server, reports that an installed snapshot has been loaded.</summary>
    public bool HoldsLoading { get; set; }

    /// <summary>Whether the test, and not the server, reports that a large entry has been executed.</summary>
    public bool HoldsLargeWork { get; set; }

    /// <summary>Whether the leader's timer always fires between a message and the flush that follows it.</summary>
    public bool TicksBeforeFlush { get; set; }

    public List<Notice> Notices { get; } = [];

    public bool IsRunning => Replica is not null;

    public void Start() =>
        Replica = new Replica(cluster.Settings(Id), Storage.Recover(), cluster.NextNumber(), Clock, cluster.Rules) { Changes = Changes };

    public void Kill()
    {
        Replica = null;
        Leader = null;
        Storage.DropUnsynced();
        _arriving.Clear();
        _open.Clear();
    }

    /// <summary>Starts a dormant leader. Most tests start none, so that they decide when the leader changes.</summary>
    public void StartStandby()
    {
        var nonce = (ulong)cluster.NextNumber();
        Leader = LeaderStore.NewLeader(cluster.Settings(Id), nonce, new ClusterId(cluster.NextGuid()), Clock, cluster.Rules);
        Leader.Tick();
        ProcessReady();
    }

    /// <summary>Starts a leader under the singleton, which takes over at once as after a hand-over.</summary>
    public void Lead()
    {
        StartStandby();
        Leader!.OnSingleton(isHere: true);
        Leader.Step(Id, new Message.HandOver(Storage.Promised));
        ProcessReady();
    }

    public void StandDown()
    {
        Leader!.StandDown();
        ProcessReady();
        Leader = null;
    }

    public void TakeSnapshot()
    {
        Storage.Sync();
        Storage.Take(Replica!.State);
        Replica.OnSnapshotTaken(Storage.SnapshotPosition);
    }

    public void Step(ReplicaId from, Outgoing outgoing)
    {
        if (outgoing.Part == Part.Leader) Leader?.Step(from, outgoing.Message);
        else Replica?.Step(from, outgoing.Message);
        outgoing.Message.Release();
    }

    public void Flush()
    {
        Replica?.Flush();
        if (TicksBeforeFlush) Leader?.Tick();
        Leader?.Flush();
        ProcessReady();
    }

    public void Tick()
    {
        if (Replica is { } replica && replica.NextWake <= cluster.Clock.Now) replica.Tick();
        if (Leader is { } leader && leader.NextWake <= cluster.Clock.Now) leader.Tick();
        ProcessReady();
    }

    public Instant NextWake => Instant.Min(Replica?.NextWake ?? Instant.Never, Leader?.NextWake ?? Instant.Never);

    public void Sync()
    {
        if (Replica is null || DiskHangs) return;
        var ticket = Storage.Sync();
        if (ticket > 0) Replica.OnPersisted(ticket);
        ProcessReady();
    }

    /// <summary>Processes the work of the replica and the leader until none is left.</summary>
    public void ProcessReady()
    {
        while (Replica is { Ready.IsEmpty: false } replica)
        {
            foreach (var record in replica.Ready.Persist) Storage.Write(record);
            Post(replica.Ready);
            var effects = replica.Ready.Effects.ToArray();
            replica.Ready.Clear();
            foreach (var effect in effects) RunEffect(replica, effect);
        }

        if (Leader is not { } leader) return;
        Post(leader.Ready);
        leader.Ready.Clear();
    }

    private void Post(Ready ready)
    {
        foreach (var outgoing in ready.Send) cluster.Post(Id, outgoing);
        Notices.AddRange(ready.Notices);
    }

    private void RunEffect(Replica replica, Effect effect)
    {
        switch (effect)
        {
            case Effect.ReadLog read:
                var total = 0L;
                var entries = Storage.Entries.Where(entry => read.After < entry.Index)
                    .TakeWhile((entry, i) => (total += entry.EncodedLength) <= read.BytesMax || i == 0).ToArray();
                var previous = Storage.SnapshotPosition.Index == read.After
                    ? Storage.SnapshotPosition
                    : Storage.Entries.FirstOrDefault(entry => entry.Index == read.After)?.Position ?? default;
                replica.OnLogRead(read.Ticket, previous, [.. entries]);
                break;
            case Effect.OpenSnapshot open:
                var image = TestStorage.Encode(replica.State);
                _open[open.Transfer] = image;
                replica.OnSnapshotOpened(open.Transfer, replica.State.Applied, image.Length);
                break;
            case Effect.ReadSnapshot read:
                replica.OnSnapshotRead(read.Transfer, read.Offset, _open[read.Transfer].AsMemory((int)read.Offset, read.Length));
                break;
            case Effect.CloseSnapshot close:
                _open.Remove(close.Transfer);
                break;
            case Effect.WriteSnapshot write:
                if (write.Offset == 0) _arriving[write.Transfer] = [];
                _arriving[write.Transfer].AddRange(write.Bytes.Span);
                replica.OnSnapshotWritten(write.Transfer, _arriving[write.Transfer].Count);
                break;
            case Effect.DiscardSnapshot:
                _arriving.Clear();
                break;
            case Effect.InstallSnapshot install when InstallsThatFail > 0:
                InstallsThatFail--;
                _arriving.Remove(install.Transfer);
                replica.OnSnapshotFailed(install.Transfer);
                break;
            case Effect.InstallSnapshot install:
                var bytes = _arriving[install.Transfer].ToArray();
                Storage.Install(bytes, install.Position);
                replica.OnSnapshotInstalled(install.Transfer, install.Position, TestStorage.Decode(bytes, loadsItems: false));
                break;
            case Effect.CheckpointSnapshot checkpoint:
                replica.OnSnapshotTaken(checkpoint.Position);
                break;
            case StoreEffect.ExecuteLargeWork large:
                large.Work.Execute();
                if (!HoldsLargeWork) replica.OnLargeWorkExecuted();
                break;
            case Effect.LoadSnapshot:
                OnLoading?.Invoke();
                if (!HoldsLoading) replica.OnSnapshotLoaded(Storage.Recover().State);
                break;
        }
    }
}
