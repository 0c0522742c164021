using System.Runtime.Serialization;
using AkkaKv.Actors.Tests.Wire;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Polling;

namespace AkkaKv.Actors.Tests.Streams;

/// <summary>Messages pass unchanged from an outbox to an inbox, and an inbox rejects invalid bytes.</summary>
public sealed class FramingTests
{
    private const int MiB = 1024 * 1024;
    private static readonly ReplicaId Sender = new(2);

    private readonly Outbox _outbox = new(new HeapTable());
    private readonly Inbox _inbox = new();

    [Theory]
    [InlineData(1)]
    [InlineData(1000)]
    [InlineData(int.MaxValue)]
    public void Every_message_kind_arrives_unchanged_for_any_read_size(int bytesAtOnce)
    {
        var sent = SampleMessages.Kinds.Select(kind => new PeerMessage(Sender, Part.Leader, SampleMessages.Of(kind)))
            .Append(NumberedMessages.Bulk(Sender, 1, 300_000)).Append(Requests(300_000)).Append(LongEntries()).ToList();
        foreach (var message in sent)
            _outbox.Add(Part.Replica, message);

        var received = Read(Packets(), bytesAtOnce);

        Assert.Equal(sent.Select(Text).Order(), received.Select(Text).Order());
    }

    [Fact]
    public void Small_messages_interleave_with_chunks_and_bulk_messages_stay_in_order()
    {
        int[] sizes = [10, 3 * StreamFormat.PacketBytes, 100, StreamFormat.ChunkBytesMax - 30, 70_000, 70_000, 4];
        for (var i = 0; i < sizes.Length; i++)
            _outbox.Add(Part.Leader, NumberedMessages.Bulk(Sender, i, sizes[i]));

        var received = new List<int>();
        var small = 100;
        foreach (var packet in Packets())
        {
            var numbers = Read([packet]).ConvertAll(NumberedMessages.NumberOf);
            if (small > 100)
                Assert.Equal(small, numbers[0]); // The latest small message comes first.
            received.AddRange(numbers.Where(number => number < 100));
            if (received.Count < sizes.Length)
                _outbox.Add(Part.Replica, NumberedMessages.Small(Sender, ++small));
        }

        Assert.Equal(Enumerable.Range(0, sizes.Length), received);
        Assert.InRange(small, 106, 200);
    }

    [Fact]
    public void Short_request_overtakes_a_large_value()
    {
        _outbox.Add(Part.Leader, Requests(Limits.ValueBytesDefault));
        _outbox.Add(Part.Leader, Requests(100));

        Assert.Equal(
            [100, Limits.ValueBytesDefault], Read(Packets()).Select(received => ((Message.Forward)received.Message).Requests.Length));
    }

    [Fact]
    public void Messages_beyond_the_limit_are_dropped_until_the_queue_drains()
    {
        for (var i = 0; i < 100; i++)
            _outbox.Add(Part.Leader, NumberedMessages.Bulk(Sender, i, MiB));
        var received = Read(Packets());

        Assert.Equal(Enumerable.Range(0, Outbox.BytesMax / MiB), received.Select(NumberedMessages.NumberOf));
        _outbox.Add(Part.Leader, NumberedMessages.Bulk(Sender, 7, MiB));
        Assert.Equal(7, NumberedMessages.NumberOf(Assert.Single(Read(Packets()))));
    }

    [Fact]
    public void Broadcast_flood_leaves_half_of_the_bandwidth_to_data()
    {
        var sent = Enumerable.Range(1, 8).Select(size => Enumerable.Repeat((byte)size, size * 100_000).ToArray()).ToList();
        sent.ForEach(bytes => _outbox.AddBroadcast(bytes));
        for (var i = 0; i < 10; i++)
            _outbox.Add(Part.Leader, NumberedMessages.Bulk(Sender, i, 100_000));

        var (messages, broadcasts, packetsOfData) = (new List<PeerMessage>(), new List<byte[]>(), 0);
        foreach (var packet in Packets())
        {
            packetsOfData += messages.Count < 10 ? 1 : 0;
            _inbox.ReadAll(packet, messages, broadcasts);
        }

        Assert.InRange(packetsOfData, 16, 36); // The data alone needs 16 packets; after all broadcasts it would need more than 60.
        Assert.Equal(Enumerable.Range(0, 10), messages.Select(NumberedMessages.NumberOf));
        Assert.Equal(sent, broadcasts, static (one, other) => one.AsSpan().SequenceEqual(other));
    }

    [Fact]
    public void Heartbeat_is_accepted_and_sent_first_when_the_bulk_lane_is_full()
    {
        _outbox.Add(Part.Leader, NumberedMessages.Bulk(Sender, 1, Limits.ValueBytesMax));
        _outbox.Add(Part.Leader, NumberedMessages.Small(Sender, 2));

        Assert.Equal([2, 1], Read(Packets()).Select(NumberedMessages.NumberOf));
    }

