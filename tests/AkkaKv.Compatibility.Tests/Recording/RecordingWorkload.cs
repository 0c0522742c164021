namespace AkkaKv.Compatibility.Tests.Recording;

/// <summary>Data of every kind, and the requests whose effect depends on budgets, users and random seeds.</summary>
internal static class RecordingWorkload
{
    /// <summary>A set with enough members for every SPOP of a recording. Its remaining members show which ones were drawn.</summary>
    public const string Pool = "pool";

    /// <summary>January 2200 in Unix milliseconds: a fixture's keys must not expire while it is in use.</summary>
    private const string FarFuture = "7258118400000";

    private static readonly string AllBytes = new([.. Enumerable.Range(0, 256).Select(static value => (char)value)]);

    /// <summary>Fills a server that has a memory limit, so that it first evicts the keys that expire and then refuses writes.</summary>
    public static void ExhaustMemory(RawClient client)
    {
        var value = new string('m', 64 * 1024);
        for (var i = 0; i < 8; i++) client.Require("SET", $"evictable:{i}", value, "PXAT", FarFuture);
        for (var i = 0; !client.Request("SET", $"ballast:{i}", value).IsError; i++) Thread.Sleep(20);
        client.Request("EVAL", "return redis.pcall('SET', KEYS[1], 1)", "1", "refused");
    }

    /// <summary>Runs the commands that remove everything, which therefore cannot be part of the corpus.</summary>
    public static void Flush(RawClient client) => client.Pipeline(Corpus.Parse("""
        SET flushed 1
        FLUSHDB
        SET flushed 2
        SWAPDB 0 1
        FLUSHALL
        FUNCTION LOAD "#!lua name=flushed\nredis.register_function('flushed', function() end)"
        FUNCTION FLUSH
        SCRIPT LOAD "return 'flushed'"
        SCRIPT FLUSH
        """));

    /// <summary>Writes keys, users, functions, scripts and search indexes.</summary>
    public static void Fill(RawClient client, string prefix)
    {
        FillKeys(client, prefix);
        Define(client, prefix);
        FillIndexes(client, prefix);
    }

    /// <summary>Creates two search indexes with documents, and waits until they are built. Returns false if the store lacks them.</summary>
    public static bool FillIndexes(RawClient client, string prefix)
    {
        var commands = Corpus.Parse($"""
            FT.CREATE {prefix}:hashes PREFIX 1 {prefix}:doc: SCHEMA title TEXT WEIGHT 2 tags TAG n NUMERIC SORTABLE note TAG INDEXMISSING
            FT.ALTER {prefix}:hashes SCHEMA ADD place GEO v VECTOR FLAT 6 TYPE INT8 DIM 4 DISTANCE_METRIC L2
            FT.CREATE {prefix}:json ON JSON PREFIX 1 {prefix}:item: STOPWORDS 1 x SCHEMA $.n AS n NUMERIC $.tags[*] AS tags TAG
            FT.ALIASADD {prefix}:json:alias {prefix}:json
            HSET {prefix}:doc:invalid n text
            HSET {prefix}:doc:0 note first
            """);
        if (Corpus.IsRefusedBeforeUpgrade(client.Request(commands[0]))) return false;
        client.RequireAll(commands[1..]);
        string[] colours = ["Red", "green", "blue"], fruits = ["apple", "pear"];
        for (var i = 0; i < 12; i++)
        {
            var parity = i % 2 == 0 ? "even" : "odd";
            client.Require(
                "HSET", $"{prefix}:doc:{i}", "title", $"The {colours[i % 3]} {fruits[i % 2]}", "tags", $"{parity},t{i}", "n", $"{i}",
                "place", $"13.{i},38", "v", $"BB{(char)('A' + i)}B");
            client.Require("JSON.SET", $"{prefix}:item:{i}", "$", $$"""{"n":{{i}},"tags":["{{parity}}","t{{i}}"]}""");
        }

        // A query in a script needs the log to list its index as built.
        for (var attempt = 0; IsIndexing("hashes") || IsIndexing("json"); attempt++)
        {
            Assert.True(attempt < 1500, "The indexes were not built.");
            Thread.Sleep(20);
        }

        return true;

        bool IsIndexing(string index) => client.Require("FT.INFO", $"{prefix}:{index}").Items.Chunk(2)
            .Any(static pair => pair is [{ Text: "indexing" }, { Integer: 1 }]);
    }

