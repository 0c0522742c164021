using System.Collections.Immutable;
using System.Diagnostics;
using System.Runtime.Serialization;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Actors;

/// <summary>
/// Encodes and decodes the messages between servers. Little-endian, with fields in the order of the records in
/// <see cref="Message"/>:
/// <code>
/// kind u8 | sender's part u8 | epoch (round u64, ordinal u8, nonce u64) | fields of the message
/// index i64; position = epoch, index; duration i64 in ticks of 100 ns; ids 16 bytes big-endian; block = length i32, bytes;
/// list = count i32, items; entries as EntryCodec writes them
/// </code>
/// The stream identifies the sending server. For rolling upgrades, a server ignores unknown kinds and any bytes after the fields that it
/// knows. New kinds can therefore be added, and new fields appended.
/// </summary>
internal static class PeerMessageCodec
{
    private const int HeaderBytes = 2 + EpochBytes;
    private const int EpochBytes = 17;

    // Enough for any message, excluding its entries and blocks.
    private const int FixedBytes = HeaderBytes + 128;

    internal static MessageKind KindOf(Message message) => message switch
    {
        Message.Inspect => MessageKind.Inspect,
        Message.Nominate => MessageKind.Nominate,
        Message.Promote => MessageKind.Promote,
        Message.Prepare => MessageKind.Prepare,
        Message.Replicate => MessageKind.Replicate,
        Message.Advance => MessageKind.Advance,
        Message.Heartbeat => MessageKind.Heartbeat,
        Message.Replaced => MessageKind.Replaced,
        Message.Revoke => MessageKind.Revoke,
        Message.StandDown => MessageKind.StandDown,
        Message.Fetch => MessageKind.Fetch,
        Message.SendSnapshot => MessageKind.SendSnapshot,
        Message.ReadIndexed => MessageKind.ReadIndexed,
        Message.Inspected => MessageKind.Inspected,
        Message.Nominated => MessageKind.Nominated,
        Message.Promoted => MessageKind.Promoted,
        Message.Promised => MessageKind.Promised,
        Message.Refused => MessageKind.Refused,
        Message.Uninitialized => MessageKind.Uninitialized,
        Message.Misconfigured => MessageKind.Misconfigured,
        Message.Acknowledged => MessageKind.Acknowledged,
        Message.Diverged => MessageKind.Diverged,
        Message.HeartbeatAcknowledged => MessageKind.HeartbeatAcknowledged,
        Message.Revoked => MessageKind.Revoked,
        Message.Leave => MessageKind.Leave,
        Message.Fetched => MessageKind.Fetched,
        Message.FetchMissed => MessageKind.FetchMissed,
        Message.Forward => MessageKind.Forward,
        Message.ReadIndex => MessageKind.ReadIndex,
        Message.RequestCommit => MessageKind.RequestCommit,
        Message.SnapshotChunk => MessageKind.SnapshotChunk,
        Message.SnapshotAcknowledged => MessageKind.SnapshotAcknowledged,
        StoreMessage.LimitMemory => MessageKind.LimitMemory,
        StoreMessage.MemoryMeasured => MessageKind.MemoryMeasured,
        Message.DeclineLease => MessageKind.DeclineLease,
        Message.RequestSnapshot => MessageKind.RequestSnapshot,
        Message.PromiseDelayed => MessageKind.PromiseDelayed,
        Message.RequestHandOver => MessageKind.RequestHandOver,
        Message.HandOver => MessageKind.HandOver,
        Message.ChangeRoster => MessageKind.ChangeRoster,
        Message.AnnounceRoster => MessageKind.AnnounceRoster,
        Message.ClaimMember => MessageKind.ClaimMember,
        StoreMessage.KeysRead => MessageKind.KeysRead,
        StoreMessage.RequestValue => MessageKind.RequestValue,
        StoreMessage.ValueFound => MessageKind.ValueFound,
        _ => throw new UnreachableException($"{message.GetType()} has no wire code."),
    };

