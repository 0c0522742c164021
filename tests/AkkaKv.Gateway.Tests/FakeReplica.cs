using System.Buffers;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.State;

namespace AkkaKv.Gateway.Tests;

/// <summary>
/// A replica without replication, which applies each submission immediately to a real state machine. Tests can revoke its lease, make it
/// reject requests, and delay its replies.
/// </summary>
internal sealed class FakeReplica : IReplicaView, ILocalReads, ILogView
{
    private static readonly ClusterId Cluster = new(new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11));

    /// <summary>While false, local reads fail and sessions must send their reads to the replica actor.</summary>
    public volatile bool HasLease = true;

    private readonly List<ClientRead> _heldReads = [];
    private bool _holdsReads;
    private long _allocatedByReader;
    private Action? _afterRead;
    private IActorRef? _actor;

    /// <summary>The memory limit. While the data exceeds it, commands that need memory are rejected.</summary>
    public long MemoryBytesMax { get; set; } = long.MaxValue;

    public MemoryLimit ConfiguredMemoryLimit { get; set; }

    /// <summary>If set, every request is rejected with this status instead of being executed.</summary>
    public ReplyStatus? RejectWith { get; set; }

    /// <summary>Blocks submissions and reads in the replica actor while it is not set.</summary>
    public ManualResetEventSlim Gate { get; } = new(initialState: true);

    /// <summary>Set once a submission or a read is blocked at <see cref="Gate"/>.</summary>
    public ManualResetEventSlim AtGate { get; } = new();

    /// <summary>Blocks local multi-key reads on their calling thread while it is not set.</summary>
    public ManualResetEventSlim StoreGate { get; } = new(initialState: true);

    /// <summary>Set once a read is blocked at <see cref="StoreGate"/>.</summary>
    public ManualResetEventSlim AtStoreGate { get; } = new();

    /// <summary>The number of commands in each submission received.</summary>
    public List<int> Submissions { get; } = [];

    /// <summary>If not null, receives the submissions larger than a megabyte, and the test must reply to them.</summary>
    public BlockingCollection<ClientRequest>? LargeSubmissions { get; set; }

    public int ReadsReceived { get; set; }

    /// <summary>The number of reads received since <see cref="HoldReads"/> was called.</summary>
    public int ReadsHeld
    {
        get
        {
            lock (_heldReads)
                return _heldReads.Count;
        }
    }

    /// <summary>The messages that the gateway has broadcast to the gateways of other servers.</summary>
    public ConcurrentQueue<ReadOnlyMemory<byte>> Broadcasts { get; } = new();

    /// <summary>The gateway that has subscribed to broadcasts.</summary>
    public IActorRef? Gateway { get; set; }

    /// <summary>The total bytes allocated by the thread that did the latest key lookup, measured at that lookup.</summary>
    public long AllocatedByReader => Volatile.Read(ref _allocatedByReader);

    /// <summary>What applying an entry has allocated.</summary>
    public AllocationPeak Allocations { get; } = new();

    /// <summary>The feature level that the log starts with.</summary>
    public int Level { get; set; } = FeatureLevel.Current;

    public bool AreDisksFull { get; set; }

    public StoreMode Mode { get; set; } = StoreMode.Voter;

    /// <summary>The result that the replica reports for SCRIPT KILL.</summary>
    public (int Killed, int Left) ScriptsToKill { get; set; }

    public ReplicaId? Leader { get; set; } = new ReplicaId(0);

    /// <summary>The status of every server, as reported by the leader.</summary>
    public ImmutableArray<PeerStatus> Peers { get; set; } = [];

    /// <summary>The leader's choice of the primary; null as under an earlier release.</summary>
    public Core.Replication.PrimaryChoice? Primary { get; set; }

    public Roster? Roster { get; set; }

    public bool IsReady { get; set; } = true;

    public Stall Stall { get; set; }

    public bool HasLargeCommands { get; set; }

    /// <summary>While false, the replica takes no steps between entries, so the build of a large index never ends.</summary>
    public bool BuildsIndexes { get; set; } = true;

    public KeyValueState State { get; } = new(Cluster);

    /// <summary>The wall clock. It moves only when a test changes it, so that no expiry races with the test.</summary>
    public long UnixMilliseconds { get; set; } = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    public long UnixMicroseconds => UnixMilliseconds * 1000;

    public ILocalReads Reads => this;

    public ILogView Log => this;

    /// <summary>The log. A test may remove its first entries to simulate compaction.</summary>
    public List<Entry> Entries { get; } = [];

    LogIndex? ILogView.First
    {
        get
        {
            lock (Entries)
                return Entries.Count == 0 ? null : Entries[0].Index;
        }
    }

    public ChangeFeed Changes { get; } = new();

    /// <summary>A test holds this while it changes several parts of the <see cref="Status"/> at once.</summary>
    public Lock StatusLock { get; } = new();

    public ReplicaStatus Status
    {
        get
        {
            lock (StatusLock)
                return CurrentStatus;
        }
    }

    private ReplicaStatus CurrentStatus => new()
    {
        Id = new ReplicaId(0),
        Role = ReplicaRole.Leader,
        Mode = Mode,
        ClusterId = Cluster,
        Epoch = Epoch.None,
        Leader = Leader,
        Commit = State.AppliedIndex,
        Last = State.Applied,
        Snapshot = LogIndex.Zero,
        LeaseValid = HasLease,
        Ready = IsReady,
        HasLargeCommands = HasLargeCommands,
        ConfiguredMemoryLimit = ConfiguredMemoryLimit,
        IsOutOfMemory = State.MemoryBytes > MemoryBytesMax,
        Room = DiskRoom.Enough,
        RefusesGrowth = AreDisksFull,
        PendingRequests = 0,
        ParkedReads = 0,
        Peers = Peers,
        Primary = Primary,
        Roster = Roster,
    };

    /// <summary>While true, sessions must ask the replica actor for the users.</summary>
    public bool MustReadUsers { get; set; }

    public bool HasCurrentUsers => !MustReadUsers && !State.AreUsersChanging;

    public bool TryGet(ReadOnlySpan<byte> key, Action<Item?> read, int database = 0) => TryBorrow(key, read, null, database);

    public bool TryBorrow(ReadOnlySpan<byte> key, Action<Item?> read, RecordItem? view, int database)
    {
        Volatile.Write(ref _allocatedByReader, GC.GetAllocatedBytesForCurrentThread());
        var isRead = HasLease && State.TryReadOne(key, read, view, out _, database);
        Interlocked.Exchange(ref _afterRead, null)?.Invoke();
        return isRead;
    }

    public bool TryRead<TArg>(TArg arg, Action<KeyValueState, TArg> read)
    {
        if (!StoreGate.IsSet)
            AtStoreGate.Set();
        StoreGate.Wait(Wait.Timeout);
        if (!HasLease || !State.TryBeginRead(out var token))
            return false;
        read(State, arg);
        return State.IsUnchanged(token);
    }

    IReadOnlyList<Entry> ILogView.Read(LogIndex from, int bytesMax)
    {
        lock (Entries)
            return Entries.Count == 0 || from < Entries[0].Index ? [] : [.. Entries.SkipWhile(entry => entry.Index < from).Take(3)];
    }

    /// <summary>Holds all further reads without replying.</summary>
    public void HoldReads()
    {
        lock (_heldReads)
            _holdsReads = true;
    }

    /// <summary>Replies to the held reads and stops holding new ones.</summary>
    public void ReleaseReads()
    {
        lock (_heldReads)
        {
            _holdsReads = false;
            _heldReads.ForEach(read => read.Sink.OnReadable(State));
        }
    }

    private bool TryHold(ClientRead read)
    {
        lock (_heldReads)
        {
            if (_holdsReads)
                _heldReads.Add(read);
            return _holdsReads;
        }
    }

    /// <summary>Delivers a broadcast as if it came from the gateway of another server.</summary>
    public void BroadcastToGateway(byte[] bytes) => Gateway!.Tell(new Broadcast(bytes, static () => { }), ActorRefs.NoSender);

    /// <summary>Runs an action between the next single-key read and its reply.</summary>
    public void AfterRead(Action action) => Volatile.Write(ref _afterRead, action);

    /// <summary>Applies the entry that raises the feature level, and waits for it.</summary>
    public void RaiseLevel(int level) => _actor!.Ask<int>(level, RawClient.Timeout).Wait();

    public Props Props() => Akka.Actor.Props.Create(() => new FakeReplicaActor(this));

    private sealed class FakeReplicaActor : ReceiveActor, IResultSink
    {
        private readonly FakeReplica _replica;
        private ReadOnlyMemory<byte> _results;
        private RequestOutcome _outcome;
        private IClientReplySink? _origin;
        private long _session;
        private long _sequence;

        public FakeReplicaActor(FakeReplica replica)
        {
            (_replica, replica._actor) = (replica, Self);
            _replica.State.Feed = replica.Changes;
            Receive<ClientRequest>(OnRequest);
            Receive<ClientRead>(OnRead);
            Receive<int>(level =>
            {
                RaiseLevel(level, new OperationWriter());
                Sender.Tell(level);
            });
            Receive<KillScripts>(kill => kill.Done(replica.ScriptsToKill.Killed, replica.ScriptsToKill.Left));
            Receive<ChangeMembers>(
                request => request.Done(request.Change.FindProblem(replica.Roster!, ReplicaSet.Empty.With(replica.Status.Id))));
            Receive<SubscribeToBroadcasts>(_ => replica.Gateway = Sender);
            Receive<Broadcast>(broadcast =>
            {
                replica.Broadcasts.Enqueue(broadcast.Bytes);
                broadcast.OnSent();
            });

            var open = new OperationWriter();
            open.OpenSession(new ReplicaId(0), incarnation: 1);
            RaiseLevel(replica.Level, open);
            _session = 1;
        }

        public IClientReplySink? OriginOf(long sessionId, long sequence) => _origin;

        public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work) =>
            (_outcome, _results) = (outcome, results);

        private void RaiseLevel(int level, OperationWriter commands)
        {
            commands.Begin(OperationTable.Named("raiselevel"), 1);
            commands.Add(level);
            Apply(0, 0, commands.Count, commands.Take());
        }

        private void PassGate()
        {
            if (!_replica.Gate.IsSet)
                _replica.AtGate.Set();
            _replica.Gate.Wait(Wait.Timeout);
        }

        private void OnRequest(ClientRequest request)
        {
            PassGate();
            if (request.Commands.Length > Limits.EntryBytesTarget && _replica.LargeSubmissions is { } held)
            {
                held.Add(request);
                return;
            }

            lock (_replica.Submissions)
                _replica.Submissions.Add(request.Count);
            if (_replica.RejectWith is { } status)
            {
                request.Sink.OnReply(new ClientReply(status, default));
                return;
            }

            _origin = request.Sink;
            Apply(_session, ++_sequence, request.Count, request.Commands);
            if (_results.Span is [LargeCommand.Mark])
                ApplyAsLarge(request);
            var results = _results.Span is [.., LargeCommand.Mark] ? _results[..^1] : _results;
            var isPaused = _outcome == RequestOutcome.SlotPaused;
            if (_replica.BuildsIndexes)
                BuildIndexes();
            request.Sink.OnReply(new ClientReply(isPaused ? ReplyStatus.SlotPaused : ReplyStatus.Committed, results));
        }

        private void BuildIndexes()
        {
            var (indexes, commands) = (_replica.State.Indexes, new OperationWriter());
            while (indexes.Step(mayBuild: true, isOffThread: true))
            {
            }

            foreach (var index in indexes.Unannounced)
                IndexState.Write(commands, index);
            if (indexes.Debt is { Owed: > 0 } debt)
                IndexSettled.Write(commands, debt);
            if (commands.Count > 0)
                Apply(0, 0, commands.Count, commands.Take());
        }

        /// <summary>Resubmits a request as the origin does, with four times the ordinary budget and 64 MiB of memory.</summary>
        private void ApplyAsLarge(ClientRequest request)
        {
            var writer = new OperationWriter();
            LargeCommand.Write(writer, new LargeCommandLimits(4L * Limits.TransactionWorkBytesMax, 64 * 1024 * 1024));
            Apply(_session, ++_sequence, request.Count + 1, (byte[])[.. writer.Written, .. request.Commands.Span]);
        }

        private void OnRead(ClientRead read)
        {
            PassGate();
            _replica.ReadsReceived++;
            if (_replica.TryHold(read))
                return;
            if (_replica.RejectWith is { } status)
                read.Sink.OnRefused(status);
            else
                read.Sink.OnReadable(_replica.State);
        }

        private void Apply(long session, long sequence, int count, ReadOnlyMemory<byte> commands)
        {
            var payload = new ArrayBufferWriter<byte>(RequestCodec.HeaderBytes + commands.Length);
            RequestCodec.Write(payload, session, sequence, sequence, count, commands.Span);
            var index = new LogIndex(_replica.State.AppliedIndex.Value + 1);
            var entry = new Entry(
                new LogPosition(new Epoch(1, 0, 1), index),
                Math.Max(_replica.State.Timestamp, _replica.UnixMilliseconds),
                EntryKind.Requests,
                payload.WrittenMemory);
            lock (_replica.Entries)
                _replica.Entries.Add(entry);
            _replica.State.MarkPending(entry);
            using (_replica.Allocations.Measure())
                _replica.State.Apply(entry, this);
        }
    }
}
