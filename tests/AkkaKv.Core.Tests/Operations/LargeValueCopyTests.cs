using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests that large values are not copied, so that many clients with unread replies do not each hold a copy.</summary>
[Trait("Speed", "Slow")]
public sealed class LargeValueCopyTests
{
    private const int Length = 8_000_000;

    private readonly TestLog _log = new();

    [Theory]
    [InlineData("GET k", 1)]
    [InlineData("GETEX k", 1)]
    [InlineData("MGET k k k k k k k", 7)]
    public void Reply_borrows_a_large_value_and_is_unaffected_by_later_writes(string command, int times)
    {
        _log.Run(static writer => writer.Set("k"u8, new byte[Length]));
        var writer = new OperationWriter();
        writer.Add(command.Split(' '));
        var rest = writer.Written;
        Assert.True(new OperationReader().TryRead(ref rest, out var frame));
        using var reply = new ReplyWriter { IsChunked = true };

        var before = GC.GetAllocatedBytesForCurrentThread();
        var readSet = ReadSet.Of(frame.Operation, frame.Arguments, _log.State);
        frame.Operation.Read(frame.Arguments, readSet, reply, new ReadEnvironment(int.MaxValue));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
        Assert.True(readSet.IsInline);
        Assert.InRange(reply.Length, times * Length, (times * Length) + 200);

        // Overwrite the value while the reply is still unsent.
        _log.Run(static writer => writer.Set("k"u8, Bytes(new string('x', Length))));
        for (var at = 0; at < reply.Length; at += reply.From(at).Length) Assert.False(reply.From(at).Span.Contains((byte)'x'));
    }

    [Theory]
    [InlineData("GETEX k PERSIST", "")]
    [InlineData("GETEX k EX 100", "")]
    [InlineData("SET k other NX GET", "")]
    [InlineData("GETDEL k", "")]
    [InlineData("EXEC", "*2\r\n+OK\r\n")]
    public void Logged_reply_is_not_copied_and_survives_writes_and_snapshots(string command, string before)
    {
        _log.Run(static writer => writer.Set("k"u8, new byte[Length]));
        var session = _log.OpenSession(ordinal: 1, incarnation: 1);
        var request = _log.RequestBytes(session, 1, 1, writer =>
        {
            if (command == "EXEC") writer.Transaction([], "SET other v", "GET k");
            else writer.Add(command.Split(' '));
        });
        byte[] expected = [.. Bytes($"{before}${Length}\r\n"), .. new byte[Length], .. "\r\n"u8];
        var results = new LastResults();

        var allocated = GC.GetAllocatedBytesForCurrentThread();
        _log.State.Apply(_log.NextEntry(request), results);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, Length / 8);

        _log.Do("SETRANGE", "k", "100", "x");
        var restored = new TestLog(SnapshotTests.Copy(_log.State.OpenView()));
        Assert.True(results.Bytes.Span.SequenceEqual(expected));
        restored.State.Apply(restored.NextEntry(request), results);
        Assert.True(results.Bytes.Span.SequenceEqual(expected));
        Assert.True(_log.Get("k") == restored.Get("k"));
    }

    [Fact]
    public void Repeated_bitop_writes_in_place_and_clears_the_previous_result()
    {
        _log.Run(static writer => writer.Set("k"u8, new byte[Length]));
        _log.Do("SET", "short", "s");
        _log.Do("BITOP", "NOT", "result", "k");
        var array = _log.ArrayOf("result");

        Assert.Equal($"{Length}", _log.Do("BITOP", "OR", "result", "short", "k"));

        Assert.Same(array, _log.ArrayOf("result"));
        Assert.Equal("s", _log.Get("result")!.TrimEnd('\0'));
    }

    [Fact]
    public void Snapshot_writes_large_values_without_copying()
    {
        for (var i = 0; i < 100; i++) _log.Do("SET", $"k{i}", new string('v', i % 30 == 0 ? Length : 10));
        var (output, writer) = (new ArrayBufferWriter<byte>(5 * Length), new SnapshotWriter(_log.State.OpenView()));

        var allocated = GC.GetAllocatedBytesForCurrentThread();
        while (writer.WriteNext(output)) Assert.Equal(output.WrittenCount, writer.Length);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, Length / 8);
        var restored = new TestLog(SnapshotTests.Read(output.WrittenSpan.ToArray(), Length));
        for (var i = 0; i < 100; i++) Assert.True(_log.Get($"k{i}") == restored.Get($"k{i}"));
    }

    private sealed class LastResults : IResultSink
    {
        public ReadOnlyMemory<byte> Bytes { get; private set; }

        public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work) =>
            Bytes = results;
    }
}