    public static WireBytes Encode(PeerMessage peer)
    {
        var message = peer.Message;
        var writer = new WireWriter(FixedBytes + VariableBytes(message));
        writer.Byte((byte)KindOf(message)).Byte((byte)peer.Sender).Epoch(message.Epoch);
        switch (message)
        {
            case Message.Inspect or Message.Nominate or Message.Promote or Message.Prepare or Message.Inspected
                or Message.Nominated or Message.Promoted or Message.Promised or Message.Refused or Message.Uninitialized
                or Message.Misconfigured or Message.Replaced or Message.PromiseDelayed or Message.RequestHandOver or Message.HandOver:
                WriteTakeover(writer, message);
                break;
            case Message.SendSnapshot or Message.SnapshotChunk or Message.SnapshotAcknowledged or Message.RequestSnapshot
                or StoreMessage.RequestValue or StoreMessage.ValueFound:
                WriteSnapshot(writer, message);
                break;
            case Message.ChangeRoster or Message.AnnounceRoster or Message.ClaimMember:
                MembershipCodec.Write(writer, message);
                break;
            default:
                WriteReplication(writer, message);
                break;
        }

        return writer.Take();
    }

    /// <summary>Decodes a message. Its requests and entries refer to the input; see <see cref="Message.Retain"/>.</summary>
    /// <param name="bytes">The complete message.</param>
    /// <param name="from">The sending server.</param>
    /// <returns>Null for a kind that this version does not know.</returns>
    /// <exception cref="SerializationException">The message is malformed.</exception>
    public static PeerMessage? Decode(ReadOnlyMemory<byte> bytes, ReplicaId from)
    {
        var reader = new WireReader(bytes);
        var kind = (MessageKind)reader.Byte();
        var part = (Part)reader.Byte();
        if (part is not (Part.Replica or Part.Leader))
            throw new SerializationException($"Unknown sender part {(byte)part}.");

        var epoch = reader.Epoch();
        var message = ReadTakeover(ref reader, epoch, kind)
            ?? ReadReplication(ref reader, epoch, kind)
            ?? ReadSnapshot(ref reader, epoch, kind)
            ?? MembershipCodec.Read(ref reader, epoch, kind);
        if (message is null)
            return null;
        return new PeerMessage(from, part, message);
    }

    private static int VariableBytes(Message message) => message switch
    {
        Message.Replicate replicate => EntriesBytes(replicate.Entries),
        Message.Fetched fetched => EntriesBytes(fetched.Entries),
        Message.Forward forward => LengthOf(forward.Requests),
        StoreMessage.KeysRead read => LengthOf(read.Hints),
        Message.SnapshotChunk chunk => chunk.Bytes.Length,
        StoreMessage.RequestValue request => request.Key.Length,
        StoreMessage.ValueFound found => found.Value.Length,
        Message.Heartbeat heartbeat => heartbeat.Peers.Length * HeartbeatCodec.PeerBytes,
        Message.Promised => 128,
        _ => 0,
    };

    private static int EntriesBytes(ImmutableArray<Entry> entries)
    {
        var bytes = 0;
        foreach (var entry in entries)
            bytes += EntryCodec.HeaderBytes + LengthOf(entry.Payload);
        return bytes;
    }

    /// <summary>Returns the buffer capacity for a block: 0 if it is long enough to be borrowed.</summary>
    private static int LengthOf(ReadOnlyMemory<byte> block) => block.Length < WireWriter.BorrowedBytesMin ? block.Length : 0;

    private static WireWriter WriteEntries(WireWriter writer, ImmutableArray<Entry> entries)
    {
        writer.Int32(entries.Length);
        foreach (var entry in entries)
            writer.Entry(entry);
        return writer;
    }

