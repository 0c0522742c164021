using AkkaKv.Core.Operations;

namespace AkkaKv.Core.State;

/// <summary>
/// Bounds the memory that an entry needs for cold values (rule R38). A cheap command can load a large value, which stays in memory once it
/// has changed. Every value that could be cold counts, whether it is or not, so these formulas are part of the replicated state machine.
/// </summary>
internal sealed class LoadBudget
{
    private long _bytesMax = long.MaxValue;

    /// <summary>The memory of the values that the entry's commands have named and may have changed.</summary>
    private long _changedBytes;

    /// <summary>The part of the data's share that the derived state leaves to the keys.</summary>
    private long _filledBytes;

    /// <summary>True if all servers have tiering.</summary>
    public bool IsLimited => _bytesMax != long.MaxValue;

    /// <summary>True if the entry's further commands must be submitted again.</summary>
    public bool IsUsedUp => _changedBytes >= _bytesMax;

    public void BeginEntry(MemoryLimits? limits)
    {
        (_bytesMax, _changedBytes) = (long.MaxValue, 0);
        if (limits is { Servers: { IsTiered: true, Heap: var heap }, LocalBytes: var local })
            (_bytesMax, _filledBytes) = (heap.CommandBytes / 2, heap.DataBytes - local);
    }

    /// <summary>Returns the memory that the keys may have on the smallest server. No value can be dropped during an entry.</summary>
    public long ResidentBytesOf(Databases databases, Features features)
    {
        var bytes = databases.Memory.At(features);
        return IsLimited ? Math.Max(bytes - databases.Tiers.SeparableBytes, Math.Min(bytes, _filledBytes)) : bytes;
    }

    /// <summary>Runs a command if its values fit. Any single value does.</summary>
    public void Run(Operation operation, ref Execution x)
    {
        var (databases, table, readsValues) = (x.Log.Databases, x.Keyspace.Table, !operation.IgnoresValues(x.Arguments));
        var (bytes, objectBytes, observedBytes) = (0L, 0L, 0L);
        if (!operation.Is(CommandFlags.Script | CommandFlags.Composed) && (readsValues || table.Observer is not null))
        {
            foreach (var key in operation.Keys.In(x.Arguments))
            {
                // What this entry has written is resident.
                if (table.FindStored(key, table.Hash(key)) is not { } item || item.Version == x.Index) continue;
                if (!DataFileFormat.IsSeparate(item)) continue;
                if (table.Observer?.KeepsValueOf(item) == true) observedBytes += item.MemoryBytes;
                if (!readsValues) continue;
                bytes += item.MemoryBytes;
                objectBytes += item.Location.Address.IsObject ? item.MemoryBytes : 0;
            }
        }

        var writes = databases.Observers.Writes;
        if (bytes > DataFileFormat.SeparateBytesMax && !x.Budget.TryHold(bytes - DataFileFormat.SeparateBytesMax)) return;
        operation.Run(ref x);
        if (databases.Observers.Writes == writes) return;
        _changedBytes += bytes + observedBytes;
        databases.UndoLog.Reserve(objectBytes); // It counts the changed records by itself.
    }
}
