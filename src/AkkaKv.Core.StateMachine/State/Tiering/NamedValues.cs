using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;

namespace AkkaKv.Core.State;

/// <summary>Finds the cold values that an entry will read, so that they can be loaded before it is applied (rule R38).</summary>
internal sealed class NamedValues(OperationSet operations)
{
    private readonly OperationReader _reader = new(operations);
    private readonly OperationReader _innerReader = new(operations);
    private readonly RecordItem _view = new();

    /// <summary>Looks up the values of an entry, until they have this many bytes. Returns false if it may read others too.</summary>
    public bool Collect(Entry entry, KeyValueState state, LoadedValues values, long bytesMax)
    {
        if (entry.Kind == EntryKind.Barrier) return true;
        var isComplete = true;
        for (var payload = KeyValueState.RequestsOf(entry).Span; RequestCodec.TryRead(ref payload, out var request);)
        {
            for (var commands = request.Commands; _reader.TryRead(ref commands, out var command);)
            {
                if (command.Operation is not Transaction) isComplete &= Collect(command, state, values, bytesMax);
                foreach (var inner in command.Operation.InnerCommandsOf(command.Arguments, _innerReader))
                    isComplete &= Collect(inner, state, values, bytesMax);
            }
        }

        _view.Clear();
        return isComplete;
    }

    private bool Collect(in OperationFrame command, KeyValueState state, LoadedValues values, long bytesMax)
    {
        var operation = command.Operation;
        var isComplete = !operation.ReadsUnnamedValues && operation is not UploadCommit;
        if (state.TableOf(command.Database) is not { Heap.Stubs.Count: > 0 } table) return isComplete;
        if (operation.IgnoresValues(command.Arguments) && table.Observer is null) return isComplete;
        foreach (var key in operation.Keys.In(command.Arguments))
        {
            if (table.FindStored(key, table.Hash(key), view: _view) is not ColdItem cold) continue;
            if (operation.IgnoresValueOf(cold, command.Arguments, state.Features) && table.Observer?.ReadsValueOf(cold) != true) continue;
            if (values.Bytes > bytesMax && values.ValueAt(cold.Address) is null) return false;
            values.Find(cold, ItemAccess.View);
        }

        return isComplete;
    }
}
