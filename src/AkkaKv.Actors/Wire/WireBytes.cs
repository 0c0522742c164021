using System.Runtime.InteropServices;

namespace AkkaKv.Actors;

/// <summary>An encoded message. Its long blocks are borrowed instead of copied, and are valid for as long as the message is.</summary>
/// <param name="Own">All bytes except the borrowed blocks.</param>
/// <param name="Borrowed">The borrowed blocks in order, each with the offset in those bytes at which it belongs; null for none.</param>
internal readonly record struct WireBytes(ReadOnlyMemory<byte> Own, List<(int At, ReadOnlyMemory<byte> Bytes)>? Borrowed = null)
{
    /// <summary>The total length of the message.</summary>
    public int Length { get; } = Own.Length + (Borrowed?.Sum(static block => block.Bytes.Length) ?? 0);

    /// <summary>Copies bytes from an offset until the destination is full or the message ends.</summary>
    public void CopyTo(int offset, Span<byte> destination)
    {
        var from = 0;
        foreach (var (at, bytes) in CollectionsMarshal.AsSpan(Borrowed))
        {
            Copy(Own.Span[from..at], ref offset, ref destination);
            Copy(bytes.Span, ref offset, ref destination);
            from = at;
        }

        Copy(Own.Span[from..], ref offset, ref destination);
    }

    /// <summary>Copies the whole message into one array.</summary>
    public byte[] ToArray()
    {
        var bytes = new byte[Length];
        CopyTo(0, bytes);
        return bytes;
    }

    private static void Copy(ReadOnlySpan<byte> part, ref int offset, ref Span<byte> destination)
    {
        var skipped = Math.Min(offset, part.Length);
        var copied = Math.Min(part.Length - skipped, destination.Length);
        part.Slice(skipped, copied).CopyTo(destination);
        offset -= skipped;
        destination = destination[copied..];
    }
}
