using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search;

/// <summary>Matches the documents that have one of some terms. Unlike Redis, it expands a pattern to all its terms, however many.</summary>
internal abstract class PostingsNode : QueryNode
{
    private const int ListBytes = 96;

    protected List<TermList> Lists { get; } = [];

    public sealed override void Bind(IndexReader reader)
    {
        AddLists(reader);
        Size = Math.Min(Lists.Sum(static list => list.Count), reader.Content.Documents.Count);
    }

    public sealed override long CostFor(long candidates) => Lists.Sum(list =>
        IndexReader.SeekCost + IndexReader.CostOfVisiting(candidates, list.Count)
        + (Lists.Count > 1 ? IndexReader.SortCost * Math.Min(candidates, list.Count) : 0));

    protected sealed override List<long> Match(IndexReader reader, List<long>? candidates)
    {
        var union = new IdUnion();
        foreach (var list in Lists)
        {
            union.Add(candidates is not null && list.IsProbedFor(candidates.Count)
                ? candidates.FindAll(id => list.FrequencyIn(id) > 0)
                : IdLists.Intersect(list.ReadIds(), candidates));
        }

        return union.ToList();
    }

    protected abstract void AddLists(IndexReader reader);

    protected void Add(IndexReader reader, IndexField field, Tree lists, byte[] term)
    {
        if (!reader.Budget.Visit(IndexReader.SeekCost) || !reader.Budget.Scan(term.Length)) return;
        if (PostingLists.CountOf(lists, term) is > 0 and var count && reader.Budget.Allocate(ListBytes))
            Lists.Add(new TermList(field, lists, term, count));
    }

    /// <summary>Adds the lists of the terms of a field that match a pattern.</summary>
    protected void Add(IndexReader reader, IndexField field, TermPattern pattern) => Add(reader, field, reader.Content[field], pattern);

    protected void Add(IndexReader reader, IndexField field, Tree lists, TermPattern pattern)
    {
        var budget = reader.Budget;
        if (pattern.Kind == PatternKind.Exact) Add(reader, field, lists, pattern.Text);
        if (pattern.Kind == PatternKind.Exact || !budget.Visit(IndexReader.SeekCost) || !budget.Scan(pattern.Text.Length)) return;
        var isFuzzy = pattern.Kind == PatternKind.Fuzzy && budget.Visit(pattern.Text.Length);
        var chargesAllWork = reader.Context.Features.ChargesAllWork;
        if (isFuzzy && chargesAllWork && !budget.Allocate(EditDistance.BytesPerByte * pattern.Text.Length)) return;
        var distance = isFuzzy ? new EditDistance(pattern.Text, pattern.Distance) : null;
        var start = pattern.Start;
        for (var block = PostingLists.Seek(lists, start, id: 0); block.IsFound && block.Key.StartsWith(start);)
        {
            PostingLists.MoveToLast(ref block);
            var term = PostingLists.TermAt(block);
            var hopeless = 0;
            if (!budget.Visit(2 * IndexReader.StepCost)) return;

            // The edit distance reads only the start of a long term, but seeking its last block has copied all of it.
            if (isFuzzy && chargesAllWork && !budget.Scan(term.Length)) return;
            var matches = distance?.Matches(term, budget, out hopeless) ?? pattern.Matches(term, budget);
            if (matches && budget.Allocate(ListBytes + term.Length))
                Lists.Add(new TermList(field, lists, term.ToArray(), PostingLists.CountAt(block)));
            block.MoveNext();
            if (hopeless > 0 && block.IsFound && block.Key.StartsWith(term[..hopeless]) && budget.Visit(IndexReader.SeekCost))
                block = SeekAfter(lists, term[..hopeless]);
        }
    }

    /// <summary>Finds the first term after all that have a prefix. It ends with a character, and so not with the highest byte.</summary>
    private static TreeCursor SeekAfter(Tree lists, ReadOnlySpan<byte> prefix) =>
        PostingLists.Seek(lists, [.. prefix[..^1], (byte)(prefix[^1] + 1)], id: 0);
}

/// <summary>Matches tags in a TAG field.</summary>
/// <param name="field">Null to match nothing.</param>
internal sealed class TagNode(IndexField? field, TermPattern pattern) : PostingsNode
{
    public IndexField? Field => @field;

    public TermPattern Pattern => pattern;

    protected override void AddLists(IndexReader reader)
    {
        if (field is null) return;
        Add(reader, field, pattern);
        if (pattern.Literal is { } literal) Add(reader, field, pattern with { Text = literal });
    }
}

/// <summary>Matches a word in TEXT fields.</summary>
internal sealed class WordNode(IReadOnlyList<IndexField> fields, TermPattern pattern) : PostingsNode
{
    public IReadOnlyList<IndexField> Fields => fields;

    public TermPattern Pattern => pattern;

    public override bool HasWords => true;

    protected override bool ScoresOnlyMatches => true;

    public override void AddWords(QueryWords words, int part)
    {
        foreach (var list in Lists) words.Add(list.Field, list.Word, part);
    }

    /// <summary>The other forms and the expansions count as one common word, so that a rare misspelling does not come first.</summary>
    protected override void ScoreParts(Scores scores, List<long> ids, ScoreWeight weight)
    {
        var isOwn = Lists.ToLookup(list => list.Word.AsSpan().SequenceEqual(pattern.Text));
        scores.AddWord(ids, isOwn[true], documents: isOwn[true].Sum(static list => list.Count), weight.Factor);
        scores.AddWord(ids, isOwn[false], documents: Size, weight.Factor);
    }

    protected override void AddLists(IndexReader reader)
    {
        for (var i = 0; i < fields.Count && !reader.Budget.IsExhausted; i++)
        {
            Add(reader, fields[i], pattern);
            if (pattern.Stemmer is { } stemmer && reader.Definition.Stems(fields[i])) AddOtherForms(reader, fields[i], stemmer);
        }
    }

    private void AddOtherForms(IndexReader reader, IndexField field, Stemmer stemmer)
    {
        if (pattern.Text.Length > Stemmer.WordBytesMax || !reader.Budget.Visit((2 * IndexReader.SeekCost) + stemmer.ExtraCost)) return;
        var stem = stemmer.StemOf(pattern.Text, stackalloc byte[Stemmer.BufferBytes]);
        foreach (var form in Stems.OtherFormsOf(reader.Content, field, pattern.Text, stem, reader.Budget))
            Add(reader, field, reader.Content[field], form);
        if (reader.Definition.HasDocumentLanguages) AddForeignForms(reader, field, stem);
    }

    private void AddForeignForms(IndexReader reader, IndexField field, ReadOnlySpan<byte> stem)
    {
        var first = Lists.Count;
        Add(reader, field, reader.Content[IndexTree.ForeignForms], new TermPattern(PatternKind.Prefix, ForeignForms.StartOf(field, stem)));
        for (var i = Lists.Count - 1; i >= first && reader.Budget.Allocate(Stemmer.WordBytesMax); i--)
        {
            // The word itself has been added already, and must not count twice.
            var word = ForeignForms.WordIn(Lists[i].Term);
            if (word.SequenceEqual(pattern.Text)) Lists.RemoveAt(i);
            else Lists[i] = Lists[i] with { Word = word };
        }
    }
}

/// <summary>Matches the documents that lack a field.</summary>
internal sealed class MissingNode(IndexField field) : PostingsNode
{
    public IndexField Field => @field;

    protected override void AddLists(IndexReader reader) =>
        Add(reader, field, reader.Content[IndexTree.Missing], IndexContent.TermOf(field));
}
