using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;

namespace AkkaKv.Core.Tests.Search;

public sealed class SearchCommandTests
{
    private const string Vector = "VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC";

    [Fact]
    public void Indexes_and_aliases_share_their_names()
    {
        const string Transcript = """
            FT.INFO i = -Unknown index name i: no such index
            FT.SEARCH i * = -No such index i: no such index
            FT.DROPINDEX i = -Unknown Index name
            FT.CREATE i SCHEMA t TAG = OK
            FT.CREATE j SCHEMA t TEXT SORTABLE weight NUMERIC = OK
            FT.ALIASADD a i = OK
            FT.ALIASADD b a = -Unknown index name (or name is an alias itself)
            FT.ALIASUPDATE j i = -Alias conflicts with an existing index name
            FT.CREATE a SCHEMA t TAG = -Index already exists
            FT.ALIASDEL i = -Alias does not exist
            FT.ALTER a SCHEMA ADD t TEXT = -Duplicate field in schema - t
            FT.ALTER a SCHEMA ADD u TAG = OK
            HSET k u X,y = 1
            FT.TAGVALS i u = [x, y]
            FT._LIST = [i, j]
            FT.DROPINDEX a = OK
            FT.ALIASDEL a = -Alias does not exist
            EXISTS k = 1
            SWAPDB 0 1 = OK
            FT._LIST = [j]
            FLUSHDB = OK
            FT._LIST = []
            """;
        var store = new SearchStore();

        var commands = Transcript.Split('\n').Select(static line => line.Split(" = ")[0]);
        Assert.Equal(Transcript, string.Join('\n', commands.Select(command => $"{command} = {store.Do(command)}")));
    }

    [Theory]
    [InlineData("ON SET SCHEMA t TAG", "Bad arguments for ON: expected one of HASH, JSON")]
    [InlineData("PREFIX 9 a SCHEMA t TAG", "Bad arguments for PREFIX: expected 9 arguments after the count")]
    [InlineData("PREFIX 1 a", "No schema found")]
    [InlineData("ON HASH SCHEMA", "Fields arguments are missing")]
    [InlineData("FAST SCHEMA t TAG", "Unknown argument `FAST` at position 2")]
    [InlineData("LANGUAGE chinese SCHEMA t TEXT", "Bad arguments for LANGUAGE: the language 'chinese' is not supported")]
    [InlineData("TEMPORARY 5 SCHEMA t TEXT", "ERR TEMPORARY is not supported")]
    [InlineData("SCHEMA t GEOSHAPE", "ERR GEOSHAPE is not supported")]
    [InlineData("SCHEMA t WORD", "Invalid field type for field `t`")]
    [InlineData("SCHEMA t TAG SEPARATOR ab", "Tag separator must be a single character. Got `ab`")]
    [InlineData("SCHEMA t TEXT WEIGHT inf", "Bad arguments for WEIGHT: expected a number from 0 to 1000000000000")]
    [InlineData("SCHEMA t VECTOR HNSW 2 DIM 0", "Bad arguments for DIM: expected an integer from 1 to 32768")]
    [InlineData("SCHEMA t VECTOR HNSW 1 DIM", "Bad arguments for DIM: Expected an argument, but none provided")]
    [InlineData("SCHEMA t VECTOR FLAT 4 TYPE INT8 DIM 2", "Missing mandatory parameter")]
    [InlineData("ON JSON SCHEMA $[ AS t TAG", "ERR Invalid JSONPath '$[': Error occurred on position 3")]
    public void Invalid_definition_is_refused(string arguments, string error)
    {
        var store = new SearchStore();

        Assert.StartsWith("-" + error, store.Do("FT.CREATE i " + arguments), StringComparison.Ordinal);
        Assert.Equal("[]", store.Do("FT._LIST"));
    }

