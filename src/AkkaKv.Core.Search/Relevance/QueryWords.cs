using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search;

/// <summary>The terms that some parts of a query have found, by which their words are recognized in the text of a document.</summary>
internal sealed class QueryWords
{
    /// <summary>Finding the words of a text and looking them up takes as long as this many scans of it.</summary>
    public const int ScanCost = 6;

    private const int UseBytes = 128;

    private readonly Dictionary<byte[], List<(int Field, int Part)>>.AlternateLookup<ReadOnlySpan<byte>> _uses;
    private readonly bool[] _hasField;

    /// <param name="parts">Conditions that have been bound.</param>
    public QueryWords(IndexReader reader, IReadOnlyList<QueryNode> parts)
    {
        (Budget, _hasField) = (reader.Budget, new bool[reader.Definition.Fields.Count]);
        _uses = reader.Comparer.NewMap<List<(int, int)>>();
        for (var i = parts.Count - 1; i >= 0 && Budget.Allocate(_hasField.Length); i--) parts[i].AddWords(this, i);
    }

    public WorkBudget Budget { get; }

    public void Add(IndexField field, byte[] term, int part)
    {
        if (!Budget.Visit(IndexReader.SortCost) || !Budget.Scan(term.Length) || !Budget.Allocate(UseBytes)) return;
        if (!_uses.TryGetValue(term, out var uses)) _uses.Dictionary[term] = uses = [];

        // A union may have found a term more than once.
        if (Budget.Visit(uses.Count) && !uses.Contains((field.Ordinal, part))) uses.Add((field.Ordinal, part));
        _hasField[field.Ordinal] = true;
    }

    /// <summary>Returns true if any term was found in a field.</summary>
    public bool IsIn(IndexField field) => _hasField[field.Ordinal];

    /// <summary>Replaces the contents of a list with the parts that match a word of a field, in descending order.</summary>
    public void FindParts(IndexField field, ReadOnlySpan<byte> term, List<int> parts)
    {
        parts.Clear();
        if (!_uses.TryGetValue(term, out var uses) || !Budget.Visit(uses.Count)) return;
        foreach (var use in uses)
            if (use.Field == field.Ordinal) parts.Add(use.Part);
    }
}
