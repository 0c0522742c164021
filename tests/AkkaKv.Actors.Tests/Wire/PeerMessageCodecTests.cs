using System.Runtime.Serialization;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Actors.Tests.Wire;

/// <summary>Every message survives encoding, and malformed bytes cause nothing but a SerializationException.</summary>
public sealed class PeerMessageCodecTests
{
    private const int EpochBytes = 17;
    private const int ServerLimitsBytes = 6 * sizeof(long);

    private static readonly ReplicaId Sender = new(2);

    public static TheoryData<string> Kinds => [.. SampleMessages.Kinds.Select(kind => kind.Name)];

    [Fact]
    public void Each_message_kind_has_a_unique_code()
    {
        var numbers = SampleMessages.Kinds.Select(kind => Encoded(kind.Name)[0]).ToList();

        Assert.Equal(SampleMessages.Kinds.Count, numbers.Distinct().Count());
        Assert.DoesNotContain((byte)0, numbers);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Message_round_trips(string kind)
    {
        var sent = Peer(kind);

        var received = PeerMessageCodec.Decode(PeerMessageCodec.Encode(sent).ToArray(), Sender);

        Assert.NotNull(received);
        Assert.Equal(sent.From, received.From);
        Assert.Equal(sent.Sender, received.Sender);
        Assert.Equal(DeepText.Of(sent.Message), DeepText.Of(received.Message));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Truncated_message_is_rejected_at_every_length(string kind)
    {
        var bytes = Encoded(kind);

        // Without their last fields, some messages are what older builds send.
        var optional = HeartbeatCodecTests.OptionalBytes(Peer(kind).Message);
        optional += kind switch
        {
            nameof(Message.Inspected) => EpochBytes + 1,
            nameof(Message.Inspect) => sizeof(long),
            nameof(StoreMessage.MemoryMeasured) => ServerLimitsBytes,
            nameof(StoreMessage.LimitMemory) => ServerLimitsBytes + 1,
            _ => 0,
        };
        for (var length = 0; length < bytes.Length - optional; length++)
            Assert.Throws<SerializationException>(() => PeerMessageCodec.Decode(bytes.AsMemory(0, length), Sender));
    }

    [Fact]
    public void Memory_messages_of_an_older_build_have_no_limit_on_the_heap()
    {
        var (measured, limit) = (Encoded(nameof(StoreMessage.MemoryMeasured)), Encoded(nameof(StoreMessage.LimitMemory)));

        var olderMeasured = (StoreMessage.MemoryMeasured)PeerMessageCodec.Decode(measured.AsMemory(..^ServerLimitsBytes), Sender)!.Message;
        var olderLimit = (StoreMessage.LimitMemory)PeerMessageCodec.Decode(limit.AsMemory(..^(ServerLimitsBytes + 1)), Sender)!.Message;

        Assert.Equal(ServerLimits.None with { Max = olderMeasured.Memory.Max }, olderMeasured.Limits);
        Assert.Equal(ServerLimits.None with { Max = olderLimit.Memory.Max }, olderLimit.Limits);
        Assert.False(olderLimit.CoversAll);
        for (var cut = 1; cut < ServerLimitsBytes; cut++)
            Assert.Throws<SerializationException>(() => PeerMessageCodec.Decode(measured.AsMemory(..^cut), Sender));
    }

    [Fact]
    public void Inspection_reply_carries_the_promise_unless_an_older_build_sent_it()
    {
        var older = (Message.Inspected)Peer(nameof(Message.Inspected)).Message;
        var newer = older with { Election = older.Election with { Promised = new Epoch(9, 1, 8) }, DeclinesBootstrap = true };
        var bytes = PeerMessageCodec.Encode(new PeerMessage(Sender, Part.Replica, newer)).ToArray();

        Assert.Equal(newer, PeerMessageCodec.Decode(bytes, Sender)!.Message);
        Assert.Equal(newer with { DeclinesBootstrap = false }, PeerMessageCodec.Decode(bytes.AsMemory(..^1), Sender)!.Message);
        Assert.Equal(older, PeerMessageCodec.Decode(bytes.AsMemory(..^(EpochBytes + 1)), Sender)!.Message);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Corrupted_byte_throws_nothing_but_a_serialization_exception(string kind)
    {
        var bytes = Encoded(kind);

        for (var at = 0; at < bytes.Length; at++)
        {
            foreach (var value in (byte[])[0, 1, 2, 7, 0x7F, 0x80, 0xFF, (byte)~bytes[at]])
            {
                var changed = bytes.ToArray();
                changed[at] = value;
                DecodeOrRefuse(changed);
            }
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Wrong_kind_code_throws_nothing_but_a_serialization_exception(string kind)
    {
        var bytes = Encoded(kind);

        foreach (var other in SampleMessages.Kinds)
        {
            bytes[0] = Encoded(other.Name)[0];
            DecodeOrRefuse(bytes);
        }
    }

    [Fact]
    public void Unknown_kind_is_ignored()
    {
        var bytes = Encoded(nameof(Message.StandDown));
        bytes[0] = 250;

        Assert.Null(PeerMessageCodec.Decode(bytes, Sender));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Unknown_trailing_fields_are_ignored(string kind)
    {
        var sent = Peer(kind);

        var received = PeerMessageCodec.Decode((byte[])[.. PeerMessageCodec.Encode(sent).ToArray(), 1, 2, 3], Sender);

        Assert.Equal(DeepText.Of(sent.Message), DeepText.Of(received!.Message));
    }

    private static PeerMessage Peer(string kind) =>
        new(Sender, Part.Leader, SampleMessages.Of(SampleMessages.Kinds.Single(type => type.Name == kind)));

    private static byte[] Encoded(string kind) => PeerMessageCodec.Encode(Peer(kind)).ToArray();

    private static void DecodeOrRefuse(byte[] bytes)
    {
        try
        {
            PeerMessageCodec.Decode(bytes, Sender);
        }
        catch (SerializationException)
        {
            // Rejecting the bytes is a valid outcome.
        }
    }
}
