using System.Buffers;

namespace AkkaKv.Core.Search;

/// <summary>The tags that HIGHLIGHT puts around a word.</summary>
internal sealed record HighlightTags(byte[] Open, byte[] Close);

/// <summary>What SUMMARIZE keeps of a text: some fragments of some words each, and a separator after each.</summary>
internal sealed record SummaryFormat(int Fragments, int Words, byte[] Separator);

/// <summary>Marks the words of a query in a text, and cuts the text down to the fragments around them.</summary>
internal sealed class Highlighter(IndexReader reader, QueryNode query)
{
    private const int WordBytes = 24;

    private readonly QueryWords _query = new(reader, [query]);

    /// <summary>The words of the current text, and the numbers of those that match.</summary>
    private readonly List<Range> _words = [];
    private readonly List<int> _hits = [];
    private readonly List<int> _parts = [];

    /// <summary>The first of the hits that has not been written or skipped.</summary>
    private int _nextHit;

    /// <param name="fields">The fields that index the text.</param>
    /// <param name="tags">Null to mark nothing.</param>
    /// <param name="summary">Null to keep the whole text.</param>
    public ReadOnlyMemory<byte> Format(List<IndexField> fields, ReadOnlySpan<byte> text, HighlightTags? tags, SummaryFormat? summary)
    {
        FindWords(fields, text);
        var tagBytes = (long)_hits.Count * (tags is null ? 0 : tags.Open.Length + (long)tags.Close.Length);
        var fragments = summary is null ? [] : ChooseFragments(summary);
        var separatorBytes = (long)fragments.Count * (summary?.Separator.Length ?? 0);
        if (!reader.Budget.Allocate(2 * (text.Length + tagBytes + separatorBytes))) return default;
        var output = new ArrayBufferWriter<byte>();
        if (summary is null) Write(output, text, Range.All, tags, isFragment: false);
        foreach (var (first, last) in fragments)
        {
            Write(output, text, _words[first].Start.._words[last].End, tags, isFragment: true);
            if (_hits.Count > 0) output.Write(summary!.Separator);
        }

        return output.WrittenMemory;
    }

    /// <summary>Writes text. In a fragment, each run of white space becomes one space.</summary>
    private static void WritePlain(ArrayBufferWriter<byte> output, ReadOnlySpan<byte> text, bool isFragment)
    {
        var target = output.GetSpan(text.Length);
        var length = 0;
        for (var i = 0; i < text.Length; i++)
        {
            if (!isFragment || text[i] > ' ') target[length++] = text[i];
            else if (i == 0 || text[i - 1] > ' ') target[length++] = (byte)' ';
        }

        output.Advance(length);
    }

    private void FindWords(List<IndexField> fields, ReadOnlySpan<byte> text)
    {
        _words.Clear();
        _hits.Clear();
        _nextHit = 0;
        if (!reader.Budget.Scan(2L * QueryWords.ScanCost * fields.Count * text.Length)) return;
        for (var words = new Words(text, reader.Definition.Rules); words.MoveNext() && reader.Budget.Allocate(WordBytes);)
        {
            _parts.Clear();
            for (var i = 0; i < fields.Count && _parts.Count == 0; i++) _query.FindParts(fields[i], words.Current, _parts);
            if (_parts.Count > 0) _hits.Add(_words.Count);
            _words.Add(words.Start..words.End);
        }
    }

    /// <summary>Returns the first and last words of the fragments with the most matches, in the order of the text.</summary>
    private List<(int First, int Last)> ChooseFragments(SummaryFormat summary)
    {
        if (_hits.Count == 0) return _words.Count == 0 ? [] : [(0, Math.Min(summary.Words, _words.Count) - 1)];
        if (!reader.Budget.Visit((long)IndexReader.SeekCost * _hits.Count)) return [];
        var groups = new List<(int First, int Last, int Hits)>();
        foreach (var hit in _hits)
        {
            if (groups is [.., var open] && hit - open.First < summary.Words) groups[^1] = (open.First, hit, open.Hits + 1);
            else groups.Add((hit, hit, 1));
        }

        var best = groups.OrderByDescending(static group => group.Hits).Take(summary.Fragments).Order().ToList();
        var fragments = new List<(int First, int Last)>();
        for (var i = 0; i < best.Count; i++)
        {
            var context = (summary.Words - (best[i].Last - best[i].First + 1)) / 2;
            var (low, high) = (i == 0 ? 0 : fragments[^1].Last + 1, (i + 1 < best.Count ? best[i + 1].First : _words.Count) - 1);
            fragments.Add((Math.Max(low, best[i].First - context), (int)Math.Min(high, (long)best[i].Last + context)));
        }

        return fragments;
    }

    private void Write(ArrayBufferWriter<byte> output, ReadOnlySpan<byte> text, Range part, HighlightTags? tags, bool isFragment)
    {
        var (at, end) = (part.Start.Value, part.End.GetOffset(text.Length));
        for (; tags is not null && _nextHit < _hits.Count && _words[_hits[_nextHit]] is var word && word.Start.Value < end; _nextHit++)
        {
            if (word.Start.Value < at) continue;
            WritePlain(output, text[at..word.Start], isFragment);
            output.Write(tags.Open);
            output.Write(text[word]);
            output.Write(tags.Close);
            at = word.End.Value;
        }

        WritePlain(output, text[at..end], isFragment);
    }
}
