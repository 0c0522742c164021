using AkkaKv.Core.Json;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations.Json;

public sealed class JsonCommandTests
{
    private const string Document = """{"a":[1,2.0],"o":{"a":"é\n","n":5},"on":true}""";

    [Theory]
    [InlineData("ARRLEN $..a", "[2, nil]")]
    [InlineData("ARRLEN .o", "-ERR Path '.o' does not exist or not an array")]
    [InlineData("ARRINDEX $.a 2", "[-1]")]
    [InlineData("ARRINDEX .a 2.0 -1 0", "1")]
    [InlineData("ARRINDEX .a 2.0 0 -1", "-1")]
    [InlineData("OBJLEN .missing", "nil")]
    [InlineData("OBJLEN .a", "-WRONGTYPE wrong type of path value - expected object but found array")]
    [InlineData("STRLEN .o.a", "3")]
    [InlineData("STRLEN .missing", "-ERR Path '$.missing' does not exist")]
    [InlineData("GET on .o.n", "\"{\"on\":true,\".o.n\":5}\"")]
    [InlineData("GET on $.x on", "\"{\"on\":[true],\"$.x\":[]}\"")]
    [InlineData("GET INDENT > NEWLINE / SPACE _ $.o", "\"[/>{/>>\"a\":_\"é\\n\",/>>\"n\":_5/>}/]\"")]
    [InlineData("SET $ 1 NX", "nil")]
    [InlineData("SET $.x 1 XX", "nil")]
    [InlineData("SET $.x.y 1", "nil")]
    [InlineData("SET $.a[2] 1", "-ERR array index out of range")]
    [InlineData("SET $..x 1", "-ERR wrong static path: a path that matches nothing must consist of single names and indexes")]
    [InlineData("SET $ 1 NX XX", "-ERR syntax error")]
    [InlineData("ARRINSERT $.a 3 0", "-ERR index out of bounds")]
    [InlineData("ARRAPPEND $.a 0 }", "-ERR expected valid JSON at line 1 column 1")]
    [InlineData("ARRPOP $.a last", "-ERR value is not an integer or out of range")]
    [InlineData("ARRPOP .o", "-ERR Path '.o' does not exist or not an array")]
    [InlineData("NUMINCRBY $.o.n 9223372036854775807", "-ERR numeric overflow")]
    [InlineData("NUMMULTBY $..* 1e308", "-ERR numeric overflow")]
    [InlineData("NUMPOWBY $.o.n 28", "-ERR numeric overflow")]
    [InlineData("NUMINCRBY $.o.n \"1\"", "-ERR bad input number")]
    [InlineData("STRAPPEND $.o.a 1", "-WRONGTYPE wrong type of path value - expected string but found integer")]
    [InlineData("MSET $.on 1 other $.a 1", "-ERR new objects must be created at the root")]
    [InlineData("MSET $.on 1 k $.x.y 1", "-ERR Path '$.x.y' does not exist")]
    [InlineData("CLEAR $.on", "0")]
    public void Read_or_failed_write_changes_nothing(string command, string expected)
    {
        var (store, words) = (new JsonStore(Document), command.Split(' '));
        var version = store.Log.State.Find("k"u8)!.Version;

        Assert.Equal(expected, store.Do(words[0], words[1..]));
        Assert.Equal(version, store.Log.State.Find("k"u8)!.Version);
    }

    [Theory]
    [InlineData("NUMINCRBY $.a[0,0] 1", "[2, 2]", "$.a", "[[2,2.0]]")]
    [InlineData("NUMINCRBY $.a[0] 18446744073709551614", "[18446744073709552000]", "$.a[0]", "[18446744073709551615]")]
    [InlineData("NUMPOWBY .o.n -1", "[0.2]", ".o.n", "0.2")]
    [InlineData("NUMPOWBY .o.n 27", "[7450580596923828125]", ".o.n", "7450580596923828125")]
    [InlineData("STRAPPEND ..a \"\\u00e9\"", "5", ".o.a", "\"é\\né\"")]
    [InlineData("TOGGLE .on", "\"false\"", ".on", "false")]
    [InlineData("ARRPOP .a -9", "\"1\"", ".a", "[2.0]")]
    [InlineData("ARRTRIM .a 2 9", "0", ".a", "[]")]
    [InlineData("CLEAR $..*", "2", ".", """{"a":[],"o":{},"on":true}""")]
    [InlineData("DEL $..*", "3", ".", "nil")]
    [InlineData("MERGE $..* {\"n\":null}", "OK", ".", """{"a":{},"o":{"a":{}},"on":{}}""")]
    [InlineData("MSET $ {} k $.x [] k $.y 1", "OK", ".", """{"x":[],"y":1}""")]
    public void Write_replies_and_changes(string command, string reply, string path, string expected)
    {
        var (store, words) = (new JsonStore(Document), command.Split(' '));

        Assert.Equal(reply, store.Do(words[0], words[1..]));
        Assert.Equal(expected, store.Get(path));
    }

