namespace AkkaKv.Core;

/// <summary>
/// Read access to the log on this server's disk. It is thread-safe but blocks on file I/O, so latency-sensitive threads must not call it.
/// </summary>
public interface ILogView
{
    /// <summary>The index of the oldest entry on disk; null if there is none.</summary>
    LogIndex? First { get; }

    /// <summary>
    /// Reads consecutive entries. Uncommitted entries may later be truncated, and truncated ones may briefly remain readable;
    /// <see cref="State.KeyValueState"/> knows which were applied.
    /// </summary>
    /// <param name="from">The index of the first entry.</param>
    /// <param name="bytesMax">The size at which to stop. The first entry is read even if it is larger.</param>
    /// <returns>The entries; empty if the first one is not on disk.</returns>
    IReadOnlyList<Entry> Read(LogIndex from, int bytesMax);
}

/// <summary>The log view of a server whose storage is not open.</summary>
internal sealed class EmptyLog : ILogView
{
    public static readonly EmptyLog Instance = new();

    public LogIndex? First => null;

    public IReadOnlyList<Entry> Read(LogIndex from, int bytesMax) => [];
}
