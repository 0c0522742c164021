namespace AkkaKv.Server.Tests.FullHeap;

/// <summary>A kind of data that fills most of a store.</summary>
/// <param name="Item">Lua statements that create the item with the number <c>i</c>.</param>
/// <param name="ItemsPerCall">The number of items in about 200 KB.</param>
internal sealed record Ballast(string Name, string Item, int ItemsPerCall)
{
    private const string Hash = "local v = string.rep('v', LENGTH) "
        + "redis.call('HSET', 'k' .. i, 'f0', v, 'f1', v, 'f2', v, 'f3', v, 'f4', v, 'f5', v, 'f6', v, 'f7', v, 'f8', v, 'f9', v)";

    /// <summary>Their pending entries together exceed what a full heap has left.</summary>
    private const int Groups = 24;

    public static Ballast Strings { get; } = new("small strings", "redis.call('SET', 'k' .. i, string.rep('v', 20 + i % 100))", 2000)
    {
        Growth = static items => ForEach(items, "EXPIRE", "86400"),
    };

    /// <summary>The ordinary run has fewer and longer ones.</summary>
    public static Ballast Hashes { get; } = new("small hashes", Hash.Replace("LENGTH", $"{LongRun.Count(380, 20)}"), LongRun.Count(50, 500))
    {
        Growth = static items => ForEach(items, "HGETEX", "EX", "86400", "FIELDS", "1", "f0"),
    };

    public static Ballast Collections { get; } = new(
        "large collections",
        "local v = string.rep('v', 60) .. i redis.call('XADD', 'stream', '*', 'job', v) redis.call('ZADD', 'sorted', i % 1000, v) "
            + "redis.call('HSET', 'hash', i, v) redis.call('RPUSH', 'list' .. i % 100, v)",
        500)
    {
        Setup = [.. Enumerable.Range(0, Groups).Select(static group => $"XGROUP CREATE stream g{group} 0 MKSTREAM")],
        Overwrite = "redis.call('HSET', 'hash', i, string.rep('w', 60) .. i)",
        Growth = static items =>
            from name in Enumerable.Range(0, Groups)
            from batch in Enumerable.Range(0, items / 1000)
            select $"XREADGROUP GROUP g{name} worker COUNT 1000 STREAMS stream >".Split(' '),
    };

    /// <summary>
    /// With tiering, a hundred lists that may be cold exceed the memory of a script, so each call changes one. What cannot be cold may take
    /// only three quarters of the limit, and the large collections of the cases need a part of that.
    /// </summary>
    public static Ballast TieredCollections { get; } = Collections with
    {
        Item = Collections.Item.Replace("'list' .. i % 100", "'list' .. math.floor(i / 500) % 100", StringComparison.Ordinal),
        Share = 0.5,
    };

    public static Ballast Events { get; } = new("small documents", "redis.call('HSET', 'k' .. i, 'kind', 'a')", 2000)
    {
        Database = 0,
        Setup = ["FT.CREATE all PREFIX 1 k SCHEMA kind TAG", "FT.CREATE some PREFIX 1 k2 SCHEMA kind TAG"],
        Queries = ["FT.AGGREGATE all * LOAD 1 @__key WITHCURSOR COUNT 1", "FT.SEARCH all * NOCONTENT LIMIT 0 1000000"],
        Growth = static _ => [["FT.DROPINDEX", "some", "DD"], ["FT.DROPINDEX", "all", "DD"]],
    };

    public static Ballast Articles { get; } = new(
        "long documents",
        "redis.call('HSET', 'k' .. i, 'id', i, 'kind', 'a', 'views', 0, 'body', string.rep('one two three four five six seven ', 105))",
        50)
    {
        Database = 0,
        Setup = ["FT.CREATE all PREFIX 1 k SCHEMA kind TAG views NUMERIC body TEXT"],
        Overwrite = "redis.call('HINCRBY', 'k' .. i % 10, 'views', 1)",
        Queries =
        [
            "FT.SEARCH all @kind:{a} RETURN 1 id LIMIT 0 200000", "FT.SEARCH all \"seven·three\" LIMIT 0 10 DIALECT 2",
            "FT.AGGREGATE all * LOAD 1 @id WITHCURSOR COUNT 1",
        ],
    };

    /// <summary>Each is too long for a record, and has a short field that shares its page with much else.</summary>
    public static Ballast Attachments { get; } = new(
        "documents with attachments",
        "redis.call('HSET', 'k' .. i, 'id', i, 'kind', 'a', 'summary', string.rep('s', 900), 'file', string.rep('f', 20000 + i % 9999))",
        10)
    {
        Database = 0,
        Setup = ["FT.CREATE all PREFIX 1 k SCHEMA kind TAG"],
        Queries = ["FT.SEARCH all * RETURN 1 id LIMIT 0 200000"],
        Growth = static items =>
            [.. ForEach(items / 8, "EXPIRE", "86400"), ["DEL", .. Enumerable.Range(0, items * 3 / 4).Select(static item => $"k{item}")]],
    };

    /// <summary>Each fits into a record.</summary>
    public static Ballast Notes { get; } = new("notes", "redis.call('HSET', 'k' .. i, 'kind', 'a', 'text', string.rep('t', 3500))", 50)
    {
        Database = 0,
        Setup = ["FT.CREATE all PREFIX 1 k SCHEMA kind TAG"],
    };

    public static Ballast[] All { get; } = [Strings, Hashes, Collections, Events, Articles, Attachments];

    /// <summary>Indexes exist only in database 0, which the cases of the commands empty.</summary>
    public int Database { get; init; } = 9;

    /// <summary>The part of the store's limit that it fills.</summary>
    public double Share { get; init; } = 0.75;

    public string[] Setup { get; init; } = [];

    /// <summary>Lua statements that change the item with the number <c>i</c> without growing it.</summary>
    public string Overwrite { get; init; } = Item;

    /// <summary>Slow reads of all items.</summary>
    public string[] Queries { get; init; } = [];

    /// <summary>For a number of items, commands that a full store accepts although they need memory.</summary>
    public Func<int, IEnumerable<string[]>> Growth { get; init; } = static _ => [];

    /// <summary>Returns the command that runs Lua statements for <see cref="ItemsPerCall"/> items.</summary>
    public string[] Call(string statements, int first) =>
        ["EVAL", $"for i = tonumber(ARGV[1]), ARGV[1] + {ItemsPerCall - 1} do {statements} end", "0", $"{first}"];

    private static IEnumerable<string[]> ForEach(int items, string command, params string[] arguments) =>
        Enumerable.Range(0, items).Select(item => (string[])[command, $"k{item}", .. arguments]);
}
