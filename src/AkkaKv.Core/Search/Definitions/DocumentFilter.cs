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

    private readonly IndexDefinition _definition;

    /// <summary>The path of each property in the expression; null for the key.</summary>
    private readonly List<DocumentPath?> _properties = [];
    private Expression _condition = null!;

    private DocumentFilter(IndexDefinition definition) => _definition = definition;

    /// <summary>How often the expression names a property.</summary>
    public int Reads => _properties.Count;

    /// <summary>Parses the <see cref="IndexDefinition.FilterText"/>. Returns the error reply, or null.</summary>
    public static string? Parse(IndexDefinition definition, WorkBudget budget, out DocumentFilter? filter)
    {
        filter = null;
        if (definition.FilterText is not { } text) return null;
        if (text.Length > BytesMax) return Errors.TooLong("FILTER", BytesMax);
        filter = new DocumentFilter(definition);
        return ExpressionParser.Parse(text, filter, budget, out filter._condition);
    }

    /// <summary>Returns false also if the expression fails, as it does when it calculates with a word.</summary>
    public bool Accepts(CollectionItem document, WorkBudget budget)
    {
        var (evaluation, row) = (new Evaluation(budget), new Value[_properties.Count]);
        for (var i = 0; i < row.Length && !evaluation.IsStopped; i++)
        {
            row[i] = _properties[i] is { } path
                ? DocumentProperties.ValueOf(document, path, listsMatches: false, evaluation)
                : evaluation.NewText(document.Key);
        }

        return _condition.Evaluate(row, evaluation).IsTrue && !evaluation.IsStopped;
    }

    int? IExpressionScope.FindProperty(ReadOnlySpan<byte> name)
    {
        var path = _definition.FindField(name)?.Path;
        if (path is null && !name.SequenceEqual(DocumentProperties.KeyName))
        {
            if (_definition.KeyType == ItemType.Json) return null;
            path = new DocumentPath(name.ToArray(), Json: null);
        }

        _properties.Add(path);
        return _properties.Count - 1;
    }

    byte[]? IExpressionScope.FindParameter(ReadOnlySpan<byte> name) => null;
}
