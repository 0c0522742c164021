using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests the hash commands: the examples in Redis's documentation, its errors, and random commands against a dictionary.</summary>
[Trait("Speed", "Slow")]
public sealed class HashTests
{
    private const string WrongType = "-WRONGTYPE Operation against a key holding the wrong kind of value";

    private readonly TestLog _log = new();

    [Theory]
    [InlineData("""
        HSET h field1 Hello = 1
        HGET h field1 = "Hello"
        HSET h field2 Hi field3 World = 2
        HGET h field2 = "Hi"
        HSET h field2 a field4 b field4 c = 1
        HGET h field4 = "c"
        HGETALL h = ~[field1, Hello, field2, a, field3, World, field4, c]
        HKEYS h = ~[field1, field2, field3, field4]
        HVALS h = ~[Hello, a, World, c]
        HLEN h = 4
        HMGET h field1 nofield field3 = [Hello, nil, World]
        HSTRLEN h field1 = 5
        HSTRLEN h nofield = 0
        HEXISTS h field1 = 1
        HEXISTS h nofield = 0
        """)]
    [InlineData("""
        HSETNX h field Hello = 1
        HSETNX h field World = 0
        HGET h field = "Hello"
        HMSET h field1 a field2 b = OK
        HDEL h field1 nofield field2 field2 = 2
        HDEL h nofield = 0
        EXISTS h = 1
        HDEL h field = 1
        EXISTS h = 0
        HDEL h field = 0
        """)]
    [InlineData("""
        HSET h field 5 = 1
        HINCRBY h field 1 = 6
        HINCRBY h field -1 = 5
        HINCRBY h field -10 = -5
        HINCRBY h new 3 = 3
        HSET h text abc = 1
        HINCRBY h text 1 = -ERR hash value is not an integer
        HINCRBYFLOAT h text 1 = -ERR hash value is not a float
        HINCRBY h new 9223372036854775807 = -ERR increment or decrement would overflow
        HSET h field 10.50 = 0
        HINCRBYFLOAT h field 0.1 = "10.6"
        HINCRBYFLOAT h field -5 = "5.6"
        HSET h field 5.0e3 = 0
        HINCRBYFLOAT h field 2.0e2 = "5200"
        """)]
    [InlineData("""
        HGET none field = nil
        HMGET none a b = [nil, nil]
        HGETALL none = []
        HLEN none = 0
        HRANDFIELD none = nil
        HRANDFIELD none 5 = []
        HSCAN none 0 = [0, []]
        EXISTS none = 0
        """)]
    [InlineData("""
        HSET h a 1 = 1
        HRANDFIELD h = "a"
        HRANDFIELD h 5 = [a]
        HRANDFIELD h -3 = [a, a, a]
        HRANDFIELD h -2 WITHVALUES = [[a, 1], [a, 1]]
        HRANDFIELD h 0 = []
        HSCAN h 0 = [0, [a, 1]]
        HSCAN h 0 NOVALUES = [0, [a]]
        HSCAN h 0 MATCH b* COUNT 1 = [0, []]
        TYPE h = hash
        OBJECT ENCODING h = "listpack"
        PEXPIRE h 50 = 1
        HSET h b 2 = 1
        PTTL h = 50
        RENAME h g = OK
        COPY g i = 1
        HSET i c 3 = 1
        HLEN g = 2
        HLEN i = 3
        PTTL i = 50
        PERSIST i = 1
        SET g text = OK
        GET g = "text"
        """)]
    public void Hash_commands_reply_as_in_Redis(string transcript) => Transcript.Verify(_log, transcript);

    [Fact]
    public void Commands_refuse_keys_of_other_types_and_change_nothing()
    {
        Transcript.Verify(_log, "SET s 1 = OK\nHSET h f 1 = 1");
        string[] ofHashes = ["HSET s f v", "HGET s f", "HDEL s f", "HGETALL s", "HSCAN s 0", "HRANDFIELD s", "HINCRBY s f 1"];
        foreach (var command in ofHashes) Assert.Equal(WrongType, _log.Do(command.Split(' ')));
        string[] ofStrings =
        [
            "GET h", "INCR h", "APPEND h x", "GETSET h x", "GETDEL h", "GETEX h PERSIST", "SET h x GET", "SET h x IFEQ 1", "STRLEN h",
            "SETRANGE h 0 x", "GETRANGE h 0 1", "INCRBYFLOAT h 1", "DELEX h IFEQ 1",
        ];
        foreach (var command in ofStrings) Assert.Equal(WrongType, _log.Do(command.Split(' ')));
        Transcript.Verify(_log, "MGET s h = [1, nil]\nHGETALL h = [f, 1]\nSETNX h x = 0\nDELEX h = 1\nGET s = \"1\"");
    }

