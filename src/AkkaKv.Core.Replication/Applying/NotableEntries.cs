using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Finds the entries of a log that a starting replica must see before it applies them (rule R11): the first of each epoch, and those with
/// which <see cref="KeyValueState.MarkPending"/> does more than mark keys. Recovery passes all entries while it verifies them, and reads
/// only these again.
/// </summary>
internal sealed class NotableEntries
{
    private readonly OperationReader _reader = new();
    private readonly OperationReader _innerReader = new();

    /// <summary>The indexes, in ascending order.</summary>
    private readonly List<long> _indexes = [];

    private Epoch? _epoch;

    /// <summary>Inspects the next entry, whose payload may be malformed and is not retained.</summary>
    public void Add(Entry entry)
    {
        if (entry.Epoch != _epoch || !MarksOnlyKeys(entry)) _indexes.Add(entry.Index.Value);
        _epoch = entry.Epoch;
    }

    /// <summary>Removes an index and all later ones.</summary>
    public void TruncateFrom(LogIndex index)
    {
        while (_indexes is [.., var last] && last >= index.Value) _indexes.RemoveAt(_indexes.Count - 1);
        _epoch = null;
    }

    /// <summary>Returns the first notable entry from an index on; <see cref="LogIndex.End"/> if there is none.</summary>
    public LogIndex FirstFrom(LogIndex index)
    {
        var found = _indexes.BinarySearch(index.Value);
        if (found < 0) found = ~found;
        return found < _indexes.Count ? new LogIndex(_indexes[found]) : LogIndex.End;
    }

    private bool MarksOnlyKeys(Entry entry)
    {
        if (entry.Kind != EntryKind.Requests) return false;
        var payload = entry.Payload.Span;
        while (RequestCodec.TryRead(ref payload, out var request))
        {
            var commands = request.Commands;
            while (_reader.TryRead(ref commands, out var command))
            {
                if (command.Operation is LargeCommand or UploadCommit or RaiseLevel || ChangesUsers(command)) return false;
            }

            if (!commands.IsEmpty) return false;
        }

        return payload.IsEmpty;
    }

    private bool ChangesUsers(in OperationFrame command)
    {
        foreach (var inner in command.Operation.InnerCommandsOf(command.Arguments, _innerReader))
        {
            if (ChangesUsers(inner)) return true;
        }

        return command.Operation.Is(CommandFlags.ChangesUsers);
    }
}
