using System.Buffers.Binary;
using System.Text;

namespace AkkaKv.Core.Replication;

/// <summary>The settings of a follower and its leader: those that all servers must agree on, and local tuning.</summary>
internal abstract record ConsensusSettings
{
    /// <summary>The replica of this server.</summary>
    public required ReplicaId Self { get; init; }

    /// <summary>
    /// The roster that is known at the start: the last committed one that the host has stored or was given on joining, or else the
    /// configured list. A server with a logged roster never bootstraps a cluster (M9).
    /// </summary>
    public required Roster Roster { get; init; }

    /// <summary>The result of <see cref="HashConfiguration"/>. Servers with different hashes refuse each other (rule R17).</summary>
    public required ulong Configuration { get; init; }

    /// <summary>The same hash without the list of servers. It replaces <see cref="Configuration"/> once the log has a roster.</summary>
    public ulong? SharedSettings { get; init; }

    /// <summary>When this server takes part in the bootstrap of a new cluster (rule R15).</summary>
    public BootstrapMode Bootstrap { get; init; }

    /// <summary>How long a server without data listens for claims before it bootstraps (rule R15).</summary>
    public TimeSpan BootstrapDelay { get; init; }

    /// <summary>The <see cref="BootstrapGuard.JoinProblem"/> at the start.</summary>
    public string? JoinProblem { get; init; }

    /// <summary>How often a member that does not answer the leader is claimed (rule R15); null to send no such message.</summary>
    public TimeSpan? ClaimInterval { get; init; }

    /// <summary>This server's <c>host:port</c> for clients, which its claims name; empty if it is unknown.</summary>
    public string ClientAddress { get; init; } = "";

    /// <summary>The time from which the host has collected claims; null for the start of the replica.</summary>
    public Instant? ListeningSince { get; init; }

    /// <summary>D: the duration of a lease on its holder's clock. It must be at least six heartbeat intervals.</summary>
    public TimeSpan Lease { get; init; } = TimeSpan.FromMilliseconds(400);

    /// <summary>
    /// W: how long a leader waits on its own clock for a lease to expire. The factor covers a rate error of 10 % in each clock.
    /// </summary>
    public TimeSpan LeaseWait => Lease * 1.25;

    /// <summary>h: the time between heartbeats.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>T: a replica counts as led for this long after a heartbeat. It is below W, so it lengthens no failover (R29).</summary>
    public TimeSpan LeaderTimeout => Lease * 0.75;

    /// <summary>A replica counts as stalled once it has been silent, or its disk has completed nothing, for this long (rule R29).</summary>
    public TimeSpan StallTimeout => HeartbeatInterval * 2.5;

    /// <summary>How long the singleton's server must be healthy before a standby hands over to it (rule R30).</summary>
    public TimeSpan HandOverAfter { get; init; } = TimeSpan.FromSeconds(3);

    public ReadMode Reads { get; init; } = ReadMode.Lease;

    /// <summary>
    /// Option R: a lease holder needs an entry only in memory before it commits, so that one slow disk does not delay writes. A majority
    /// still needs it on disk.
    /// </summary>
    public bool CountReceived { get; init; }

    /// <summary>
    /// Identifies the code that applies the log. Repair is automatic only while all servers run the same build (rule R25).
    /// </summary>
    public ulong Build { get; init; }

    /// <summary>The operator allows this replica to be repaired although builds differ (rule R25).</summary>
    public bool RepairAcrossBuilds { get; init; }

    /// <summary>The histograms that record write latency.</summary>
    public WriteTimes Times { get; init; } = new();

