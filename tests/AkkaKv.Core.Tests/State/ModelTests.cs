using AkkaKv.Core.State;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.State;

/// <summary>Compares random commands with a simple dictionary model.</summary>
public sealed class ModelTests
{
    private readonly Dictionary<string, (string Value, long Version, long ExpireAt)> _model = [];
    private readonly TestLog _log = new();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Random_commands_do_what_a_plain_dictionary_does(int seed)
    {
        var random = new TestRandom((ulong)seed);
        for (var step = 0; step < 10_000; step++)
        {
            _log.Timestamp += random.Below(4);
            var (arguments, expect) = Draw(random);
            var version = _log.State.AppliedIndex.Next.Value;
            var result = _log.Do(arguments);
            Assert.Equal($"{step}: {expect(version)}", $"{step}: {result}");
            if (step % 100 == 0) CheckAll();
        }

        CheckAll();
    }

    private (string[] Arguments, Func<long, string> Expect) Draw(TestRandom random)
    {
        var (a, b) = ($"k{random.Below(30)}", $"k{random.Below(30)}");
        var value = random.OneIn(2) ? $"{random.Below(5)}" : $"v{random.Below(5)}";
        var ttl = random.Below(20) - 2;
        switch (random.Below(15))
        {
            case 0 or 1:
                var condition = random.Pick("", "NX", "XX", "IFEQ 1", "IFNE 1");
                var expiry = random.Pick("", "KEEPTTL", $"PX {Math.Max(1, ttl)}", $"PXAT {_log.Timestamp + ttl}");
                var old = random.OneIn(3) ? "GET" : "";
                return (
                    ["SET", a, value, .. $"{condition} {expiry} {old}".Split(' ', StringSplitOptions.RemoveEmptyEntries)],
                    version => Set(a, value, version, condition, expiry, old.Length > 0));
            case 2: return (["DEL", a], _ => $"{(Drop(a) ? 1 : 0)}");
            case 3: return (["INCRBY", a, $"{ttl}"], version => Increment(a, ttl, version));
            case 4:
                return (["APPEND", a, value], version =>
                    $"{Put(a, (Live(a)?.Value ?? "") + value, version, Live(a)?.ExpireAt).Length}");
            case 5: return (["PEXPIRE", a, $"{ttl}"], version => Touch(a, version, _log.Timestamp + ttl));
            case 6:
                return (["PERSIST", a], version =>
                    Live(a) is { } p && p.ExpireAt != Item.NoExpiry ? Touch(a, version, Item.NoExpiry) : "0");
            default: return DrawMore(random, a, b, value, Math.Max(1, ttl));
        }
    }

    private (string[] Arguments, Func<long, string> Expect) DrawMore(TestRandom random, string a, string b, string value, int ttl)
    {
        switch (7 + random.Below(8))
        {
            case 7: return (["RENAME", a, b], version => Rename(a, b, version));
            case 8 when a != b:
                return (["COPY", a, b], version =>
                {
                    if (Live(a) is not { } source || Live(b) is not null) return "0";
                    Put(b, source.Value, version, source.ExpireAt);
                    return "1";
                }
                );
            case 9:
                return (["GETDEL", a], _ =>
                {
                    var text = Quoted(a);
                    Drop(a);
                    return text;
                }
                );
            case 10:
                return (["GETEX", a, "PX", $"{ttl}"], version =>
                {
                    var text = Quoted(a);
                    Touch(a, version, _log.Timestamp + ttl);
                    return text;
                }
                );
            case 11:
                return (["MSETNX", a, value, b, value], version =>
                {
                    if (Live(a) is not null || Live(b) is not null) return "0";
                    Put(a, value, version, null);
                    Put(b, value, version, null);
                    return "1";
                }
                );
            case 12 when random.OneIn(40):
                return (["FLUSHALL"], _ =>
                {
                    _model.Clear();
                    return "OK";
                }
                );
            case 13: return (["DELEX", a, "IFEQ", value], _ => Live(a)?.Value == value && Drop(a) ? "1" : "0");
            default: return (["GET", a], _ => Quoted(a));
        }
    }

    private string Set(string key, string value, long version, string condition, string expiry, bool returnsOld)
    {
        var before = Quoted(key);
        var holds = condition switch
        {
            "NX" => before == "nil",
            "XX" => before != "nil",
            "IFEQ 1" => before == "\"1\"",
            "IFNE 1" => before != "\"1\"",
            _ => true,
        };
        long? expireAt = expiry.Split(' ') switch
        {
            ["KEEPTTL"] => Live(key)?.ExpireAt,
            ["PX", var milliseconds] => _log.Timestamp + long.Parse(milliseconds),
            ["PXAT", var at] => long.Parse(at),
            _ => null,
        };
        if (holds) Put(key, value, version, expireAt);
        return returnsOld ? before : holds ? "OK" : "nil";
    }

    private string Increment(string key, long delta, long version)
    {
        var text = Live(key)?.Value ?? "0";
        if (!long.TryParse(text, out var number) || $"{number}" != text) return "-ERR value is not an integer or out of range";
        return Put(key, $"{number + delta}", version, Live(key)?.ExpireAt);
    }

    private string Rename(string from, string to, long version)
    {
        if (Live(from) is not { } source) return "-ERR no such key";
        if (from == to) return "OK";
        Put(to, source.Value, version, source.ExpireAt);
        Drop(from);
        return "OK";
    }

    private string Touch(string key, long version, long expireAt)
    {
        if (Live(key) is not { } item) return "0";
        Put(key, item.Value, version, expireAt);
        return "1";
    }

    private string Put(string key, string value, long version, long? expireAt)
    {
        if (expireAt <= _log.Timestamp) _model.Remove(key);
        else _model[key] = (value, version, expireAt ?? Item.NoExpiry);
        return value;
    }

    private bool Drop(string key) => Live(key) is not null && _model.Remove(key);

    private string Quoted(string key) => Live(key) is { } item ? $"\"{item.Value}\"" : "nil";

    private (string Value, long Version, long ExpireAt)? Live(string key)
    {
        if (!_model.TryGetValue(key, out var item)) return null;
        if (item.ExpireAt > _log.Timestamp) return item;
        _model.Remove(key);
        return null;
    }

    private void CheckAll()
    {
        var items = new List<Item>();
        Assert.Equal(0, _log.State.Scan(0, int.MaxValue / 2, items));
        var actual = items.Select(item => $"{Text(item.Key)}={Text(item.Value)} {item.Version} {item.ExpireAt}")
            .Order(StringComparer.Ordinal);
        var expected = _model.Where(pair => pair.Value.ExpireAt > _log.Timestamp)
            .Select(pair => $"{pair.Key}={pair.Value.Value} {pair.Value.Version} {pair.Value.ExpireAt}").Order(StringComparer.Ordinal);
        Assert.Equal(expected, actual);

        var expired = new List<Item>();
        _log.State.CollectExpired(_log.Timestamp, int.MaxValue, expired);
        Assert.Equal(_log.State.Count, items.Count + expired.Count);
    }
}
