using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace AkkaKv.Simulation.Model;

/// <summary>
/// One state of the whole cluster as a flat byte array: a global block, a block per replica, and for each leader instance its own block and
/// one per replica.
/// <para>
/// Messages are not stored. Every message ever sent may arrive at any time, any number of times or never, so the deliverable messages
/// follow from what was sent: a leader's entries and commit index (its block outlives it), its heartbeats and grants, and the promises and
/// acknowledgements sent to it. Where earlier knowledge never restricts a leader (acknowledged entries and heartbeats), the leader learns
/// immediately, which covers every behaviour with a delay. A lease candidate is therefore as old as its anchor, and a leader may have one
/// candidate per heartbeat.
/// </para>
/// <para>
/// What a replica may apply follows from its log and its leader's commit index. Its applied index affects no step and is not stored. Times
/// are ages or remaining durations in ticks. They saturate once they no longer matter, so time needs no bound.
/// </para>
/// </summary>
internal readonly ref struct ModelState(Span<byte> bytes, int replicas)
{
    private readonly Span<byte> _bytes = bytes;

    public static int Size(Bounds bounds) =>
        Unsafe.SizeOf<RunBlock>() + (bounds.Replicas * Unsafe.SizeOf<ReplicaBlock>()) + (bounds.Epochs * LeaderSize(bounds.Replicas));

    public Span<byte> Bytes => _bytes;

    public ref RunBlock Run => ref MemoryMarshal.AsRef<RunBlock>(_bytes);

    public ref ReplicaBlock Replica(int replica) =>
        ref MemoryMarshal.AsRef<ReplicaBlock>(_bytes[(Unsafe.SizeOf<RunBlock>() + (replica * Unsafe.SizeOf<ReplicaBlock>()))..]);

    /// <summary>Returns the leader instance of an epoch. Epochs start at 1.</summary>
    public ref LeaderBlock Leader(int epoch) => ref MemoryMarshal.AsRef<LeaderBlock>(_bytes[LeaderOffset(epoch)..]);

    /// <summary>Returns the state shared by the leader of an epoch and one replica.</summary>
    public ref PeerBlock Peer(int epoch, int replica) =>
        ref MemoryMarshal.AsRef<PeerBlock>(_bytes[PeerOffset(epoch, replica)..]);

    private int PeerOffset(int epoch, int replica) =>
        LeaderOffset(epoch) + Unsafe.SizeOf<LeaderBlock>() + (replica * Unsafe.SizeOf<PeerBlock>());

    private int LeaderOffset(int epoch) =>
        Unsafe.SizeOf<RunBlock>() + (replicas * Unsafe.SizeOf<ReplicaBlock>()) + ((epoch - 1) * LeaderSize(replicas));

    private static int LeaderSize(int replicas) => Unsafe.SizeOf<LeaderBlock>() + (replicas * Unsafe.SizeOf<PeerBlock>());
}

/// <summary>Global state: the visible entries, how much of each bound is used, and the one read in flight.</summary>
[StructLayout(LayoutKind.Sequential, Size = 16)]
internal struct RunBlock
{
    /// <summary>Every entry that any leader ever committed.</summary>
    public uint Chosen;

    /// <summary>The newest epoch that committed an entry.</summary>
    public byte ChosenBy;

    public byte Writes;
    public byte Restarts;
    public byte Losses;
    public byte Revokes;
    public byte Reads;

    /// <summary>The epoch of the leader that received the read; 0 for none.</summary>
    public byte ReadEpoch;

    /// <summary>The newest heartbeat that the leader sent before it received the read.</summary>
    public byte ReadSequence;
}

/// <summary>The state of a replica. Only the durable log, the promise and <see cref="IsUninitialized"/> survive a restart.</summary>
[StructLayout(LayoutKind.Sequential, Size = 24)]
internal struct ReplicaBlock
{
    public uint Log;
    public uint DurableLog;

    /// <summary>
    /// Four bits per heartbeat of the promised epoch: 0 if not received, otherwise its age + 1 or <see cref="OldAnchor"/>.
    /// </summary>
    public uint Anchors;

    public byte Promised;
    public byte Verified;
    public bool IsUninitialized;

    /// <summary>The epoch of the valid lease; 0 for none.</summary>
    public byte LeaseEpoch;

