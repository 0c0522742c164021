using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.World;

/// <summary>
/// A client that runs random Lua scripts on keys of all types: by source, by hash, as functions and in transactions, with and without
/// declared keys. The scripts are meaningless, but their effects, replies and costs must be the same on every replica.
/// With <see cref="Plan.UsesAllCommands"/>, it mostly sends <see cref="RandomCommands"/>.
/// </summary>
internal sealed class SimulatedScripter(SimulatedCluster cluster, int home, Prng random) : IClientReplySink
{
    /// <summary>The work budget of one script, small enough that many scripts become large commands.</summary>
    private const int WorkBytesMax = 512 * 1024;

    /// <summary>A statement that exceeds a script's memory limit.</summary>
    private const string ExcessiveAllocation = "\na = ('x'):rep(2 ^ 26)\n";

    private static readonly string[] Keys = ["p string", "p hash", "p list", "p set", "p zset", "p stream"];

    private static readonly string[] Commands =
    [
        "'set', K[1], ?", "'get', K[1]", "'incrbyfloat', K[1], ?", "'append', K[1], ?", "'setbit', K[1], 7, 1", "'getdel', K[1]",
        "'hset', K[2], ?, ?", "'hgetall', K[2]", "'hincrby', K[2], ?, ?", "'hrandfield', K[2], 2", "'hpexpire', K[2], 50, 'fields', 1, ?",
        "'rpush', K[3], ?, ?", "'lpop', K[3], 2", "'lrange', K[3], 0, -1", "'lrem', K[3], 1, ?",
        "'sadd', K[4], ?, ?", "'spop', K[4]", "'smembers', K[4]", "'srandmember', K[4], -3",
        "'zadd', K[5], ?, ?", "'zrange', K[5], 0, -1, 'withscores'", "'zpopmin', K[5]", "'zincrby', K[5], ?, ?",
        "'xadd', K[6], '*', ?, ?", "'xrange', K[6], '-', '+'", "'xtrim', K[6], 'maxlen', 3",
        "'del', K[math.random(6)]", "'copy', K[math.random(6)], K[math.random(6)], 'replace'", "'pexpire', K[math.random(6)], 50",
        "'dump', K[math.random(6)]", "'sort', K[math.random(6)], 'alpha'", "'scan', 0", "'randomkey'", "'time'", "'select', ?",
        "'publish', ?, ?", "'spublish', K[1], ?",
    ];

    private readonly OperationWriter _writer = new();
    private readonly ulong _firstProgram = random.NextBits();
    private RandomCommands? _anyCommands;
    private SimulatedServer? _server;
    private ReadOnlyMemory<byte> _commands;
    private int _count;
    private int _requests;

    /// <summary>The reply that the first command of the request gets if it is executed twice; null once that command has a reply.</summary>
    private byte[]? _replyIfRepeated;

    public bool IsIdle { get; private set; } = true;

    /// <summary>The numbers of commands that returned a value and an error.</summary>
    public (int Values, int Errors) Replies { get; private set; }

    /// <summary>Adapts a plan to scripts, which are about twenty times as large as other commands.</summary>
    public static Plan AdjustPlan(Plan plan) => plan with
    {
        Budget = plan.Budget with { AtomicWorkBytes = WorkBytesMax },
        LogTailBytes = Math.Max(plan.LogTailBytes, 20 * Plan.LogTailBytesToCrash),
        MessageBytes = 20 * plan.MessageBytes,
        SnapshotChunkBytes = 20 * plan.SnapshotChunkBytes,
    };

    /// <summary>Adapts a plan to <see cref="Plan.UsesAllCommands"/>. The histories of ordinary clients do not allow for FLUSHALL.</summary>
    public static Plan AdjustPlanToAllCommands(Plan plan) => plan with
    {
        ClientsPerServer = 0,
        Transfers = 0,
        Scripters = 3,
        IsCurrentLevel = true,
        Faults = plan.Faults | Faults.Kill | Faults.CleanStop | Faults.Snapshots,
        EntriesPerSnapshot = Math.Min(plan.EntriesPerSnapshot, 15),

        // An entry must fit in a segment. With arguments of up to 9 KB, the requests of one entry can exceed the usual segments.
        SegmentBytes = 1024 * 1024,
    };

    public void Begin() => ScheduleNext();

    /// <summary>Handles the loss of the connection.</summary>
    public void OnServerDied(SimulatedServer server)
    {
        if (!IsIdle && _server == server) ScheduleNext();
    }

    public void OnReply(ClientReply reply)
    {
        var results = reply.Results.Span;
        if (_replyIfRepeated is not null && results.StartsWith(_replyIfRepeated))
            throw new SafetyViolationException("R27: a command before a large one was executed twice");
        if (_replyIfRepeated is not null && !results.IsEmpty)
            (_replyIfRepeated, Replies) = (null, (Replies.Values - 1, Replies.Errors)); // Only the replies of scripts count.
        var executed = reply.Status == ReplyStatus.Committed ? Count(ref results) : _count;
        if (executed == _count)
        {
            ScheduleNext();
            return;
        }

        // The entry's budget ran out, or a script used undeclared keys.
        _commands = new OperationReader(Upgrades.Next).RemainderOf(_commands, executed, results, new UndeclaredKeyScripts());
        _count -= executed;
        Submit();
    }

