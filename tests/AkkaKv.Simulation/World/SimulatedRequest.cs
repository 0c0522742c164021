using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using AkkaKv.Verification;
using Operation = AkkaKv.Verification.RecordedOperation;

namespace AkkaKv.Simulation.World;

/// <summary>One client request. It receives exactly one reply, and checks that reply immediately.</summary>
/// <param name="cluster">The cluster that serves the request.</param>
/// <param name="client">The number of the client.</param>
/// <param name="done">Called on completion, with whether the request has a result.</param>
internal sealed class SimulatedRequest(SimulatedCluster cluster, int client, Action<bool> done) : IClientReplySink, IClientReadSink
{
    private readonly List<Operation> _operations = [];
    private readonly List<LogIndex> _fresh = [];
    private SimulatedServer? _server;
    private ReadOnlyMemory<byte> _commands;

    public List<byte[]> Keys { get; } = [];

    /// <summary>Whether the request was answered or abandoned.</summary>
    public bool IsDone { get; private set; }

    /// <summary>Whether the request succeeded.</summary>
    public bool HasResult { get; private set; }

    /// <summary>The reason why the request failed; null if it succeeded or is pending.</summary>
    public ReplyStatus? Refusal { get; private set; }

    /// <summary>Reads as a client session does: from local memory if possible, and otherwise through the replica.</summary>
    /// <param name="readIndex">See <see cref="ClientRead.ReadIndex"/>.</param>
    public void ReadAt(SimulatedServer server, LogIndex? readIndex = null)
    {
        _server = server;
        Read(() => BeginRead(server, readIndex));
    }

    private void Read(Action read) => _server!.Tiering.RunAsClient(() =>
    {
        if (!_server.Tiering.TryRead(read)) OnRefused(ReplyStatus.Diverged);
    });

    private void BeginRead(SimulatedServer server, LogIndex? readIndex)
    {
        var replica = server.Replica!;
        if (_operations.Count == 1)
        {
            string? found = null;
            if (replica.Reads.TryGet(Keys[0], item => found = ValueOf(item, _operations[0])))
            {
                OnRead(replica.State.AppliedIndex, [found]);
                return;
            }
        }
        else
        {
            var found = new List<string?>();
            var read = replica.Reads.TryRead((this, found), static (state, arg) =>
            {
                arg.found.Clear();
                arg.found.AddRange(arg.Item1.ValuesIn(state));
            });
            if (read)
            {
                OnRead(replica.State.AppliedIndex, found);
                return;
            }
        }

        var scope = _operations.Count == 1 ? ReadScope.Key : ReadScope.WholeStore;
        var clientRead = new ClientRead(scope, scope == ReadScope.Key ? Keys[0] : default, this) { ReadIndex = readIndex };
        server.PostToReplica(() => replica.Read(clientRead));
    }

    /// <summary>Submits the encoded commands for the operations that were added.</summary>
    public void WriteAt(SimulatedServer server, ReadOnlyMemory<byte> commands)
    {
        (_server, _commands) = (server, commands);
        var replica = server.Replica!;
        var submission = new ClientRequest(commands, _operations.Count, this);
        server.PostToReplica(() => replica.Submit(submission));
    }

    public void Add(OperationKind kind, string key, string? input, string? expected)
    {
        _operations.Add(new Operation(client, kind, key, input, expected, null, cluster.NextLogicalTime(), Operation.Never));
        _fresh.Add(cluster.Checks.Reference.LastChange(key));
        Keys.Add(Register.Of(key).KeyOf(key));
    }

    public void OnReadable(KeyValueState state)
    {
        cluster.Checks.CheckServes(_server!, state);
        Read(() => OnRead(state.AppliedIndex, [.. ValuesIn(state)]));
    }

    public void OnRefused(ReplyStatus status)
    {
        Finish($"is refused: {status}");
        Refusal = status;
        done(false);
    }

    /// <summary>Checks a read that was served at an index: it must be correct, and no older than what was visible when it began.</summary>
    public void OnRead(LogIndex index, List<string?> values)
    {
        cluster.Corruption.OnServed(_server!);
        for (var i = 0; i < values.Count; i++)
        {
            var operation = _operations[i] with { Output = values[i], Returned = cluster.NextLogicalTime() };
            cluster.Record(operation);
            cluster.Keys.RecordSeen(operation.Key, values[i]);
            if (index < _fresh[i])
                throw new SafetyViolationException($"stale read at {index}, {_fresh[i]} was visible when it began: {operation}");
            if (cluster.Checks.Visible.Index < index)
                throw new SafetyViolationException($"I7: a read at {index}, which no leader committed: {operation}");
            var expected = cluster.Checks.Reference.ValueAt(operation.Key, index);
            if (expected != values[i])
                throw new SafetyViolationException($"I5: a read at {index} should return {expected ?? "(nil)"}: {operation}");
        }

        HasResult = true;
        Finish("is answered");
        done(true);
    }

