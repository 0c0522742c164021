using System.Text;
using System.Text.RegularExpressions;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Search;

/// <summary>A store whose commands are lines of UTF-8, with backticks around an argument that has spaces.</summary>
internal sealed partial class SearchStore(TestLog log)
{
    /// <summary>The result of a read that has to wait for its index.</summary>
    public const string Behind = "(behind)";

    public SearchStore(params string[] lines)
        : this(TestLog.AtLevel(FeatureLevel.Current))
    {
        foreach (var line in lines) Assert.DoesNotMatch("^[-(]", Do(line));
    }

    public TestLog Log => log;

    /// <summary>The graphs that reads outside the log use; null to scan.</summary>
    public GraphCache? Graphs { get; set; }

    /// <summary>Splits a line. An argument of the form <c>floats:1,2</c> becomes a vector.</summary>
    public static string[] Split(string line) =>
    [
        .. Argument().Matches(line).Select(static match => match.Value.Trim('`')).Select(static argument => TestLog.Text(
            argument.StartsWith("floats:", StringComparison.Ordinal)
                ? [.. argument[7..].Split(',').SelectMany(static number => BitConverter.GetBytes(float.Parse(number)))]
                : Encoding.UTF8.GetBytes(argument))),
    ];

    /// <summary>Returns a text of different words.</summary>
    public static string Words(int first, int count) => string.Join(' ', Enumerable.Range(first, count).Select(static word => $"w{word}"));

    /// <summary>Runs a command in the log.</summary>
    public string Do(string line) => Do(Split(line));

    /// <summary>Runs a command in the log. A read gets there only in a transaction.</summary>
    public string Do(string[] request) => TestCommands.FindFor(request) is SearchCommand command && command.Is(CommandFlags.ReadOnly)
        ? log.RunEvenIfLarge(writer => InTransaction(writer, request))[1..^1]
        : log.RunEvenIfLarge(writer => writer.Add(request));

    public static void InTransaction(OperationWriter writer, string[] request)
    {
        var commands = new OperationWriter();
        commands.Add(request);
        Transaction.Begin(writer, commands, watched: 0);
    }

    /// <summary>Runs a read outside the log, and returns its RESP2 reply.</summary>
    public string Read(string line) => Begin(Split(line))();

    /// <summary>Returns the keys that a query of the index <c>i</c> finds, in order; or its error.</summary>
    public string Keys(string query, string options = "DIALECT 2") =>
        Read($"FT.SEARCH i `{query}` NOCONTENT LIMIT 0 1000 {options}") is var reply && reply is ['[', .. var list, ']']
            ? string.Join(' ', list.Split(", ").Skip(1))
            : reply;

    /// <summary>Opens the index of a read now. The result executes the read, on any thread.</summary>
    public Func<string> Begin(string[] request, bool isResp3 = false)
    {
        var operation = TestCommands.FindFor(request);
        var readSet = ReadSet.Of(operation, RandomCommands.ArgumentsOf(request), log.State);
        return () =>
        {
            using (readSet)
            {
                if (readSet.Index is { } index && ((IndexRead)operation).MustWaitFor(index)) return Behind;
                using var reply = new ReplyWriter { IsResp3 = isResp3 };
                var environment = new ReadEnvironment(int.MaxValue) { Cache = Graphs is null ? null : new LocalSearch(Graphs) };
                operation.ReadPinned(RandomCommands.ArgumentsOf(request), readSet, reply, environment);
                new ReplyReader().Read(reply.Written.Span, out var value, out _);
                return value!.ToString();
            }
        };
    }

    public Item Find(string key) => log.State.Find(TestLog.Bytes(key))!;

    /// <summary>Evicts keys in one entry.</summary>
    public void Evict(IEnumerable<string> keys) => log.RunInternal(writer =>
    {
        foreach (var key in keys) RemovalIfUnchanged.Write<EvictIfUnchanged>(writer, Find(key), database: 0);
    });

    /// <summary>Gives the store a heap whose data has just used up its share, and returns the heap.</summary>
    /// <param name="partBytes">The limit of <see cref="HeapShare.Indexing"/>. That of old versions is three times as much.</param>
    public HeapTable Fill(long partBytes)
    {
        // A small heap gives the data no more than a third.
        var dataBytes = log.State.MemoryBytes;
        Assert.InRange(dataBytes, 0, 12 * partBytes);
        return Use(new HeapTable(dataBytes + (24 * partBytes), dataBytes));
    }

    /// <summary>Does what the replica does with its heap after each batch of entries.</summary>
    public HeapTable Use(HeapTable heap)
    {
        heap.Report(HeapShare.Data, log.State.MemoryBytes);
        log.State.Indexes.SetLimits(log.State, heap, new MemoryLimit(heap.Limit.DataBytes, default), heap.Limit);
        return heap;
    }

    /// <summary>Returns true if an entry with this command would be applied off the replica's thread.</summary>
    public bool IsOffThread(string line) =>
        log.State.IsLarge(log.NextEntry(log.RequestBytes(log.Session, 1, 1, writer => writer.Add(Split(line)))), out _);

    /// <summary>Does the indexing of an empty entry that is applied off the replica's thread.</summary>
    public void EndOffThread()
    {
        log.State.Indexes.BeginEntry(log.NextEntry(payload: default), log.State.Features, isOffThread: true);
        log.State.Indexes.EndEntry(mayBuild: true);
    }

    /// <summary>Does what the replica does between entries, until nothing is left.</summary>
    public void Settle()
    {
        while (log.State.Indexes.Step(mayBuild: true, isOffThread: true))
        {
        }

        foreach (var index in log.State.Indexes.Unannounced.ToList())
            log.RunInternal(writer => IndexState.Write(writer, index));
        if (log.State.Indexes.Debt is { Owed: > 0 } debt) log.RunInternal(writer => IndexSettled.Write(writer, debt));
    }

    [GeneratedRegex("`[^`]*`|[^ ]+")]
    private static partial Regex Argument();
}
