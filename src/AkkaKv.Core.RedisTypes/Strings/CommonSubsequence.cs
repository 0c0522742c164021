using System.Numerics;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Strings;

/// <summary>A contiguous run of bytes that two strings have in common.</summary>
/// <param name="First">The offset in the first string.</param>
/// <param name="Second">The offset in the second string.</param>
/// <param name="Length">The number of bytes.</param>
internal readonly record struct CommonRun(int First, int Second, int Length);

/// <summary>
/// Finds the same longest common subsequence of two strings as Redis does. The dynamic programming table has a row for each byte of the
/// longer string and a column for each byte of the shorter one. Each cell equals its left neighbour or exceeds it by one, so it takes one
/// bit (zero where the count increases), and 64 cells are computed at once. Source: M. Crochemore and others, "A fast and practical
/// bit-vector algorithm for the longest common subsequence problem", 2001.
/// </summary>
internal static class CommonSubsequence
{
    private const int WordBits = 64;

    /// <summary>Returns the cost of the computation, in 64-bit words of the table.</summary>
    public static long WorkOf(int firstLength, int secondLength) =>
        (long)Math.Max(firstLength, secondLength) * WordsFor(Math.Min(firstLength, secondLength));

    public static int Measure(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        if (first.Length > second.Length) return Measure(second, first);
        var row = new ulong[WordsFor(first.Length)];
        Fill(first, second, row, stride: 0);
        return CountIn(row, first.Length);
    }

    /// <summary>Returns the matches that make up the subsequence, from last to first.</summary>
    public static List<CommonRun> Find(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        var isSwapped = first.Length > second.Length;
        var shorter = isSwapped ? second : first;
        var longer = isSwapped ? first : second;
        var words = WordsFor(shorter.Length);
        var table = ScratchPool.Rent<ulong>((longer.Length + 1) * words);
        try
        {
            Fill(shorter, longer, table, words);
            return Trace(shorter, longer, table, words, isSwapped);
        }
        finally
        {
            ScratchPool.Return(table);
        }
    }

    /// <summary>Computes the table.</summary>
    /// <param name="stride">The number of words from one row to the next; 0 retains only the last row.</param>
    private static void Fill(ReadOnlySpan<byte> shorter, ReadOnlySpan<byte> longer, Span<ulong> table, int stride)
    {
        var words = WordsFor(shorter.Length);
        if (words == 0) return;
        var matchMasks = new ulong[(byte.MaxValue + 1) * words];
        for (var i = 0; i < shorter.Length; i++) matchMasks[(shorter[i] * words) + (i / WordBits)] |= 1UL << i;
        table[..words].Fill(ulong.MaxValue);
        for (var i = 0; i < longer.Length; i++)
        {
            var before = table.Slice(i * stride, words);
            var after = table.Slice((i + 1) * stride, words);
            var same = matchMasks.AsSpan(longer[i] * words, words);
            var carry = 0UL;
            for (var word = 0; word < words; word++)
            {
                var (old, matching) = (before[word], before[word] & same[word]);
                var sum = unchecked(old + matching);
                var next = unchecked(sum + carry);
                carry = sum < old || next < sum ? 1UL : 0;
                after[word] = next | (old & ~matching);
            }
        }
    }

    /// <summary>Backtracks from the last cell of the table, breaking ties as Redis does.</summary>
    private static List<CommonRun> Trace(
        ReadOnlySpan<byte> shorter, ReadOnlySpan<byte> longer, ReadOnlySpan<ulong> table, int words, bool isSwapped)
    {
        var runs = new List<CommonRun>();
        var (column, row) = (shorter.Length, longer.Length);
        var cell = CellAt(table, words, row, column);
        var above = CellAt(table, words, row - 1, column);
        while (column > 0 && row > 0)
        {
            var left = cell - StepAt(table, words, row, column);
            var aboveLeft = above - StepAt(table, words, row - 1, column);
            var isMatch = shorter[column - 1] == longer[row - 1];
            if (isMatch) Add(runs, isSwapped ? row - 1 : column - 1, isSwapped ? column - 1 : row - 1);
            var goesLeft = isMatch || (isSwapped ? above <= left : left > above);
            var goesUp = isMatch || !goesLeft;
            if (goesLeft) column--;
            if (goesUp) row--;
            cell = isMatch ? aboveLeft : goesLeft ? left : above;
            above = goesUp ? CellAt(table, words, row - 1, column) : aboveLeft;
        }

        return runs;
    }

    private static void Add(List<CommonRun> runs, int first, int second)
    {
        if (runs.Count > 0 && runs[^1] is var last && last.First == first + 1 && last.Second == second + 1)
            runs[^1] = new CommonRun(first, second, last.Length + 1);
        else
            runs.Add(new CommonRun(first, second, 1));
    }

    private static int CellAt(ReadOnlySpan<ulong> table, int words, int row, int column) =>
        row <= 0 ? 0 : CountIn(table.Slice(row * words, words), column);

    /// <summary>Returns the difference between a cell and its left neighbour: 0 or 1.</summary>
    private static int StepAt(ReadOnlySpan<ulong> table, int words, int row, int column) =>
        (int)(~table[(row * words) + ((column - 1) / WordBits)] >> (column - 1)) & 1;

    private static int CountIn(ReadOnlySpan<ulong> row, int columns)
    {
        var count = 0;
        for (var word = 0; word < columns / WordBits; word++) count += BitOperations.PopCount(~row[word]);
        var remainder = columns % WordBits;
        return remainder == 0 ? count : count + BitOperations.PopCount(~row[columns / WordBits] << (WordBits - remainder));
    }

    private static int WordsFor(int columns) => (columns + WordBits - 1) / WordBits;
}
