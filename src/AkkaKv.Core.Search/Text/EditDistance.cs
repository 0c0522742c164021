using System.Buffers;
using System.Text;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search;

/// <summary>Finds the terms that a few insertions, deletions or replacements of characters turn into a word (Levenshtein).</summary>
internal sealed class EditDistance
{
    /// <summary>The memory for each byte of the word.</summary>
    public const long BytesPerByte = 2 * sizeof(int);

    /// <summary>Computing this many distances of prefixes costs one element.</summary>
    private const int CellsPerElement = 4;

    private readonly List<int> _word;
    private readonly int _distanceMax;

    /// <summary>The distances between the part of a term that has been read and each prefix of the word.</summary>
    private readonly int[] _row;

    public EditDistance(ReadOnlySpan<byte> word, int distanceMax)
    {
        _word = new List<int>(word.Length);
        while (!word.IsEmpty) _word.Add(TakeCharacter(ref word));
        (_distanceMax, _row) = (distanceMax, new int[_word.Count + 1]);
    }

    /// <param name="hopelessBytes">The length of a prefix of the term with which no match begins; 0 if none is known.</param>
    public bool Matches(ReadOnlySpan<byte> term, WorkBudget budget, out int hopelessBytes)
    {
        hopelessBytes = 0;
        var rowCost = 1 + (_row.Length / CellsPerElement);
        if (!budget.Visit(rowCost)) return false;
        for (var i = 0; i < _row.Length; i++) _row[i] = i;
        for (var rest = term; !rest.IsEmpty && budget.Visit(rowCost);)
        {
            var character = TakeCharacter(ref rest);
            if (Advance(character) <= _distanceMax) continue;

            // A stray byte may begin a character in other terms.
            hopelessBytes = character < 0 ? 0 : term.Length - rest.Length;
            return false;
        }

        return _row[^1] <= _distanceMax;
    }

    /// <summary>Returns a code point, or a negative number for a byte that is not UTF-8.</summary>
    private static int TakeCharacter(ref ReadOnlySpan<byte> text)
    {
        var isValid = Rune.DecodeFromUtf8(text, out var rune, out var length) == OperationStatus.Done;
        var character = isValid ? rune.Value : -text[0];
        text = text[(isValid ? length : 1)..];
        return character;
    }

    /// <summary>Computes the row for one more character, and returns its lowest distance.</summary>
    private int Advance(int character)
    {
        var diagonal = _row[0]++;
        var lowest = _row[0];
        for (var i = 1; i < _row.Length; i++)
        {
            var distance = Math.Min(diagonal + (_word[i - 1] == character ? 0 : 1), 1 + Math.Min(_row[i], _row[i - 1]));
            (diagonal, _row[i], lowest) = (_row[i], distance, Math.Min(lowest, distance));
        }

        return lowest;
    }
}
