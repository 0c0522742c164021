using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Expressions;

namespace AkkaKv.Core.Tests.Search;

public sealed class ExpressionTests : IExpressionScope
{
    private static readonly string[] Names = ["n", "s", "absent", "a-b"];
    private static readonly Value[] Row = [Value.Of(7), Value.Of("Straße, b ,,c"u8.ToArray()), default, Value.Of(2)];

    [Theory]
    [InlineData("1 + 2 * 3 - 4 / 8", "6.5")]
    [InlineData("10 - 3 - 2", "5")]
    [InlineData("2 ^ 3 ^ 2 * 2", "1024")]
    [InlineData("-2^2 + -@n % 4", "1")]
    [InlineData(@"@n-1 -@a\-b", "4")]
    [InlineData("1e3 + .5 + 2E-1", "1000.7")]
    [InlineData("637387878524969984 * 10", "6373878785249699840")]
    [InlineData("1e19", "1e+19")]
    [InlineData("1 / 3", "0.333333333333")]
    [InlineData("1 / 0", "nan")]
    [InlineData("-INF", "-inf")]
    [InlineData("'2' * $three", "6")]
    [InlineData("@absent + 1", "null")]
    [InlineData("1 || 0 && 0", "1")]
    [InlineData("0 && 'a' + 1", "0")]
    [InlineData("!@n == 8 && !''", "1")]
    [InlineData("'10' < '9' && '10' > 9 && 'a' != 1 && 1 <= 1 && 1 >= 1", "1")]
    [InlineData("@absent < 1 || @absent >= 1 || @absent == 0 || @absent != NULL", "0")]
    [InlineData("exists(@n) + 2 * exists(@absent)", "1")]
    [InlineData("case(@n > 5, 'large', 'a' + 1)", "large")]
    [InlineData("ABS(-2) + ceil(0.1) + floor(-0.1) + sqrt(16)", "6")]
    [InlineData("floor(log2(8)) + log(exp(2))", "5")]
    [InlineData("log2(10)", "3.32192809489")]
    [InlineData("abs('a')", "nan")]
    [InlineData("upper(@s)", "STRAßE, B ,,C")]
    [InlineData("lower('ÄÖ k')", "äö k")]
    [InlineData("upper(1)", "null")]
    [InlineData(@"strlen('it\'s \d') + strlen(""ä"")", "9")]
    [InlineData("strlen(@absent)", "null")]
    [InlineData("startswith(@s, 'Str') + 10 * contains('aaab', 'aa') + 100 * contains('ab', '')", "321")]
    [InlineData("format('%s%s%s|%s', substr('hello', 1, 2), substr('hello', -2, 9), substr('hello', 0, -1), substr('a', 2, 1))",
        "ellohell|")]
    [InlineData("format('%s%% of %s', @n / 2, @absent)", "3.5% of (null)")]
    [InlineData("split(@s)", "[Straße|b|c]")]
    [InlineData("split('-a-;b:', ';:', '-')", "[a|b]")]
    [InlineData("geodistance('13.361389,38.115556', 15.087269, 37.502669)", "166274.26")]
    [InlineData("geodistance(1, 2, '1,2')", "0")]
    [InlineData("geodistance('1,2', '1,200')", "null")]
    [InlineData("timefmt(1709251199)", "2024-02-29T23:59:59Z")]
    [InlineData("timefmt(-1, '%c|%D|%r|%j|%%|%q|%')", "Wed Dec 31 23:59:59 1969|12/31/69|11:59:59 PM|365|%|%q|%")]
    [InlineData("timefmt(1609632000, '%A %B %e %G-%V-%u %U %W %w %s %z')", "Sunday January  3 2020-53-7 01 00 0 1609632000 +0000")]
    [InlineData("timefmt(1e12)", "null")]
    [InlineData("parsetime('2024-02-29T23:59:59Z')", "1709251199")]
    [InlineData("parsetime('thu, 1 March 24  12:59 am +01:00', '%a, %d %b %y %I:%M %p %z')", "1709251140")]
    [InlineData("parsetime('2024-13-01', '%F')", "null")]
    [InlineData("format('%s %s %s %s', minute(1709251199), hour(1709251199), day(1709251199), month(1709251199))",
        "1709251140 1709247600 1709164800 1706745600")]
    [InlineData("format('%s %s %s %s %s', year(1e9), monthofyear(1e9), dayofmonth(1e9), dayofyear(1e9), dayofweek(1e9))", "2001 8 9 251 0")]
    [InlineData("day(-1)", "null")]
    public void Expression_has_a_value(string text, string expected) => Assert.Equal(expected, Evaluate(text));

