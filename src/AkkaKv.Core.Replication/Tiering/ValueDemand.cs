using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Tells which commands may leave values in memory that only a checkpoint lets go (rule R38). These wait or are refused when checkpoints
/// are behind. Locks, deletions of whole keys, and changes of an expiry that do not read the value, never do. Removing an element from a
/// value that can be cold does, because the rest of that value must be written again.
/// </summary>
internal sealed class ValueDemand(OperationSet operations)
{
    private readonly OperationReader _reader = new(operations);

    public bool MayDirtyValues(Entry entry, KeyValueState state)
    {
        if (entry.Kind == EntryKind.Barrier) return false;
        for (var payload = KeyValueState.RequestsOf(entry).Span; RequestCodec.TryRead(ref payload, out var request);)
            if (MayDirtyValues(request.Commands, state)) return true;
        return false;
    }

    public bool MayDirtyValues(ReadOnlySpan<byte> commands, KeyValueState state)
    {
        while (_reader.TryRead(ref commands, out var command))
            if (MayDirtyValues(command, state)) return true;
        return false;
    }

    private static bool MayDirtyValues(in OperationFrame command, KeyValueState state)
    {
        var (operation, wrapsOthers) = (command.Operation, false);
        foreach (var inner in operation.InnerCommandsOf(command.Arguments))
        {
            if (MayDirtyValues(inner, state)) return true;
            wrapsOthers = true;
        }

        if (operation is UploadCommit || operation.Is(CommandFlags.Staging)) return true;
        if (wrapsOthers || operation.IsInternal || !operation.Is(CommandFlags.Write)) return false;
        if (operation.OnlyRemoves && operation.Keys.IsWholeStore) return false;
        if (LockReserve.IsLockCommand(operation, command.Arguments)) return false;
        if (operation.Is(CommandFlags.DenyOutOfMemory | CommandFlags.Script) || operation.ReadsUnnamedValues) return true;
        if (state.TableOf(command.Database) is not { } table) return false;
        foreach (var key in operation.Keys.In(command.Arguments))
        {
            if (table.FindStored(key, table.Hash(key)) is not { } item || !DataFileFormat.IsSeparate(item)) continue;

            // A string has no elements, so a removal leaves nothing of it.
            if (operation.OnlyRemoves && item.Type == ItemType.String) continue;
            if (!operation.IgnoresValueOf(item, command.Arguments, state.Features)) return true;
        }

        return false;
    }
}
