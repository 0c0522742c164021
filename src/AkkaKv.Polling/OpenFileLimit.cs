using System.Net.Sockets;

namespace AkkaKv.Polling;

/// <summary>
/// Divides the files that this process may have open. <see cref="IsReserved"/> keeps some for the storage, which fails without them. The
/// numbers of connections keep one kind of a server's connections from locking out the others.
/// </summary>
internal static class OpenFileLimit
{
    /// <summary>
    /// The reserved descriptors that a port between servers may give to unidentified connections. With none, clients could lock out a peer.
    /// </summary>
    public const int ReservedHandshakesMax = ReservedFiles / 4;

    /// <summary>The descriptors for the storage, peers and the runtime.</summary>
    private const int OwnFiles = 300;

    /// <summary>The highest descriptors, which remain for the files and peer connections that are opened later.</summary>
    private const int ReservedFiles = 48;

    private const int SpareConnectionsMin = 50;
    private const int SpareConnectionsMax = 450;

    /// <summary>The limit; <see cref="int.MaxValue"/> if there is none, or if it is unknown.</summary>
    public static int Current { get; } = Read();

    /// <summary>The most HTTP connections, and also the TLS handshakes that have room beside <see cref="ClientsMax"/> clients.</summary>
    public static int SpareConnections => Math.Clamp(Current / 16, SpareConnectionsMin, SpareConnectionsMax);

    /// <summary>The most clients that fit into the limit.</summary>
    public static int ClientsMax => Current == int.MaxValue ? Current : Math.Max(1, Current - OwnFiles - (2 * SpareConnections));

    /// <summary>
    /// Returns true if a client's socket must be closed before the next is accepted. The kernel assigns the lowest free descriptor, so its
    /// number accounts for the whole process: connections that await their admission, other servers, and an application's files.
    /// </summary>
    public static bool IsReserved(Socket socket) => socket.SafeHandle.DangerousGetHandle() >= Current - ReservedFiles;

    private static int Read()
    {
        const string Path = "/proc/self/limits";
        if (!OperatingSystem.IsLinux() || !File.Exists(Path))
            return int.MaxValue;
        var line = File.ReadLines(Path).FirstOrDefault(static line => line.StartsWith("Max open files", StringComparison.Ordinal));
        return line?.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, _, _, var soft, ..] && int.TryParse(soft, out var limit)
            ? limit
            : int.MaxValue;
    }
}