    private int Count(ref ReadOnlySpan<byte> results)
    {
        var (values, errors) = (0, 0);
        using var skipped = new ReplyWriter();
        while (!results.IsEmpty && !results.SequenceEqual(ScriptOnAnyKeys.Mark))
        {
            if (results[0] == '-') errors++;
            else values++;
            ReplyTranscoder.Copy(ref results, skipped);
        }

        Replies = (Replies.Values + values, Replies.Errors + errors);
        return values + errors;
    }

    private void ScheduleNext()
    {
        IsIdle = true;
        cluster.Timeline.After(Timeline.Milliseconds(cluster.Plan.ThinkMilliseconds * (1 + (4 * random.NextDouble()))), Act);
    }

    private void Act()
    {
        if (cluster.ClientsStop) return;
        _server = cluster.Servers[random.Chance(0.9) ? home : random.Next(cluster.Servers.Length)];
        if (!_server.IsUp || _server.IsPaused)
        {
            ScheduleNext();
            return;
        }

        IsIdle = false;
        var number = $"{++_requests}";
        _replyIfRepeated = System.Text.Encoding.ASCII.GetBytes($"${number.Length}\r\n{number}\r\n");
        _writer.Add("SET", $"p last {_firstProgram}", number, "GET");
        _count = 2 + random.Next(cluster.Plan.UsesAllCommands ? 30 : 2);
        for (var i = 1; i < _count; i++) Write();
        _commands = _writer.Take();
        Submit();
    }

    private void Submit()
    {
        var (replica, request) = (_server!.Replica!, new ClientRequest(_commands, _count, this));
        _server.PostToReplica(() => replica.Submit(request));
    }

    private void Write()
    {
        if (random.Next(6) > 0)
        {
            Write(_writer);
            return;
        }

        var queue = new OperationWriter();
        for (var i = 0; i < 2; i++) Write(queue);
        Transaction.Begin(_writer, queue, watched: 0);
    }

    private void WriteAnyCommand(OperationWriter to)
    {
        _anyCommands ??= new RandomCommands(new Random((int)_firstProgram));
        var command = _anyCommands.Next(_server!.Replica!.State.Level);
        var removesRestoredData = cluster.Plan.Restores && command.Any(static word => word is "FLUSHALL" or "FLUSHDB" or "SWAPDB");
        RandomCommands.Write(to, removesRestoredData ? ["DEL", "str1"] : command, database: 0);
    }

    private void Write(OperationWriter to)
    {
        if (cluster.Plan.UsesAllCommands && _server!.Replica!.State.Level >= FeatureLevel.V5 && random.Next(10) > 0)
        {
            WriteAnyCommand(to);
            return;
        }

        // Use few distinct programs, so that EVALSHA finds some and misses others.
        var number = random.Next(20);
        var program = "local K = #KEYS > 0 and KEYS or ARGV\n" + RandomProgram.Of(_firstProgram + (ulong)number, Commands);
        if (number == 7) program = program.Replace("\nreturn {", ExcessiveAllocation + "return {", StringComparison.Ordinal);
        string[] keys = [random.Next(4) > 0 ? $"{Keys.Length}" : "0", .. Keys];
        switch (random.Next(12))
        {
            case 0 when number % 2 == 0 && _server!.Replica!.State.Level >= OperationTable.Get<CachedScriptLoad>().Level:
                to.Add("CACHEDSCRIPTLOAD", "LOAD", program);
                break;
            case 0:
                to.Add("SCRIPT", "LOAD", program);
                break;
            case 1 when random.Next(4) == 0:
                to.Add("SCRIPT", "FLUSH");
                break;
            case 1 when number < 10 && _server!.Replica!.State.Level >= OperationTable.Get<ScriptLimit>().Level:
                to.Add("SCRIPT", "LIMIT", number < 5 ? "LONG" : "SHORT");
                break;
            case 2 or 3:
                to.Add(["EVALSHA", $"{ScriptId.Of(System.Text.Encoding.Latin1.GetBytes(program))}", .. keys]);
                break;
            case 4:
                to.Add(["EVAL_RO", program, .. keys]);
                break;
            case 5:
                var function = $"redis.register_function('f{number % 3}', function(KEYS, ARGV)\n{program} end)";
                to.Add("FUNCTION", "LOAD", "REPLACE", $"#!lua name=l{number % 3}\n{function}");
                break;
            case 6 or 7:
                to.Add(["FCALL", $"f{number % 3}", .. keys]);
                break;
            default:
                to.Add(["EVAL", program, .. keys]);
                break;
        }
    }
}
