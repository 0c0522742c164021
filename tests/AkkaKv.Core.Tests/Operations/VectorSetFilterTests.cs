using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.VectorSets.Filtering;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests the FILTER of VSIM. The expected results are those of Redis 8.8.</summary>
public sealed class VectorSetFilterTests
{
    private const string Attributes = """
        {"n":5,"s":"hello","digits":"5","t":true,"z":null,"list":[1,"x",true,null,[3]],"o":{"a":"}"},"objects":[{},2],"e":"","a-b":1,
         "slash":"a\/b","twice":1,"twice":2}
        """;

    [Theory]
    [InlineData(true, "5-3 == 2; 2*-1 == -2; 2 ** 3 ** 2 == 512; -2 ** 2 == 4; 1 + 2 * 3 == 7; (1 + 2) * 3 == 9; -5 % 3 == -2; 1/0 > 5")]
    [InlineData(true, "! 0 + 1 == 2; 1 or 0 and 0; 2 > 1 == 1; 1 + 1 in [2]; .n>4and.n<6; 0 || 1 && !0; not null; 0/0")]
    [InlineData(true, ".s == 'hello'; .s == 0; .digits + 1 == 6; .t == 1; .z == null; .z != 1; .a-b; .slash == \"a/b\"; .twice == 1")]
    [InlineData(true, "'x' in .list; '1' in .list; null in .list; .n in [1,5,]; 'ell' in .s; '' in .s; 'y' in [0]; .list; []")]
    [InlineData(false, "0; null; ''; .e; .z; .z == 0; .s > 'a'; .digits == '5.0'; not 1 == 2; 3 > 2 > 1; .n-1; (1)-1")]
    [InlineData(false, ".none; not .none; 1 or .none; .o or 1; 2 in .objects; 3 in .list; 5 in .digits; .n in []; .n in 5")]
    public void Expressions_are_evaluated(bool expected, string expressions) =>
        Assert.All(expressions.Split("; "), expression => Assert.Equal(expected, Accepts(expression, Attributes)));

    [Theory]
    [InlineData("", false)]
    [InlineData("[1]", false)]
    [InlineData("{\"a\":x,\"n\":1}", false)]
    [InlineData("{\"n\":[1,]}", false)]
    [InlineData("{\"n\":truex}", false)]
    [InlineData(" { \"a\" : [\"]\"] , \"n\" : 1 x", true)]
    public void Attributes_are_read_as_far_as_needed(string attributes, bool expected) => Assert.Equal(expected, Accepts(".n", attributes));

    [Theory]
    [InlineData("1 $ 1", "$ 1")]
    [InlineData("1 = 1", " 1")]
    [InlineData("1 in [1 5]", "5]")]
    [InlineData("1 in [[5]]", "[5]]")]
    [InlineData("-.n", "-.n")]
    [InlineData("(1", "(1")]
    [InlineData("1)", "1)")]
    [InlineData("'a", "'a")]
    [InlineData("", "")]
    public void Syntax_errors_show_their_place(string expression, string near) =>
        Assert.Equal($"ERR syntax error in FILTER expression near: {near}", ErrorOf(expression));

    [Fact]
    public void Size_depth_and_work_are_limited()
    {
        var budget = new WorkBudget(elementsMax: 100_000, long.MaxValue);

        Assert.True(Accepts(Repeat("1**", FilterParser.DepthMax) + "1", Attributes));
        Assert.True(Accepts(Repeat(".n == 4 or ", 5000) + "1", Attributes));
        Assert.Contains("1024 levels deep", ErrorOf(Repeat("(", FilterParser.DepthMax + 1)), StringComparison.Ordinal);
        Assert.Contains("1048576 bytes", ErrorOf(Repeat(" ", FilterParser.BytesMax + 1)), StringComparison.Ordinal);
        Assert.Null(FilterParser.Parse(TestLog.Bytes(Repeat("2 in .n or ", 1000) + "1"), budget, out var filter));
        Assert.False(filter!.Accepts(TestLog.Bytes("{\"n\":[" + Repeat(" ", 10_000) + "1]}")));
        Assert.True(budget.IsExhausted);
    }

