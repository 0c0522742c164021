using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage.Recovery;

/// <summary>
/// Reads the entries from which a replica starts: the first after the snapshot, the notable ones, and the end of the log, which the replica
/// keeps in memory. Nothing may be written meanwhile.
/// </summary>
/// <param name="tailBytes">The size of that end. It has at least the last entry.</param>
internal sealed class StartupEntries(WriteAheadLog log, NotableEntries notable, int tailBytes)
{
    private readonly LogIndex _tail = FindTail(log, tailBytes);

    /// <summary>The approximate size of the entries before the end, few of which are read.</summary>
    public long OmittedBytes => Math.Max(0, log.BytesAfter(log.Base.Index) - log.BytesAfter(_tail.Previous));

    /// <exception cref="DamagedDataException">An entry is corrupt.</exception>
    public IEnumerable<Entry> Read()
    {
        for (var next = log.Base.Index.Next; next <= log.Last;)
        {
            // The neighbours of an entry cost little more, and they may be notable too.
            var entries = log.Read(next, Math.Min(tailBytes, EntryIndex.RunBytes));

            // A read ends early if the storage is closed. A replica with a shorter log would disown entries that it has acknowledged.
            Invariant.Holds(entries.Count > 0);
            foreach (var entry in entries) yield return entry;
            next = entries[^1].Index.Next;
            if (next < _tail) next = LogIndex.Min(_tail, notable.FirstFrom(next));
        }
    }

    private static LogIndex FindTail(WriteAheadLog log, int tailBytes)
    {
        var (low, high) = (log.Base.Index.Next.Value, log.Last.Value);
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            if (log.BytesAfter(new LogIndex(middle - 1)) > tailBytes) low = middle + 1;
            else high = middle;
        }

        return new LogIndex(low);
    }
}
