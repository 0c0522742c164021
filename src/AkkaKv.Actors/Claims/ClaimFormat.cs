using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Resp;

namespace AkkaKv.Actors;

/// <summary>
/// What a server sends after its greeting or its hello was refused, before it closes the connection (rule R15). Releases before 0.3.0 send
/// nothing, and do not read it.
/// <code>kind u8 (ClaimKind; 0 for no claim) | proven u8 | cluster 16 bytes | client port u16, little-endian | host length u8 | host</code>
/// </summary>
internal static class ClaimFormat
{
    private const int HeaderBytes = 21;

    /// <summary>Says that the sender knows of no store that lists the receiver.</summary>
    public static byte[] NoClaim => new byte[HeaderBytes];

    /// <param name="claimant">The sender's host and client port.</param>
    public static byte[] Encode(ClaimKind kind, ClusterId cluster, bool isProven, (string Host, int Port) claimant)
    {
        var host = Encoding.UTF8.GetBytes(claimant.Host) is { Length: <= byte.MaxValue } bytes ? bytes : [];
        return
        [
            (byte)kind, isProven ? (byte)1 : (byte)0, .. cluster.Value.ToByteArray(), (byte)claimant.Port, (byte)(claimant.Port >> 8),
            (byte)host.Length, .. host,
        ];
    }

    public static bool IsOneWord(string text) => !text.Any(static c => char.IsWhiteSpace(c) || char.IsControl(c));

    /// <param name="bytes">The bytes received so far.</param>
    /// <param name="claim">The claim; null if the sender makes none, or one of a kind that a later release has added.</param>
    public static OperationStatus Read(ReadOnlySpan<byte> bytes, out Claim? claim)
    {
        claim = null;
        if (bytes.Length < HeaderBytes || bytes.Length < HeaderBytes + bytes[HeaderBytes - 1]) return OperationStatus.NeedMoreData;
        if ((ClaimKind)bytes[0] is not ((ClaimKind.Member or ClaimKind.Shard) and var kind)) return OperationStatus.Done;

        // The host appears in logs and in error replies.
        var host = BoundedText.Name(bytes.Slice(HeaderBytes, bytes[HeaderBytes - 1]));
        if (Uri.CheckHostName(host) == UriHostNameType.Unknown || !IsOneWord(host))
            return OperationStatus.InvalidData;
        var port = BinaryPrimitives.ReadUInt16LittleEndian(bytes[18..]);
        var claimant = host.Contains(':', StringComparison.Ordinal) ? $"[{host}]:{port}" : $"{host}:{port}";
        claim = new Claim(kind, claimant, new ClusterId(new Guid(bytes[2..18])), IsProven: bytes[1] == 1);
        return OperationStatus.Done;
    }
}
