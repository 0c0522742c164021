using System.Buffers;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Staging;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.World;

/// <summary>
/// A client that restores one generation of <see cref="RestoredData"/> after another through staging (rule R26). It repeats each command at
/// a random server until it has a definite reply, and abandons some restores halfway.
/// </summary>
internal sealed class SimulatedRestorer(SimulatedCluster cluster, Prng random) : IClientReplySink
{
    private SimulatedServer? _server;
    private Phase _phase;
    private byte[] _stream = [];
    private int _offset;
    private long _generation;

    private enum Phase
    {
        Idle,
        Begin,
        Append,
        Commit,
    }

    public bool IsIdle => _phase == Phase.Idle;

    public int Committed { get; private set; }

    /// <summary>The number of commands that were retried because their server died or their outcome was unknown.</summary>
    public int Repeated { get; private set; }

    /// <summary>Adapts a plan to restores: they replace all keys, which the histories of ordinary clients do not allow for.</summary>
    public static Plan AdjustPlan(Plan plan) => plan with
    {
        ClientsPerServer = 0,
        Transfers = 0,
        Scripters = 1,
        EvictionPolicy = default,
        EntriesPerSnapshot = Math.Min(plan.EntriesPerSnapshot, 15),
    };

    public void Begin()
    {
        if (cluster.Plan.Restores) Schedule();
    }

    public void OnServerDied(SimulatedServer server)
    {
        if (_server == server) OnReply(new ClientReply(ReplyStatus.Uncertain, default));
    }

    public void OnReply(ClientReply reply)
    {
        _server = null;
        var text = Encoding.ASCII.GetString(reply.Results.Span).TrimEnd();
        if (reply.Status != ReplyStatus.Committed || text.Length == 0) Repeated++;
        else if (text.StartsWith("-ERR no such staging area", StringComparison.Ordinal)) _phase = Phase.Idle;
        else if (text[0] == ':') Advance(int.Parse(text[1..]));
        else throw new SafetyViolationException($"R26: restore {_generation} got the reply {text}");
        Schedule();
    }

    private void Advance(int reply)
    {
        if (_phase == Phase.Commit)
        {
            // A delayed BEGIN of an abandoned restore can drop an area, but it cannot undo a commit.
            if (RestoredData.Check(cluster.Checks.Reference.State!, cluster.Plan) != _generation)
                throw new SafetyViolationException($"R26: restore {_generation} was acknowledged and is not visible");
            Committed++;
            _phase = Phase.Idle;
            return;
        }

        if (_phase == Phase.Append) _offset = reply;
        _phase = random.Chance(0.02) ? Phase.Idle : _offset == _stream.Length ? Phase.Commit : Phase.Append;
    }

    private void Schedule() => cluster.Timeline.After(Timeline.Milliseconds(1 + random.Next(10)), Send);

    private void Send()
    {
        if (IsIdle && cluster.ClientsStop) return;
        var server = cluster.Servers[random.Next(cluster.Servers.Length)];
        var (levelMin, chunkBytesMax) = cluster.Plan.UsesModuleTypes ? (FeatureLevel.V6, 5_000) : (FeatureLevel.V3, 400);
        if (!server.IsUp || server.IsPaused || server.Replica!.State.Level < levelMin)
        {
            Schedule();
            return;
        }

        if (IsIdle) StartGeneration(server.Replica.State.Level);
        var chunk = _stream.AsSpan(_offset, Math.Min(1 + random.Next(chunkBytesMax), _stream.Length - _offset));
        var command = new OperationWriter();
        command.Add(_phase switch
        {
            Phase.Begin => ["STAGE", "BEGIN", $"{_generation}", "REPLACE"],
            Phase.Append => ["STAGE", "APPEND", $"{_generation}", $"{_offset}", Encoding.Latin1.GetString(chunk)],
            _ => ["STAGE", "COMMIT", $"{_generation}", $"{_offset}", $"{Crc32C.Compute(_stream)}", .. HoldOption()],
        });
        var (replica, request) = (server.Replica, new ClientRequest(command.Take(), 1, this));
        _server = server;
        server.PostToReplica(() => replica.Submit(request));
    }

    private string[] HoldOption() => _generation % 3 == 0 ? ["HOLD"] : [];

    private void StartGeneration(int level)
    {
        var stream = new ArrayBufferWriter<byte>();
        var records = new RecordWriter((record, _) => stream.Write(record), fragmentElements: 3);

        // An append-only file may name a database that stays empty. Below level 6 a restart then changes what the commit does.
        if (cluster.Plan.UsesAllCommands && level >= FeatureLevel.V6)
            records.Write(database: 9, OperationTable.Named("flushdb"), new Resp.OwnedRequest("FLUSHDB").Arguments);
        RestoredData.Write(++_generation, records);
        if (cluster.Plan.UsesModuleTypes) RestoredData.WriteModuleTypes(_generation, records);
        (_stream, _offset, _phase) = (stream.WrittenSpan.ToArray(), 0, Phase.Begin);
    }
}
