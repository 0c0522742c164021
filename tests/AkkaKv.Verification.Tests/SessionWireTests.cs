using System.Buffers;
using System.Text;
using AkkaKv.Resp;
using AkkaKv.Verification.Load;

namespace AkkaKv.Verification.Tests;

public sealed class SessionWireTests
{
    private const int Key = 42;
    private const string Name = "session:000000000042";

    private readonly Dataset _data = new(100, 600, variesLength: true);

    [Fact]
    public void Lengths_range_from_a_quarter_to_seven_quarters_of_the_mean()
    {
        var lengths = Enumerable.Range(0, 100_000).Select(number => _data.LengthOf(number % 100, 1 + (number / 100))).ToList();

        Assert.Equal((150, 1050, 1050), (lengths.Min(), lengths.Max(), _data.ValueBytesMax));
        Assert.InRange(lengths.Average(), 595, 605);
    }

    [Fact]
    public void Value_of_another_length_or_key_is_rejected()
    {
        var value = Encoding.Latin1.GetBytes(Put(new SessionWire(_data, SessionFormat.CachedString))[0][2]);

        Assert.True(_data.WasWritten(value, Key));
        Assert.False(_data.WasWritten(value, Key + 1));
        Assert.False(_data.WasWritten([.. value, 0], Key));
        Assert.All(Enumerable.Range(0, value.Length), length => Assert.False(_data.WasWritten(value.AsSpan(0, length), Key)));
    }

    [Fact]
    public void Only_a_cached_string_has_no_expiry()
    {
        Assert.True(Put(new SessionWire(_data, SessionFormat.ExpiringString)) is [["SET", Name, _, "EX", "86400"]]);
        Assert.True(Put(new SessionWire(_data, SessionFormat.CachedString)) is [["SET", Name, _]]);
    }

    [Fact]
    public void Fields_of_a_hash_are_read_back_as_the_written_value()
    {
        var wire = new SessionWire(_data, SessionFormat.ExpiringHash);
        var commands = Put(wire);
        Assert.True(commands is [["HSET", Name, "user", _, "name", _, "mail", _, "role", _, "data", _], ["EXPIRE", Name, "86400"]]);
        Read(wire, ":5\r\n");
        Read(wire, ":1\r\n");

        wire.WriteGet(new byte[wire.RequestBytesMax], Key);
        var values = commands[0].Skip(2).Chunk(2).Select(static pair => $"${pair[1].Length}\r\n{pair[1]}\r\n");
        var (kind, text) = Read(wire, $"*5\r\n{string.Concat(values)}");

        Assert.Equal(ReplyKind.Value, kind);
        Assert.True(_data.WasWritten(Encoding.Latin1.GetBytes(text), Key));
    }

    [Theory]
    [InlineData(false, ":5", ":1", "")]
    [InlineData(true, ":0", ":1", "")]
    [InlineData(false, ":0", ":1", ":0")]
    [InlineData(true, ":5", ":1", ":5")]
    [InlineData(true, ":0", ":0", ":0")]
    [InlineData(false, "-OOM", ":0", "-OOM")]
    public void Hash_write_completes_with_its_second_reply_and_reports_the_first_wrong_one(
        bool isFilled, string hset, string expire, string error)
    {
        _data.Written = isFilled ? _data.Keys : 0;
        var wire = new SessionWire(_data, SessionFormat.ExpiringHash);
        Put(wire);

        Assert.Equal(ReplyKind.Intermediate, Read(wire, $"{hset}\r\n").Kind);
        Assert.Equal((error == "" ? ReplyKind.Ok : ReplyKind.Error, error), Read(wire, $"{expire}\r\n"));
    }

    [Fact]
    public void Only_a_cached_string_may_be_missing()
    {
        Assert.Equal(ReplyKind.Unverified, Get(SessionFormat.CachedString, "$-1\r\n"));
        Assert.Equal(ReplyKind.Nil, Get(SessionFormat.ExpiringString, "$-1\r\n"));
        Assert.Equal(ReplyKind.Nil, Get(SessionFormat.ExpiringHash, "*2\r\n$1\r\na\r\n$-1\r\n"));

        ReplyKind Get(SessionFormat format, string reply)
        {
            var wire = new SessionWire(_data, format);
            wire.WriteGet(new byte[wire.RequestBytesMax], Key);
            return Read(wire, reply).Kind;
        }
    }

    /// <summary>Delivers a reply one byte at a time.</summary>
    private static (ReplyKind Kind, string Text) Read(SessionWire wire, string reply)
    {
        var bytes = Encoding.Latin1.GetBytes(reply);
        for (var length = 1; length < bytes.Length; length++)
            Assert.Equal(OperationStatus.NeedMoreData, wire.Read(bytes.AsSpan(0, length), out _, out _, out _));
        Assert.Equal(OperationStatus.Done, wire.Read(bytes, out _, out var kind, out var text));
        return (kind, Encoding.Latin1.GetString(text));
    }

    /// <summary>Returns the commands of one write.</summary>
    private List<string[]> Put(SessionWire wire)
    {
        var (output, commands) = (new byte[wire.RequestBytesMax], new List<string[]>());
        var rest = output.AsSpan(0, wire.WritePut(output, Key, _data.NextVersion(Key)));
        while (!rest.IsEmpty)
        {
            Assert.Equal(OperationStatus.Done, new ReplyReader().Read(rest, out var command, out var consumed));
            commands.Add([.. command!.Items.Select(static argument => Encoding.Latin1.GetString(argument.Bytes.ToArray()))]);
            rest = rest[consumed..];
        }

        return commands;
    }
}