    /// <summary>The approximate time that one command of this server's clients may take (rule R27).</summary>
    public TimeSpan CommandTimeMax { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The shares of this server's heap. The gateway has the same table.</summary>
    public HeapTable Heap { get; init; } = new();

    /// <summary>A step forward of the wall clock counts after this time, so that one minute is enough to undo it (rule R14).</summary>
    public TimeSpan ClockStepDelay { get; init; } = TimeSpan.FromSeconds(65);

    /// <summary>How long a client request may wait for the cluster before it fails.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The delay before an unanswered message is sent again.</summary>
    public TimeSpan RetryInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Both ends abandon a snapshot transfer that makes no progress for this long, and free its disk space (rule R19).</summary>
    public TimeSpan TransferTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>A takeover without a majority of promises is abandoned after twice this duration.</summary>
    public TimeSpan TakeoverTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A holder loses its lease if it delays a write for this long, plus the transfer time of the bytes that it lacks (rule R10).
    /// </summary>
    public TimeSpan SlowHolder { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>How long a suspended holder must keep up before it gets a lease again. It doubles with each suspension.</summary>
    public TimeSpan ReadmitAfter { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The upper bound for <see cref="ReadmitAfter"/>. The doubling starts over after this long without a suspension.</summary>
    public TimeSpan ReadmitAfterMax { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>A leader stops leading after this long without a reply from its own replica or from a majority (rule R13).</summary>
    public TimeSpan LeaderSilence { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The value of <see cref="EntriesInFlightMax"/> in every release. Only tests use another.</summary>
    public const int EntriesInFlightDefault = 3;

    /// <summary>The most uncommitted entries on a fast network. Further requests accumulate in the next entry.</summary>
    public int EntriesInFlightMax { get; init; } = EntriesInFlightDefault;

    /// <summary>The most uncommitted entries on any network.</summary>
    public int EntriesInFlightOnLongLinkMax => EntriesInFlightMax + EntryWindow.EntriesMax;

    /// <summary>
    /// The bytes of queued requests that justify a new entry while another is uncommitted. Smaller batches wait and grow, because every
    /// entry costs each server an fsync and many thread switches, whatever its size.
    /// </summary>
    public int OverlapBytes { get; init; } = 64 * 1024;

    /// <summary>
    /// The bytes of recent entries that the leader retains for lagging followers, if the heap has room. See <see cref="LogLimits"/>.
    /// </summary>
    public int LogTailBytes { get; init; } = Limits.LogTailBytes;

    /// <summary>The current limits on the entries in memory. They fall as the data fills the heap.</summary>
    internal LogLimits Log => new(Heap.LimitOf(HeapShare.Log), LogTailBytes);

    /// <summary>The most bytes of entries in one message, unless a single entry is larger.</summary>
    public int MessageBytes { get; init; } = Limits.MessageBytesTarget;

    /// <summary>The size of a chunk in a snapshot transfer.</summary>
    public int SnapshotChunkBytes { get; init; } = Limits.SnapshotChunkBytes;

    /// <summary>The number of ordinals to assign from. Only simulations lower it, so that ordinals are reused.</summary>
    internal int Ordinals { get; init; } = Limits.ReplicasMax;

    /// <summary>The highest feature level that this server's build supports (rule R22).</summary>
    internal abstract int SupportedLevel { get; }

    /// <inheritdoc cref="Message.Heartbeat.SetsFirstLevel"/>
    internal bool SetsFirstLevel => SupportedLevel > FeatureLevel.Initial;

    /// <summary>
    /// Returns the time that the slowest supported network and disk need for <paramref name="bytes"/>, rounded down to milliseconds.
    /// </summary>
    public static TimeSpan SlowestTransfer(long bytes) => TimeSpan.FromMilliseconds(bytes * 1000 / Limits.SlowestBytesPerSecond);

    /// <summary>Returns the retransmission timeout.</summary>
    /// <param name="bytes">The bytes in flight.</param>
    /// <param name="retries">
    /// The retransmissions so far. The timeout backs off, because retransmitting a slow transfer makes it slower.
    /// </param>
    public TimeSpan RetryAfter(long bytes, int retries) => RetryInterval + (SlowestTransfer(bytes) * (1 << Math.Min(retries, 3)));

    /// <summary>
    /// Returns true if the entries after an index exceed, in both number and size, what is in flight in normal operation.
    /// </summary>
    internal bool IsFarBehind(ReplicaLog log, LogIndex after) =>
        log.Last.Index - after > 2 * EntriesInFlightOnLongLinkMax && log.BytesAfter(after) > MessageBytes;

    /// <summary>Returns the hash with which a leader of a roster identifies its configuration (rule R17).</summary>
    public ulong ConfigurationOf(Roster roster) => roster.IsLogged ? SharedSettings ?? Configuration : Configuration;

    /// <summary>Returns the hash of the settings that all servers must agree on (rule R17).</summary>
    /// <param name="servers">The configured servers, sorted by ordinal, as <c>host:port</c>.</param>
    /// <param name="lease">D, from which W follows.</param>
    /// <param name="countReceived">Option R.</param>
    /// <param name="formatVersion">The version of the wire and log formats.</param>
    public static ulong HashConfiguration(IReadOnlyList<string> servers, TimeSpan lease, bool countReceived, int formatVersion)
    {
        var text = $"{formatVersion}|{lease.Ticks}|{string.Join('|', servers)}{(countReceived ? "|received" : "")}";
        var bytes = Encoding.UTF8.GetBytes(text);
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, bytes.Length);
        var high = Crc32C.Append(Crc32C.Compute(length), bytes);
        return ((ulong)high << 32) | Crc32C.Append(high, bytes);
    }
}
