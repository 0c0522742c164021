using System.Buffers.Binary;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors;

/// <summary>
/// The wire format of a stream from one server to another, little-endian:
/// <code>
/// greeting  "AkkaKv" | version u8 | sender's ordinal u8 | receiver's ordinal u8
/// refusal   a greeting whose ordinals are not those of the first one | the sender's cluster, 16 bytes (since 0.3.0)
/// frame     length u24 | flags u8 | length bytes of a message (PeerMessageCodec)
/// flags     bits 0-1: recipient (Part); bit 6: the message continues; bit 7: continuation of a message
/// receipt   one byte of any value, sent back for every 256 KiB read
/// </code>
/// The connecting server sends its greeting, waits for the peer's, and then sends frames. Single-frame messages may appear between the
/// frames of a split message. Two split messages interleave only if exactly one is a gateway broadcast, whose content is opaque here.
/// A server of another shard sends a <see cref="LinkHello"/> instead of a greeting. A refusal is answered with <see cref="ClaimFormat"/>.
/// </summary>
internal static class StreamFormat
{
    /// <summary>The stream version. It changes only when two builds cannot interoperate.</summary>
    public const byte Version = 1;

    public const int GreetingBytes = 9;
    public const int RefusalBytes = GreetingBytes + 16;
    public const int HeaderBytes = 4;

    /// <summary>The maximum chunk in one frame, which bounds how long a small message waits.</summary>
    public const int ChunkBytesMax = PacketBytes - HeaderBytes;

    /// <summary>The minimum size of any chunk but the last, which bounds the overhead per chunk.</summary>
    public const int ChunkBytesMin = 1024;

    /// <summary>The maximum bytes per socket write.</summary>
    public const int PacketBytes = 64 * 1024;

    /// <summary>The bytes that one receipt acknowledges.</summary>
    public const int ReceiptBytes = 256 * 1024;

    /// <summary>The maximum message size: one entry of the largest size or several smaller ones, plus framing.</summary>
    public const int MessageBytesMax = Limits.EntryBytesMax + (2 * Limits.MessageBytesTarget);

    private const byte PartBits = 3;
    private const byte HasMoreFlag = 0x40;
    private const byte ContinuationFlag = 0x80;

    /// <summary>The receiver in the reply to a greeting from an ordinal that has no member.</summary>
    public static ReplicaId NoMember => new(byte.MaxValue);

    private static ReadOnlySpan<byte> Magic => "AkkaKv"u8;

    public static void WriteGreeting(Span<byte> destination, ReplicaId from, ReplicaId to)
    {
        Magic.CopyTo(destination);
        destination[6] = Version;
        destination[7] = from.Ordinal;
        destination[8] = to.Ordinal;
    }

    /// <summary>Parses a greeting. Returns null as soon as the bytes cannot be one, and version 0 if more bytes are needed.</summary>
    /// <param name="greeting">The bytes received so far.</param>
    public static Greeting? ReadGreeting(ReadOnlySpan<byte> greeting)
    {
        var known = Math.Min(greeting.Length, Magic.Length);
        if (!greeting[..known].SequenceEqual(Magic[..known]))
            return null;
        if (greeting.Length > Magic.Length && greeting[Magic.Length] == 0)
            return null; // Version 0 does not exist, and would be mistaken for an incomplete greeting.
        return greeting.Length < GreetingBytes
            ? default(Greeting)
            : new Greeting(greeting[6], new ReplicaId(greeting[7]), new ReplicaId(greeting[8]));
    }

    public static void WriteHeader(Span<byte> destination, int length, Part to, bool hasMore, bool isContinuation) =>
        BinaryPrimitives.WriteInt32LittleEndian(
            destination, length | (((byte)to | (hasMore ? HasMoreFlag : 0) | (isContinuation ? ContinuationFlag : 0)) << 24));

    /// <summary>Appends a frame with a message, or a chunk of it, to a packet.</summary>
    public static void WriteFrame(Span<byte> packet, QueuedMessage message, int offset, int length, ref int filled)
    {
        WriteHeader(packet[filled..], length, message.To, hasMore: offset + length < message.Bytes.Length, isContinuation: offset > 0);
        message.Bytes.CopyTo(offset, packet.Slice(filled + HeaderBytes, length));
        filled += HeaderBytes + length;
    }

    public static Frame ReadHeader(ReadOnlySpan<byte> header) => new(
        BinaryPrimitives.ReadInt32LittleEndian(header) & 0xFFFFFF, (Part)(header[3] & PartBits),
        (header[3] & HasMoreFlag) != 0, (header[3] & ContinuationFlag) != 0);

    /// <summary>The first bytes of a stream.</summary>
    /// <param name="Version">The stream version; 0 if the greeting is incomplete.</param>
    /// <param name="From">The sender.</param>
    /// <param name="To">The intended receiver.</param>
    public readonly record struct Greeting(byte Version, ReplicaId From, ReplicaId To);

    /// <summary>A decoded frame header.</summary>
    /// <param name="Length">The number of bytes after the header.</param>
    /// <param name="To">The recipient within the receiving server.</param>
    /// <param name="HasMore">The message continues in a later frame.</param>
    /// <param name="IsContinuation">The message began in an earlier frame.</param>
    public readonly record struct Frame(int Length, Part To, bool HasMore, bool IsContinuation);
}
