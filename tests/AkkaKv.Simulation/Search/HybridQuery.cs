using System.Globalization;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;

namespace AkkaKv.Simulation.Search;

/// <summary>A random FT.HYBRID, and its result by a scan. The window holds all matches of SEARCH, each of which has the score 1.</summary>
internal sealed class HybridQuery
{
    private const double Tolerance = 1e-9;

    private readonly SearchSchema _schema;
    private readonly Func<Document, bool> _matches;
    private readonly Func<Document, bool> _passes;
    private readonly float[] _point;
    private readonly int _neighbours;

    public HybridQuery(SearchSchema schema, Prng random)
    {
        _schema = schema;
        (var text, _matches) = SearchQuery.DrawFilter(random, depth: 1);
        (var filter, _passes) = random.Chance(0.5) ? ("*", static _ => true) : SearchQuery.DrawFilter(random, depth: 1);
        _point = [random.Next(8), random.Next(8)];
        _neighbours = 1 + random.Next(4);
        Command =
        [
            "FT.HYBRID", schema.Name, "SEARCH", text, .. $"SCORER DOCSCORE VSIM @vector $point KNN 2 K {_neighbours}".Split(),
            "FILTER", filter, .. "YIELD_SCORE_AS near COMBINE LINEAR 4 ALPHA 1 BETA 5 LOAD 2 @__key @__score LOAD * LIMIT 0 99".Split(),
            "PARAMS", "2", "point", Document.BlobOf(_point),
        ];
    }

    public string[] Command { get; }

    /// <summary>Checks a RESP2 reply. Of documents at the same distance, any may be a neighbour.</summary>
    /// <returns>The number of documents that both subqueries have found.</returns>
    public int Check(RespValue reply, IReadOnlyDictionary<string, Document> documents)
    {
        if (reply.IsError || reply.Items[1].Integer != reply.Items[3].Items.Count) throw Violation("count");
        var unseen = documents.ToDictionary();
        var nearest = new List<Document>();
        var previous = double.PositiveInfinity;
        foreach (var fields in reply.Items[3].Items.Select(Document.FieldsOf))
        {
            var isNear = fields.Remove("near");
            fields.Remove("__score", out var shown);
            fields.Remove("__key", out var key);
            if (!unseen.Remove(key!, out var document) || !(isNear ? MayBeNear(document) : _matches(document))) throw Violation("keys");
            if ((_schema.IsJson ? fields.GetValueOrDefault("$") : Document.ContentOf(fields)) != document.Content)
                throw Violation("content");

            var score = (_matches(document) ? 1 : 0) + (isNear ? 5 / (1 + DistanceOf(document)) : 0);
            if (Math.Abs(double.Parse(shown!, CultureInfo.InvariantCulture) - score) > Tolerance || score > previous + Tolerance)
                throw Violation("score");
            previous = score;
            if (isNear) nearest.Add(document);
        }

        var distances = documents.Values.Where(MayBeNear).Select(DistanceOf).Order().Take(_neighbours);
        if (unseen.Values.Any(_matches) || !distances.SequenceEqual(nearest.Select(DistanceOf).Order())) throw Violation("keys");
        return nearest.Count(_matches);

        SafetyViolationException Violation(string part) => new(
            $"R34: wrong {part} of a hybrid query: {string.Join(' ', Command)} replied {reply}, but the documents are "
            + string.Join("; ", documents.Select(static one => $"{one.Key} {one.Value.Content}")));
    }

    private bool MayBeNear(Document document) => document.Vector is not null && _passes(document);

    private double DistanceOf(Document document) => document.Vector!.Zip(_point, static (one, other) => Math.Pow(one - other, 2)).Sum();
}