    private static WireWriter WriteTakeover(WireWriter writer, Message message) => message switch
    {
        Message.Inspect m => writer.Guid(m.Cluster.Value).UInt64(m.Configuration).Int64(m.RosterVersion),
        Message.Nominate m => writer.Guid(m.Storage.Value).Guid(m.Cluster.Value),
        Message.Promote m => writer.Guid(m.Storage.Value).Guid(m.Cluster.Value).Bool(m.Proven),
        Message.Prepare m => writer.Guid(m.Cluster.Value).UInt64(m.Configuration),
        Message.Inspected m => writer.Byte((byte)m.Mode).Guid(m.Storage.Value).Guid(m.Cluster.Value).Bool(m.HasActiveLeader)
            .Epoch(m.Election.Promised).Bool(m.DeclinesBootstrap),
        Message.Nominated m => writer.Guid(m.Storage.Value).Guid(m.Cluster.Value),
        Message.Promoted m => writer.Guid(m.Storage.Value).Guid(m.Cluster.Value),
        Message.Promised m => writer.Guid(m.Storage.Value).Position(m.Last).Int64(m.LastTimestamp).Int64(m.SinceAck.Ticks)
            .Block(m.Registry.Encode()).Int64(m.Clocks.Cluster).Int64(m.Clocks.Wall)
            .Int32(m.Levels.Known).Int32(m.Levels.Agreed),
        Message.Refused m => writer.Epoch(m.Later),
        Message.Uninitialized m => writer.Guid(m.Storage.Value).Guid(m.Nomination.Value),
        Message.Misconfigured m => writer.Guid(m.Cluster.Value).UInt64(m.Configuration),
        Message.Replaced m => writer.Guid(m.Storage.Value).Guid(m.Known.Value),
        Message.PromiseDelayed m => writer.Int64(m.DiskWait.Ticks),
        Message.RequestHandOver m => writer.Int32((int)m.Answering.Bits),
        Message.HandOver => writer,
        _ => throw new UnreachableException(),
    };

    private static Message? ReadTakeover(ref WireReader reader, Epoch epoch, MessageKind kind) => kind switch
    {
        MessageKind.Inspect => new Message.Inspect(epoch, new ClusterId(reader.Guid()), reader.UInt64())
        {
            RosterVersion = reader.IsAtEnd ? 0 : reader.Int64(),
        },
        MessageKind.Nominate => new Message.Nominate(epoch, new StoreId(reader.Guid()), new ClusterId(reader.Guid())),
        MessageKind.Promote => new Message.Promote(epoch, new StoreId(reader.Guid()), new ClusterId(reader.Guid()), reader.Bool()),
        MessageKind.Prepare => new Message.Prepare(epoch, new ClusterId(reader.Guid()), reader.UInt64()),
        MessageKind.Inspected => new Message.Inspected(
            epoch, ReadMode(ref reader), new StoreId(reader.Guid()), new ClusterId(reader.Guid()), reader.Bool())
        {
            // Older builds send no promise. The rest of the status matters only to the replica's own server.
            Election = default(ElectionStatus) with { Promised = reader.IsAtEnd ? Epoch.None : reader.Epoch() },
            DeclinesBootstrap = !reader.IsAtEnd && reader.Bool(),
        },
        MessageKind.Nominated => new Message.Nominated(epoch, new StoreId(reader.Guid()), new ClusterId(reader.Guid())),
        MessageKind.Promoted => new Message.Promoted(epoch, new StoreId(reader.Guid()), new ClusterId(reader.Guid())),
        MessageKind.Promised => new Message.Promised(
            epoch, new StoreId(reader.Guid()), reader.Position(), reader.Int64(), reader.Duration(),
            ReadRegistry(ref reader), new ClockReading(reader.Int64(), reader.Int64()), new FeatureLevels(reader.Int32(), reader.Int32())),
        MessageKind.Refused => new Message.Refused(epoch, reader.Epoch()),
        MessageKind.Uninitialized => new Message.Uninitialized(epoch, new StoreId(reader.Guid()), new ClusterId(reader.Guid())),
        MessageKind.Replaced => new Message.Replaced(epoch, new StoreId(reader.Guid()), new StoreId(reader.Guid())),
        MessageKind.PromiseDelayed => new Message.PromiseDelayed(epoch, reader.Duration()),
        MessageKind.RequestHandOver => new Message.RequestHandOver(epoch, new ReplicaSet((uint)reader.Int32())),
        MessageKind.HandOver => new Message.HandOver(epoch),
        MessageKind.Misconfigured => new Message.Misconfigured(epoch, new ClusterId(reader.Guid()), reader.UInt64()),
        _ => null,
    };

