using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Replication;
using AkkaKv.Core.Tests.Search;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations.Memory;

/// <summary>The ways in which a command reaches the data.</summary>
internal enum Route
{
    Alone,
    Large,
    Transaction,
    LargeTransaction,
    Script,
    LargeScript,

    /// <summary>A large read outside the log.</summary>
    Read,
}

/// <summary>What one run of a case did.</summary>
/// <param name="Reply">The beginning of the reply.</param>
/// <param name="PeakBytes">The peak of live memory above that before the run.</param>
/// <param name="GrowthBytes">The change of the state's estimate.</param>
/// <param name="KeptBytes">The change of live memory, without what the estimate had counted in advance.</param>
internal sealed record ChargeRun(string Reply, long ReplyBytes, bool HasChanged, long PeakBytes, long GrowthBytes, long KeptBytes)
{
    public bool IsRefused => Reply is ['!', ..] or ['-', 'O', 'O', 'M', ..] || Reply.Contains("max-command-", StringComparison.Ordinal);
}

/// <summary>Runs the cases of one section of <c>charges.txt</c> under a memory limit, each on the same data.</summary>
internal sealed class ChargeBench : IResultSink, IChangeListener
{
    /// <summary>A longer command is uploaded, and so is a large one.</summary>
    private const int OrdinaryInputBytesMax = Limits.EntryBytesTarget + Limits.ShortRequestBytesMax;

    private const int ScriptArgumentsMax = 7000;

    /// <summary>Calls the commands in ARGV, each of which follows its number of arguments.</summary>
    private const string Caller = "local i = 1 while ARGV[i] do redis.call(unpack(ARGV, i + 1, i + ARGV[i])) i = i + ARGV[i] + 1 end";

    private readonly byte[] _snapshot;
    private readonly long _session;
    private SearchStore? _store;
    private HeapProbe? _probe;
    private long _sequence = 1_000_000;
    private (string Start, long Bytes) _reply;

    public ChargeBench(string section, bool hasListener)
    {
        var log = TestLog.AtLevel(FeatureLevel.Current);
        foreach (var command in ChargeCase.SetupOf(section).SelectMany(static line => line.Expand(static key => key)))
        {
            var reply = log.Run(writer => Write(writer, [command], Route.Large, LimitsOf(Limits.CommandMemoryBytesMax)));
            Assert.DoesNotMatch("^[-(]", reply);
        }

        new SearchStore(log).Settle();
        (_snapshot, _session, IsListening) = (TestStorage.Encode(log.State), log.Session, hasListener);
    }

    public bool IsListening { get; }

    private KeyValueState State => (_store ?? Load()).Log.State;

    /// <summary>Returns false if a server would not send the commands along the route.</summary>
    public static bool MayTake(List<string[]> commands, Route route)
    {
        var operations = commands.Select(TestCommands.FindFor).Distinct().ToList();
        if (route != Route.Read && operations[0] is SearchCommand { RunsInLog: false }) return false;
        var isAllowed = route switch
        {
            Route.Read => commands is [var only] && operations[0].IsReadOnly(RandomCommands.ArgumentsOf(only)),
            Route.Alone or Route.Large => commands is [var only] && !operations[0].IsReadOnly(RandomCommands.ArgumentsOf(only)),
            Route.Script or Route.LargeScript => !operations.Exists(static operation => operation.Is(CommandFlags.NoScript))
                && commands.TrueForAll(static command => command.Length <= ScriptArgumentsMax),
            Route.Transaction or Route.LargeTransaction => !operations[0].Is(CommandFlags.NoMulti),
            _ => throw new ArgumentOutOfRangeException(nameof(route)),
        };
        return isAllowed && (IsLarge(route) || InputBytesOf(commands) <= OrdinaryInputBytesMax);
    }

    public static long InputBytesOf(List<string[]> commands) => commands.Sum(static command => command.Sum(static one => 1L + one.Length));

    public string Dump(string key)
    {
        string[] command = key == "" ? ["FUNCTION", "DUMP"] : ["DUMP", key];
        var operation = TestCommands.FindFor(command);
        using var reply = new ReplyWriter();
        using var readSet = ReadSet.Of(operation, RandomCommands.ArgumentsOf(command), State);
        var environment = new ReadEnvironment(int.MaxValue) { LargeLimits = LimitsOf(Limits.CommandMemoryBytesMax) };
        Assert.Equal(ExceededLimit.None, operation.ReadPinned(RandomCommands.ArgumentsOf(command), readSet, reply, environment));
        return TestLog.Text(reply.Written.Span[(reply.Written.Span.IndexOf((byte)'\n') + 1)..^2]);
    }

