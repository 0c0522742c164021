namespace AkkaKv.Gateway;

/// <summary>The number of files that this process may have open. Clients must leave some, or the storage fails.</summary>
internal static class OpenFileLimit
{
    /// <summary>The descriptors for the storage, peers and the runtime.</summary>
    private const int ReservedMin = 400;

    /// <summary>The same, with room for pending TLS handshakes.</summary>
    private const int ReservedMax = 1200;

    /// <summary>The limit; <see cref="int.MaxValue"/> if there is none, or if it is unknown.</summary>
    public static int Current { get; } = Read();

    /// <summary>Returns the most clients that fit into a limit.</summary>
    public static int ClientsIn(int limit) => Math.Max(1, limit - Math.Clamp(limit / 4, ReservedMin, ReservedMax));

    private static int Read()
    {
        const string Path = "/proc/self/limits";
        if (!File.Exists(Path))
            return int.MaxValue;
        var line = File.ReadLines(Path).FirstOrDefault(static line => line.StartsWith("Max open files", StringComparison.Ordinal));
        return line?.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, _, _, var soft, ..] && int.TryParse(soft, out var limit)
            ? limit
            : int.MaxValue;
    }
}