    [Theory]
    [InlineData("HSET h f", "ERR wrong number of arguments for 'hset' command")]
    [InlineData("HSET h f v g", "ERR wrong number of arguments for 'hset' command")]
    [InlineData("HINCRBYFLOAT h f x", "ERR value is not a valid float")]
    [InlineData("HRANDFIELD h x", "ERR value is not an integer or out of range")]
    [InlineData("HRANDFIELD h 1 VALUES", "ERR syntax error")]
    [InlineData("HRANDFIELD h -9223372036854775808",
        "ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807")]
    [InlineData("HSCAN h x", "ERR invalid cursor")]
    [InlineData("HSCAN h 0 COUNT 0", "ERR syntax error")]
    [InlineData("HSCAN h 0 TYPE x", "ERR syntax error")]
    public void Invalid_arguments_are_rejected_before_logging(string command, string error) =>
        Assert.Equal(error, Transcript.Validate(command));

    [Theory]
    [InlineData(1, 30)]
    [InlineData(2, 3_000)]
    public void Random_commands_match_a_dictionary(int seed, int fields)
    {
        var random = new TestRandom((ulong)seed);
        var model = new SortedDictionary<string, string>(StringComparer.Ordinal);
        for (var step = 0; step < 10_000; step++)
        {
            var field = $"f{random.Below(fields)}";
            var value = random.OneIn(200) ? new string('v', random.Below(5_000)) : $"{random.Below(100)}";
            var (actual, expected) = random.Below(6) switch
            {
                0 => (_log.Do("HDEL", "h", field), model.Remove(field) ? "1" : "0"),
                1 => (_log.Do("HGET", "h", field), model.TryGetValue(field, out var found) ? $"\"{found}\"" : "nil"),
                2 => (_log.Do("HSETNX", "h", field, value), model.TryAdd(field, value) ? "1" : "0"),
                3 => (_log.Do("HLEN", "h"), $"{model.Count}"),
                _ => (_log.Do("HSET", "h", field, value), Put(model, field, value)),
            };
            Assert.Equal($"{step}: {expected}", $"{step}: {actual}");
        }

        Transcript.Verify(_log, $"HGETALL h = ~[{string.Join(", ", model.SelectMany(pair => new[] { pair.Key, pair.Value }))}]");
    }

    [Fact]
    public void Scan_returns_every_stable_field_exactly_once()
    {
        for (var i = 0; i < 1_000; i++) _log.Do("HSET", "h", $"stays{i}", "1", $"goes{i}", "1");
        var found = new List<string>();
        var cursor = "0";
        do
        {
            var reply = _log.Do("HSCAN", "h", cursor, "MATCH", "stays*", "COUNT", "20", "NOVALUES");
            cursor = reply[1..reply.IndexOf(',')];
            found.AddRange(reply[(reply.IndexOf(',') + 3)..^2].Split(", ", StringSplitOptions.RemoveEmptyEntries));
            _log.Do("HDEL", "h", $"goes{found.Count}");
            _log.Do("HSET", "h", $"comes{found.Count}", "1");
        }
        while (cursor != "0");

        Assert.Equal(Enumerable.Range(0, 1_000).Select(i => $"stays{i}").Order(), found.Order());
    }

    [Fact]
    public void Random_fields_are_chosen_uniformly()
    {
        for (var i = 0; i < 300; i++) _log.Do("HSET", "h", $"{i}", "1");
        var counts = new int[300];
        for (var seed = 0L; seed < 3_000; seed++)
        {
            var numbers = new Core.Operations.DeterministicRandom(seed).NextDistinct(10, 300);
            Assert.Equal(numbers.Distinct().Order(), numbers);
            foreach (var number in numbers) counts[number]++;
        }

        Assert.All(counts, count => Assert.InRange(count, 50, 160));
    }

    private static string Put(SortedDictionary<string, string> model, string field, string value)
    {
        var isNew = !model.ContainsKey(field);
        model[field] = value;
        return isNew ? "1" : "0";
    }
}