    public void OnReply(ClientReply reply)
    {
        var results = reply.Results.Span;
        if (reply.Status == ReplyStatus.Committed) cluster.Checks.CheckServes(_server!, _server!.Replica!.State);
        if (reply.Status == ReplyStatus.Committed && RecordResults(ref results) is var executed && executed < _operations.Count)
        {
            // The entry's budget ran out, or a script used undeclared keys. Resubmit the remaining commands, as a session does.
            _operations.RemoveRange(0, executed);
            _fresh.RemoveRange(0, executed);
            WriteAt(_server!, new OperationReader(Upgrades.Next).RemainderOf(_commands, executed, results, new UndeclaredKeyScripts()));
            return;
        }

        Finish($"is sent {reply.Status}");
        HasResult = reply.Status == ReplyStatus.Committed;
        if (HasResult) cluster.Corruption.OnServed(_server!);
        else Refusal = reply.Status;
        if (reply.Status == ReplyStatus.Uncertain) RecordUnknown();
        done(HasResult);
    }

    public void Forget()
    {
        IsDone = true;
        RecordUnknown();
    }

    private void RecordUnknown()
    {
        foreach (var operation in _operations)
        {
            if (operation.Kind == OperationKind.Get) continue;
            cluster.Record(operation);
            cluster.Keys.CountUnknown(operation.Key);
        }
    }

    /// <returns>The number of operations that have a result.</returns>
    private int RecordResults(ref ReadOnlySpan<byte> results)
    {
        var reader = new ReplyReader();
        using var writer = new ReplyWriter { IsResp3 = true };
        var executed = 0;
        foreach (var operation in _operations)
        {
            if (results.IsEmpty || results.SequenceEqual(ScriptOnAnyKeys.Mark)) return executed;
            writer.Clear();
            ReplyTranscoder.Copy(ref results, writer);
            executed++;

            // R23: the history leaves a refused write out, so the checker notices if it has had an effect.
            if (writer.Written.Span.StartsWith("-OOM "u8) && (cluster.Plan.ChangesSettings || cluster.Plan.MemoryBytesMax > 0)) continue;
            if (reader.Read(writer.Written.Span, out var reply, out _) != OperationStatus.Done || reply!.IsError)
                throw new SafetyViolationException($"{reply} for {operation}");
            var output = Register.Of(operation.Key).OutputOf(operation.Kind, reply);
            cluster.Record(operation with { Output = output, Returned = cluster.NextLogicalTime() });
            if (operation.Kind is OperationKind.Set) cluster.Keys.RecordSeen(operation.Key, operation.Input);
        }

        if (!results.IsEmpty) throw new SafetyViolationException("a reply has more results than its request has commands");
        return executed;
    }

    private IEnumerable<string?> ValuesIn(KeyValueState state) =>
        _operations.Select((operation, i) => ValueOf(StartLongRead(state.Find(Keys[i]), operation), operation));

    /// <summary>Simulates a long read, which keeps using a collection while other clients write to it.</summary>
    private Item? StartLongRead(Item? item, Operation operation)
    {
        if (item is not CollectionItem) return item;
        var value = ValueOf(item, operation);
        cluster.Checks.RecheckLongRead?.Invoke();
        cluster.Checks.RecheckLongRead = () =>
        {
            if (ValueOf(item, operation) != value) throw new SafetyViolationException($"R7: {operation.Key} changed during a long read");
        };
        return item;
    }

    private static string? ValueOf(Item? item, Operation operation) => Register.Of(operation.Key).ValueOf(item, operation.Key);

    private void Finish(string how)
    {
        if (IsDone) throw new SafetyViolationException($"a request was answered twice: {_operations[0]}");
        IsDone = true;
        cluster.Trace.Add(6, client, how.Length, (int)_operations[0].Kind);
        if (cluster.Trace.RecordsLines) cluster.Trace.Log($"client {client} {how}: {string.Join(", ", _operations)}");
    }
}
