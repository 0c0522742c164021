using System.Buffers;
using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Replication;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.State;

/// <summary>
/// Applies each request immediately as a log entry, and formats the replies as text: OK, nil, 7, "bulk", -ERR syntax error.
/// </summary>
internal sealed class TestLog : IResultSink
{
    public static readonly ClusterId Cluster = new(new Guid("6f1c2a9e-2f57-4f0c-9a53-8a0f6d2b7c11"));

    /// <summary>The result of a request whose script was deferred and must be submitted again.</summary>
    public const string Deferred = "(again)";

    /// <summary>The result of a request whose command exceeded the ordinary budget and must be submitted as a large one.</summary>
    public const string TooLarge = "(large)";

    public static readonly LargeCommandLimits LargeLimits = new(Limits.TransactionWorkBytesMax, Limits.OrdinaryMemoryBytesMax);

    private readonly OperationWriter _writer = new();
    private readonly OperationReader _reader = new();
    private (RequestOutcome Outcome, string Results)? _last;
    private long _sequence;

    public TestLog(KeyValueState? state = null)
    {
        State = state ?? new KeyValueState(Cluster);
        if (state is null) Session = OpenSession(ordinal: 0, incarnation: 1);
    }

    public KeyValueState State { get; private set; }

    /// <summary>The results of the last request.</summary>
    public string LastResults => _last!.Value.Results;

    /// <summary>Makes all values cold; null to keep them resident.</summary>
    public ColdDisk? Disk { get; set; }

    public long Session { get; set; }

    public long Timestamp { get; set; } = 1_000_000;

    /// <summary>Creates a log that has been raised to a feature level.</summary>
    public static TestLog AtLevel(int level)
    {
        var log = new TestLog();
        log.RaiseTo(level);
        return log;
    }

    public static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    public static string Text(ReadOnlySpan<byte> bytes) => Encoding.Latin1.GetString(bytes);

    public static string ResultsText(ReadOnlySpan<byte> results)
    {
        var texts = new List<string>();
        var reader = new ReplyReader();
        using var writer = new ReplyWriter { IsResp3 = true };
        while (!results.IsEmpty)
        {
            if (results.SequenceEqual(ScriptOnAnyKeys.Mark)) return Deferred;
            if (results is [LargeCommand.Mark]) return TooLarge;
            writer.Clear();
            ReplyTranscoder.Copy(ref results, writer);
            Assert.True(reader.Read(writer.Written.Span, out var reply, out _) == OperationStatus.Done, "The reply is not valid RESP.");
            texts.Add(reply!.Kind == RespKind.BulkString ? $"\"{Text(reply.Bytes.Span)}\"" : reply.ToString());
        }

        return string.Join(' ', texts);
    }

    public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work) =>
        _last = (outcome, ResultsText(results.Span));

    /// <summary>Applies one request of the session in an entry of its own, and returns its results.</summary>
    public string Run(Action<OperationWriter> write) => Run(write, large: null);

    /// <summary>Like <see cref="Run(Action{OperationWriter})"/>, but resubmits a command that is too large, as its origin does.</summary>
    public string RunEvenIfLarge(
        Action<OperationWriter> write, long workBytes = Limits.TransactionWorkBytesMax, long memoryBytes = Limits.OrdinaryMemoryBytesMax) =>
        Run(write) is var results and not TooLarge ? results : Run(write, new LargeCommandLimits(workBytes, memoryBytes));

    /// <summary>Applies one command, given as Latin-1 arguments, and returns its result.</summary>
    public string Do(params string[] arguments) => Run(writer => writer.Add(arguments));

    public long OpenSession(byte ordinal, long incarnation) =>
        long.Parse(Request(0, incarnation, 0, writer => writer.OpenSession(new ReplicaId(ordinal), incarnation)).Results);

    public void RaiseTo(int level)
    {
        var writer = new OperationWriter();
        RaiseLevel.Write(writer, level);
        var request = new ArrayBufferWriter<byte>();
        RequestCodec.Write(request, sessionId: 0, sequence: 0, low: 0, count: 1, writer.Written);
        var entry = NextEntry(request.WrittenMemory);
        State.MarkPending(entry);
        State.Apply(entry, this);
    }

    /// <summary>Gives each later command this much memory, and lets it grow the data by as much (rule R23).</summary>
    public void LimitMemory(long bytes) =>
        State.Context.Allowance = MemoryAllowance.Unlimited with { CommandBytes = bytes, GrowthBytes = bytes, StagedCopyBytes = bytes };

    public string RunInternal(Action<OperationWriter> write) => Request(0, 0, 0, write).Results;

    public (RequestOutcome Outcome, string Results) Request(long session, long sequence, long low, Action<OperationWriter> write)
    {
        var entry = NextEntry(RequestBytes(session, sequence, low, write));
        State.MarkPending(entry);
        if (Disk is null) State.Apply(entry, this);
        else Disk.Apply(State, entry, this);
        return _last!.Value;
    }

    /// <summary>Encodes one request.</summary>
    public ReadOnlyMemory<byte> RequestBytes(long session, long sequence, long low, Action<OperationWriter> write)
    {
        write(_writer);
        var output = new ArrayBufferWriter<byte>(RequestCodec.HeaderBytes + _writer.Written.Length);
        var count = _writer.Count;
        RequestCodec.Write(output, session, sequence, low, count, _writer.Take().Span);
        Assert.True(RequestCodec.Validate(output.WrittenSpan, _reader, Features.Current));
        return output.WrittenMemory;
    }

    public Entry NextEntry(ReadOnlyMemory<byte> payload, long ahead = 0) =>
        new(new LogPosition(new Epoch(1, 0, 7), State.AppliedIndex.Next + ahead), Timestamp, EntryKind.Requests, payload);

    /// <summary>Continues with the state that a snapshot of the current one contains.</summary>
    public void Reload() => State = TestStorage.Decode(TestStorage.Encode(State));

    /// <summary>Returns another log that continues from a snapshot of this one.</summary>
    public TestLog Copy() =>
        new(TestStorage.Decode(TestStorage.Encode(State))) { Session = Session, Timestamp = Timestamp, _sequence = _sequence };

    /// <summary>Returns the array of a string that is too long for a record.</summary>
    public byte[] ArrayOf(string key) => Assert.IsType<StringItem>(State.Peek(Bytes(key), 0, ItemAccess.View)).ValueArray;

    public string? Get(string key) => State.Find(Bytes(key)) is { } item ? Text(item.Value) : null;

    private string Run(Action<OperationWriter> write, LargeCommandLimits? large)
    {
        var (outcome, results) = Request(Session, ++_sequence, _sequence, writer =>
        {
            if (large is { } limits) LargeCommand.Write(writer, limits);
            write(writer);
        });
        if (outcome == RequestOutcome.SlotPaused && State.Shard!.IsPausing) return results;
        if (outcome != RequestOutcome.Executed) Assert.Fail($"The request was not executed: {outcome}");
        if (results != Deferred) return results;
        var script = new OperationWriter();
        write(script);
        return Run(writer => ScriptOnAnyKeys.Write(writer, script.Written), large);
    }
}