    [Theory]
    [InlineData("", "Syntax error at offset 0: expected a value")]
    [InlineData("(1 + 2", "Syntax error at offset 6: expected ')'")]
    [InlineData("1 = 2", "Syntax error at offset 2: expected an operator")]
    [InlineData("1 + 'a", "Syntax error at offset 4: the string has no end")]
    [InlineData("1 + 2x", "Syntax error at offset 4: '2x' is not a number")]
    [InlineData("abs(1 2)", "Syntax error at offset 6: expected ',' or ')'")]
    [InlineData("1 + n", "Unknown symbol 'n' at offset 4")]
    [InlineData("1 + @x", "Property `x` not loaded nor in pipeline at offset 4")]
    [InlineData("$x", "No such parameter `x` at offset 0")]
    [InlineData(" sin(1)", "Unknown function name 'sin' at offset 1")]
    [InlineData("case(1, 2)", "Invalid arguments for function 'case' at offset 0: expected 3, got 2")]
    [InlineData("'a' < 1", "Could not convert 'a' to a number")]
    [InlineData("split('a') + 1", "Could not convert a list to a number")]
    [InlineData("contains('a', 1)", "Invalid type for argument 2 in function 'contains'")]
    [InlineData("format('%s')", "Not enough arguments for format")]
    [InlineData("format('%d', 1)", "Unknown format specifier")]
    public void Error_names_the_cause(string text, string expected) =>
        Assert.StartsWith(expected, Evaluate(text), StringComparison.Ordinal);

    [Theory]
    [InlineData("(")]
    [InlineData("!")]
    [InlineData("-")]
    [InlineData("abs(")]
    [InlineData("1^")]
    public void Nesting_is_bounded(string level) =>
        Assert.EndsWith("more than 256 levels", Evaluate(string.Concat(Enumerable.Repeat(level, 100_000))), StringComparison.Ordinal);

    [Fact]
    public void Long_chain_is_not_nesting() => Assert.Equal("10000", Evaluate(string.Join('+', Enumerable.Repeat("1", 10_000))));

    [Fact]
    public void Random_expressions_never_throw()
    {
        string[] atoms =
        [
            "@n", "@s", "@absent", "$three", "0", "-1", "1e308", "5e-324", "inf", "0/0", "253402300799", "-62135596800", "2147483648", "''",
            "'%s'", "'%'", "'%c%G%V%j%y%z%s'", "'%Y'", "'0000'", "'999999999999'", "'1,2'", "'İK'", "split(@s)",
        ];
        var functions = ("abs log2 exp upper lower strlen startswith contains substr format split timefmt parsetime month dayofyear "
            + "geodistance case exists").Split();
        var (random, values) = (new Random(1), 0);
        for (var i = 0; i < LongRun.Count(10_000, 1_000_000); i++)
        {
            var text = Draw(depth: 2);
            if (i % 4 == 0) text = text.Remove(random.Next(text.Length), 1).Insert(random.Next(text.Length), $"{(char)random.Next(256)}");
            values += Evaluate(text).Contains(" at offset ", StringComparison.Ordinal) ? 0 : 1;
        }

        Assert.True(values > 3000, $"Only {values} expressions were valid");

        string Draw(int depth) => (depth == 0 ? 0 : random.Next(4)) switch
        {
            0 => random.Pick(atoms),
            1 => $"({Draw(depth - 1)}){random.Pick(["+", "%", "^", "/", "<", "==", "&&!"])}{Draw(depth - 1)}",
            _ => $"{random.Pick(functions)}({string.Join(',', Enumerable.Range(0, random.Next(1, 4)).Select(_ => Draw(depth - 1)))})",
        };
    }

    int? IExpressionScope.FindProperty(ReadOnlySpan<byte> name) =>
        Array.IndexOf(Names, Encoding.UTF8.GetString(name)) is >= 0 and var column ? column : null;

    byte[]? IExpressionScope.FindParameter(ReadOnlySpan<byte> name) => name.SequenceEqual("three"u8) ? "3"u8.ToArray() : null;

    private static string Show(Value value) => value.Kind switch
    {
        ValueKind.Number => Encoding.UTF8.GetString(Value.Format(value.Number)),
        ValueKind.Text => Encoding.UTF8.GetString(value.Text),
        ValueKind.List => $"[{string.Join('|', value.Items.Select(Show))}]",
        _ => "null",
    };

    private string Evaluate(string text)
    {
        var evaluation = new Evaluation(WorkBudget.Unlimited());
        if (ExpressionParser.Parse(Encoding.UTF8.GetBytes(text), this, evaluation.Budget, out var expression) is { } error) return error;
        var value = expression.Evaluate(Row, evaluation);
        return evaluation.Error ?? Show(value);
    }
}
