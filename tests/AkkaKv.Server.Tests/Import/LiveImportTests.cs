using System.Security.Cryptography.X509Certificates;
using AkkaKv.Hosting;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;
using static AkkaKv.Server.Tests.Import.SourceData;

namespace AkkaKv.Server.Tests.Import;

[Collection(nameof(WithImportTarget))]
public sealed class LiveImportTests(ImportTarget target) : IDisposable
{
    private const string ListOfTwo = "\u0001\u0002\u0001a\u0001b";

    private readonly MockSource _source = new();

    public void Dispose() => _source.Dispose();

    [Fact]
    public void Key_that_SCAN_returns_twice_is_imported_once_and_functions_come_along()
    {
        _source.Hold(("list", ListOfTwo), ("list", ListOfTwo));
        _source.Replies["PEXPIRETIME"] = ":4102444800000\r\n";
        _source.Replies["FUNCTION LIST"] =
            List(List(Bulk("library_code"), Bulk("#!lua name=lib\nredis.register_function('one', function() return 1 end)")));

        target.AssertImports(import => import.ImportLive(_source.Address()));

        Assert.Equal("[a, b]; 4102444800000; 1", target.CallAll("LRANGE list 0 -1; PEXPIRETIME list; FCALL one 0"));
    }

    [Fact]
    public void Indexes_are_read_with_FT_INFO()
    {
        static string Words(string words) => List([.. words.Split(' ').Select(Bulk)]);
        static string Info(params string[] fields) => List(
            Bulk("index_options"), Words("NOHL"), Bulk("index_definition"),
            List(Bulk("key_type"), Bulk("HASH"), Bulk("prefixes"), Words("doc:"), Bulk("default_score"), Bulk("0.5")),
            Bulk("attributes"), List([.. fields.Select(Words)]), Bulk("stopwords_list"), Words("der"));
        string[] fields =
        [
            "identifier t attribute SORTABLE type TEXT WEIGHT 2 NOSTEM",
            "identifier c attribute c type TAG SEPARATOR ; CASESENSITIVE SORTABLE",
            "identifier v attribute v type VECTOR algorithm HNSW data_type INT8 dim 2 distance_metric IP M 4 ef_construction 5",
        ];
        _source.Replies["FT._LIST"] = Words("good shapes");
        _source.Replies["FT.INFO good"] = Info(fields);
        _source.Replies["FT.INFO shapes"] = Info("identifier g attribute g type GEOSHAPE coord_system FLAT");

        var output = target.AssertImports(import => import.ImportLive(_source.Address()));

        Assert.Contains("Index 'shapes' was left out: GEOSHAPE is not supported.", output);
        var info = target.Call("EVAL return(redis.call('FT.INFO','good')) 0");
        Assert.Contains("stopwords_list, [der]", info);
        Assert.StartsWith(
            "[index_name, good, index_options, [NOHL], index_definition, [key_type, HASH, prefixes, [doc:], default_score, 0.5], "
            + $"attributes, [[{string.Join("] [", fields).Replace(" ", ", ")}]], num_docs",
            info);
    }

    [Theory]
    [InlineData("redis://:s%40cret@", "AUTH s@cret")]
    [InlineData("redis://reader:s%40cret@", "AUTH reader s@cret")]
    public void Login_needs_no_HELLO_and_a_refusal_does_not_show_the_password(string prefix, string login)
    {
        var message = target.AssertFails(import => import.ImportLive(_source.Address(prefix)));
        Assert.Contains("refused the login", message);
        Assert.DoesNotContain("cret", message);

        _source.Replies[login] = "+OK\r\n";
        target.AssertImports(import => import.ImportLive(_source.Address(prefix)));
        Assert.Equal(login, _source.Received.First());
    }

    [Fact]
    public void Source_that_needs_no_password_has_not_refused_the_login_while_it_loads()
    {
        _source.Replies["PING"] = "-LOADING Redis is loading the dataset in memory\r\n";

        target.AssertImports(import => import.ImportLive(_source.Address("redis://:unneeded@")));
    }

    [Theory]
    [InlineData("redis://:sec/ret@127.0.0.1")]
    [InlineData("redis://user:123#secret@127.0.0.1")]
    [InlineData("tls://:secret@127.0.0.1")]
    public void Invalid_URL_is_not_repeated(string url) => Assert.DoesNotContain(
        "sec", Assert.Throws<ConfigurationProblemException>(() => SourceOptions.ParseUrl(url, new Tls(), TimeSpan.Zero)).Message);

