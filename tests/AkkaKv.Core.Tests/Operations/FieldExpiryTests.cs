using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>
/// Tests that hash fields expire like keys: at an entry's timestamp, for both reads and writes, regardless of when they are physically
/// removed.
/// </summary>
public sealed class FieldExpiryTests
{
    private readonly TestLog _log = new();

    [Theory]
    [InlineData("""
        HSET h a 1 b 2 c 3 = 3
        HPEXPIRE h 100 FIELDS 2 a none = [1, -2]
        HPTTL h FIELDS 3 a b none = [100, -1, -2]
        HTTL h FIELDS 1 a = [1]
        HPEXPIRE h 50 GT FIELDS 2 a b = [0, 0]
        HPEXPIRE h 50 LT FIELDS 1 a = [1]
        HPEXPIRE h 70 XX FIELDS 2 a b = [1, 0]
        HPEXPIRE h 60 NX FIELDS 2 a b = [0, 1]
        HPEXPIRETIME h FIELDS 2 a b = [1000070, 1000060]
        HEXPIRETIME h FIELDS 1 a = [1001]
        HPERSIST h FIELDS 3 a c none = [1, -1, -2]
        HPTTL h FIELDS 2 a b = [-1, 60]
        HSET h b 5 = 0
        HPTTL h FIELDS 1 b = [-1]
        HEXPIRE h 0 FIELDS 2 b c = [2, 2]
        HGETALL h = [a, 1]
        HPEXPIREAT h 5 FIELDS 1 a = [2]
        EXISTS h = 0
        HTTL h FIELDS 1 a = [-2]
        HPERSIST h FIELDS 1 a = [-2]
        """)]
    [InlineData("""
        HSETEX h PX 50 FIELDS 2 a 1 b 2 = 1
        HPTTL h FIELDS 2 a b = [50, 50]
        HINCRBY h a 1 = 2
        HINCRBYFLOAT h a 1 = "3"
        HPTTL h FIELDS 1 a = [50]
        HSETEX h FNX FIELDS 2 b 5 c 5 = 0
        HSETEX h FXX KEEPTTL FIELDS 2 a 6 b 6 = 1
        HPTTL h FIELDS 1 b = [50]
        HSETEX h FXX FIELDS 2 b 7 c 7 = 0
        HSETEX h FIELDS 1 b 7 = 1
        HGETEX h FIELDS 3 a b none = [6, 7, nil]
        HPTTL h FIELDS 2 a b = [50, -1]
        HGETEX h PX 90 FIELDS 2 a b = [6, 7]
        HPTTL h FIELDS 2 a b = [90, 90]
        HGETEX h PERSIST FIELDS 1 a = [6]
        HPTTL h FIELDS 2 a b = [-1, 90]
        HGETDEL h FIELDS 2 none b = [nil, 7]
        HGETEX h PXAT 1 FIELDS 1 a = [6]
        EXISTS h = 0
        HGETDEL h FIELDS 1 a = [nil]
        HSETEX h PXAT 1 FIELDS 1 a 1 = 1
        EXISTS h = 0
        HSET h a 1 b 2 = 2
        HGETEX h EX 0 FIELDS 1 a = [1]
        HSETEX h PXAT 0 FIELDS 1 b 3 = 1
        EXISTS h = 0
        """)]
    [InlineData("""
        HSET h a 1 b 2 c 3 d 4 a 5 = 4
        HPEXPIRE h 100 NX FIELDS 4 a a b a = [1, 0, 1, 0]
        HPEXPIRE h 90 XX FIELDS 3 c a a = [0, 1, 1]
        HPEXPIRE h 95 GT FIELDS 3 a b a = [1, 0, 0]
        HPERSIST h FIELDS 4 a a c none = [1, -1, -1, -2]
        HPTTL h FIELDS 3 a b c = [-1, 100, -1]
        HSETEX h PX 40 FIELDS 3 a 6 b 7 a 8 = 1
        HGETEX h PX 50 FIELDS 3 a b a = [8, 7, 8]
        HPTTL h FIELDS 2 a b = [50, 50]
        HGETEX h PXAT 1 FIELDS 2 a a = [8, nil]
        HGETDEL h FIELDS 3 b b c = [7, nil, 3]
        HPEXPIRE h 0 FIELDS 2 d d = [2, -2]
        EXISTS h = 0
        """)]
    public void Fields_expire_as_in_Redis(string transcript) => Transcript.Verify(_log, transcript);

    [Fact]
    public void Expired_field_is_hidden_before_it_is_removed()
    {
        Transcript.Verify(_log, """
            HSET h a 1 b 2 c 3 = 3
            HPEXPIRE h 10 FIELDS 1 a = [1]
            HPEXPIRE h 20 FIELDS 1 b = [1]
            """);
        _log.Timestamp += 9;
        Transcript.Verify(_log, "HLEN h = 3");
        _log.Timestamp += 1;
        Transcript.Verify(_log, """
            HLEN h = 2
            HGET h a = nil
            HMGET h a b = [nil, 2]
            HEXISTS h a = 0
            HGETALL h = ~[b, 2, c, 3]
            HSCAN h 0 MATCH a* = [0, []]
            HRANDFIELD h 10 = ~[b, c]
            HDEL h a = 0
            HTTL h FIELDS 1 a = [-2]
            HSETNX h a new = 1
            HPTTL h FIELDS 1 a = [-1]
            HDEL h c a = 2
            """);
        _log.Timestamp += 10;
        Transcript.Verify(_log, "EXISTS h = 0\nHLEN h = 0\nHSET h d 1 = 1\nHGETALL h = [d, 1]");
    }

