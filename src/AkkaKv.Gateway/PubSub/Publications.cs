using System.Buffers;
using System.Buffers.Binary;
using Akka.Actor;
using AkkaKv.Core;

namespace AkkaKv.Gateway.PubSub;

/// <summary>The kinds of messages between gateways. The numeric values are part of the wire format.</summary>
internal enum PublicationKind : byte
{
    Message = 0,
    ShardMessage,

    /// <summary>A client has set notify-keyspace-events to the content.</summary>
    Events,

    /// <summary>A starting server requests the value of notify-keyspace-events. Servers on which it was changed reply.</summary>
    RequestEvents,
}

/// <summary>
/// Batches published messages: those of local clients for the other servers and shards, or those of scripts for local clients. Messages
/// accumulate while the previous batch is in flight.
/// <code>publication: kind u8 | length of channel i32 | channel | length of content i32 | content</code>
/// </summary>
/// <param name="send">Passes each <see cref="Broadcast"/> to another thread.</param>
internal sealed class Publications(Action<Broadcast> send)
{
    /// <summary>
    /// The maximum bytes that may accumulate; beyond that, publishing fails until the batch is sent. A single message always fits.
    /// </summary>
    private const int BytesMax = 16 * 1024 * 1024;
    private const int CopiedBytesMax = 16 * 1024;

    private readonly Lock _lock = new();
    private ArrayBufferWriter<byte> _pending = new();
    private bool _isInFlight;

    /// <param name="recipient">The actor that receives each <see cref="Broadcast"/>.</param>
    public Publications(IActorRef recipient)
        : this(batch => recipient.Tell(batch, ActorRefs.NoSender))
    {
    }

    /// <summary>Adds a message to the next batch.</summary>
    /// <returns>False if the batch is full.</returns>
    public bool TryAdd(PublicationKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> content)
    {
        var bytes = 1 + sizeof(int) + channel.Length + sizeof(int) + content.Length;
        lock (_lock)
        {
            if (_pending.WrittenCount > 0 && _pending.WrittenCount + bytes > BytesMax)
                return false;
            _pending.GetSpan(bytes)[0] = (byte)kind; // Reserves the full size, so large content is copied once.
            _pending.Advance(1);
            Write(channel);
            Write(content);
            if (!_isInFlight)
                Flush();
            return true;
        }
    }

    /// <summary>Decodes the next publication from another server's bytes. Returns false at the end, or if they are malformed.</summary>
    public static bool TryRead(
        ref ReadOnlySpan<byte> bytes, out PublicationKind kind, out ReadOnlySpan<byte> channel, out ReadOnlySpan<byte> content)
    {
        kind = bytes.IsEmpty ? default : (PublicationKind)bytes[0];
        channel = content = default;
        if (bytes.IsEmpty)
            return false;
        bytes = bytes[1..];
        return TryRead(ref bytes, out channel) && TryRead(ref bytes, out content);
    }

    private static bool TryRead(ref ReadOnlySpan<byte> bytes, out ReadOnlySpan<byte> block)
    {
        block = default;
        if (!BinaryPrimitives.TryReadInt32LittleEndian(bytes, out var length) || length < 0 || length > bytes.Length - sizeof(int))
            return false;
        block = bytes.Slice(sizeof(int), length);
        bytes = bytes[(sizeof(int) + length)..];
        return true;
    }

    private void Write(ReadOnlySpan<byte> block)
    {
        BinaryPrimitives.WriteInt32LittleEndian(_pending.GetSpan(sizeof(int)), block.Length);
        _pending.Advance(sizeof(int));
        _pending.Write(block);
    }

    private void Flush()
    {
        _isInFlight = true;
        var isLarge = _pending.WrittenCount > CopiedBytesMax;
        var bytes = isLarge ? _pending.WrittenMemory : _pending.WrittenSpan.ToArray();
        if (isLarge)
            _pending = new ArrayBufferWriter<byte>();
        else
            _pending.ResetWrittenCount();
        send(new Broadcast(bytes, OnTaken));
    }

    private void OnTaken()
    {
        lock (_lock)
        {
            _isInFlight = false;
            if (_pending.WrittenCount > 0)
                Flush();
        }
    }
}
