namespace AkkaKv.Core.Operations.Rdb;

/// <summary>
/// Decompresses LZF (M. Lehmann), the compression used in RDB files. A control byte n below 32 precedes n + 1 literal bytes. Any other
/// starts a back reference: three bits for the length minus two (seven means that another length byte follows), then 13 bits for the
/// distance.
/// </summary>
internal static class Lzf
{
    /// <summary>The longest back reference takes 3 bytes, and stands for 264.</summary>
    public const int ExpansionMax = 88;

    /// <summary>Returns false if the data is malformed or does not decompress to <paramref name="length"/> bytes.</summary>
    /// <param name="validateOnly">Whether to validate only, without writing to the target.</param>
    public static bool TryDecompress(ReadOnlySpan<byte> source, Span<byte> target, int length, bool validateOnly)
    {
        var (from, to) = (0, 0);
        while (from < source.Length)
        {
            int code = source[from++];
            var count = code < 32 ? code + 1 : (code >> 5) + 2;
            if (code < 32)
            {
                if (count > source.Length - from || count > length - to) return false;
                if (!validateOnly) source.Slice(from, count).CopyTo(target[to..]);
                from += count;
                to += count;
                continue;
            }

            if (code >> 5 == 7)
            {
                if (from == source.Length) return false;
                count += source[from++];
            }

            if (from == source.Length) return false;
            var distance = (((code & 0x1F) << 8) | source[from++]) + 1;
            if (distance > to || count > length - to) return false;
            if (!validateOnly) Repeat(target[..(to + count)], to - distance, to);
            to += count;
        }

        return to == length;
    }

    /// <summary>
    /// Fills the target from <paramref name="to"/> onwards by repeating the bytes between <paramref name="start"/> and
    /// <paramref name="to"/>.
    /// </summary>
    private static void Repeat(Span<byte> target, int start, int to)
    {
        while (to < target.Length)
        {
            var count = Math.Min(target.Length - to, to - start);
            target.Slice(start, count).CopyTo(target[to..]);
            to += count;
        }
    }
}