    private static WireWriter WriteReplication(WireWriter writer, Message message) => message switch
    {
        Message.Replicate m => WriteEntries(writer.Position(m.Previous).Index(m.Commit), m.Entries),
        Message.Advance m => writer.Index(m.Commit),
        Message.Heartbeat m => HeartbeatCodec.Write(writer, m),
        StoreMessage.LimitMemory m => MemoryCodec.Write(writer, m.Memory, m.Limits).Bool(m.CoversAll),
        StoreMessage.MemoryMeasured m => MemoryCodec.Write(writer, m.Memory, m.Limits),
        StoreMessage.KeysRead m => writer.Block(m.Hints),
        Message.Revoke m => writer.Int64(m.Revocation),
        Message.StandDown => writer,
        Message.Fetch m => writer.Byte(m.For.Ordinal).Index(m.After).Index(m.UpTo).Int32(m.BytesMax),
        Message.ReadIndexed m => writer.Int64(m.Id).Index(m.Index),
        Message.Acknowledged m => writer.Index(m.Match).Index(m.Received).Int64(m.Incarnation),
        Message.Diverged m => writer.Index(m.Previous).Index(m.Hint),
        Message.HeartbeatAcknowledged m => HeartbeatCodec.Write(writer, m),
        Message.Revoked m => writer.Int64(m.Revocation),
        Message.Leave m => writer.Int64(m.Incarnation),
        Message.Fetched m => WriteEntries(writer.Byte(m.For.Ordinal).Position(m.Previous), m.Entries),
        Message.FetchMissed m => writer.Byte(m.For.Ordinal).Index(m.After),
        Message.Forward m => writer.Block(m.Requests).Bool(m.SkipDeduplication),
        Message.ReadIndex m => writer.Int64(m.Id),
        Message.RequestCommit or Message.DeclineLease => writer,
        _ => throw new UnreachableException($"{message.GetType()} has no encoding."),
    };

    private static Message? ReadReplication(ref WireReader reader, Epoch epoch, MessageKind kind) => kind switch
    {
        MessageKind.Replicate => ReadReplicate(ref reader, epoch),
        MessageKind.Advance => new Message.Advance(epoch, reader.Index()),
        MessageKind.Heartbeat => HeartbeatCodec.ReadHeartbeat(ref reader, epoch),
        MessageKind.LimitMemory => MemoryCodec.ReadLimit(ref reader, epoch),
        MessageKind.MemoryMeasured => MemoryCodec.ReadMeasured(ref reader, epoch),
        MessageKind.KeysRead => new StoreMessage.KeysRead(epoch, reader.Block().ToArray()),
        MessageKind.Revoke => new Message.Revoke(epoch, reader.Int64()),
        MessageKind.StandDown => new Message.StandDown(epoch),
        MessageKind.Fetch => new Message.Fetch(epoch, reader.Replica(), reader.Index(), reader.Index(), reader.Int32()),
        MessageKind.ReadIndexed => new Message.ReadIndexed(epoch, reader.Int64(), reader.Index()),
        MessageKind.Acknowledged => new Message.Acknowledged(epoch, reader.Index(), reader.Index(), reader.Int64()),
        MessageKind.Diverged => new Message.Diverged(epoch, reader.Index(), reader.Index()),
        MessageKind.HeartbeatAcknowledged => HeartbeatCodec.ReadAcknowledged(ref reader, epoch),
        MessageKind.Revoked => new Message.Revoked(epoch, reader.Int64()),
        MessageKind.Leave => new Message.Leave(epoch, reader.Int64()),
        MessageKind.Fetched => new Message.Fetched(epoch, reader.Replica(), reader.Position(), reader.Entries()),
        MessageKind.FetchMissed => new Message.FetchMissed(epoch, reader.Replica(), reader.Index()),
        MessageKind.Forward => new Message.Forward(epoch, reader.Block(), reader.Bool()),
        MessageKind.ReadIndex => new Message.ReadIndex(epoch, reader.Int64()),
        MessageKind.RequestCommit => new Message.RequestCommit(epoch),
        MessageKind.DeclineLease => new Message.DeclineLease(epoch),
        _ => null,
    };

