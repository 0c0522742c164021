using System.Text;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>The words that TEXT fields do not index, and that queries ignore.</summary>
internal sealed class StopWords
{
    /// <summary>The list that Redis documents.</summary>
    public static readonly StopWords Default = new(
        "a an and are as at be but by for if in into is it no not of on or such that the their then there these they this to was will with"
            .Split(' ').Select(Encoding.ASCII.GetBytes));

    private readonly byte[][] _words;
    private readonly int _lengthMax;

    /// <param name="terms">The words as <see cref="Terms"/>.</param>
    public StopWords(IEnumerable<byte[]> terms)
    {
        _words = [.. terms];
        Array.Sort(_words, KeyComparer.Order);
        _lengthMax = _words.Length == 0 ? -1 : _words.Max(static word => word.Length);
    }

    /// <summary>The words in ascending order.</summary>
    public IReadOnlyList<byte[]> Words => _words;

    public bool Contains(ReadOnlySpan<byte> term)
    {
        for (var (low, high) = (0, term.Length > _lengthMax ? 0 : _words.Length); low < high;)
        {
            var middle = (low + high) / 2;
            var order = term.SequenceCompareTo(_words[middle]);
            if (order == 0) return true;
            (low, high) = order < 0 ? (low, middle) : (middle + 1, high);
        }

        return false;
    }
}
