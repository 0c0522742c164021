using System.Reflection;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Search;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Search;

[Trait("Speed", "Slow")]
public sealed class QuerySyntaxTests
{
    private const string Parameters = "PARAMS 10 w WORLD t `x} | {red` n 2 v floats:0,0 bad floats:NaN,0";

    private readonly SearchStore _store = new(
        "FT.CREATE i SCHEMA title TEXT INDEXEMPTY body TEXT tags TAG INDEXEMPTY INDEXMISSING code TAG CASESENSITIVE SEPARATOR ; "
            + "n NUMERIC INDEXMISSING at GEO v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2 my-field TAG hidden TAG NOINDEX",
        "HSET a title `Hello, the World` body moon tags `Red, New York` code A,1 n 1 at 13.36,38.11 v floats:3,4 hidden x",
        "HSET b title `hello ÄPFEL` body `world e\\-mail` tags `blue,x} | {red` code a;b n 2 at `15.08 37.5` v floats:1,0",
        "HSET c title `` body `goodbye moon 20` tags `` n -inf my-field a@b.c v floats:0,2",
        "HSET d other 1");

    [Theory]
    [InlineData("*", "a b c d")]
    [InlineData("(*)", "a b c d")]
    [InlineData("", "")]
    [InlineData("HELLO, world!", "a b")]
    [InlineData("äpfel", "b")]
    [InlineData("the", "")]
    [InlineData("the moon -the", "a c")]
    [InlineData(@"e\-mail", "b")]
    [InlineData("hello-moon", "b")]
    [InlineData("20", "c")]
    [InlineData("-20", "")]
    [InlineData("\"moon\"", "a c")]
    [InlineData("@title:\"\"", "c")]
    [InlineData("@title:'' | @tags:{'new york'}", "a c")]
    [InlineData("hello'moon 'world", "a")]
    [InlineData("goo* | *fel", "b c")]
    [InlineData("*oo*", "a c")]
    [InlineData("w'?o*l?'", "a b")]
    [InlineData("moons", "a c")]
    [InlineData("\"hello the world\"", "a")]
    [InlineData("%mood% | %%%$w%%%", "a b c")]
    [InlineData("(world hello)=>{$slop: 0; $inorder: false; $phonetic: false}", "a")]
    [InlineData("@title:world", "a")]
    [InlineData("@title|body:(world hello)", "a b")]
    [InlineData("@title:hello moon", "a")]
    [InlineData("-hello moon", "c")]
    [InlineData("hello world | goodbye moon", "a b c")]
    [InlineData("hello ~moon", "a b")]
    [InlineData("(moon)=>{$weight: 2.5;}", "a c")]
    [InlineData("@tags:{red}", "a")]
    [InlineData("@tags:{ new york | BLUE }", "a b")]
    [InlineData(@"@tags:{New\ York} @tags:{red}", "a")]
    [InlineData("@tags:{\"x} | {red\"}", "b")]
    [InlineData("@tags:{\"\"}", "c")]
    [InlineData("@tags:{*red}", "a b")]
    [InlineData("@tags:{ne* | w'b?ue'}", "a b")]
    [InlineData(@"@tags:{re\*}", "")]
    [InlineData("@code:{a}", "b")]
    [InlineData("@code:{A,1}", "a")]
    [InlineData(@"@my\-field:{a@b.c}", "c")]
    [InlineData("@hidden:{x}", "")]
    [InlineData("ismissing(@tags)", "d")]
    [InlineData("-ismissing(@n) -@n:[1]", "b c")]
    [InlineData("@n:[-inf +inf]", "a b c")]
    [InlineData("@n:[(-inf (2]", "a")]
    [InlineData("@n:[2,1]", "")]
    [InlineData("@n>1 | @n<=-$n", "b c")]
    [InlineData("@n!=1 @n>=2 @n==$n", "b")]
    [InlineData("@at:[15 37 100 km]", "b")]
    [InlineData("@at:[15 37 200 KM]", "a b")]
    [InlineData("$w @n:[($n inf]", "")]
    [InlineData("@title:$w", "a")]
    [InlineData("@tags:{$t}", "b")]
    [InlineData("$t", "")]
    [InlineData("@v:[VECTOR_RANGE 4 $v]", "b c")]
    [InlineData("*=>[KNN $n @v $v]", "b c")]
    [InlineData("(moon)=>[KNN 9 @v $v EF_RUNTIME 20 AS d]=>{$hybrid_policy: ADHOC_BF}", "c a")]
    [InlineData("*=>[KNN 0 @v $v]", "")]
    public void Query_finds_its_documents(string query, string keys) =>
        Assert.Equal(keys, _store.Keys(query, $"DIALECT 2 SCORER DOCSCORE {Parameters}"));

    [Theory]
    [InlineData("@title:hello moon", "")]
    [InlineData("@title:hello @body:moon", "a")]
    [InlineData("@title:goodbye|moon", "")]
    [InlineData("-hello moon", "b c d")]
    [InlineData("-hello -moon", "d")]
    [InlineData("hello world | \"goodbye\" moon", "a c")]
    [InlineData("(@n:[1 1]) | (@tags:{blue}) @body:world", "b")]
    [InlineData("@unknown:hello | @n:{1}", "")]
    public void Dialect_1_binds_differently(string query, string keys) => Assert.Equal(keys, _store.Keys(query, "SCORER DOCSCORE"));

