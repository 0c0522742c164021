namespace AkkaKv.Server.Tests.Export;

/// <summary>Random commands for one value of each type that is large enough to be patched, and for some small keys.</summary>
internal sealed class LargeValueChanges(int seed)
{
    private const int Elements = 1500;

    /// <summary>The year 2100 in Unix milliseconds, so that nothing expires during a test.</summary>
    private const long Future = 4_102_444_800_000;

    private static readonly string[] Keys = ["string", "list", "set", "zset", "hash", "stream"];

    private readonly Random _random = new(seed);
    private int _lastId;

    public IEnumerable<string[]> Fill() => Enumerable.Range(0, Elements).SelectMany(i => (string[])
    [
        $"APPEND string {Text()}", $"RPUSH list e{i % 700}", $"SADD set e{i}", $"ZADD zset {i} e{i}", $"HSET hash e{i} {Text()}",
        AddEntry(),
    ]).Concat(["SETRANGE string 100000 end", "XGROUP CREATE stream g0 0", "XGROUP CREATE stream g1 500"]).Select(Split);

    /// <summary>Some of the commands fail, because of what the earlier ones have done.</summary>
    public IEnumerable<string[]> Next(int count) =>
        Enumerable.Range(0, count).Select(_ => Split(_random.Next(200) == 0 ? Rare() : Usual()));

    private static string[] Split(string command) => command.Split(' ');

    private string Usual()
    {
        var (name, position, time) = ($"e{_random.Next(Elements)}", _random.Next(Elements), Future + _random.Next(1000));
        var (group, consumer, id) = ($"stream g{_random.Next(2)}", $"c{_random.Next(4)}", _random.Next(_lastId));
        return _random.Next(36) switch
        {
            0 => $"APPEND string {Text()}",
            1 => $"SETRANGE string {_random.Next(20 * Elements)} {Text()}",
            2 => $"SETBIT string {_random.Next(200 * Elements)} {_random.Next(2)}",
            3 => $"LPUSH list {name} {Text()}",
            4 => $"RPUSH list {name} {name}",
            5 => "LPOP list 2",
            6 => "RPOP list",
            7 => $"LREM list {_random.Next(-1, 2)} {name}",
            8 => $"LINSERT list BEFORE {name} {Text()}",
            9 => $"LSET list {position} {name}",
            10 => "LMOVE list list LEFT RIGHT",
            11 => $"SADD set {name} {Text()}",
            12 => "SPOP set",
            13 => $"ZADD zset {_random.Next(3)} {name}",
            14 => $"ZINCRBY zset 0.1 {name}",
            15 => "ZPOPMIN zset",
            16 or 17 => $"HSET hash e{position % 50} {Text()}",
            18 => $"HDEL hash {name}",
            19 => $"HPEXPIREAT hash {time} FIELDS 2 {name} e{position % 50}",
            20 => $"HPERSIST hash FIELDS 1 e{position % 50}",
            21 => $"HSETEX hash KEEPTTL FIELDS 1 e{position % 50} {Text()}",
            22 or 23 => AddEntry(),
            24 => $"XREADGROUP GROUP {group.Split(' ')[1]} {consumer} COUNT 5 STREAMS stream >",
            25 => $"XACK {group} {id} {id + 1} {id + 2}",
            26 => $"XAUTOCLAIM {group} {consumer} 0 {id} COUNT 2",
            27 => $"XDEL stream {id}",
            28 => $"XTRIM stream MAXLEN {Elements}",
            29 => $"PEXPIREAT {Keys[position % Keys.Length]} {time}",
            30 => $"PERSIST {Keys[position % Keys.Length]}",
            31 => $"EVAL redis.call('hset',KEYS[1],math.random(9),redis.call('time')[2]) 1 small{position % 20}",
            32 => $"DEL small{position % 20}",
            _ => $"SET text{position % 20} {Text()} PXAT {time}",
        };
    }

    private string Rare() => _random.Next(7) switch
    {
        0 => $"XGROUP DELCONSUMER stream g{_random.Next(2)} c{_random.Next(4)}",
        1 => $"XGROUP SETID stream g{_random.Next(2)} {_random.Next(_lastId)}",
        2 => "XGROUP DESTROY stream g1",
        3 => "XGROUP CREATE stream g1 $",
        4 => $"COPY {Keys[_random.Next(Keys.Length)]} copy REPLACE",
        5 => "FUNCTION DELETE changing",
        _ => $"FUNCTION LOAD REPLACE #!lua\tname=changing\nredis.register_function('f',function()return'{Text()}'end)",
    };

    private string AddEntry() => $"XADD stream {++_lastId} field {Text()}";

    private string Text() => $"{_random.Next():x}";
}
