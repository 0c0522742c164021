using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Expressions;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>
/// The FILTER of FT.CREATE, which selects the documents of an index. A property is the key, a field of the schema, or any field of a hash.
/// It does not change after <see cref="Parse"/>.
/// </summary>
internal sealed class DocumentFilter : IExpressionScope
{
    /// <summary>Every write of a document evaluates the filter.</summary>
    public const int BytesMax = 4096;

    /// <summary>The work that an evaluation may do for each byte of the document, in elements.</summary>
    public const int WorkPerByte = 8;

    private readonly IndexDefinition _definition;

    /// <summary>Each property in the expression. The key has no path.</summary>
    private readonly List<(DocumentPath? Path, bool IsNumeric)> _properties = [];
    private Expression _condition = null!;

    private DocumentFilter(IndexDefinition definition) => _definition = definition;

    /// <summary>The work that an evaluation may do apart from <see cref="WorkPerByte"/>.</summary>
    public int Work => 256 + (16 * _definition.FilterText!.Length);

    /// <summary>Parses the <see cref="IndexDefinition.FilterText"/>. Returns the error reply, or null.</summary>
    public static string? Parse(IndexDefinition definition, WorkBudget budget, out DocumentFilter? filter)
    {
        filter = null;
        if (definition.FilterText is not { } text) return null;
        if (text.Length > BytesMax) return Errors.TooLong("FILTER", BytesMax);
        filter = new DocumentFilter(definition);
        return ExpressionParser.Parse(text, filter, budget, out filter._condition);
    }

    /// <summary>Returns false also if the expression fails, as when it calculates with a word; null if it is too much work.</summary>
    public bool? Accepts(CollectionItem document, WorkBudget outer)
    {
        var work = Math.Min(Limits.CommandElementsMax, Work + (WorkPerByte * (document.Key.Length + document.Elements.Bytes)));
        var evaluation = new Evaluation(outer.NewStep(work)) { IsStrict = _definition.IsFilterStrict };
        var row = new Value[_properties.Count];
        for (var i = 0; i < row.Length && !evaluation.IsStopped; i++)
        {
            row[i] = _properties[i].Path is { } path
                ? DocumentProperties.ValueOf(document, path, listsMatches: false, evaluation)
                : evaluation.NewText(document.Key);
            if (_properties[i].IsNumeric && evaluation.NumberOf(row[i]) is { } number) row[i] = Value.Of(number);
        }

        var isTrue = _condition.Evaluate(row, evaluation).IsTrue && !evaluation.IsStopped;
        outer.Absorb(evaluation.Budget);
        return evaluation.Budget.IsExhausted ? null : isTrue;
    }

    int? IExpressionScope.FindProperty(ReadOnlySpan<byte> name)
    {
        var field = _definition.FindField(name);
        var path = field?.Path;
        if (path is null && !name.SequenceEqual(DocumentProperties.KeyName))
        {
            if (_definition.KeyType == ItemType.Json) return null;
            path = new DocumentPath(name.ToArray(), Json: null);
        }

        _properties.Add((path, field?.Kind == FieldKind.Numeric));
        return _properties.Count - 1;
    }

    string IExpressionScope.PropertyAdvice => "add it to the schema";

    byte[]? IExpressionScope.FindParameter(ReadOnlySpan<byte> name) => null;
}