    [Theory]
    [InlineData("(hello", "Syntax error at offset 6 near the end: expected ')'")]
    [InlineData("hello)", "Syntax error at offset 5 near ): unexpected ')'")]
    [InlineData("hello |", "Syntax error at offset 7 near the end: expected a word")]
    [InlineData("a \"b", "Syntax error at offset 2 near \"b: the quote is not closed")]
    [InlineData("a @nope:b", "Unknown field at offset 2 near @nope:b")]
    [InlineData("@tags:red", "Expected a TEXT field at offset 0")]
    [InlineData("@title:[1 2]", "Expected a NUMERIC field at offset 0")]
    [InlineData("@tags:{}", "Syntax error at offset 7 near }: expected a tag")]
    [InlineData("@code:{\"\"}", "Syntax error at offset 7 near \"\"}: Use `INDEXEMPTY`")]
    [InlineData("ismissing(@code)", "Syntax error at offset 10 near @code): 'ismissing' requires")]
    [InlineData("@n:[1 x]", "Syntax error at offset 6 near x]: expected a number")]
    [InlineData("@n:[$t 1]", "Syntax error at offset 4 near $t 1]: expected a number")]
    [InlineData("@at:[200 0 1 km]", "Invalid GeoFilter at offset 0")]
    [InlineData("a $nope", "No such parameter `nope` at offset 2")]
    [InlineData("%%a%", "Syntax error at offset 4 near the end: expected '%'")]
    [InlineData("a=>{$weight: -1}", "Syntax error at offset 1 near =>{$weight: -1}: $weight must be")]
    [InlineData("a=>{$slop: 0.5}", "Syntax error at offset 1 near =>{$slop: 0.5}: $slop must be")]
    [InlineData("a=>{$phonetic: true}", "Syntax error at offset 1 near =>{$phonetic: true}: phonetic matching is not")]
    [InlineData("a=>{$x: 1}", "Invalid attribute x at offset 5")]
    [InlineData("*=>[KNN 1 @v $n]", "Error parsing vector similarity query at offset 13 near $n]: query vector blob size (1)")]
    [InlineData("*=>[KNN 1 @v $bad]", "Error parsing vector similarity query at offset 13 near $bad]: a component")]
    [InlineData("*=>[KNN 1 @v $v AS n]", "Property `n` already exists in schema")]
    public void Malformed_query_is_refused_with_its_position(string query, string error) =>
        Assert.StartsWith("-" + error, _store.Keys(query, $"DIALECT 2 {Parameters}"), StringComparison.Ordinal);

    [Theory]
    [InlineData("(", 300, "a query can be nested 256 deep")]
    [InlineData("-~", 300, "a query can be nested 256 deep")]
    [InlineData("@title:", 300, "a query can be nested 256 deep")]
    [InlineData("a|", 100_001, "a query can have 100000 terms")]
    [InlineData("  ", 2_100_000, "query is longer than the 4194304 bytes allowed")]
    public void Query_past_a_limit_is_refused(string part, int count, string problem)
    {
        var (query, definition) = (string.Concat(Enumerable.Repeat(part, count)), _store.Log.State.Indexes.Catalog.All[0].Index.Definition);
        foreach (var options in new[] { new QueryOptions(QueryContext.Default), new QueryOptions(QueryContext.Default) { Dialect = 2 } })
        {
            var error = QueryParser.Parse(TestLog.Bytes(query), definition, options, WorkBudget.Unlimited(), out _);
            Assert.EndsWith(problem, error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Nested_clauses_do_not_read_the_text_after_them_again()
    {
        const string Nearest = " => [KNN 1 @v $v]";

        Assert.Equal(CostOf(1, Nearest) - CostOf(1, ""), CostOf(201, Nearest) - CostOf(201, ""), tolerance: 1.0);

        static double CostOf(int depth, string rest)
        {
            var (budget, query) = (WorkBudget.Unlimited(), TestLog.Bytes($"{new string('-', depth)}word{rest}"));
            QueryParser.Parse(query, new IndexDefinition(), new QueryOptions(QueryContext.Default) { Dialect = 2 }, budget, out _);
            return budget.Elements;
        }
    }

    [Fact]
    public void Mutated_queries_never_throw()
    {
        var (random, answered, count) = (new Random(1), 0, LongRun.Count(20_000, 2_000_000));
        var seeds = typeof(QuerySyntaxTests).GetMethod(nameof(Query_finds_its_documents))!.CustomAttributes
            .Where(static attribute => attribute.AttributeType == typeof(InlineDataAttribute))
            .Select(static row => (string)((IList<CustomAttributeTypedArgument>)row.ConstructorArguments[0].Value!)[0].Value!).ToList();
        string[] tokens = [.. "@ ( ) [ ] { } | - ~ \" ' * % $ : ; = => < ! \\ w' $v $t 1e400 . , \0 \u00FF".Split(' '), " ", .. seeds];
        for (var i = 0; i < count; i++)
        {
            var text = random.Pick(seeds);
            for (var edits = random.Next(1, 4); edits > 0 && random.Next(text.Length + 1) is var at; edits--)
                text = text[..at] + (random.Next(8) == 0 ? "" : random.Pick(tokens) + text[Math.Min(text.Length, at + random.Next(2))..]);
            string[] request = ["FT.SEARCH", "i", text, "DIALECT", $"{1 + (i % 2)}", .. SearchStore.Split(Parameters)];
            if (i % 3 == 0) request = [.. request, "WITHSCORES", "HIGHLIGHT", "SUMMARIZE", "LEN", "2", "SLOP", "1"];

            // A small budget ends the query at every possible point.
            var reply = i % 4 < 3 ? _store.Begin(request)() : _store.Log.Run(writer =>
            {
                LargeCommand.Write(writer, new(random.Next(1, 20_000), random.Next(1, 20_000)));
                SearchStore.InTransaction(writer, request);
            });
            answered += reply[0] == '[' ? 1 : 0;
            if (reply[0] != '[') Assert.Matches("at offset|max-command|already exists", reply);
        }

        Assert.InRange(answered, count / 10, count * 3 / 4);
    }
}