    [Theory]
    [InlineData(".a ** ")]
    [InlineData("(.a in .list) ** ")]
    public void Escaped_strings_take_memory_once_for_all_selectors_and_members(string term)
    {
        var (text, budget) = ("\"\\n" + Repeat("x", 10_000) + "\"", WorkBudget.Unlimited());
        var attributes = TestLog.Bytes($"{{\"a\":{text},\"list\":[{text}]}}");
        Assert.Null(FilterParser.Parse(TestLog.Bytes(Repeat(term, 50) + "1"), budget, out var filter));
        var (charged, allocated) = (budget.MemoryBytes, GC.GetAllocatedBytesForCurrentThread());

        for (var i = 0; i < 5; i++) filter!.Accepts(attributes);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, 10 * attributes.Length);
        Assert.Equal(attributes.Length, budget.MemoryBytes - charged);
    }

    [Fact]
    public void Escaped_strings_do_not_overwrite_each_other() =>
        Assert.True(Accepts(".a != .b and .a in .list and .b == 'y/'", """{"a":"x\/","b":"y\/","list":["z\/","x\/"]}"""));

    [Fact]
    public void Work_is_that_of_the_bytes_read_once_for_each_name()
    {
        var (body, filter) = (Repeat("x", 8000), Repeat(".y == 0 or ", 8) + "0");

        Assert.InRange(WorkOf(filter, $"{{\"y\":1,\"body\":\"{body}\"}}"), 1, 100);
        Assert.InRange(WorkOf(filter, $"{{\"body\":\"{body}\",\"y\":1}}"), 1000, 1100);
        Assert.InRange(WorkOf(filter, $"{{\"body\":\"{body}"), 1000, 1100);
        Assert.InRange(WorkOf(filter, $"{{\"y\":0.{Repeat("1", 8000)}}}"), 9000, 9100);
    }

    [Fact]
    public void Long_list_is_not_read_for_each_member() =>
        Assert.InRange(WorkOf($".n in [{string.Join(',', Enumerable.Range(10, 8000))}]", Attributes), 1, 50);

    [Fact]
    public void List_contains_what_equals_one_of_its_items()
    {
        string[] scalars = ["0", "-0", "5", "-2.5", "1e999", "''", "'5'", "'5.0'", "'-0'", "'inf'", "'nan'", "'hello'", "'hell'", "'a/b'"];
        string[] parts = [.. scalars, "null", "(0/0)", "[1]", ".list", ".s", ".digits", ".slash"];
        var random = new Random(1);
        for (var i = 0; i < 2000; i++)
        {
            var (part, items) = (random.Pick(parts), random.GetItems(scalars, random.Next(8)));
            var expected = items.Any(item => Accepts($"{part} == {item}", Attributes));
            Assert.Equal(expected, Accepts($"{part} in [{string.Join(',', items)}]", Attributes));
        }
    }

    [Fact]
    public void Random_expressions_and_attributes_never_throw()
    {
        string[] operands = [".n", ".s", ".list", ".o", ".slash", ".z", "1", "-2.5", "1e999", "'x'", "\"\\\"\"", "[1,'x']", "null", "!0"];
        string[] operators = ["+", "-", "*", "/", "%", "**", "==", "!=", "<", ">=", " in ", " and ", "||", "*(", ")-"];
        var (random, accepted) = (new Random(1), 0);
        for (var i = 0; i < 20_000; i++)
        {
            var terms = random.GetItems(operands, random.Next(5)).Select(operand => operand + random.Pick(operators));
            var expression = Damaged(string.Concat(terms) + random.Pick(operands));
            if (ErrorOf(expression) is { } error) Assert.StartsWith("ERR syntax error", error, StringComparison.Ordinal);
            else if (Accepts(expression, Damaged(Damaged(Attributes)))) accepted++;
        }

        Assert.InRange(accepted, 1000, 19_000);

        string Damaged(string text) => (random.Next(8), random.Next(text.Length + 1)) switch
        {
            (0, var at) => text[..at],
            (1, var at) => text.Insert(at, new string(random.GetItems<char>("\"'\\[]{}(),:.-e\0\u00FF", 1))),
            _ => text,
        };
    }

    private static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    /// <summary>Returns the work that a filter takes for attributes, without that of parsing it.</summary>
    private static long WorkOf(string expression, string attributes)
    {
        var budget = WorkBudget.Unlimited();
        Assert.Null(FilterParser.Parse(TestLog.Bytes(expression), budget, out var filter));
        var before = budget.Elements;
        filter!.Accepts(TestLog.Bytes(attributes));
        return budget.Elements - before;
    }

    private static string? ErrorOf(string expression) => FilterParser.Parse(TestLog.Bytes(expression), WorkBudget.Unlimited(), out _);

    private static bool Accepts(string expression, string attributes)
    {
        Assert.Null(FilterParser.Parse(TestLog.Bytes(expression), WorkBudget.Unlimited(), out var filter));
        return filter!.Accepts(TestLog.Bytes(attributes));
    }
}
