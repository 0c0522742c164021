using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Replication;
using AkkaKv.Core.Tests.Search;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations.Costs;

/// <summary>
/// Measures commands in the log, each on the same <see cref="ExtremeData"/>. A script sends them where it can, because a script can repeat
/// a command until its charges stop it. A transaction sends the others.
/// </summary>
internal sealed class CommandBench : IResultSink
{
    /// <summary>A time after all expiries that the generated commands set.</summary>
    private const long FarFuture = 5_000_000_000_000;

    /// <summary>The repetitions outweigh the fixed cost of an entry.</summary>
    public const int Repetitions = 8;

    /// <summary>The work that stands for the fixed cost of an entry, on data that is not in the CPU's caches.</summary>
    private const int EntryWork = 40 * 1024;

    /// <summary>The work that a command may do, which stands for a fifth of a second.</summary>
    private static readonly LargeCommandLimits CommandLimits = new(4L * Limits.TransactionWorkBytesMax, Limits.OrdinaryMemoryBytesMax);

    private readonly ExtremeData _data;
    private readonly TestLog _original;
    private readonly byte[] _snapshot;
    private TestLog? _log;
    private long _sequence = 1_000_000;
    private long _work;

    public CommandBench(ExtremeData data, int level = FeatureLevel.Current)
    {
        (_data, _original) = (data, TestLog.AtLevel(level));
        foreach (var command in data.Setup().Where(IsValid)) _original.RunEvenIfLarge(writer => writer.Add(command));
        Assert.True(data.Extreme != Extreme.ManyRules || _original.State.Users?.Find(ExtremeData.User) is not null);
        _snapshot = TestStorage.Encode(_original.State);
    }

    /// <summary>Returns the cost of a command; nothing for one that no log can contain. The arguments count as charged.</summary>
    /// <param name="memoryBytes">The memory that the heaps have for the command.</param>
    public Cost Run(ArgumentTemplate template, int seed, long memoryBytes = Limits.CommandMemoryBytesMax)
    {
        var command = _data.Draw(template, seed);
        if (RandomCommands.Find(command) is not { } operation || operation is SearchCommand { RunsInLog: false }) return default;
        var isInScript = !operation.Is(CommandFlags.NoScript);
        if (!isInScript && (operation.Is(CommandFlags.NoMulti) || !IsValid(command))) return default;

        var log = _log ??= Load();
        var entry = NextEntry(log, command, isInScript);
        log.LimitMemory(memoryBytes);
        log.State.MarkPending(entry);
        var start = Cost.Read(work: 0);
        log.State.Apply(entry, this);
        var cost = Cost.Read(EntryWork + _work + entry.Payload.Length) - start;
        if (log.State.Outcomes.Last.Index == entry.Index) _log = null;
        return cost;
    }

    public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work)
    {
        Assert.Equal(RequestOutcome.Executed, outcome);
        _work = work;
    }

    private static bool IsValid(string[] command) => RandomCommands.Find(command) is { } operation
        && operation.Validate(RandomCommands.ArgumentsOf(command), Limits.KeyBytesMax, Limits.ValueBytesMax, Features.Current) is null;

    private static void WriteTransaction(OperationWriter writer, string[] command)
    {
        var queue = new OperationWriter();
        for (var i = 0; i < Repetitions; i++) queue.Add(command);
        Transaction.Begin(writer, queue, watched: 0);
    }

    private Entry NextEntry(TestLog log, string[] command, bool isInScript) =>
        log.NextEntry(log.RequestBytes(log.Session, ++_sequence, _sequence, writer =>
        {
            LargeCommand.Write(writer, CommandLimits);
            if (isInScript) WriteScript(writer, command);
            else WriteTransaction(writer, command);
        }));

    private void WriteScript(OperationWriter writer, string[] command)
    {
        var script = $"for i = 1, {Repetitions} do redis.pcall(unpack(ARGV)) end";
        var arguments = RandomCommands.ArgumentsOf(["EVAL", script, "0", .. command]);
        var user = _data.Extreme == Extreme.ManyRules ? ExtremeData.User : null;
        ScriptOnAnyKeys.Write(writer, TestCommands.Find("EVAL"), arguments, Limits.ValueBytesMax, database: 0, user);
    }

    private TestLog Load()
    {
        var log = new TestLog(TestStorage.Decode(_snapshot)) { Session = _original.Session };
        new SearchStore(log).Settle();
        log.Timestamp = _data.Extreme == Extreme.ManyExpired ? FarFuture : _original.Timestamp;

        // The first script of a state creates its engine, which would count in every measurement of a command that writes.
        log.State.Apply(NextEntry(log, ["PING"], isInScript: true), this);
        return log;
    }
}