    public byte LeaseAge;

    /// <summary>Ticks since a heartbeat was acknowledged, or since the start; at most W.</summary>
    public byte HeartbeatAge;

    public const int OldAnchor = 15;

    public readonly int Anchor(int sequence) => (int)(Anchors >> (sequence * 4)) & 15;

    public void SetAnchor(int sequence, int value) => Anchors = (Anchors & ~(15u << (sequence * 4))) | ((uint)value << (sequence * 4));
}

/// <summary>The lifecycle phase of a leader instance.</summary>
internal enum ModelLeaderPhase : byte
{
    NotStarted,
    Preparing,
    Leading,
    Dead,
}

/// <summary>
/// The state of a leader instance. Its log and commit index remain after it dies, because its messages may still be in flight.
/// </summary>
[StructLayout(LayoutKind.Sequential, Size = 16)]
internal struct LeaderBlock
{
    public uint Log;
    public ModelLeaderPhase Phase;
    public byte Commit;

    /// <summary>The newest heartbeat sent.</summary>
    public byte Sequence;

    /// <summary>The ticks until the leader may commit.</summary>
    public byte NotBefore;

    /// <summary>One plus the uninitialized ordinal that this epoch readmits; 0 for none.</summary>
    public byte Admits;
}

/// <summary>What a leader knows about a replica, and the messages that the two have exchanged.</summary>
[StructLayout(LayoutKind.Sequential, Size = 24)]
internal struct PeerBlock
{
    /// <summary>The replica's log at the time of its promise. Cleared once the leader has adopted a log.</summary>
    public uint PromiseLog;

    /// <summary>
    /// The ticks since the replica last acknowledged a heartbeat. The value ages in flight, because the leader subtracts the reported age
    /// from the time of receipt.
    /// </summary>
    public byte PromiseAge;

    /// <summary>The epoch that the replica had promised before this one.</summary>
    public byte PromisedBefore;

    public bool HasPromised;

    /// <summary>The entries acknowledged as durable.</summary>
    public byte Match;

    /// <summary>
    /// Option R: the last entry that the leader believes received. <see cref="ReceivedReported"/> is the last that this incarnation
    /// reported.
    /// </summary>
    public byte Received;

    public byte ReceivedReported;

    /// <summary>Option R: whether <see cref="Received"/> refers to an earlier incarnation.</summary>
    public bool IsStale;

    /// <summary>The newest heartbeat acknowledged.</summary>
    public byte AckSequence;

    /// <summary>One bit per candidate: a heartbeat that is acknowledged and has no grant yet.</summary>
    public byte Candidates;

    /// <summary>Four bits per candidate: the newest heartbeat that had been sent when its acknowledgement arrived.</summary>
    public uint SentBefore;

    /// <summary>One bit per heartbeat whose grant is in flight.</summary>
    public byte Grants;

    /// <summary>The ticks for which the leader assumes that the lease may still be valid.</summary>
    public byte Until;

    public RevokePhase Revoke;

    public readonly bool IsSuspended => Revoke is RevokePhase.Sent or RevokePhase.Answered or RevokePhase.Settled;

    public readonly bool IsCandidate(int sequence) => (Candidates >> sequence & 1) != 0;

    public readonly bool IsGranted(int sequence) => (Grants >> sequence & 1) != 0;

    public readonly int SentBeforeOf(int sequence) => (int)(SentBefore >> (sequence * 4)) & 15;

    public void AddCandidate(int sequence, int sent)
    {
        Candidates |= (byte)(1 << sequence);
        SentBefore = (SentBefore & ~(15u << (sequence * 4))) | ((uint)sent << (sequence * 4));
    }

    public void DropCandidate(int sequence)
    {
        Candidates &= (byte)~(1 << sequence);
        SentBefore &= ~(15u << (sequence * 4));
    }

    public void DropGrant(int sequence) => Grants &= (byte)~(1 << sequence);

    public void DropCandidates()
    {
        Candidates = 0;
        SentBefore = 0;
    }
}

/// <summary>The progress of a lease revocation (R10), which happens at most once per leader and replica.</summary>
internal enum RevokePhase : byte
{
    None,
    Sent,
    Answered,
    Settled,
    Readmitted,
}
