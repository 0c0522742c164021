using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>
/// Tests the encoding of commands and requests. The bytes come from peers, so any input must be either parsed or rejected.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class CodecTests
{
    private readonly OperationReader _reader = new();

    [Fact]
    public void Command_round_trips()
    {
        var writer = new OperationWriter();
        writer.Add("SET", "k", "v", "IFNE", "c");
        writer.Begin(TestCommands.Find("SETRANGE"), 3, valueBytesMax: 77);
        foreach (var argument in new[] { "key", "1099511627776", new string('v', 300) }) writer.Add(Bytes(argument));
        Assert.Equal(2, writer.Count);

        var rest = writer.Written;
        Assert.True(_reader.TryRead(ref rest, out var set));
        Assert.Equal("set", set.Operation.Name);
        Assert.Equal(["", "k", "v", "IFNE", "c"], Texts(set.Arguments));
        Assert.Equal(Limits.ValueBytesMax, set.ValueBytesMax);
        Assert.True(_reader.TryRead(ref rest, out var range));
        Assert.Equal(["", "key", "1099511627776", new string('v', 300)], Texts(range.Arguments));
        Assert.Equal(77, range.ValueBytesMax);
        Assert.False(_reader.TryRead(ref rest, out _));
        Assert.True(rest.IsEmpty);
        Assert.Equal(6, Encode("SET k v").Length);
    }

    [Fact]
    public void Every_operation_has_a_sample_command() => Assert.Equal(
        OperationTable.All.Where(operation => !IsReadOfTheStore(operation)).Select(operation => operation.Name.ToUpperInvariant()).Order(),
        OneOfEach.Operations.Select(line => TestCommands.FindFor(line.Split(' ')).Name.ToUpperInvariant()).Order());

    [Theory]
    [InlineData("SET k v", 1, true)]
    [InlineData("SET k v", 0, false)]
    [InlineData("SET k v", 2, false)]
    [InlineData("SET k", 1, false)]
    [InlineData("SET k v NX XX", 1, false)]
    [InlineData("SET k v EX 0", 1, false)]
    [InlineData("INCRBY k x", 1, false)]
    [InlineData("INCRBYFLOAT k abc", 1, false)]
    [InlineData("INCRBYFLOAT k inf", 1, false)]
    [InlineData("SETRANGE k -1 v", 1, false)]
    [InlineData("MSET k v k", 1, false)]
    [InlineData("MSETEX 2 k v", 1, false)]
    [InlineData("OPENSESSION 1 5", 1, false)]
    public void Only_valid_commands_enter_the_log(string line, int count, bool isValid) =>
        Assert.Equal(isValid, RequestCodec.Validate(Request(session: 7, count, Encode(line)), _reader, Features.Current));

    [Fact]
    public void Internal_and_client_commands_require_their_own_session_type()
    {
        Assert.True(RequestCodec.Validate(Request(session: 0, 1, Encode("OPENSESSION 2 5")), _reader, Features.Current));
        Assert.False(RequestCodec.Validate(Request(session: 0, 1, Encode("OPENSESSION 32 5")), _reader, Features.Current));
        Assert.False(RequestCodec.Validate(Request(session: 0, 1, Encode("SET k v")), _reader, Features.Current));
        Assert.False(RequestCodec.Validate(Request(session: -1, 1, Encode("SET k v")), _reader, Features.Current));
    }

    [Theory]
    [InlineData("SET", 20, 30, null)]
    [InlineData("SET", 21, 30, "ERR key is longer than the 20 bytes allowed")]
    [InlineData("SET", 20, 31, "ERR value is longer than the 30 bytes allowed")]
    [InlineData("RENAME", 20, 21, "ERR key is longer than the 20 bytes allowed")]
    [InlineData("MSETNX", 21, 1, "ERR key is longer than the 20 bytes allowed")]
    [InlineData("MSETNX", 1, 31, "ERR value is longer than the 30 bytes allowed")]
    public void Sizes_are_bounded(string name, int first, int second, string? error)
    {
        var writer = new OperationWriter();
        writer.Add(name, new string('k', first), new string('v', second));
        var rest = writer.Written;
        Assert.True(_reader.TryRead(ref rest, out var command));
        Assert.Equal(error, command.Operation.Validate(command.Arguments, 20, 30, Features.Current));
    }

    [Fact]
    public void Every_truncated_command_is_rejected()
    {
        foreach (var line in OneOfEach.Operations)
        {
            var command = Encode(line);
            for (var length = 0; length < command.Length; length++)
            {
                var rest = command.AsSpan(0, length);
                ReadOnlySpan<byte> cut = rest;
                Assert.False(_reader.TryRead(ref cut, out _));
                Assert.Equal(length, cut.Length);
            }
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Corrupted_commands_are_rejected_or_can_be_applied(int seed)
    {
        var random = new TestRandom((ulong)seed);
        var commands = OneOfEach.Operations.Select(Encode).ToList();
        var log = new TestLog();
        var applied = 0;
        for (var i = 0; i < 20_000; i++)
        {
            var bytes = commands[random.Below(commands.Count)].ToArray();
            for (var flips = 1 + random.Below(3); flips > 0; flips--) bytes[random.Below(bytes.Length)] = (byte)random.Next();
            foreach (var session in new[] { 0, log.Session })
            {
                // Higher than any sequence number that the test log uses.
                var request = Request(session, 1, bytes, sequence: 1_000_000 + i);
                if (!RequestCodec.Validate(request, _reader, Features.Current)) continue;
                var entry = log.NextEntry(request);
                log.State.MarkPending(entry);
                log.State.Apply(entry, log);
                applied++;
                if (log.State.AppliedIndex.Value % 64 != 0) continue;
                log.Session = log.OpenSession(0, i + 10);
                log.Do("FLUSHALL"); // SETRANGE may have created values of 64 MiB.
            }
        }

        Assert.InRange(applied, 1_000, 20_000);
    }

    [Fact]
    public void Consecutive_requests_are_parsed_and_truncated_ones_are_rejected()
    {
        byte[] commands = [.. Encode("FLUSHALL"), .. Encode("DEL k")];
        byte[] both = [.. Request(3, 2, commands, sequence: 4, low: 2), .. Request(5, 2, commands, sequence: 6, low: 1)];
        Assert.True(RequestCodec.Validate(both, _reader, Features.Current));

        ReadOnlySpan<byte> rest = both;
        Assert.True(RequestCodec.TryRead(ref rest, out var first));
        Assert.Equal((3, 4, 2, 2), (first.SessionId, first.Sequence, first.Low, first.Count));
        Assert.True(RequestCodec.TryRead(ref rest, out var second));
        Assert.Equal((5, 6, 1, 2), (second.SessionId, second.Sequence, second.Low, second.Count));
        Assert.True(second.Commands.SequenceEqual(commands));
        Assert.True(rest.IsEmpty);
        for (var length = 0; length < both.Length; length++)
            Assert.Equal(length == both.Length / 2, RequestCodec.Validate(both.AsSpan(0, length), _reader, Features.Current));
    }

    [Fact]
    public void Runs_of_ok_share_their_memory()
    {
        var writer = RecordedReplies.NewWriter();
        for (var i = 0; i < 100; i++) writer.Ok();
        var first = RecordedReplies.Take(writer);
        for (var i = 0; i < 50; i++) writer.Ok();
        Assert.True(RecordedReplies.Take(writer).Span.Overlaps(first.Span));
        Assert.Equal(500, first.Length);
        for (var i = 0; i < 5_000; i++) writer.Ok();
        Assert.Equal(25_000, RecordedReplies.Take(writer).Length);
        writer.Ok();
        writer.Integer(7);
        Assert.Equal("+OK\r\n:7\r\n", Text(RecordedReplies.Take(writer).Span));
        Assert.True(RecordedReplies.Take(writer).IsEmpty);
    }

    private static bool IsReadOfTheStore(Operation operation) =>
        operation.Keys.IsWholeStore && operation.Is(CommandFlags.ReadOnly);

    private static string[] Texts(RequestArguments arguments)
    {
        var texts = new string[arguments.Count];
        for (var i = 0; i < texts.Length; i++) texts[i] = Text(arguments[i]);
        return texts;
    }

    private static byte[] Encode(string line)
    {
        var writer = new OperationWriter();
        writer.Add(line.Split(' '));
        return writer.Written.ToArray();
    }

    private static byte[] Request(long session, int count, byte[] commands, long sequence = 1, long low = 1)
    {
        var output = new ArrayBufferWriter<byte>();
        RequestCodec.Write(output, session, sequence, low, count, commands);
        return output.WrittenSpan.ToArray();
    }
}