    [Fact]
    public void Stored_definition_keeps_every_option_and_damage_to_it_is_refused_or_harmless()
    {
        var store = new SearchStore(
            "FT.CREATE i ON JSON PREFIX 2 a `` LANGUAGE German SCORE 0.5 SCORE_FIELD $.s NOHL STOPWORDS 2 Der das SCHEMA $.t AS t TEXT "
            + "WEIGHT 2 NOSTEM SORTABLE $.g AS g TAG SEPARATOR | $.v AS v VECTOR HNSW 8 TYPE INT8 DIM 3 DISTANCE_METRIC IP M 5");
        store.Log.Reload();
        store.Settle();

        Assert.StartsWith(
            "[index_name, i, index_options, [NOHL], index_definition, [key_type, JSON, prefixes, [a, ], default_score, 0.5, "
            + "default_language, german, score_field, $.s], attributes, [[identifier, $.t, attribute, t, type, TEXT, WEIGHT, 2, SORTABLE, "
            + "UNF, NOSTEM], [identifier, $.g, attribute, g, type, TAG, SEPARATOR, |], [identifier, $.v, attribute, v, type, VECTOR, "
            + "algorithm, HNSW, data_type, INT8, dim, 3, distance_metric, IP, M, 5, ef_construction, 200]], num_docs, ",
            store.Read("FT.INFO i"),
            StringComparison.Ordinal);
        Assert.Contains("stopwords_list, [das, der], ", store.Read("FT.INFO i"));
        var encoded = store.Log.State.Indexes.Catalog.All[0].Index.Encoded;
        for (var i = 0; i < encoded.Length; i++)
        {
            Assert.Null(DefinitionCodec.Decode(encoded.AsSpan(0, i)));
            foreach (var damage in (byte[])[0, 1, 0x7F, 0xFF])
            {
                if (DefinitionCodec.Decode([.. encoded[..i], damage, .. encoded[(i + 1)..]]) is { } other)
                    Assert.NotNull(DefinitionCodec.Decode(DefinitionCodec.Encode(other)));
            }
        }
    }

    [Theory]
    [InlineData("*", "[3, c, [t, b, n, 10, s, pear], a, [t, A, n, 9, s, Plum], b, [x, 1]]")]
    [InlineData("* RETURN 5 n AS price t nope LIMIT 1 1", "[3, a, [price, 9, t, A]]")]
    [InlineData("* LIMIT 0 0", "[3]")]
    [InlineData("* LIMIT 9223372036854775807 9223372036854775807", "[3]")]
    [InlineData("* SORTBY n RETURN 0 WITHSORTKEYS", "[3, a, #9, c, #10, b, nil]")]
    [InlineData("* SORTBY @n DESC NOCONTENT", "[3, c, a, b]")]
    [InlineData("* SORTBY t DESC NOCONTENT WITHSORTKEYS", "[3, c, $b, a, $a, b, nil]")]
    [InlineData("* SORTBY s NOCONTENT", "[3, a, c, b]")]
    [InlineData("* SORTBY x", "-Property `x` not loaded nor in schema")]
    [InlineData("* NOCONTENT WITHPAYLOADS INKEYS 3 b nope c", "[2, c, secret, b, nil]")]
    [InlineData("* NOCONTENT FILTER n (9 inf", "[1, c]")]
    [InlineData("plum NOCONTENT INFIELDS 1 t", "[0]")]
    [InlineData("* PARAMS 4 a 1 a 2", "-Duplicate parameter `a`")]
    [InlineData("* DIALECT 5", "-Bad arguments for DIALECT: expected an integer from 1 to 4")]
    public void Hashes_are_returned_as_asked(string arguments, string reply)
    {
        var store = new SearchStore(
            "FT.CREATE i PAYLOAD_FIELD p SCHEMA t TAG SORTABLE n NUMERIC s TEXT",
            "HSET c t b n 10 s pear p secret", "HSET a t A n 9 s Plum", "HSET b x 1");

        Assert.Equal(reply, store.Read("FT.SEARCH i " + arguments));
    }

    [Theory]
    [InlineData("@tags:{true} @n:[3 3]", """[1, k, [$, {"tags":["a,b",true,null],"o":[{"n":1.0},{"n":3}],"v":[[0,1],[5,0]]}]]""")]
    [InlineData(
        "@tags:{a\\,b} RETURN 5 n $.tags[1] $.tags[2] $.o[1] o", """[1, k, [n, 1, $.tags[1], 1, $.tags[2], nil, $.o[1], {"n":3}]]""")]
    [InlineData("* RETURN 1 n DIALECT 3", "[1, k, [n, [1.0,3]]]")]
    [InlineData("*=>[KNN 1 @v $v] RETURN 1 __v_score DIALECT 2 PARAMS 2 v floats:2,0", "[1, k, [__v_score, 0]]")]
    [InlineData(
        "@v:[VECTOR_RANGE 1 $v]=>{$YIELD_DISTANCE_AS: d} RETURN 1 d DIALECT 2 PARAMS 2 v floats:1,1", "[1, k, [d, 0.292893230915]]")]
    public void Documents_may_have_several_values_in_a_field(string arguments, string reply)
    {
        var store = new SearchStore(
            $"FT.CREATE i ON JSON SCHEMA $.tags AS tags TAG $..n AS n NUMERIC $.v AS v {Vector} COSINE",
            """JSON.SET k $ {"tags":["a,b",true,null],"o":[{"n":1.0},{"n":3}],"v":[[0,1],[5,0]]}""");
        var end = arguments.IndexOf(" RETURN", StringComparison.Ordinal) is >= 0 and var at ? at : arguments.Length;

        Assert.Equal(reply, store.Read($"FT.SEARCH i `{arguments[..end]}`{arguments[end..]}"));
    }

