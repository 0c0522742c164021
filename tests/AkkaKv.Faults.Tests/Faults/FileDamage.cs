namespace AkkaKv.Faults.Tests.Faults;

/// <summary>Damages the files of a stopped server.</summary>
internal static class FileDamage
{
    /// <summary>Returns the log segments and snapshots that contain data.</summary>
    public static IReadOnlyList<string> Files(string directory) =>
        [.. Directory.GetFiles(directory, "*.wal").Concat(Directory.GetFiles(directory, "*.kv"))
            .Where(file => WrittenLength(file) > 0).Order(StringComparer.Ordinal)];

    /// <summary>Flips a bit in a written byte. Zero bytes are skipped, because they may be padding that is never read.</summary>
    /// <param name="part">The relative position: 0 is the start and 1 the end of the written data.</param>
    /// <returns>The byte's offset.</returns>
    public static long FlipBit(string file, double part, int bit)
    {
        var bytes = File.ReadAllBytes(file);
        var offset = (long)((WrittenLength(file) - 1) * part);
        while (bytes[offset] == 0)
            offset--;
        using var stream = File.OpenWrite(file);
        stream.Position = offset;
        stream.WriteByte((byte)(bytes[offset] ^ (1 << bit)));
        return offset;
    }

    /// <summary>Truncates a file within its written data.</summary>
    /// <returns>The new length.</returns>
    public static long Truncate(string file, Prng random)
    {
        var length = random.Next((int)WrittenLength(file));
        using var stream = File.OpenWrite(file);
        stream.SetLength(length);
        return length;
    }

    /// <summary>Returns the length of a file without its trailing zero bytes.</summary>
    private static long WrittenLength(string file) => File.ReadAllBytes(file).AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
}