    [Fact]
    public void Password_goes_only_to_a_source_with_a_trusted_certificate()
    {
        using var certificates = new CertificateFolder();
        var files = certificates.Write("source");
        using var certificate = X509Certificate2.CreateFromPemFile(files.Certificate, files.Key);
        using var source = new MockSource(certificate);
        source.Hold(("list", ListOfTwo));
        source.Replies["AUTH secret"] = "+OK\r\n";

        Assert.Contains("--source-cacert", target.AssertFails(import => import.ImportLive(source.Address("rediss://:secret@"))));
        Assert.Empty(source.Received);

        var tls = new Tls { CaFile = certificates.AuthorityFile };
        target.AssertImports(import => import.ImportLive(source.Address("rediss://:secret@", tls)));
        Assert.Equal("2", target.Call("LLEN list"));
    }

    [Fact]
    public void Cluster_is_imported_from_all_shards_or_not_at_all()
    {
        using var other = new MockSource();
        MockSource.FormCluster(_source, other);
        _source.Hold(("first", ListOfTwo));
        other.Hold(("second", ListOfTwo));
        target.AssertImports(import => import.ImportLive(_source.Address()));
        Assert.Equal("2", target.Call("EXISTS first second"));

        other.Replies["CLUSTER NODES"] = Bulk("id 127.0.0.1:1 myself,master - 0 0 1 connected 0-5 [3->-id]");
        Assert.Contains("migrating", target.AssertFails(import => import.ImportLive(_source.Address())));

        other.Replies["CLUSTER NODES"] = Bulk("");
        other.Replies["SCAN"] = "-LOADING Redis is loading\r\n";
        Assert.Contains("LOADING", target.AssertFails(import => import.ImportLive(_source.Address())));
    }

    [Fact]
    public void Keys_without_a_usable_DUMP_are_read_with_plain_commands_or_named()
    {
        _source.Hold(("set", "c"), ("hash", "c"), ("stream", "c"), ("doc", "c"));
        foreach (var type in new[] { "set", "hash", "stream" })
            _source.Replies[$"TYPE {type}"] = $"+{type}\r\n";
        _source.Replies["TYPE doc"] = "+ReJSON-RL\r\n";
        _source.Replies["JSON.GET doc"] = Bulk("""{"a":[1]}""");
        _source.Replies["SSCAN set 0"] = List(Bulk("7"), Requests("a b"));
        _source.Replies["SSCAN set 7"] = List(Bulk("0"), Requests("b c"));
        _source.Replies["HSCAN"] = List(Bulk("0"), Requests("a 1 b 2"));
        _source.Replies["HPEXPIRETIME"] = List(":4102444800000\r\n", ":-1\r\n");
        var group = List(
            Bulk("name"), Bulk("g"), Bulk("last-delivered-id"), Bulk("2-1"),
            Bulk("pending"), List(List(Bulk("1-1"), Bulk("c"), ":5\r\n", ":1\r\n")),
            Bulk("consumers"), List(List(Bulk("name"), Bulk("c"), Bulk("pending"), List(Requests("1-1")))));
        _source.Replies["XINFO"] = List(
            Bulk("last-generated-id"), Bulk("2-1"), Bulk("entries"), List(List(Bulk("2-1"), Requests("a 1"))), Bulk("groups"), List(group));

        target.AssertImports(import => import.ImportLive(_source.Address()));

        Assert.Equal("3; [4102444800000, -1]", target.CallAll("SCARD set; HPEXPIRETIME hash FIELDS 2 a b"));
        Assert.Equal("[[2-1, [a, 1]]]; [1, 1-1, 1-1, [[c, 1]]]", target.CallAll("XRANGE stream - +; XPENDING stream g"));
        Assert.Equal("[1]", target.Call("JSON.GET doc .a"));

        _source.Replies["TYPE set"] = "+TSDB-TYPE\r\n";
        var message = target.AssertFails(import => import.ImportLive(_source.Address()));
        Assert.Contains("Key 'set' in database 0 has the type 'TSDB-TYPE'", message);
    }
}