    [Theory]
    [InlineData("n x", "field 'n': Invalid numeric value")]
    [InlineData("at 1,89", "field 'at': Invalid geo string")]
    [InlineData("v floats:1", "field 'v': the vector has 4 bytes instead of 8")]
    [InlineData("v floats:1,NaN", "field 'v': the vector has a component that is not a finite number of its type")]
    public void Document_with_an_invalid_value_is_reported_until_it_is_corrected(string invalid, string reason)
    {
        var store = new SearchStore($"FT.CREATE i SCHEMA t TAG n NUMERIC at GEO v {Vector} L2", "HSET k t a", "HSET k " + invalid);

        Assert.Equal("", store.Keys("@t:{a}"));
        Assert.Contains($"failures, 1, last indexing error, {reason}, last indexing error key, k", store.Read("FT.INFO i"));
        store.Do("HDEL k " + invalid.Split(' ')[0]);
        Assert.Equal("k", store.Keys("@t:{a}"));
        Assert.Contains("hash_indexing_failures, 0", store.Read("FT.INFO i"));
    }

    [Fact]
    public void Info_has_the_order_that_node_redis_4_reads_by_position()
    {
        const string Names = "num_docs max_doc_id num_terms num_records inverted_sz_mb vector_index_sz_mb total_inverted_index_blocks "
            + "offset_vectors_sz_mb doc_table_size_mb sortable_values_size_mb key_table_size_mb records_per_doc_avg bytes_per_record_avg "
            + "offsets_per_term_avg offset_bits_per_record_avg hash_indexing_failures indexing percent_indexed gc_stats cursor_stats "
            + "stopwords_list";
        const string Script = "local info, names = redis.call('FT.INFO', 'i'), {} for i = 9, 49, 2 do names[#names + 1] = info[i] end "
            + "return {table.concat(names, ' '), #info[46], #info[48]}";
        var store = new SearchStore("FT.CREATE i STOPWORDS 1 der SCHEMA t TEXT");

        Assert.Equal($"[{Names}, 14, 8]", store.Log.Do("EVAL", Script, "0"));
    }

    [Fact]
    public void Script_keeps_an_address_unique()
    {
        const string Register = "if redis.call('FT.SEARCH', 'i', '@mail:{$m}', 'PARAMS', 2, 'm', ARGV[1], 'DIALECT', 2)[1] > 0 then "
            + "return 0 end redis.call('HSET', KEYS[1], 'mail', ARGV[1]) return redis.call('FT.SEARCH', 'i', '*', 'NOCONTENT')";
        var store = new SearchStore("FT.CREATE i SCHEMA mail TAG");

        Assert.Equal("[1, one]", store.Log.Do("EVAL", Register, "1", "one", "ada@example.com"));
        Assert.Equal("0", store.Log.Do("EVAL", Register, "1", "two", "Ada@example.com"));
    }

    [Fact]
    public void Dropping_with_documents_removes_only_those_that_are_indexed()
    {
        var store = new SearchStore(
            "FT.CREATE i PREFIX 1 d SCHEMA n NUMERIC", "HSET d1 n 1", "HSET d2 n invalid", "SET d3 1", "HSET e n 1", "FT.DROPINDEX i DD");

        Assert.Equal(("0", "3"), (store.Do("EXISTS d1"), store.Do("EXISTS d2 d3 e")));
    }

    [Fact]
    public void Definition_past_a_limit_is_refused()
    {
        var (store, fields) = (new SearchStore(), string.Join(' ', Enumerable.Range(0, 1024).Select(static i => $"f{i} TAG")));

        Assert.Equal("OK", store.Do($"FT.CREATE i SCHEMA {fields}"));
        Assert.Equal("-Schema is limited to 1024 fields", store.Do("FT.ALTER i SCHEMA ADD more TAG"));
        Assert.EndsWith("262144 bytes allowed", store.Do($"FT.CREATE j SCHEMA {new string('x', SchemaParser.BytesMax)} TAG"));
        Assert.EndsWith("1024 bytes allowed", store.Do($"FT.ALIASADD {new string('x', 1025)} i"));
    }
}
