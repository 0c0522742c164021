using System.Text;
using System.Text.RegularExpressions;
using AkkaKv.Core.Json;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations.Json;

public sealed class JsonPathTests
{
    private const string Document = """
        {"n":[10,20,30,40],"o":{"n":1.0,"é-$":2,"a\"b":3},"p":"^b",
         "l":[{"id":1,"s":"abc","t":[1,2]},{"id":2,"s":"bcd","on":true},{"id":3,"s":null}]}
        """;

    [Theory]
    [InlineData("$.n[0]", "[10]")]
    [InlineData("$.n.[-1]", "[40]")]
    [InlineData("$.n[4,-5,99999999999999999999]", "[]")]
    [InlineData("$.n[ 2 , 0 , 2 ]", "[30,10,30]")]
    [InlineData("$.n[1:-1]", "[20,30]")]
    [InlineData("$.n[-9::3]", "[10,40]")]
    [InlineData("$.n[3:1]", "[]")]
    [InlineData("$.o.é-$", "[2]")]
    [InlineData("""$.o["a\"b",'a"b','\u00e9-$']""", "[3,3,2]")]
    [InlineData("$.o.n", "[1.0]")]
    [InlineData("$.n", "[[10,20,30,40]]")]
    [InlineData("$.n.0", "[]")]
    [InlineData("$.o..n", "[1.0]")]
    [InlineData("$.o.*", "[1.0,2,3]")]
    [InlineData("$..n", "[[10,20,30,40],1.0]")]
    [InlineData("$.l[0]..*", """[1,"abc",[1,2],1,2]""")]
    [InlineData("$..[?(@>25)]", "[30,40]")]
    [InlineData("$.o.n[?(@==1)]", "[1.0]")]
    [InlineData("$.l[?(@.on)].id", "[2]")]
    [InlineData("$.l[?!@.on].id", "[1,3]")]
    [InlineData("$.l[?(@.on!=true)].id", "[1,3]")]
    [InlineData("$.l[?(@.s==null || @.id<3 && @.s>'b')].id", "[2,3]")]
    [InlineData("$.l[?((@.s==null || @.id<3) && @.s>='b')].id", "[2]")]
    [InlineData("$.l[?(@.id<'2')].id", "[]")]
    [InlineData("$.l[?(@.id==$.o.n)].id", "[1]")]
    [InlineData("$.l[?(@.t==[1.0, 2])].id", "[1]")]
    [InlineData("""$.l[?(@=={"s":null,"id":3})].id""", "[3]")]
    [InlineData("$.l[?(@.t[*]==2)].id", "[1]")]
    [InlineData("$.l[?(@.t[?(@>1)])].id", "[1]")]
    [InlineData(@"$.l[?(@.s=~'(?i)\bB\\w')].id", "[2]")]
    [InlineData("$.l[?(@.s=~$.p)].id", "[2]")]
    [InlineData("n[1]", "20")]
    [InlineData("['o'].n", "1.0")]
    [InlineData("..id", "1")]
    [InlineData("o.missing", "-ERR Path '$.o.missing' does not exist")]
    public void Path_selects_the_same_in_small_and_large_documents(string path, string expected)
    {
        Assert.Equal(expected, new JsonStore(Document).Get(path));

        // Every container is split while it holds a long string, and stays so.
        var split = new JsonStore(Document);
        var padding = $"\"{new string('x', JsonSplitter.PackedBytesMax)}\"";
        split.Do("ARRAPPEND", "$..*", padding);
        split.Do("ARRPOP", "$.l[0].t");
        split.Do("ARRPOP", "$['n','l']");
        foreach (var parent in new[] { "$.o", "$.l[0]", "$.l[1]", "$.l[2]" }) split.Do("SET", parent + ".padding", padding);
        Assert.Equal("4", split.Do("DEL", "$..padding"));
        Assert.Equal(expected, split.Get(path));
    }

    [Theory]
    [InlineData("", 1, "expected one of the following: a name")]
    [InlineData("$.", 3, "expected one of the following: a name")]
    [InlineData("$.a b", 5, "expected one of the following: '.', '[', the end")]
    [InlineData("$.l.length()", 11, "expected one of the following: '.', '[', the end")]
    [InlineData("$['a", 3, "expected one of the following: a string with its closing quote")]
    [InlineData("$[1", 4, "expected one of the following: ']'")]
    [InlineData("$[::0]", 6, "the step of a slice must be positive")]
    [InlineData("$[?(@.a==)]", 10, "expected one of the following: '@', '$', a JSON value")]
    [InlineData(@"$[?(@=~'\p{L}')]", 15, @"the regular expression is invalid: the escape \p is not supported")]
    [InlineData("$[?(@=~'(a{999}){999}')]", 23, "the regular expression is invalid: it is longer than")]
    public void Invalid_path_is_refused_with_its_position(string path, int position, string problem) => Assert.StartsWith(
        $"-ERR Error occurred on position {position} of the path, {problem}", new JsonStore("{}").Get(path), StringComparison.Ordinal);

    [Theory]
    [InlineData("$", "[?@", "filters can be nested 32 deep")]
    [InlineData("$[?", "(", "filters can be nested 32 deep")]
    [InlineData("$[?", "!", "filters can be nested 32 deep")]
    [InlineData("$[?@==", "[", "a JSON value")]
    [InlineData("$", ".abcdefghijklmnop", "path is longer than the 1048576 bytes allowed")]
    public void Path_past_a_limit_is_refused(string start, string repeated, string problem) => Assert.Contains(
        problem, new JsonStore("{}").Get(start + string.Concat(Enumerable.Repeat(repeated, 70_000))), StringComparison.Ordinal);

