namespace AkkaKv.Actors;

/// <summary>
/// An encoded message. One large block is borrowed instead of copied, because a copy of several MiB would need freshly mapped memory.
/// </summary>
/// <param name="Own">All bytes except the borrowed block.</param>
/// <param name="BorrowedAt">The offset in those bytes at which the block belongs.</param>
/// <param name="Borrowed">The borrowed block, which must not be modified.</param>
internal readonly record struct WireBytes(ReadOnlyMemory<byte> Own, int BorrowedAt = 0, ReadOnlyMemory<byte> Borrowed = default)
{
    /// <summary>The total length of the message.</summary>
    public int Length => Own.Length + Borrowed.Length;

    /// <summary>Copies bytes from an offset until the destination is full or the message ends.</summary>
    public void CopyTo(int offset, Span<byte> destination)
    {
        Copy(Own.Span[..BorrowedAt], ref offset, ref destination);
        Copy(Borrowed.Span, ref offset, ref destination);
        Copy(Own.Span[BorrowedAt..], ref offset, ref destination);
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