    [Fact]
    public void Local_reads_hide_expired_fields_and_wait_for_an_entry_that_may_expire_one()
    {
        Transcript.Verify(_log, "HSET h a 1 b 2 = 2\nHPEXPIRE h 10 FIELDS 1 a = [1]\nHPEXPIRE h 20 FIELDS 1 b = [1]");
        _log.Timestamp += 10;
        var entry = _log.NextEntry(_log.RequestBytes(_log.Session, 1_000, 1, writer => writer.Add("SET", "other", "1")));
        _log.State.MarkPending(entry);
        Assert.False(_log.State.TryReadOne(Bytes("h"), _ => { }, out var pending));
        Assert.Equal(entry.Index, pending);
        Assert.Equal(entry.Index, _log.State.PendingOf(Bytes("h")));

        _log.State.Apply(entry, _log);
        Assert.Equal("1", Read("HLEN", "h"));
        Assert.Equal("nil", Read("HGET", "h", "a"));
        Assert.Equal("\"2\"", Read("HGET", "h", "b"));
        _log.Timestamp += 10;
        _log.Do("SET", "other", "2");
        Assert.Equal("0", Read("HLEN", "h"));
        Assert.Null(_log.State.Find(Bytes("h")));
    }

    /// <summary>A restarting replica can have pending entries that write a key, followed by entries whose timestamp expires it.</summary>
    [Fact]
    public void Read_waits_for_a_later_entry_that_may_expire_the_pending_write()
    {
        var write = _log.NextEntry(_log.RequestBytes(_log.Session, 1_000, 1, writer => writer.Add("SET", "k", "1", "PX", "10")));
        _log.State.MarkPending(write);
        _log.Timestamp += 10;
        var end = _log.NextEntry(_log.RequestBytes(_log.Session, 1_001, 1, writer => writer.Add("SET", "other", "1")), ahead: 1);
        _log.State.MarkPending(end);
        Assert.Equal(end.Index, _log.State.PendingOf(Bytes("k")));
    }

    [Fact]
    public void Fields_that_expire_together_are_removed_in_batches()
    {
        const int Fields = 10_000;
        for (var i = 0; i < Fields; i++) _log.Do("HSETEX", "h", "PX", "100", "FIELDS", "1", $"{i}", "1");
        _log.Do("HSET", "h", "stays", "1");
        _log.Timestamp += 100;
        Assert.Equal("1", _log.Do("HLEN", "h"));
        var rounds = 0;
        for (; _log.State.SoonestExpiry <= _log.Timestamp; rounds++)
        {
            var due = new List<Item>();
            _log.State.CollectExpired(_log.Timestamp, 10, due);
            var item = Assert.Single(due);
            Assert.Equal("1", _log.RunInternal(writer => writer.Add("EXPIREIFUNCHANGED", "h", $"{item.Version.Value}")));
            Assert.Equal("1", _log.Do("HLEN", "h"));
        }

        Assert.Equal((Fields + Limits.FieldsPerSweep - 1) / Limits.FieldsPerSweep, rounds);
        Assert.Equal(Item.NoExpiry, _log.State.SoonestExpiry);
        Assert.Equal(1, ((CollectionItem)_log.State.Find(Bytes("h"))!).Elements.Count);
    }

    [Theory]
    [InlineData("HEXPIRE h -1 FIELDS 1 a", "ERR invalid expire time, must be >= 0")]
    [InlineData("HEXPIRE h 9223372036854775807 FIELDS 1 a", "ERR invalid expire time in 'hexpire' command")]
    [InlineData("HPEXPIREAT h 70368744177664 FIELDS 1 a", "ERR invalid expire time in 'hpexpireat' command")]
    [InlineData("HGETEX h EX 70368744177 FIELDS 1 a", "ERR invalid expire time in 'hgetex' command")]
    [InlineData("HEXPIRE h 1 a FIELDS 1 a", "ERR unknown argument: a")]
    [InlineData("HEXPIRE h 1 FIELD 1 a", "ERR unknown argument: FIELD")]
    [InlineData("HEXPIRE h 1 FIELDS 2 a", "ERR wrong number of arguments")]
    [InlineData("HTTL h FIELDS 0 a", "ERR Number of fields must be a positive integer")]
    [InlineData("HTTL h FIELD 1 a", "ERR Mandatory argument FIELDS is missing or not at the right position")]
    [InlineData("HSETEX h FNX FXX FIELDS 1 a 1", "ERR Only one of FXX or FNX arguments can be specified")]
    [InlineData("HSETEX h EX -1 FIELDS 1 a 1", "ERR invalid expire time, must be >= 0")]
    [InlineData("HSETEX h FIELDS 9223372036854775807 a 1", "ERR invalid number of fields")]
    [InlineData("HGETEX h EX 5 PERSIST FIELDS 1 a", "ERR Only one of EX, PX, EXAT, PXAT or PERSIST arguments can be specified")]
    public void Invalid_arguments_are_rejected_before_logging(string command, string error) =>
        Assert.Equal(error, Transcript.Validate(command));

    private string Read(params string[] arguments)
    {
        var writer = new Core.Operations.OperationWriter();
        writer.Add(arguments);
        var rest = writer.Written;
        Assert.True(new Core.Operations.OperationReader().TryRead(ref rest, out var frame));
        var bytes = writer.Written.ToArray();
        using var reply = new Resp.ReplyWriter { IsResp3 = true };
        Assert.True(_log.State.TryReadOne(Bytes(arguments[1]), item =>
        {
            ReadOnlySpan<byte> command = bytes;
            new Core.Operations.OperationReader().TryRead(ref command, out var read);
            read.Operation.Read(read.Arguments, item, reply, new Core.Operations.ReadEnvironment(1_000));
        }, out _));
        return ResultsText(reply.Written.Span);
    }
}
