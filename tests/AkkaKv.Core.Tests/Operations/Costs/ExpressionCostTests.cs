using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Expressions;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Search;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations.Costs;

/// <summary>
/// Searches for expressions of FT.AGGREGATE and FILTER that take more memory or time than they are charged for (rule R34). The functions
/// and operators come from the parser's tables.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class ExpressionCostTests : IExpressionScope
{
    private const int SmallSize = 8 * 1024, LargeSize = 512 * 1024;

    /// <summary>The arguments of a function that takes any number.</summary>
    private const int ArgumentsMax = 40;

    /// <summary>The work that stands for reaching a row and an expression that are not in the CPU's caches.</summary>
    private const int RowWork = 8 * 1024;

    /// <summary>Each property repeats a text. The first has a conversion for each further argument of a function.</summary>
    private static readonly string[] Texts = ["%s", "x", "\xFF", "1", "x,", " ", "%Y", "\xC3\x9F"];

    private static IEnumerable<string> Expressions =>
        from first in Enumerable.Range(0, Texts.Length)
        from other in Enumerable.Range(0, Texts.Length)
        from expression in Function.All.Select(function => CallOf(function, first, other))
            .Concat(ExpressionParser.Binary.Select(binary => $"@{(char)('a' + first)}{binary.Text}@{(char)('a' + other)}"))
        select expression;

    bool IExpressionScope.HasConversions => true;

    /// <summary>A buffer that doubles allocates up to four times its contents, for which half as much work is charged.</summary>
    [Fact]
    public void NothingAllocatesMoreThanItIsCharged() =>
        Cost.AssertNone(Expressions.Distinct(), expression => Run(expression, LargeSize / 8).FindAllocation(factor: 8, freeBytes: 0));

    [HeavyFact]
    public void NothingTakesLongerThanItIsCharged()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "It reads the thread's CPU time from Linux.");
        Cost.AssertNone(Expressions.Distinct(), text => Cost.FindSlowness(() => Run(text, LargeSize), () => Run(text, SmallSize)));
    }

    [Fact]
    public void NoFilterTakesMoreMemoryThanADocumentMay()
    {
        var store = new SearchStore();
        store.Do(["HSET", "doc", .. Texts.SelectMany(static (text, i) => new[] { $"{(char)('a' + i)}", ValueOf(i, 2 * LargeSize) })]);
        var document = (CollectionItem)store.Log.State.Find("doc"u8)!;
        var calls = Function.All.SelectMany(static function => Enumerable.Range(0, Texts.Length).Select(i => CallOf(function, 0, i)));

        Cost.AssertNone(calls.Distinct(), call =>
        {
            var definition = new IndexDefinition { FilterText = Encoding.ASCII.GetBytes(call) };
            if (DocumentFilter.Parse(definition, WorkBudget.Unlimited(), out var filter) is not null) return null;
            var start = Cost.Read(work: 0);
            new DocumentValues().Read(definition with { Filter = filter }, document, DocumentValues.WorkMax, DocumentMemory.BytesMin);
            return (Cost.Read(work: 0) - start).FindAllocation(factor: 0, freeBytes: 4 * DocumentMemory.BytesMin);
        });
    }

    int? IExpressionScope.FindProperty(ReadOnlySpan<byte> name) => name[0] - 'a';

    byte[]? IExpressionScope.FindParameter(ReadOnlySpan<byte> name) => null;

    private static string CallOf(Function function, int first, int other)
    {
        var others = string.Concat(Enumerable.Repeat($",@{(char)('a' + other)}", Math.Min(function.ArgumentsMax, ArgumentsMax) - 1));
        return $"{function.Name}(@{(char)('a' + first)}{others})";
    }

    private static string ValueOf(int text, int size) =>
        string.Concat(Enumerable.Repeat(Texts[text], text == 0 ? ArgumentsMax - 1 : size / Texts[text].Length));

    private Cost Run(string text, int size)
    {
        Assert.Null(ExpressionParser.Parse(Encoding.ASCII.GetBytes(text), this, WorkBudget.Unlimited(), out var expression));
        var row = Texts.Select((_, i) => text.Contains($"@{(char)('a' + i)}", StringComparison.Ordinal)
            ? Value.Of(TestLog.Bytes(ValueOf(i, size)))
            : Value.Null).ToArray();
        var evaluation = new Evaluation(new WorkBudget(Limits.CommandElementsMax, Limits.OrdinaryMemoryBytesMax));
        var start = Cost.Read(work: 0);
        expression.Evaluate(row, evaluation);
        return Cost.Read(RowWork + (evaluation.Budget.Elements * Limits.ElementWorkBytes)) - start;
    }
}
