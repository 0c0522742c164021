using AkkaKv.Lua;

namespace AkkaKv.Core.Search;

/// <summary>
/// The scores of the documents that a query has found: the sum of what its conditions add, times the document's own score. The sums are
/// made in the order of the query, so all servers compute the same bits.
/// </summary>
internal sealed class Scores : ISortKey
{
    private const int DocumentBytes = sizeof(int) + (4 * sizeof(double));

    private readonly List<long> _ids;
    private readonly Scorer _scorer;
    private readonly IndexField[] _textFields;

    // The following have an element for each id.
    private readonly double[] _sums;
    private readonly (double Norm, double Own)[] _documents;
    private readonly double[] _frequencies;

    /// <summary>The positions at which <see cref="_frequencies"/> is not 0.</summary>
    private readonly List<int> _having = [];
    private int _last;

    /// <param name="ids">The documents that match the query, in ascending order.</param>
    public Scores(IndexReader reader, QueryNode query, List<long> ids, QueryOptions options)
    {
        var (content, budget) = (reader.Content, reader.Budget);
        (Reader, _textFields) = (reader, [.. reader.Definition.Fields.Where(static field => field.Kind == FieldKind.Text)]);
        var cost = IndexReader.CostOfVisiting(ids.Count, content.Documents.Count) + ((2L + _textFields.Length) * ids.Count);
        _ids = budget.Visit(cost + reader.Definition.Fields.Count) && budget.Allocate((long)DocumentBytes * ids.Count) ? ids : [];
        _sums = new double[_ids.Count];
        _documents = new (double, double)[_ids.Count];
        _frequencies = new double[_ids.Count];
        var words = _textFields.Sum(field => field.Weight * content.WordCounts[field.Ordinal]);
        _scorer = new Scorer(options.Scorer, content.Documents.Count, words / content.Documents.Count);

        ReadDocuments();
        if (options.Scorer == ScorerKind.DocScore || !query.IsScored) Array.Fill(_sums, 1);
        else query.Score(this, _ids, new ScoreWeight(Factor: 1, CountsFilters: false));
        Finish(options);
    }

    public IndexReader Reader { get; }

    /// <summary>Returns false if all documents that a query finds have the same score.</summary>
    public static bool MayDiffer(IndexDefinition definition, QueryNode query) => query.IsScored || definition.ScoreField is not null;

    public SortValue? ValueOf(IndexReader reader, long id, ReadOnlyMemory<byte> record) => new SortValue(Of(id));

    /// <summary>Returns the score of a document. Calls are fastest with ascending ids.</summary>
    public double Of(long id) => PositionOf(id) is >= 0 and var position ? _sums[position] : 0;

    /// <summary>Adds the same amount to some of the documents.</summary>
    public void Add(List<long> ids, double amount)
    {
        if (!Reader.Budget.Visit((long)IndexReader.StepCost * ids.Count)) return;
        foreach (var id in ids) _sums[PositionOf(id)] += amount;
    }

    /// <summary>Adds the score for one word to those among some documents that have it.</summary>
    /// <param name="lists">The terms that count as the word, in all fields.</param>
    /// <param name="documents">The number of documents with the word. One that has it in several fields may be counted for each.</param>
    public void AddWord(List<long> ids, IEnumerable<TermList> lists, long documents, double weight)
    {
        foreach (var list in lists)
        {
            var cost = IndexReader.CostOfVisiting(ids.Count, list.Count) + (IndexReader.SortCost * Math.Min(ids.Count, list.Count));
            if (Reader.Budget.Visit(IndexReader.SeekCost + cost) && list.Field.Weight > 0)
                list.Visit(ids, posting => Count(PositionOf(posting.Id), posting.Frequency * list.Field.Weight));
        }

        if (_having.Count == 0 || !Reader.Budget.Visit(PreciseMath.Steps)) return;
        var factor = weight * _scorer.RarityOf(Math.Min(documents, Reader.Content.Documents.Count));
        foreach (var position in _having)
        {
            _sums[position] += factor * _scorer.Of(_frequencies[position], _documents[position].Norm);
            _frequencies[position] = 0;
        }

        _having.Clear();
    }

    private void Count(int position, double frequency)
    {
        if (_frequencies[position] == 0) _having.Add(position);
        _frequencies[position] += frequency;
    }

    private int PositionOf(long id)
    {
        if (_last >= _ids.Count || _ids[_last] > id) _last = 0;
        return IdLists.TryAdvance(_ids, ref _last, id) ? _last : -1;
    }

    private void ReadDocuments()
    {
        var records = new IdCursor(Reader.Content.Documents);
        for (var i = 0; i < _ids.Count; i++)
        {
            Invariant.Holds(records.TryFind(_ids[i]));
            var statistics = new DocumentStatistics(Reader.Definition, new DocumentRecord(records.Value.Span).Statistics);
            var (length, most) = (0.0, 0.0);
            foreach (var field in _textFields)
            {
                var count = statistics.TakeCount();
                (length, most) = (length + (field.Weight * count.Total), Math.Max(most, field.Weight * count.Most));
            }

            _documents[i] = (_scorer.NormOf(length, most), statistics.Score);
        }
    }

    private void Finish(QueryOptions options)
    {
        var highest = 0.0;
        for (var i = 0; i < _sums.Length; i++)
        {
            // Extreme weights can overflow, and CPUs differ in the bits of NaN.
            var score = options.Scorer == ScorerKind.DisMax ? _sums[i] : _sums[i] * _documents[i].Own;
            _sums[i] = double.IsNaN(score) ? 0 : Math.Clamp(score, double.MinValue, double.MaxValue);
            highest = Math.Max(highest, _sums[i]);
        }

        for (var i = 0; options.Scorer == ScorerKind.Bm25StdNorm && highest > 0 && i < _sums.Length; i++) _sums[i] /= highest;
        for (var i = 0; options.Scorer == ScorerKind.Bm25StdTanh && i < _sums.Length && Reader.Budget.Visit(PreciseMath.Steps); i++)
            _sums[i] = PreciseMath.Tanh(_sums[i] / options.TanhFactor);
    }
}