    [Theory]
    [InlineData("$..*..*..*..*..*..*")]
    [InlineData("$..[?($..[?($..[?($..[?(@==2)])])])]")]
    [InlineData("$..[?(@=~'(x?){999}y')]")]
    public void Path_with_too_much_work_is_refused_and_changes_nothing(string path)
    {
        var document = $"{new string('[', 100)}\"{new string('x', 3_000)}\"{new string(']', 100)}";
        var store = new JsonStore(document);

        Assert.Equal(TestLog.TooLarge, store.Log.Do("JSON.DEL", "k", path));
        Assert.Equal(document, store.Get());
    }

    [Fact]
    public void Mutated_paths_never_throw()
    {
        var (random, document) = (new Random(1), new JsonStore(Document).Elements);
        string[] tokens =
            [.. "$ @ . .. * [ ] ( ) ? ! , : - 0 9 ' \" \\ \\u \\ud800 == =~ <= && || { } e n é \0 ^ + | (? [^ {2,}".Split(' '), " "];
        var (valid, count) = (0, LongRun.Count(20_000, 2_000_000));
        for (var i = 0; i < count; i++)
        {
            var text = JsonSamples.Path(random);
            for (var edits = random.Next(1, 4); edits > 0 && random.Next(text.Length + 1) is var at; edits--)
                text = text[..at] + (random.Next(8) == 0 ? "" : random.Pick(tokens) + text[Math.Min(text.Length, at + random.Next(2))..]);

            // A small budget ends parsing and evaluation at every possible point.
            var budget = new WorkBudget(random.Next(4) == 0 ? random.Next(300) : 100_000, 1_000_000);
            var member = JsonPathEvaluator.FindByNames(new JsonTree(document, WorkBudget.Unlimited()), Encoding.UTF8.GetBytes(text));
            var error = JsonPathParser.Parse(Encoding.UTF8.GetBytes(text), budget, out var path);
            Assert.True(error is null || member is null || budget.IsExhausted, text);
            if (error is not null) continue;
            var matches = JsonPathEvaluator.Select(new JsonTree(document, budget), path);
            Assert.All(matches, static node => Assert.True(JsonParser.IsCompact(node.Text)));
            if (member is not null && !budget.IsExhausted) Assert.Equal([member.Value], matches);
            valid++;
        }

        Assert.InRange(valid, count / 10, count * 3 / 4);
    }

    /// <summary>The ranges of a long class are merged on the way.</summary>
    [Fact]
    public void Long_class_keeps_its_first_and_last_members()
    {
        var source = Encoding.UTF8.GetBytes($"^[!{string.Concat(Enumerable.Repeat(@"\w", 5_000))}?]+$");

        Assert.Null(PatternCompiler.Compile(source, WorkBudget.Unlimited(), out var pattern));

        Assert.True(pattern!.IsMatch("!a_?"u8, WorkBudget.Unlimited()));
        Assert.False(pattern.IsMatch("!a ?"u8, WorkBudget.Unlimited()));
    }

    [Fact]
    public void Patterns_match_what_the_runtime_matches()
    {
        var (random, matched, count) = (new Random(1), 0, LongRun.Count(1_500, 100_000));
        for (var i = 0; i < count; i++)
        {
            var source = random.Pick(["", "", "(?i)", "(?s)", "(?m)"]) + Alternatives(random, depth: 2);
            Assert.Null(PatternCompiler.Compile(Encoding.UTF8.GetBytes(source), WorkBudget.Unlimited(), out var pattern));
            var reference = new Regex(source, RegexOptions.CultureInvariant);
            for (var j = 0; j < 10; j++)
            {
                // The runtime's $ also matches before a final line feed.
                var text = new string(random.GetItems<char>("aabBéÉж1 -\n", random.Next(7))).TrimEnd('\n');
                var isMatch = pattern!.IsMatch(Encoding.UTF8.GetBytes(text), WorkBudget.Unlimited());

                // The runtime's default engine wrongly makes some loops before a word boundary atomic, as in -+\B on "--b".
                var expected = reference.IsMatch(text)
                    || (isMatch && Regex.IsMatch(text, source, RegexOptions.CultureInvariant | RegexOptions.NonBacktracking));
                Assert.True(expected == isMatch, $"/{source}/ on '{text}' gives {isMatch}");
                matched += isMatch ? 1 : 0;
            }
        }

        Assert.InRange(matched, 2 * count, 8 * count);
    }

    private static string Alternatives(Random random, int depth) => string.Join('|', Enumerable.Range(0, random.Next(1, 3))
        .Select(_ => string.Concat(Enumerable.Range(0, random.Next(1, 4)).Select(_ => Atom(random, depth)))));

    private static string Atom(Random random, int depth) => random.Next(8) == 0
        ? random.Pick(["^", "$", @"\b", @"\B", @"\A", @"\z"])
        : (depth > 0 && random.Next(4) == 0
            ? $"({random.Pick(["", "?:", "?<n>", "?-i:"])}{Alternatives(random, depth - 1)})"
            : random.Pick(["a", "b", "é", "Ж", ".", @"\d", @"\w", @"\W", @"\s", @"\x61", @"\-", "[a-b]", "[^a]", @"[\d\s-]", "[]é]"]))
            + random.Pick(["", "", "", "", "*", "+", "?", "{2}", "{1,}", "{0,2}?"]);
}
