
namespace AkkaKv.Core.Search;

/// <summary>How the words of a clause must stand to each other. The default allows any places.</summary>
/// <param name="Slop">The most other words between them, altogether; null for any number. Stop words do not count.</param>
internal readonly record struct Proximity(int? Slop, bool IsInOrder)
{
    public static Proximity Phrase => new(Slop: 0, IsInOrder: true);
}

/// <summary>
/// Tests the places of words by reading the documents that have all of them. The index holds no positions: they would take more memory than
/// all the rest, and an insertion into a text would change them all.
/// </summary>
/// <param name="parts">Conditions with words, which have been bound. Any of a condition's words stands for it.</param>
internal sealed class ProximityFilter(IndexReader reader, List<QueryNode> parts, Proximity proximity)
{
    /// <summary>As in Redis, the strings of a JSON array are this many words apart.</summary>
    private const int ValueGap = 100;

    private const int None = -1;

    private readonly QueryWords _words = new(reader, parts);
    private readonly List<int> _found = [];

    /// <summary>The last position of each part. In order, it is the latest start of a sequence that has reached the part.</summary>
    private readonly long[] _positions = new long[parts.Count];

    private WordAssignment Unordered => field ??= new WordAssignment(_positions, reader.Budget, reader.Context.Features);

    public List<long> Filter(List<long> ids)
    {
        var matches = new List<long>();
        var values = new DocumentValues();
        var documents = new IdCursor(reader.Content.Documents);
        Predicate<IndexField> isSearched = _words.IsIn;
        for (var i = 0; i < ids.Count && reader.Budget.Visit(IndexReader.SeekCost + _positions.Length); i++)
        {
            Invariant.Holds(documents.TryFind(ids[i]));
            if (reader.IsHidden(ids[i])) continue;
            values.ReadFields(reader.Definition, reader.Load(new DocumentRecord(documents.Value.Span).Key), isSearched);
            if (reader.Budget.Visit(values.Work) && Matches(values)) matches.Add(ids[i]);
        }

        return matches;
    }

    private bool Matches(DocumentValues document)
    {
        Array.Fill(_positions, None);
        var position = 0L;
        foreach (var field in reader.Definition.Fields)
        {
            var values = document.Of(field);
            while (Varint.TryReadBytes(ref values, out var text))
            {
                if (Matches(field, text, ref position)) return true;
                if (!values.IsEmpty) position += ValueGap;
            }

            // Words that must be adjacent must be in one field. Otherwise the fields follow each other, as in Redis.
            if (proximity.Slop == 0) position++;
        }

        return false;
    }

    private bool Matches(IndexField field, ReadOnlySpan<byte> text, ref long position)
    {
        if (!reader.Budget.Scan((long)QueryWords.ScanCost * text.Length)) return false;
        foreach (var word in new Words(text, reader.Definition.Rules))
        {
            if (reader.Definition.StopWords.Contains(word)) continue;
            _words.FindParts(field, word, _found);
            if (_found.Count > 0 && Completes(position)) return true;
            position++;
        }

        return false;
    }

    /// <summary>Notes the parts that have been found at a position. Returns true if all parts are now close enough.</summary>
    private bool Completes(long position)
    {
        if (!proximity.IsInOrder) Unordered.Add(position, _found);
        else foreach (var part in _found) _positions[part] = part > 0 ? _positions[part - 1] : position;
        var start = proximity.IsInOrder ? _positions[^1] : reader.Budget.Compare(8L * _positions.Length) ? _positions.Min() : None;
        return start != None && position - start - (_positions.Length - 1) <= (proximity.Slop ?? long.MaxValue);
    }
}