    private static WireWriter WriteSnapshot(WireWriter writer, Message message) => message switch
    {
        Message.SendSnapshot m => writer.Byte(m.To.Ordinal).Int64(m.Transfer).Guid(m.Seed.Value),
        Message.SnapshotChunk m => writer.Int64(m.Transfer).Position(m.Position).Int64(m.Length).Int64(m.Offset)
            .Guid(m.Seed.Value).Guid(m.Cluster.Value).Block(m.Bytes),
        Message.SnapshotAcknowledged m => writer.Int64(m.Transfer).Int64(m.Offset).Bool(m.Done),
        Message.RequestSnapshot m => writer.Index(m.AtLeast),
        StoreMessage.RequestValue m =>
            writer.Int64(m.Id).Index(m.ReplacedAt).Index(m.Applied).Byte(m.Database).Block(m.Key).Index(m.Version),
        StoreMessage.ValueFound m => writer.Int64(m.Id).Block(m.Value),
        _ => throw new UnreachableException(),
    };

    private static Message? ReadSnapshot(ref WireReader reader, Epoch epoch, MessageKind kind)
    {
        switch (kind)
        {
            case MessageKind.SendSnapshot:
                return new Message.SendSnapshot(epoch, reader.Replica(), reader.Int64(), new StoreId(reader.Guid()));
            case MessageKind.RequestSnapshot:
                return new Message.RequestSnapshot(epoch, reader.Index());
            case MessageKind.RequestValue:
                return new StoreMessage.RequestValue(
                    epoch, reader.Int64(), reader.Index(), reader.Index(), reader.Byte(), reader.Block().ToArray(), reader.Index());
            case MessageKind.ValueFound:
                return new StoreMessage.ValueFound(epoch, reader.Int64(), reader.Block().ToArray());
            case MessageKind.SnapshotAcknowledged:
                return new Message.SnapshotAcknowledged(epoch, reader.Int64(), reader.Int64(), reader.Bool());
            case MessageKind.SnapshotChunk:
                var (transfer, position, length, offset) = (reader.Int64(), reader.Position(), reader.Int64(), reader.Int64());
                var (seed, cluster) = (new StoreId(reader.Guid()), new ClusterId(reader.Guid()));
                return new Message.SnapshotChunk(epoch, transfer, position, length, offset, reader.Block().ToArray(), seed, cluster);
            default:
                return null;
        }
    }

    private static Message.Replicate ReadReplicate(ref WireReader reader, Epoch epoch)
    {
        var (previous, commit) = (reader.Position(), reader.Index());
        return new Message.Replicate(epoch, previous, reader.Entries(), commit);
    }

    private static StoreMode ReadMode(ref WireReader reader) => (StoreMode)reader.Byte() switch
    {
        StoreMode.Blank => StoreMode.Blank,
        StoreMode.Voter => StoreMode.Voter,
        var other => throw new SerializationException($"Unknown store mode {(byte)other}."),
    };

    private static StoreRegistry ReadRegistry(ref WireReader reader) =>
        StoreRegistry.TryDecode(reader.Block().Span, out var registry)
            ? registry
            : throw new SerializationException("The store registry is malformed.");
}