    /// <summary>Creates users, a script and a library, and calls a function.</summary>
    public static void Define(RawClient client, string prefix)
    {
        client.Require("ACL", "SETUSER", $"{prefix}-user", "on", ">secret", "~own:*", "%R~shared:*", "&news", "+@all", "-incr");
        client.Require("ACL", "SETUSER", $"{prefix}-selector", "off", "(+get ~a*)", "+config|get");
        client.Require("SCRIPT", "LOAD", $"return '{prefix}'");
        client.Require("FUNCTION", "LOAD", $$"""
            #!lua name={{prefix}}
            redis.register_function('{{prefix}}_draw', function(keys) return redis.call('RPUSH', keys[1], math.random(1e9)) end)
            redis.register_function{function_name='{{prefix}}_read', callback=function() return 1 end, flags={'no-writes'} }
            """);
        client.Require("FCALL", $"{prefix}_draw", "1", "drawn");
    }

    /// <summary>Writes every type at a small size and at one that needs several pages, with expiry.</summary>
    public static void FillKeys(RawClient client, string prefix)
    {
        client.Require("MSET", $"{prefix}:empty", "", $"{prefix}:{AllBytes}", AllBytes, $"{prefix}:long", new string('v', 100_000));
        client.Require("SET", $"{prefix}:expiring", "v", "PXAT", FarFuture);
        client.Require("SET", $"{prefix}:expired", "v", "PX", "50");
        client.Pipeline([.. Enumerable.Range(0, 100).Select(i => new[] { "INCRBY", $"{prefix}:counter:{i % 40}", $"{i}" })]);
        foreach (var (database, size) in new[] { (15, 3), (1, 40), (0, 1200) })
        {
            client.Require("SELECT", $"{database}");
            FillCollections(client, prefix, size);
            FillModuleTypes(client, prefix, size);
            FillSuggestionsAndVectors(client, prefix, size);
        }

        client.Require(["SADD", Pool, .. Enumerable.Range(0, 2000).Select(static i => $"{i}")]);

        // Lets the short expiries pass, so that the log holds the entries that remove them.
        Thread.Sleep(1500);
    }

    /// <summary>
    /// Sends requests that the work budget cuts short, and a transaction and a script that exceed their budgets and are rolled back.
    /// </summary>
    public static void ExhaustBudgets(RawClient client)
    {
        string[][] heavy = [.. Enumerable.Range(0, 40).SelectMany(static i => new string[][]
        {
            ["SETRANGE", "heavy", "1000000", $"{i}"], ["DEL", "heavy"], ["INCR", "log:long"], ["SPOP", Pool], ["APPEND", "order", $"{i},"],
        })];
        client.Pipeline(heavy);
        client.Require("MULTI");
        client.Pipeline([.. heavy, ["EXEC"], ["SPOP", Pool]]);
        foreach (var limit in new[] { "LONG", "SHORT" })
        {
            client.Require("SCRIPT", "LIMIT", limit);
            client.Pipeline([["EVAL", "redis.call('INCR', KEYS[1]) while true do end", "1", "rolled-back"], ["SPOP", Pool]]);
        }

        client.Request(["ACL", "SETUSER", "limits", .. Enumerable.Range(0, 1000).Select(static i => $">{i}")]);
        client.Request(["ACL", "SETUSER", "limits", .. Enumerable.Range(0, 1000).Select(static i => $"(~{i})")]);
        client.Request(["ACL", "SETUSER", "limits", .. Enumerable.Range(0, 1000).Select(static i => $"~{i}")]);
        client.Request("ACL", "DELUSER", "limits");
        client.Pipeline(Corpus.Parse("""
            WATCH order
            APPEND order watched
            MULTI
            SET aborted 1
            EXEC
            WATCH order absent
            MULTI
            APPEND order unchanged
            EXEC
            MULTI
            PUBLISH news first
            EVAL return(redis.call('publish','news','second')) 0
            SPUBLISH news third
            EXEC
            """));
    }

    public static void RunAsRestrictedUser(RawClient client)
    {
        client.Require("AUTH", "log-user", "secret");
        foreach (var call in new[] { "'INCR', 'own:n'", "'GET', 'other'", "'SET', 'shared:k', 1", "'PUBLISH', 'other', 1",
            "'SORT', 'own:errors', 'BY', 'w*'", "'SORT', 'own:errors', 'GET', 'w*'" })
        {
            client.Require("EVAL", $"return redis.call('RPUSH', KEYS[1], cjson.encode(redis.pcall({call})))", "1", "own:errors");
            client.Request("EVAL", $"return {{redis.acl_check_cmd({call}), redis.call({call})}}", "1", "own:errors");
        }
    }

