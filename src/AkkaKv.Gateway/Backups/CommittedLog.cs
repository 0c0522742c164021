using AkkaKv.Core;

namespace AkkaKv.Gateway.Backups;

/// <summary>Reads the entries of a server's log up to a committed one. The disk may also have others, which a leader replaces.</summary>
internal static class CommittedLog
{
    /// <summary>The size at which a reply stops growing. It can always hold one entry.</summary>
    private const int ChunkBytes = 1024 * 1024;

    /// <param name="after">The last entry that the client has.</param>
    /// <param name="last">The index of a <see cref="CommittedPosition"/>.</param>
    /// <param name="epoch">Its epoch.</param>
    /// <returns>The next entries; none if the disk does not have them yet; null if it no longer has them.</returns>
    public static List<Entry>? Read(ILogView log, LogIndex after, LogIndex last, string epoch)
    {
        // A log that has the committed entry has the right ones before it, and keeps them (invariant I3). So this check comes first.
        var hasLast = log.Read(last, bytesMax: 1) is [var stored, ..] && CommittedPosition.TextOf(stored.Epoch) == epoch;
        List<Entry> entries = hasLast ? [.. log.Read(after.Next, ChunkBytes).TakeWhile(entry => entry.Index <= last)] : [];
        return entries.Count > 0 || log.First <= after.Next ? entries : null;
    }
}
