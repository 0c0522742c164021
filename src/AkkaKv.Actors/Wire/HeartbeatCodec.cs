using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors;

/// <summary>
/// Encodes heartbeats and their acknowledgements. Each has five extensions, which older builds skip and do not send: the memory limit and
/// the checksums (rules R27, R25), the health of the replicas (rule R29), the primary (rule R33), the first feature level (rule R22), and
/// the lead of cluster time (rule R14).
/// </summary>
internal static class HeartbeatCodec
{
    /// <summary>The bytes that each replica adds to a heartbeat.</summary>
    public const int PeerBytes = PeerStatusBytes + 17;

    private const int PeerStatusBytes = 11;

    public static WireWriter Write(WireWriter writer, Message.Heartbeat m)
    {
        writer.UInt64(m.Sequence).Index(m.Commit).UInt64(m.Grant.Sequence).Int64(m.Grant.Incarnation)
            .Guid(m.Cluster.Value).UInt64(m.Configuration).Bool(m.DiskFull).Int64(m.Time).Int32(m.Peers.Length);
        foreach (var peer in m.Peers)
            writer.Byte(peer.Id.Ordinal).Index(peer.Match).Bool(peer.LeaseGranted).Bool(peer.Reachable);
        ChecksumCodec.Write(writer.Int64(m.CommandMemoryBytesMax), m.Checksums).Bool(m.IsStalled).Bool(m.IsStandby)
            .Byte(m.HasQuorum switch { null => 0, false => 1, true => 2 });
        foreach (var peer in m.Peers)
            writer.Byte((byte)peer.Condition).Int64(peer.AckTime.Ticks).Int64(peer.DiskWait.Ticks);
        return WritePrimary(writer, m.Primary).Bool(m.SetsFirstLevel).Int64(m.ClockLead);
    }

    public static WireWriter Write(WireWriter writer, Message.HeartbeatAcknowledged m)
    {
        writer.UInt64(m.Sequence).Index(m.Match).Index(m.Received).Int64(m.Incarnation).Bool(m.DiskFull).Int64(m.Clock)
            .Int32(m.Levels.Known).Int32(m.Levels.Agreed).Int64(m.CommandMemoryBytesMax);
        ChecksumCodec.Write(writer, m.Checksum).Int64(m.Health.DiskWait.Ticks).Int32((int)m.Health.Contacts.Bits);
        return WritePrimary(writer, m.Primary).Bool(m.IsDraining).Bool(m.AwaitsFirstLevel).Int64(m.ClockLead);
    }

    public static Message.Heartbeat ReadHeartbeat(ref WireReader reader, Epoch epoch)
    {
        var (sequence, index) = (reader.UInt64(), reader.Index());
        var grant = new LeaseGrant(reader.UInt64(), reader.Int64());
        var (cluster, configuration) = (new ClusterId(reader.Guid()), reader.UInt64());
        var (diskFull, time) = (reader.Bool(), reader.Int64());
        var peers = new PeerStatus[reader.Count(PeerStatusBytes)];
        for (var i = 0; i < peers.Length; i++)
            peers[i] = new PeerStatus(reader.Replica(), reader.Index(), reader.Bool(), reader.Bool());
        var (memory, checksums) = reader.IsAtEnd ? default : (reader.Int64(), ChecksumCodec.ReadRound(ref reader));
        var (isStalled, isStandby, quorum) = (false, false, 0);
        if (!reader.IsAtEnd)
        {
            (isStalled, isStandby, quorum) = (reader.Bool(), reader.Bool(), reader.Byte());
            foreach (ref var peer in peers.AsSpan())
                peer = peer with { Condition = ReadCondition(ref reader), AckTime = reader.Duration(), DiskWait = reader.Duration() };
        }

        return new Message.Heartbeat(epoch, sequence, index, grant, cluster, configuration, diskFull, time, ImmutableArray.Create(peers))
        {
            CommandMemoryBytesMax = memory,
            Checksums = checksums,
            HasQuorum = quorum == 0 ? null : quorum == 2,
            IsStalled = isStalled,
            IsStandby = isStandby,
            Primary = ReadPrimary(ref reader),
            SetsFirstLevel = !reader.IsAtEnd && reader.Bool(),
            ClockLead = reader.IsAtEnd ? 0 : reader.Int64(),
        };
    }

    public static Message.HeartbeatAcknowledged ReadAcknowledged(ref WireReader reader, Epoch epoch)
    {
        var acknowledged = new Message.HeartbeatAcknowledged(
            epoch, reader.UInt64(), reader.Index(), reader.Index(), reader.Int64(), reader.Bool(), reader.Int64(),
            new FeatureLevels(reader.Int32(), reader.Int32()));
        acknowledged = reader.IsAtEnd ? acknowledged : acknowledged with
        {
            CommandMemoryBytesMax = reader.Int64(),
            Checksum = ChecksumCodec.ReadReport(ref reader),
            Health = reader.IsAtEnd ? default : new ReplicaHealth(reader.Duration(), new ReplicaSet((uint)reader.Int32())),
        };
        acknowledged = reader.IsAtEnd ? acknowledged : acknowledged with { Primary = ReadPrimary(ref reader), IsDraining = reader.Bool() };
        acknowledged = reader.IsAtEnd ? acknowledged : acknowledged with { AwaitsFirstLevel = reader.Bool() };
        return reader.IsAtEnd ? acknowledged : acknowledged with { ClockLead = reader.Int64() };
    }

    private static WireWriter WritePrimary(WireWriter writer, PrimaryChoice? primary) =>
        primary is { } choice ? writer.Bool(true).Int64(choice.Generation).Byte(choice.Server.Ordinal) : writer.Bool(false);

    private static PrimaryChoice? ReadPrimary(ref WireReader reader) =>
        reader.IsAtEnd || !reader.Bool() ? null : new PrimaryChoice(reader.Int64(), reader.Replica());

    /// <summary>A condition that only a later release knows is still not healthy, and must not make the heartbeat unreadable.</summary>
    private static PeerCondition ReadCondition(ref WireReader reader) =>
        (PeerCondition)reader.Byte() is var condition && Enum.IsDefined(condition) ? condition : PeerCondition.Slow;
}
