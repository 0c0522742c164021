using static AkkaKv.Server.Tests.Import.SourceData;

namespace AkkaKv.Server.Tests.Import;

[Collection(nameof(WithImportTarget))]
public sealed class FileImportTests(ImportTarget target) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("redis-6.2.rdb", false, false)]
    [InlineData("redis-6.2.aof", false, false)]
    [InlineData("redis-7.0.rdb", true, false)]
    [InlineData("redis-7.2.rdb", true, false)]
    [InlineData("redis-7.4.rdb", true, true)]
    [InlineData("redis-8.8.rdb", true, true)]
    [InlineData("redis-8.8-appendonlydir", true, true)]
    [InlineData("valkey-9.rdb", true, true)]
    [InlineData("valkey-9-appendonlydir", true, true)]
    public void Files_of_every_version_are_imported(string name, bool hasFunctions, bool hasFieldExpiry)
    {
        target.AssertImports(import => import.ImportFiles(ImportTarget.FileOf(name)));

        Assert.Equal("19; blue; 12345; 80; 2", target.CallAll("DBSIZE; GET text; GET number; STRLEN compressed; GET counter"));
        Assert.Equal("4102444800000; [a, b, 3]; 9", target.CallAll("PEXPIRETIME session; LRANGE list 0 -1; LINDEX long-list 8"));
        Assert.Equal("[1, 2, 300]; 2; 5", target.CallAll("SORT integers; SCARD set; SCARD big-set"));
        Assert.Equal("[a, 1]; 5; 2; 5", target.CallAll("HGETALL hash; HGET big-hash e; HLEN timed; HLEN big-timed"));
        Assert.Equal("[b, a]; [0.1, inf]", target.CallAll("ZRANGE scores 0 -1; ZMSCORE big-scores a e"));
        Assert.Equal("[[2-1, [a, 2]], [3-1, [b, 3]]]; 1", target.CallAll("XRANGE stream - +; XLEN trimmed"));
        Assert.Contains("[[1-1, reader, 1700000000000, 3], [2-1, reader, 1700000000000, 3]]", target.Call("XINFO STREAM stream FULL"));
        Assert.Equal("0; 0", target.CallAll("XLEN empty; XGROUP DELCONSUMER empty g nobody"));
        Assert.Equal("OK; database; OK", target.CallAll("SELECT 3; GET other; SELECT 0"));
        Assert.Equal(hasFunctions, target.Call("FCALL one 0") == "1");
        Assert.Equal(
            hasFieldExpiry ? "[4102444800000, -1]; [4102444800000, -1]" : "[-1, -1]; [-1, -1]",
            target.CallAll("HPEXPIRETIME timed FIELDS 2 a b; HPEXPIRETIME big-timed FIELDS 2 e a"));
    }

    [Theory]
    [InlineData("redis-8.8-xnack.rdb")]
    [InlineData("redis-8.8-xnack.aof")]
    public void Released_entries_stay_pending_and_dropped_producer_state_is_reported(string name)
    {
        var output = target.AssertImports(import => import.ImportFiles(ImportTarget.FileOf(name)));

        Assert.Contains("Stream 'jobs' is imported without its state for idempotent producers", output);
        Assert.Equal("3; [2, 1-1, 2-1, [[, 1], [reader, 1]]]", target.CallAll("XLEN jobs; XPENDING jobs g"));
        Assert.Equal("[1-1]", target.Call("XCLAIM jobs g other 1000000000000 1-1 JUSTID"));
    }

    [Fact]
    public void Log_with_unusual_spellings_and_a_large_command_is_imported()
    {
        var file = _folder.At("odd.aof");
        var entry = string.Concat(Enumerable.Repeat(" f v", 20_000));
        File.WriteAllBytes(file, Bytes(Requests(
            "SET a 1 NX NX", "SET a 2 IFEQ 1 XX PXAT junk PXAT 4102444800000", "MSETEX 1 b 3 EX 10 PXAT 4102444800000", "ZADD z 0x10 m",
            $"XADD s +1-+1{entry}", "XADD s 2 f v")));

        target.AssertImports(import => import.ImportFiles(file));

        Assert.Equal("[2, 3]; 4102444800000; 16; 2", target.CallAll("MGET a b; PEXPIRETIME b; ZSCORE z m; XLEN s"));
    }

    [Fact]
    public void Vector_sets_are_imported_with_their_attributes_and_projection()
    {
        target.AssertImports(static import => import.ImportFiles(ImportTarget.FileOf("redis-8.8-vectors.rdb")));

        Assert.Equal(
            "[0.992125928401947, 2.007874011993408, 3]; [b]; [1, 2, 3]; [1, -1, -1]; [b, a]",
            target.CallAll("VEMB q8 a; VSIM q8 ELE a FILTER .n; VEMB f32 a; VEMB bin a; VSIM reduced VALUES 3 3 -2 1"));
    }

    [Fact]
    public void Suggestions_are_imported_from_a_snapshot_and_from_the_commands_after_it()
    {
        const string TypeId = "\u0081\u00B6\u00B8\u009E\u00B7\u002A\u005E\u00D0\u0001";
        const string PearOfScore2 = "\u0005\u0005Pear\0\u0004\0\0\0\0\0\0\0\u0040\u0005\u0006green\0";
        var snapshot = Rdb($"\u0007\u0001s{TypeId}\u0002\u0001{PearOfScore2}\0");
        var file = Write("fruit.aof", snapshot + Requests("FT.SUGADD s Pear 1 INCR", "FT.SUGADD s plum 1", "FT.SUGDEL s plum"));

        target.AssertImports(import => import.ImportFiles(file));

        Assert.Equal("[Pear, 1.5, green]", target.Call("FT.SUGGET s p WITHSCORES WITHPAYLOADS"));
    }

    [Fact]
    public void Key_of_an_unknown_module_is_named_with_its_type()
    {
        var file = Write("dump.rdb", Rdb("\u0007\u0001k\u0081\0\0\0\0\0\0\0\0\u0002\u0001\0"));

        Assert.Contains("Key 'k' in database 0 has the module type 'AAAAAAAAA'", target.AssertFails(import => import.ImportFiles(file)));
    }

    [Fact]
    public void Every_unsupported_key_is_named_with_its_type()
    {
        var message = target.AssertFails(static import => import.ImportFiles(ImportTarget.FileOf("redis-8.8-unsupported.rdb")));

        Assert.Contains("Key 'sparse' in database 0 has the type 'array'", message);
        Assert.Contains("Key 'ring' in database 0 has the type 'array'", message);
        Assert.DoesNotContain("Key 'vectors'", message);
        Assert.Contains("Key 'far' in database 20 (a set) is beyond the last database", message);
        Assert.Contains("(a string) has a name of 70000 bytes", message);
    }

    [Fact]
    public void Damaged_or_missing_files_leave_the_store_unchanged()
    {
        var rdb = Rdb(RdbKey("k", "value"));
        Assert.Contains("checksum is wrong", Fails("dump.rdb", rdb.Replace("value", "VALUE", StringComparison.Ordinal)));
        Assert.Contains("truncated", Fails("dump.rdb", rdb[..^3]));
        Assert.Contains("is empty", Fails("dump.rdb", ""));
        Assert.Contains("Key 'k' in database 0 has the unknown RDB type 99", Fails("dump.rdb", Rdb("c\u0001k")));
        Assert.Contains("damaged", Fails("a.aof", Requests("SET a 1") + "garbage\r\n" + Requests("SET b 2")));
        Assert.Contains("'ARSET' on key 'a' in database 0 is not supported", Fails("a.aof", Requests("ARSET a 0 x")));
        Assert.Contains("WRONGTYPE", Fails("a.aof", Requests("SET a 1", "LPUSH a 1")));
        Assert.Contains("gone.aof", Fails("a.manifest", "file gone.aof seq 1 type i\n"));
        Write("1.aof", Requests("SET a 1")[..^2]);
        Write("2.aof", "");
        Assert.Contains("truncated", Fails("a.manifest", "file 1.aof seq 1 type i\nfile 2.aof seq 2 type i\n"));
    }

    [Fact]
    public void Manifest_orders_the_files_and_a_truncated_transaction_at_the_end_is_dropped()
    {
        Write("base ä.rdb", Rdb(RdbKey("k", "base")));
        Write("1.aof", "#TS:1700000000\r\n" + Requests("APPEND k -1", "SELECT 1"));
        Write("2.aof", Requests("APPEND k -2", "MULTI", "APPEND k -3", "EXEC")[..^3]);
        Write("a.manifest", """
            # A comment.
            file old.aof seq 1 type h
            file 1.aof seq 1 type i startoffset 0
            file "base \xc3\xa4.rdb" seq 2 type b
            file 2.aof seq 2 type i
            """);

        Assert.Contains("incomplete command or transaction", target.AssertImports(import => import.ImportFiles(_folder.At(""))));
        Assert.Equal("base-1-2", target.Call("GET k"));
    }

    [Fact]
    public void Expired_key_is_left_out_unless_a_later_command_renews_it()
    {
        var rdb = Rdb(RdbExpiry(1000) + RdbKey("k", "v"));
        Assert.Contains("1 more had expired", target.AssertImports(import => import.ImportFiles(Write("dump.rdb", rdb))));
        Assert.Equal("0", target.Call("DBSIZE"));

        target.AssertImports(import => import.ImportFiles(Write("a.aof", rdb + Requests("PEXPIREAT k 2000", "PERSIST k"))));
        Assert.Equal("v", target.Call("GET k"));
    }

    [Fact]
    public void Commands_that_only_a_primary_may_send_are_translated()
    {
        var numbers = string.Join(' ', Enumerable.Range(0, 40_000));
        var fields = string.Join(' ', Enumerable.Range(0, 40_000).Select(static i => $"{i} {i}"));
        var aof = Requests(
            $"RPUSH list {numbers}", $"ZADD scores NX {fields}", $"HSET hash {fields}",
            $"HPEXPIREAT hash 4102444800000 FIELDS 40000 {numbers}", "XADD x 1-1 a 1", "XADD x MAXLEN = 1 LIMIT 10 2-1 LIMIT 2",
            "PFCOUNT none", "SET swapped 1", "SWAPDB 0 1", "SWAPDB 1 0");

        target.AssertImports(import => import.ImportFiles(Write("a.aof", aof)));

        Assert.Equal("40000; 39999; 40000; 40000", target.CallAll("LLEN list; LINDEX list -1; ZCARD scores; HLEN hash"));
        Assert.Equal("[4102444800000]; [[2-1, [LIMIT, 2]]]", target.CallAll("HPEXPIRETIME hash FIELDS 1 39999; XRANGE x - +"));
    }

    [Fact]
    public void Documents_are_imported_from_text_and_from_CBOR()
    {
        var large = $"[{string.Join(',', Enumerable.Range(0, 2_000).Select(static i => $"{{\"n\":{i}}}"))}]";
        var rdb = Rdb(
            RdbExpiry(4102444800000) + RdbDocument("text", """{"a": [1, 2.50]}""") + RdbDocument("large", large)
            + RdbDocument("cbor", "\u00A1aa\u0082\u0001\u00F5", version: 4));

        target.AssertImports(import => import.ImportFiles(Write("dump.rdb", rdb)));

        Assert.Equal("""{"a":[1,2.5]}; 4102444800000; {"a":[1,true]}""", target.CallAll("JSON.GET text; PEXPIRETIME text; JSON.GET cbor"));
        Assert.Equal($"{large}; [1999]", target.CallAll("JSON.GET large; JSON.GET large $[-1].n"));
    }

    [Fact]
    public void Intact_documents_that_cannot_be_imported_are_named_with_the_cause()
    {
        var deep = new string('[', 128) + new string(']', 128);

        var message = Fails("dump.rdb", Rdb(RdbDocument("old", "1", version: 0) + RdbDocument("deep", deep)));

        Assert.Matches("Key 'old' .* is a JSON document .* version 0", message);
        Assert.Matches("Key 'deep' .* nested 127 deep", message);
    }

    [Fact]
    public void Json_commands_that_only_Redis_accepts_are_translated()
    {
        var aof = Requests(
            """JSON.MSET a $ {"x":{"z":[1,2]},"y":[1,2,3]} b $ {}""", "JSON.ARRPOP a $.y last", "JSON.ARRPOP a $.y +0",
            "JSON.MSET a $.x {} a $.x.z[1] 50 b $.no.parent 1 a $..z 60 a $.y[0] 5 a $.u 70");

        target.AssertImports(import => import.ImportFiles(Write("a.aof", aof)));

        Assert.Equal("""{"x":{},"y":[5],"u":70}; {}""", target.CallAll("JSON.GET a; JSON.GET b"));
    }

    [Fact]
    public void Commands_on_filters_and_sketches_are_imported_past_a_full_filter()
    {
        var aof = Requests(
            "BF.RESERVE bf 0.001 1 NONSCALING", "BF.ADD bf a", "BF.ADD bf b", "CF.ADD cf a", "CMS.INITBYDIM cms 9 2", "CMS.INCRBY cms a 5",
            "TOPK.RESERVE top 2", "TOPK.ADD top a", "TDIGEST.CREATE digest", "TDIGEST.ADD digest 1 3");

        target.AssertImports(import => import.ImportFiles(Write("a.aof", aof)));

        Assert.Equal(
            "[t, f]; t; [5]; [a]; 3",
            target.CallAll("BF.MEXISTS bf a b; CF.EXISTS cf a; CMS.QUERY cms a; TOPK.LIST top; TDIGEST.MAX digest"));
    }

    [Theory]
    [InlineData("redis-ver", "7.4.2", "{}; 4102444800000; []; -1")]
    [InlineData("valkey-ver", "9.1.0", "{}; 4102444800000; []; -1")]
    [InlineData("redis-ver", "8.0.0", "nil; -2; nil; -2")]
    public void Emptied_document_stays_if_it_does_at_the_source(string product, string version, string expected)
    {
        var rdb = Rdb(
            RdbAux(product, version) + RdbExpiry(4102444800000) + RdbDocument("a", """{"x":1}""") + RdbDocument("b", "[1]")
            + RdbDocument("c", "[1,2]") + RdbDocument("d", "[1]"));
        var commands = Requests("JSON.DEL a $.x", "JSON.FORGET b [0]", "JSON.DEL c $[0]", "JSON.DEL d .", "JSON.DEL none $.x");

        var output = target.AssertImports(import => import.ImportFiles(Write("a.aof", rdb + commands + Requests("JSON.SET c $[*] 2"))));

        Assert.Equal(product == "valkey-ver", output.Contains("Key 'c' may differ", StringComparison.Ordinal));
        Assert.Equal(expected, target.CallAll("JSON.GET a; PEXPIRETIME a; JSON.GET b; PEXPIRETIME b"));
        Assert.Equal("[2]; 0", target.CallAll("JSON.GET c; EXISTS d none"));
    }

    [Fact]
    public void Search_commands_of_an_append_only_file_are_replayed()
    {
        var commands = Requests(
            "HSET a:1 n 1", "HSET b:1 n 2", "FT._CREATEIFNX a PREFIX 1 a: SCHEMA n NUMERIC", "_FT._CREATEIFNX all SCHEMA n NUMERIC",
            "FT._CREATEIFNX brief TEMPORARY 9 SCHEMA n NUMERIC", "FT._ALIASADDIFNX name all", "FT.DROP a", "HSET a:2 n 3");

        var output = target.AssertImports(import => import.ImportFiles(Write("search.aof", commands)));

        Assert.Contains("Index 'brief' was left out: TEMPORARY is not supported.", output);
        Assert.Equal("[all]", target.Call("FT._LIST"));
        Assert.Equal("[2, b:1, a:2]", target.Call("EVAL return(redis.call('FT.SEARCH','name','*','NOCONTENT','SORTBY','n')) 0"));
    }

    private string Fails(string name, string content) => target.AssertFails(import => import.ImportFiles(Write(name, content)));

    private string Write(string name, string content)
    {
        File.WriteAllBytes(_folder.At(name), Bytes(content));
        return _folder.At(name);
    }
}
