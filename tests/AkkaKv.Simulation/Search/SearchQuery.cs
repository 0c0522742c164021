using AkkaKv.Core;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.Search;

/// <summary>A random FT.SEARCH or FT.AGGREGATE, with a predicate and a ranking that compute its result from the documents alone.</summary>
internal sealed class SearchQuery
{
    private const string Distance = "distance";

    private readonly Func<Document, bool> _matches;
    private readonly Func<Document, double> _rank = static _ => 0;
    private readonly int _rowsMax = SearchSchema.Covered.Length;
    private readonly bool _hasContent;
    private readonly bool _isAggregation;
    private readonly bool _hasColumns;
    private readonly bool _isCorrected;

    /// <param name="level">The lowest feature level at which the query may run.</param>
    public SearchQuery(Prng random, int level)
    {
        _isCorrected = level >= FeatureLevel.V7;
        Schema = SearchSchema.All[random.Next(SearchSchema.All.Count)];
        (var text, _matches) = random.Chance(0.25) ? ("*", static _ => true) : DrawFilter(random, depth: 2);
        _hasContent = random.Chance(0.8);
        string[] options = [];
        switch (random.Next(4))
        {
            case 0:
                _rowsMax = 1 + random.Next(4);
                var isDescending = _rowsMax % 2 == 0;
                _rank = document => (isDescending ? -document.Number : document.Number) ?? double.PositiveInfinity;
                options = ["SORTBY", "number", isDescending ? "DESC" : "ASC"];
                _hasColumns = _isCorrected && !_hasContent;
                break;
            case 1:
                float[] point = [random.Next(8), random.Next(8)];
                (_rowsMax, IsNearest) = (1 + random.Next(4), true);
                _rank = document => document.Vector!.Zip(point, static (one, other) => (one - other) * (one - other)).Sum();
                text = $"{text}=>[KNN {_rowsMax} @vector $point AS {Distance}]";
                options = ["PARAMS", "2", "point", Document.BlobOf(point)];
                break;
            case 2 when _hasContent:
                _isAggregation = true;
                Command = ["FT.AGGREGATE", Schema.Name, text, .. SearchAggregation.Steps, "DIALECT", "2"];
                return;
            default:
                break;
        }

        Command = ["FT.SEARCH", Schema.Name, text, .. options, "LIMIT", "0", $"{_rowsMax}", "DIALECT", "2"];
        if (_hasColumns) Command = [.. Command, "RETURN", "3", "__key", "number", "number", "FORMAT", "STRING"];
        else if (!_hasContent) Command = [.. Command, "NOCONTENT"];
    }

    public SearchSchema Schema { get; }

    public string[] Command { get; }

    /// <summary>Whether the query needs the vector field, which an index may lack.</summary>
    public bool IsNearest { get; }

    public static bool IsBuilding(RespValue reply) => reply.IsError && reply.Text.Contains("is being built", StringComparison.Ordinal);

    public static bool IsNoIndex(RespValue reply) => reply.IsError && reply.Text.EndsWith("no such index", StringComparison.Ordinal);

    public static bool IsNoVector(RespValue reply) => reply.IsError && reply.Text.StartsWith("Unknown field", StringComparison.Ordinal);

    /// <summary>Checks the count, keys, order and contents of a RESP2 reply. Of documents with equal rank, any may come first.</summary>
    /// <param name="instant">Says in a violation when the query ran.</param>
    /// <returns>The number of documents in the reply.</returns>
    public int Check(RespValue reply, IReadOnlyDictionary<string, Document> documents, string instant)
    {
        var matches = documents.Where(one => _matches(one.Value) && (!IsNearest || one.Value.Vector is not null)).ToDictionary();
        if (_isAggregation) return SearchAggregation.IsResultOf(reply, matches, _isCorrected) ? matches.Count : throw Violation("groups");
        var ranks = matches.Values.Select(_rank).Order().Take(_rowsMax).ToList();
        var rows = reply.Items.Skip(1).Chunk(_hasContent || _hasColumns ? 2 : 1).ToList();
        if (reply.IsError) throw Violation("error");
        if (reply.Items[0].Integer != (IsNearest ? ranks.Count : matches.Count) || rows.Count != ranks.Count) throw Violation("count");
        foreach (var (row, rank) in rows.Zip(ranks))
        {
            if (!matches.Remove(row[0].Text, out var document) || _rank(document) != rank) throw Violation("keys");
            if (_hasColumns && $"{row[1]}" != ColumnsOf(row[0].Text, document)) throw Violation("columns");
            if (!_hasContent) continue;
            var fields = Document.FieldsOf(row[1]);
            if (IsNearest && !(fields.Remove(Distance, out var distance) && distance == $"{rank}")) throw Violation("distance");
            if ((Schema.IsJson ? fields.GetValueOrDefault("$") : Document.ContentOf(fields)) != document.Content)
                throw Violation("content");
        }

        return rows.Count;

        SafetyViolationException Violation(string part) => new(
            $"R34: wrong {part} {instant}: {this} replied {reply}, but the documents are "
            + string.Join("; ", documents.Select(static one => $"{one.Key} {one.Value.Content}")));
    }

    public override string ToString() => string.Join(' ', Command);

    /// <summary>The field of SORTBY comes first, and only once.</summary>
    private static string ColumnsOf(string key, Document document) =>
        document.Number is { } number ? $"[number, {number}, __key, {key}]" : $"[__key, {key}]";

    private static string DrawWord(Prng random) => SearchSchema.Words[random.Next(SearchSchema.Words.Length)];

    public static (string Text, Func<Document, bool> Matches) DrawFilter(Prng random, int depth)
    {
        var (tag, word) = (SearchSchema.Tags[random.Next(SearchSchema.Tags.Length)], DrawWord(random));
        var (low, kind) = (random.Next(10), random.Next(depth == 0 ? 6 : 9));
        if (kind == 0) return ($"(@tags:{{{tag}}})", document => document.Tags.Contains(tag));
        if (kind == 1) return ($"(@number:[{low} ({low + 10}])", document => document.Number >= low && document.Number < low + 10);
        if (kind == 2 && low < 5)
            return ("(@note:kind)", static document => SearchSchema.Notes.SkipLast(1).Contains(document.GermanNote));
        if (kind == 2) return ($"(@text:{word})", document => document.Words.Any(one => one[..4] == word[..4]));
        if (kind == 3) return ($"({word[..3]}*)", document => document.Words.Any(one => one[..3] == word[..3]));
        if (kind == 4) return ($"(%{word[1..]}%)", document => document.Words.Contains(word));
        if (kind == 5 && DrawWord(random) is var next)
            return ($"(\"{word} {next}\")", document => document.Words.SequenceEqual([word, next]));
        var (left, right) = (DrawFilter(random, depth - 1), DrawFilter(random, depth - 1));
        return kind switch
        {
            6 => ($"(-{left.Text})", document => !left.Matches(document)),
            7 => ($"({left.Text} {right.Text})", document => left.Matches(document) && right.Matches(document)),
            _ => ($"({left.Text}|{right.Text})", document => left.Matches(document) || right.Matches(document)),
        };
    }
}
