using System.Buffers.Binary;
using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>
/// The first bytes of a link, which is a connection to the stream port of a server of another shard. With certificates they follow the TLS
/// handshake. The receiver replies with one <see cref="LinkVerdict"/>, and then both send <see cref="LinkFrame"/>s.
/// <code>"AkLink" | version u8 | deployment 16 bytes | sender's shard u16 | receiver's shard u16, little-endian</code>
/// </summary>
internal readonly record struct LinkHello(ClusterId Deployment, int From, int To, byte Version = LinkHello.CurrentVersion)
{
    /// <summary>The link version. It changes only when two builds cannot interoperate.</summary>
    public const byte CurrentVersion = 1;

    /// <summary>Takes the place of the version for a link that only reads the directory. Its sender need not be listed any more.</summary>
    public const byte InquiryVersion = 0x80 | CurrentVersion;

    public const int Bytes = 27;

    public bool IsInquiry => Version == InquiryVersion;

    private static ReadOnlySpan<byte> Magic => "AkLink"u8;

    /// <summary>Returns true if the bytes received so far can be the start of a hello.</summary>
    public static bool MayBegin(ReadOnlySpan<byte> received) => received.StartsWith(Magic) || Magic.StartsWith(received);

    /// <param name="hello">Exactly <see cref="Bytes"/> bytes.</param>
    public static LinkHello Read(ReadOnlySpan<byte> hello) => new(
        new ClusterId(new Guid(hello[7..23])),
        BinaryPrimitives.ReadUInt16LittleEndian(hello[23..]),
        BinaryPrimitives.ReadUInt16LittleEndian(hello[25..]),
        hello[6]);

    public byte[] Encode() =>
        [.. Magic, Version, .. Deployment.Value.ToByteArray(), (byte)From, (byte)(From >> 8), (byte)To, (byte)(To >> 8)];
}