    /// <summary>Returns a document with an array and about as many members as that has elements. From 40 on, both are split.</summary>
    public static string Document(int size)
    {
        var numbers = Enumerable.Range(0, size).ToList();
        var elements = numbers.Select(static i => $"{{\"n\":{i},\"text\":\"{new string('t', 100)}\"}}");
        return $"{{\"n\":1,\"list\":[{string.Join(',', elements)}]{string.Concat(numbers.Select(static i => $",\"m{i}\":{i}.5"))}}}";
    }

    /// <summary>Writes a document, filters and sketches, unless the release lacks them. The filters grow sub-filters.</summary>
    private static void FillModuleTypes(RawClient client, string prefix, int size)
    {
        if (!HasCommand(client, "JSON.SET")) return;
        string[] items = ["a", "b", AllBytes, .. Enumerable.Range(0, 4 * size).Select(static i => $"{i % (1 + (i % 7 * 1000))}")];
        client.Require("JSON.SET", $"{prefix}:json", "$", Document(size));
        client.Require("JSON.ARRINSERT", $"{prefix}:json", "$.list", "1", "18446744073709551615");
        client.Require("PEXPIREAT", $"{prefix}:json", FarFuture);
        client.Require(["BF.INSERT", $"{prefix}:bloom", "CAPACITY", $"{2 * size}", "ITEMS", .. items]);
        client.Require(["CF.INSERTNX", $"{prefix}:cuckoo", "CAPACITY", $"{size + 1}", "ITEMS", .. items]);
        client.Require("CMS.INITBYDIM", $"{prefix}:cms", $"{size}", "3");
        client.Require(["CMS.INCRBY", $"{prefix}:cms", .. items.SelectMany(static item => new[] { item, "3" })]);
        client.Require("TOPK.RESERVE", $"{prefix}:topk", "20", $"{size}", "2", "0.9");
        client.Require(["TOPK.ADD", $"{prefix}:topk", .. items]);
        client.Require("TDIGEST.CREATE", $"{prefix}:digest");
        client.Require(["TDIGEST.ADD", $"{prefix}:digest", .. items[3..]]);
    }

    private static void FillSuggestionsAndVectors(RawClient client, string prefix, int size)
    {
        if (!HasCommand(client, "FT.SUGADD")) return;
        client.RequireAll([.. Enumerable.Range(1, 1 + (size / 4)).SelectMany(i => Corpus.Parse($$"""
            FT.SUGADD {{prefix}}:suggestions word{{i}} {{i}}.5 {{(i % 2 == 0 ? $"PAYLOAD p{i}" : "")}}
            VADD {{prefix}}:vectors VALUES 3 {{i}} -1 0.5 v{{i}} {{(i % 2 == 0 ? $"SETATTR {{\"n\":{i}}}" : "")}}
            """))]);
    }

    private static bool HasCommand(RawClient client, string name) => client.Require("COMMAND", "INFO", name).Items is [{ IsNull: false }];

    private static void FillCollections(RawClient client, string prefix, int size)
    {
        var numbers = Enumerable.Range(1, size).ToList();
        var (hash, stream) = ($"{prefix}:hash", $"{prefix}:stream");
        client.Require(["RPUSH", $"{prefix}:list", AllBytes, .. numbers.Select(static i => new string('e', i % 70))]);
        client.Require(["SADD", $"{prefix}:set", AllBytes, .. numbers.Select(static i => $"member-{i}")]);
        client.Require(["ZADD", $"{prefix}:zset", "-inf", AllBytes, .. numbers.SelectMany(static i => new[] { $"{i % 97}.25", $"m{i}" })]);
        client.Require(["HSET", hash, AllBytes, "", .. numbers.SelectMany(static i => new[] { $"f{i}", $"{i}" })]);
        client.Require(["PFADD", $"{prefix}:hll", .. numbers.Select(static i => $"{i}")]);
        client.Require("GEOADD", $"{prefix}:geo", "13.361389", "38.115556", "Palermo");
        client.Require("PEXPIREAT", $"{prefix}:set", FarFuture);
        client.Require("HPEXPIREAT", hash, FarFuture, "FIELDS", "1", "f1");
        client.Require("HPEXPIRE", hash, "50", "FIELDS", "1", "f2");
        client.Pipeline([.. numbers.Select(i => new[] { "XADD", stream, $"{i}-1", "n", $"{i % 7}" })]);
        client.Require("XADD", stream, "*", "generated", "id");
        client.Require("XGROUP", "CREATE", stream, "group", "0");
        client.Require("XGROUP", "CREATECONSUMER", stream, "group", "idle");
        client.Require("XREADGROUP", "GROUP", "group", "reader", "COUNT", "3", "STREAMS", stream, ">");
        client.Require("XACK", stream, "group", "1-1");
        client.Require("XDEL", stream, "2-1");
        client.Require("XGROUP", "CREATE", $"{prefix}:unused-stream", "group", "$", "MKSTREAM");
    }
}
