using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.World;

/// <summary>
/// A client that watches a key which is absent between any two entries. Its transaction creates the key, increments a counter and removes
/// the key again. The counter is not watched, so it shows whether a transaction ran although another one had touched the key (rule R21).
/// </summary>
internal sealed class SimulatedWatcher(SimulatedCluster cluster, Prng random) : IClientReplySink, IClientReadSink
{
    /// <summary>No other client uses this database, so it may be flushed.</summary>
    private const int Database = 7;

    private SimulatedServer? _server;
    private ClientRequest? _request;
    private long _counter;
    private WatchCondition _seen;

    public bool IsIdle { get; private set; } = true;

    public int Executed { get; private set; }

    public int Aborted { get; private set; }

    public void Begin() => ScheduleNext();

    public void OnServerDied(SimulatedServer server)
    {
        if (!IsIdle && _server == server) ScheduleNext();
    }

    public void OnReadable(KeyValueState state)
    {
        if (state.Level < FeatureLevel.V3)
        {
            ScheduleNext();
            return;
        }

        _counter = state.Peek("touches"u8) is { } item && RespNumber.TryParse(item.Value, out var counter) ? counter : 0;
        _seen = WatchCondition.Of(state.Peek("flag"u8, Database), state.AppliedIndex, state.Features);
        _request = Compose();
        var generation = _server!.Generation;
        cluster.Timeline.After(Timeline.Milliseconds(random.NextDouble()), () =>
        {
            if (_server.Generation == generation) Submit();
        });
    }

    public void OnRefused(ReplyStatus status) => ScheduleNext();

    public void OnReply(ClientReply reply)
    {
        if (reply.Status != ReplyStatus.Committed) ScheduleNext();
        else if (reply.Results.IsEmpty) Submit(); // Other requests used up the entry's budget.
        else Check(reply.Results.Span);
    }

    private void Check(ReadOnlySpan<byte> results)
    {
        Invariant.Holds(new ReplyReader().Read(results, out var result, out _) == OperationStatus.Done);
        if (result!.IsNull) Aborted++;
        if (result is { IsNull: false, Kind: RespKind.Array })
        {
            Executed++;
            if (result.Items[1].Integer != _counter + 1)
                throw new SafetyViolationException("R21: a transaction ran although its absent watched key was created and removed");
        }

        ScheduleNext();
    }

    private void ScheduleNext()
    {
        IsIdle = true;
        cluster.Timeline.After(Timeline.Milliseconds(cluster.Plan.ThinkMilliseconds * (0.1 + random.NextDouble())), Watch);
    }

    private void Watch()
    {
        if (cluster.ClientsStop) return;
        _server = cluster.Servers[random.Next(cluster.Servers.Length)];
        if (!_server.IsUp || _server.IsPaused)
        {
            ScheduleNext();
            return;
        }

        IsIdle = false;
        var replica = _server.Replica!;
        _server.PostToReplica(() => replica.Read(new ClientRead(ReadScope.WholeStore, default, this)));
    }

    private void Submit()
    {
        var (replica, request) = (_server!.Replica!, _request!);
        _server.PostToReplica(() => replica.Submit(request));
    }

    private ClientRequest Compose()
    {
        var commands = new OperationWriter();
        Write(commands, "INCR", Database, "flag"u8);
        Write(commands, "INCR", 0, "touches"u8);
        if (random.Chance(0.8)) Write(commands, "DEL", Database, "flag"u8);
        else Write(commands, "FLUSHDB", Database, "SYNC"u8);
        var writer = new OperationWriter();
        Transaction.Begin(writer, commands, watched: 1);
        Transaction.Watch(writer, "flag"u8, cluster.Mutant.IgnoresRemovals ? new WatchCondition(_seen.Version) : _seen, Database);
        return new ClientRequest(writer.Take(), count: 1, this);
    }

    private static void Write(OperationWriter commands, string name, int database, ReadOnlySpan<byte> argument)
    {
        commands.Begin(TestCommands.Find(name), 1, database: database);
        commands.Add(argument);
    }
}
