using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search.Suggestions;

/// <summary>Finds and scores the completions of a prefix. It reads every match, and seeks past all other suggestions.</summary>
internal sealed class CompletionSearch
{
    /// <summary>The work of scoring a suggestion apart from its bytes, in elements.</summary>
    private const int ScoreCost = 4;

    /// <summary>The work of choosing a range and finding it in the tree, in elements.</summary>
    private const int SeekCost = 64;

    /// <summary>The factor of a completion that needs an edit: e to the power of -2.</summary>
    private const double EditPenalty = 0.1353352832366127;

    /// <summary>Sorts after every byte of UTF-8.</summary>
    private const byte AfterAll = 0xFF;

    private readonly byte[] _prefix;
    private readonly int _characters;
    private readonly int _unfoldedBytes;

    /// <summary>The bytes of the first half of the prefix's characters, rounded up.</summary>
    private readonly int _halfBytes;

    private readonly BestCompletions _best;
    private readonly WorkBudget _budget;

    public CompletionSearch(ReadOnlySpan<byte> prefix, BestCompletions best, WorkBudget budget)
    {
        _prefix = SuggestionKey.Fold(prefix);
        _characters = SuggestionKey.CountCharacters(_prefix);
        _unfoldedBytes = prefix.Length;
        for (var i = 0; i < (_characters + 1) / 2; i++) _halfBytes = EndOfCharacter(_prefix, _halfBytes);
        (_best, _budget) = (best, budget);
        budget.Visit(SeekCost + prefix.Length);
    }

    /// <summary>Collects the suggestions that begin with the prefix.</summary>
    public void CollectExact(Tree suggestions)
    {
        var cursor = Seek(suggestions, _prefix);
        CollectRange(ref cursor, _prefix);
    }

    /// <summary>Collects the suggestions that begin with the prefix after at most one character is inserted, removed or replaced.</summary>
    public void CollectFuzzy(Tree suggestions)
    {
        var cursor = suggestions.First;
        while (cursor.IsFound && _budget.Visit(SeekCost))
        {
            var start = NextFuzzyRange(cursor.Key);
            if (!cursor.Key.StartsWith(start)) cursor = Seek(suggestions, start);
            CollectRange(ref cursor, start);
        }
    }

    private static TreeCursor Seek(Tree suggestions, byte[] start)
    {
        var cursor = suggestions.Find(start);
        if (!cursor.IsFound) cursor.MoveNext();
        return cursor;
    }

    private static int EndOfCharacter(ReadOnlySpan<byte> text, int start)
    {
        var end = start + 1;
        while (end < text.Length && !SuggestionKey.BeginsCharacter(text[end])) end++;
        return end;
    }

    /// <summary>
    /// Returns bytes with which only matching keys begin. Their range, which may be empty, contains or follows a key, and no match lies
    /// between the two.
    /// </summary>
    private byte[] NextFuzzyRange(ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> prefix = _prefix;
        var common = key.CommonPrefixLength(prefix);
        if (common == prefix.Length) return _prefix;
        while (!SuggestionKey.BeginsCharacter(prefix[common])) common--;

        // Keys that leave the prefix with the same character need their one edit there, so they can match in only three ways.
        var branch = key[..EndOfCharacter(key, common)];
        var tail = prefix[EndOfCharacter(prefix, common)..];
        byte[] removed = [.. prefix[..common], .. tail];
        byte[] replaced = [.. branch, .. tail];
        byte[] inserted = [.. branch, .. prefix[common..]];

        byte[] next = [.. branch, AfterAll];
        foreach (var start in (ReadOnlySpan<byte[]>)[removed, replaced, inserted])
        {
            var isBehind = key.SequenceCompareTo(start) > 0 && !key.StartsWith(start);
            if (!isBehind && start.AsSpan().SequenceCompareTo(next) < 0) next = start;
        }

        return next;
    }

    private void CollectRange(ref TreeCursor cursor, ReadOnlySpan<byte> start)
    {
        while (cursor.IsFound && cursor.Key.StartsWith(start) && _budget.Visit(ScoreCost) && _budget.Scan(cursor.Key.Length))
        {
            var score = ScoreOf(cursor.Key, SuggestionsValue.WeightIn(cursor.Value));
            if (_best.Accepts(score)) _best.Add(new Completion(score, cursor.KeyMemory, cursor.ValueMemory));
            cursor.MoveNext();
        }
    }

    /// <summary>
    /// Redis's formula, which rounds to a float after each step. Two oddities decide rankings, so they are kept. A suggestion of the
    /// prefix's length counts as equal to it if its first half, unfolded, is that of the folded prefix. And the last step compares the
    /// characters of the suggestion with the bytes of the prefix.
    /// </summary>
    private float ScoreOf(ReadOnlySpan<byte> key, float weight)
    {
        var characters = SuggestionKey.CountCharacters(SuggestionKey.FoldedIn(key));
        var isEqual = characters == _characters && SuggestionKey.TextIn(key).StartsWith(_prefix.AsSpan(0, _halfBytes));
        var score = isEqual ? int.MaxValue : weight;
        if (!key.StartsWith(_prefix)) score = (float)(score * EditPenalty);
        return (float)(score / Math.Sqrt(1 + Math.Abs(characters - _unfoldedBytes)));
    }
}