    [Fact]
    public void Queue_of_small_messages_is_bounded()
    {
        var beat = NumberedMessages.Small(Sender, 1);
        for (var i = 0; i < 10_000_000; i++)
            _outbox.Add(Part.Leader, beat);

        Assert.InRange(Packets().Sum(packet => (long)packet.Length), 1, Outbox.BytesMax);
    }

    [Fact]
    public void Random_bytes_are_rejected_early()
    {
        var random = new Random(4711);
        var bytes = new byte[2 * StreamFormat.PacketBytes];
        for (var run = 0; run < 1000; run++)
        {
            random.NextBytes(bytes);
            Assert.Throws<SerializationException>(() => new Inbox().ReadAll(bytes));
        }
    }

    [Theory]
    [InlineData("a continuation without a first chunk", 100, false, true)]
    [InlineData("a frame that is too long", StreamFormat.ChunkBytesMax + 1, false, false)]
    [InlineData("an empty message", 0, false, false)]
    [InlineData("a chunk that is too short", 1, true, false)]
    public void Invalid_frame_is_rejected(string what, int length, bool hasMore, bool isContinuation)
    {
        var frame = Frame(length, hasMore, isContinuation);

        Assert.True(Record.Exception(() => _inbox.ReadAll(frame)) is SerializationException, what);
    }

    [Fact]
    public void Oversized_or_interleaved_split_message_is_rejected()
    {
        var first = Frame(StreamFormat.ChunkBytesMax, hasMore: true, isContinuation: false);
        var next = Frame(StreamFormat.ChunkBytesMax, hasMore: true, isContinuation: true);
        _inbox.ReadAll(first);
        Assert.Throws<SerializationException>(() => _inbox.ReadAll(first));

        var chunks = 1;
        while (Record.Exception(() => _inbox.ReadAll(next)) is not SerializationException)
            chunks++;
        Assert.Equal(StreamFormat.MessageBytesMax / StreamFormat.ChunkBytesMax, chunks);
    }

    [Fact]
    public void Announced_length_allocates_no_memory()
    {
        var announced = Frame(StreamFormat.ChunkBytesMax, hasMore: false, isContinuation: false)[..^1];
        _inbox.ReadAll(announced);
        var before = GC.GetAllocatedBytesForCurrentThread();

        for (var i = 0; i < 100; i++)
            _inbox.ReadAll(announced);

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    private static byte[] Frame(int length, bool hasMore, bool isContinuation)
    {
        var frame = new byte[StreamFormat.HeaderBytes + length];
        StreamFormat.WriteHeader(frame, length, Part.Leader, hasMore, isContinuation);
        return frame;
    }

    private static PeerMessage Requests(int bytes) =>
        new(Sender, Part.Replica, new Message.Forward(default, Noise(bytes), SkipDeduplication: true));

    private static PeerMessage LongEntries()
    {
        var entries = Enumerable.Range(1, 3).Select(index => new Entry(
            new LogPosition(new Epoch(1, 0, 1), new LogIndex(index)), index, EntryKind.Requests, Noise(index * 200_000)));
        return new PeerMessage(Sender, Part.Leader, new Message.Replicate(new Epoch(1, 0, 1), LogPosition.Start, [.. entries], default));
    }

    private static byte[] Noise(int bytes)
    {
        var noise = new byte[bytes];
        new Random(bytes).NextBytes(noise);
        return noise;
    }

    private static string Text(PeerMessage message) => $"{message.From} {message.Sender} {DeepText.Of(message.Message)}";

    private IEnumerable<byte[]> Packets()
    {
        var packet = new byte[StreamFormat.PacketBytes];
        for (var filled = _outbox.Fill(packet); filled > 0; filled = _outbox.Fill(packet))
            yield return packet[..filled];
    }

    private List<PeerMessage> Read(IEnumerable<byte[]> packets, int bytesAtOnce = int.MaxValue)
    {
        using var arrived = new ReceiveBuffer();
        var messages = new List<PeerMessage>();
        foreach (var packet in packets)
        {
            for (var taken = 0; taken < packet.Length;)
            {
                var buffer = arrived.GetSpan();
                var count = Math.Min(Math.Min(bytesAtOnce, buffer.Length), packet.Length - taken);
                packet.AsSpan(taken, count).CopyTo(buffer);
                arrived.Advance(count);
                taken += count;
                arrived.Consume(_inbox.ReadAll(arrived.Unread, messages));
            }
        }

        Assert.True(arrived.IsEmpty);
        return messages;
    }
}