    /// <param name="limit">The memory of the command, and the most by which it may grow the data.</param>
    /// <param name="ignoredBytes">A peak below this need not be found.</param>
    public ChargeRun Run(List<string[]> commands, Route route, long limit, long ignoredBytes)
    {
        var limits = LimitsOf(limit);
        var (state, dataBytes, reservedBytes) = (State, State.DataBytes, ReservedBytes());
        _store!.Log.LimitMemory(limit);
        var entry = route == Route.Read ? null : EntryOf(writer => Write(writer, commands, route, limits));
        Action action = entry is null ? ReadOf(commands[0], limits) : () => Apply(entry);

        _probe = new HeapProbe();
        state.Observers.Add(_probe);
        var peak = _probe.PeakOf(action, ignoredBytes);
        state.Observers.Remove(_probe);
        var (reply, hasChanged) = (_reply, entry is not null && state.Outcomes.Last.Index == entry.Index);

        // The next request releases the reply that the session has recorded. A server would also trim its scripts to the logged limit.
        const int SmallLimit = 1024 * 1024;
        _store.Log.LimitMemory(SmallLimit);
        Apply(EntryOf(static writer => writer.Add("DEL", "absent")));
        state.Context.Databases.TrimScripts(SmallLimit);
        while (state.Compact())
        {
        }

        var keptBytes = _probe.KeptBytes - Math.Max(0, reservedBytes - ReservedBytes());
        var run = new ChargeRun(reply.Start, reply.Bytes, hasChanged, peak, state.DataBytes - dataBytes, keptBytes);
        GC.KeepAlive(action);
        if (hasChanged || run.GrowthBytes != 0 || run.KeptBytes > ignoredBytes / 4) _store = null;
        return run;
    }

    public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work)
    {
        Assert.Equal(RequestOutcome.Executed, outcome);
        OnReply(results.Span, results.Length);
    }

    public bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent) => true;

    public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes) => _probe?.Sample();

    public void OnReplaced()
    {
    }

    private static LargeCommandLimits LimitsOf(long memoryBytes) => new(LargeCommandLimits.WorkOf(TimeSpan.FromSeconds(5)), memoryBytes);

    private static bool IsLarge(Route route) => route is not (Route.Alone or Route.Transaction or Route.Script);

    private static void Write(OperationWriter writer, List<string[]> commands, Route route, LargeCommandLimits limits)
    {
        if (IsLarge(route)) LargeCommand.Write(writer, limits);
        var inner = new OperationWriter();
        if (route is Route.Script or Route.LargeScript)
        {
            inner.Add(["EVAL", Caller, "0", .. commands.SelectMany(static command => command.Prepend($"{command.Length}"))]);
            ScriptOnAnyKeys.Write(writer, inner.Written);
        }
        else if (route is Route.Transaction or Route.LargeTransaction)
        {
            foreach (var command in commands) inner.Add(command);
            Transaction.Begin(writer, inner, watched: 0);
        }
        else
        {
            writer.Add(commands[0]);
        }
    }

    /// <summary>Returns the memory that filters and sketches count as, but have not allocated yet.</summary>
    private long ReservedBytes() =>
        State.Context.Databases.First.Table.Heap.Objects.Sum(static item => item.MemoryBytes - UndoLog.BytesOf(item));

    private SearchStore Load()
    {
        _store = new SearchStore(new TestLog(TestStorage.Decode(_snapshot)) { Session = _session });
        _store.Settle();
        (State.Feed = new ChangeFeed()).Add(this);
        return _store;
    }

    private Entry EntryOf(Action<OperationWriter> write)
    {
        var entry = _store!.Log.NextEntry(_store.Log.RequestBytes(_session, ++_sequence, _sequence, write));
        State.MarkPending(entry);
        return entry;
    }

    private void Apply(Entry entry) => State.Apply(entry, this);

    private Action ReadOf(string[] command, LargeCommandLimits limits)
    {
        var writer = new OperationWriter();
        writer.Add(command);
        var encoded = writer.Take();
        return () =>
        {
            var bytes = encoded.Span;
            Assert.True(new OperationReader().TryRead(ref bytes, out var frame));
            using var readSet = ReadSet.Of(frame.Operation, frame.Arguments, State);
            readSet.Pin();
            using var reply = new ReplyWriter { IsChunked = true };
            var environment = new ReadEnvironment((int)limits.MemoryBytes, _store!.Log.Timestamp) { LargeLimits = limits };
            frame.Operation.ReadPinned(frame.Arguments, readSet, reply, environment);
            OnReply(reply.Written.Span, reply.Length);
        };
    }

    private void OnReply(ReadOnlySpan<byte> reply, long bytes)
    {
        _probe?.Sample();
        _reply = (TestLog.Text(reply[..Math.Min(reply.Length, 160)]), bytes);
    }
}
