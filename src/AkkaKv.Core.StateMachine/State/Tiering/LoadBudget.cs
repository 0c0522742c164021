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

    /// <summary>True if all servers have tiering.</summary>
    public bool IsLimited => _bytesMax != long.MaxValue;

    /// <summary>True if the entry's further commands must be submitted again.</summary>
    public bool IsUsedUp => _changedBytes >= _bytesMax;

    public void BeginEntry(MemoryLimits? limits) =>
        (_bytesMax, _changedBytes) = (limits is { Servers: { IsTiered: true } servers } ? servers.Heap.CommandBytes / 2 : long.MaxValue, 0);

    /// <summary>Runs a command if its values fit. Any single value does.</summary>
    public void Run(Operation operation, ref Execution x)
    {
        var (databases, bytes, objectBytes) = (x.Log.Databases, 0L, 0L);
        if (!operation.Is(CommandFlags.Script | CommandFlags.Composed) && !operation.IgnoresValues(x.Arguments))
        {
            var table = x.Keyspace.Table;
            foreach (var key in operation.Keys.In(x.Arguments))
            {
                // What this entry has written is resident.
                if (table.FindStored(key, table.Hash(key)) is not { } item || item.Version == x.Index) continue;
                if (!DataFileFormat.IsSeparate(item)) continue;
                bytes += item.MemoryBytes;
                objectBytes += item.Location.Address.IsObject ? item.MemoryBytes : 0;
            }
        }

        var writes = databases.Observers.Writes;
        if (bytes > DataFileFormat.SeparateBytesMax && !x.Budget.TryHold(bytes - DataFileFormat.SeparateBytesMax)) return;
        operation.Run(ref x);
        if (databases.Observers.Writes == writes) return;
        _changedBytes += bytes;
        databases.UndoLog.Reserve(objectBytes); // It counts the changed records by itself.
    }
}