    [Theory]
    [InlineData("JSON.TYPE k .a", "$5 array", "*1 $5 array")]
    [InlineData("JSON.TYPE absent $", "$-1", "*1 _")]
    [InlineData("JSON.NUMINCRBY k $.o.* 0.5", "$10 [null,5.5]", "*2 _ ,5.5")]
    [InlineData("JSON.RESP k .a", "*3 +[ :1 $1 2", "*3 +[ :1 ,2")]
    public void Logged_reply_has_the_structure_of_each_protocol(string command, string resp2, string resp3)
    {
        var log = new JsonStore(Document).Log;
        var sink = new Recorder();
        var entry = log.NextEntry(log.RequestBytes(log.Session, 9, 9, writer => writer.Add(command.Split(' '))));
        log.State.MarkPending(entry);
        log.State.Apply(entry, sink);

        Assert.Equal((resp2, resp3), (Transcode(sink.Results, isResp3: false), Transcode(sink.Results, isResp3: true)));
    }

    [Fact]
    public void Script_gets_the_structure_of_its_protocol()
    {
        var log = new JsonStore(Document).Log;
        const string Call = "return redis.call('JSON.NUMINCRBY', KEYS[1], '$.o.n', 1)";

        Assert.Equal("\"[6]\"", log.Do("EVAL", Call, "1", "k"));
        Assert.Equal("[7]", log.Do("EVAL", "redis.setresp(3) " + Call, "1", "k"));
    }

    [Theory]
    [InlineData("JSON.SET k $ 1")]
    [InlineData("JSON.MSET k $ 1")]
    [InlineData("JSON.MERGE k $ 1")]
    [InlineData("JSON.DEL k $.a")]
    public void Write_keeps_the_expiry_and_refuses_other_types(string command)
    {
        var log = new JsonStore(Document).Log;
        log.Do("EXPIRE", "k", "100");
        log.Do(command.Split(' '));
        Assert.Equal("100", log.Do("TTL", "k"));

        log.Do("DEL", "k");
        log.Do("HSET", "k", "a", "1");
        Assert.Equal("-" + JsonErrors.WrongType, log.Do(command.Split(' ')));
    }

    [Theory]
    [InlineData("SET", "$..leaf")]
    [InlineData("SET", "$[0].new")]
    [InlineData("MERGE", "$[0].leaf")]
    [InlineData("ARRAPPEND", "$[1]")]
    public void Value_is_refused_where_it_would_nest_too_deeply(string command, string path)
    {
        static string Nested(int depth) => new string('[', depth) + new string(']', depth);
        var store = new JsonStore("""[{"leaf":1},[]]""");

        Assert.Equal("-" + JsonErrors.TooDeep, store.Do("SET", "$", Nested(100_000)));
        Assert.Equal("-" + JsonErrors.TooDeep, store.Do(command, path, Nested(JsonText.DepthMax - 1)));
        Assert.Equal("""[{"leaf":1},[]]""", store.Get());
        Assert.DoesNotContain("ERR", store.Do(command, path, Nested(JsonText.DepthMax - 2)), StringComparison.Ordinal);
        Assert.Equal("OK", store.Log.Do("RESTORE", "copy", "0", store.Log.Do("DUMP", "k")[1..^1]));
    }

    private static string Transcode(ReadOnlySpan<byte> results, bool isResp3)
    {
        using var writer = new ReplyWriter { IsResp3 = isResp3 };
        ReplyTranscoder.Copy(ref results, writer);
        Assert.True(results.IsEmpty);
        return TestLog.Text(writer.Written.Span).ReplaceLineEndings(" ").TrimEnd();
    }

    private sealed class Recorder : IResultSink
    {
        public byte[] Results { get; private set; } = [];

        public void OnResult(long sessionId, long sequence, RequestOutcome outcome, ReadOnlyMemory<byte> results, long work) =>
            Results = results.ToArray();
    }
}
