using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.Tests.State;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>
/// Tests the legacy log format, in which each command has its own layout. Such entries must apply as they originally did.
/// </summary>
public sealed class LegacyRequestFormatTests
{
    /// <summary>
    /// Each case is a command's code and body as stored on disk, and its current form. Numbers in brackets are byte values.
    /// </summary>
    [Theory]
    [InlineData("[1][0][1]k[1]v", "SET k v")]
    [InlineData("[1][33][208][15][1]k[1]v", "SET k v NX PX 1000")]
    [InlineData("[1][27][1]c[1]k[1]v", "SET k v IFEQ c GET KEEPTTL")]
    [InlineData("[2][0][1]a[1]1[1]b[1]2", "MSET a 1 b 2")]
    [InlineData("[2][1][1]a[1]1[1]b[1]2", "MSETEX 2 a 1 b 2 NX")]
    [InlineData("[2][48][10][1]a[1]1", "MSETEX 1 a 1 PXAT 5")]
    [InlineData("[3][1]a[1]b", "DEL a b")]
    [InlineData("[4][4][1]v[1]k", "DELEX k IFNE v")]
    [InlineData("[5][1]k", "GETDEL k")]
    [InlineData("[6][0][1]k", "GETEX k PERSIST")]
    [InlineData("[6][16][1]k", "GETEX k")]
    [InlineData("[6][32][10][1]k", "GETEX k PX 5")]
    [InlineData("[7][1]k[9]", "INCRBY k -5")]
    [InlineData("[8][1]k[3]1.5", "INCRBYFLOAT k 1.5")]
    [InlineData("[9][20][1]k[1]v", "APPEND k v")]
    [InlineData("[10][20][4][1]k[1]v", "SETRANGE k 2 v")]
    [InlineData("[11][32][9][10][1]k", "PEXPIRE k -5 XX LT")]
    [InlineData("[11][48][10][0][1]k", "PEXPIREAT k 5")]
    [InlineData("[12][1]k", "PERSIST k")]
    [InlineData("[13][0][1]a[1]b", "RENAME a b")]
    [InlineData("[13][1][1]a[1]b", "RENAMENX a b")]
    [InlineData("[14][0][1]a[1]b", "COPY a b REPLACE")]
    [InlineData("[14][1][1]a[1]b", "COPY a b")]
    [InlineData("[15]", "FLUSHALL")]
    [InlineData("[16][1]k", "GET k")]
    [InlineData("[64][18][1]k", "EXPIREIFUNCHANGED k 9")]
    [InlineData("[65][2][99][0][0][0][0][0][0][0]", "OPENSESSION 2 99")]
    [InlineData("[66][6]", "CLOSESESSION 3")]
    public void Each_command_is_translated_to_the_current_format(string legacy, string current)
    {
        var translated = LegacyRequestFormat.Translate(Request(session: 7, sequence: 8, legacy, legacy));
        var rest = translated.Span;
        Assert.True(RequestCodec.TryRead(ref rest, out var request));
        Assert.True(rest.IsEmpty);
        Assert.Equal((7, 8, 2, 2), (request.SessionId, request.Sequence, request.Low, request.Count));

        var reader = new OperationReader();
        var commands = request.Commands;
        for (var i = 0; i < 2; i++)
        {
            Assert.True(reader.TryRead(ref commands, out var command));
            var arguments = new List<string> { command.Operation.Name.ToUpperInvariant() };
            for (var index = 1; index < command.Arguments.Count; index++) arguments.Add(Text(command.Arguments[index]));
            Assert.Equal(current, string.Join(' ', arguments));
            if (command.Operation.Is(CommandFlags.GrowsValue)) Assert.Equal(10, command.ValueBytesMax);
        }
    }

    [Fact]
    public void Legacy_entry_is_marked_pending_and_applied()
    {
        var log = new TestLog();
        var payload = Request(log.Session, 1, "[1][0][1]k[1]5", "[7][1]k[4]");
        var entry = new Entry(log.NextEntry(default).Position, log.Timestamp, EntryKind.UnboundedRequests, payload);
        log.State.MarkPending(entry);
        Assert.Equal(entry.Index, log.State.PendingOf(Bytes("k")));
        log.State.Apply(entry, log);
        Assert.Equal("7", log.Get("k"));
    }

    [Fact]
    public void Legacy_entries_are_applied_without_a_work_limit()
    {
        var log = new TestLog();
        log.Run(static writer => writer.Set("k"u8, new byte[4 * 1024 * 1024]));
        var payload = Request(log.Session, 1_000, [.. Enumerable.Repeat("[6][16][1]k", 20), "[1][0][4]last[7]written"]);
        var entry = new Entry(log.NextEntry(default).Position, log.Timestamp, EntryKind.UnboundedRequests, payload);
        log.State.MarkPending(entry);
        log.State.Apply(entry, log);
        Assert.Equal("written", log.Get("last"));
    }

    private static byte[] Request(long session, long sequence, params string[] commands)
    {
        var bytes = new List<byte>();
        foreach (var command in commands)
        {
            var body = Parse(command);
            var length = new byte[sizeof(int)];
            BinaryPrimitives.WriteInt32LittleEndian(length, body.Length);
            bytes.AddRange(length);
            bytes.AddRange(body);
        }

        var output = new ArrayBufferWriter<byte>();
        RequestCodec.Write(output, session, sequence, 2, commands.Length, bytes.ToArray());
        return output.WrittenSpan.ToArray();
    }

    private static byte[] Parse(string text)
    {
        var bytes = new List<byte>();
        for (var i = 0; i < text.Length; i++)
        {
            var end = text.IndexOf(']', i);
            bytes.Add(text[i] == '[' ? byte.Parse(text.AsSpan(i + 1, end - i - 1)) : (byte)text[i]);
            if (text[i] == '[') i = end;
        }

        return [.. bytes];
    }
}
