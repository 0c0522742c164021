using AkkaKv.Core.RedisTypes.Strings;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

public sealed class LcsTests
{
    private readonly TestLog _log = new();

    [Theory]
    [InlineData("", "\"mytext\"")]
    [InlineData("LEN", "6")]
    [InlineData("IDX", "[matches, [[[4, 7], [5, 8]], [[2, 3], [0, 1]]], len, 6]")]
    [InlineData("IDX MINMATCHLEN 4", "[matches, [[[4, 7], [5, 8]]], len, 6]")]
    [InlineData("IDX MINMATCHLEN 4 WITHMATCHLEN", "[matches, [[[4, 7], [5, 8], 4]], len, 6]")]
    public void The_examples_of_the_documentation_hold(string options, string reply)
    {
        _log.Do("MSET", "key1", "ohmytext", "key2", "mynewtext");
        Assert.Equal(reply, _log.Do(["LCS", "key1", "key2", .. options.Split(' ', StringSplitOptions.RemoveEmptyEntries)]));
    }

    [Theory]
    [InlineData("LEN IDX", "ERR If you want both the length and indexes, please just use IDX.")]
    [InlineData("MINMATCHLEN", "ERR syntax error")]
    [InlineData("MINMATCHLEN x", "ERR value is not an integer or out of range")]
    [InlineData("ALL", "ERR syntax error")]
    public void Invalid_options_are_rejected(string options, string error) =>
        Assert.Equal(error, TestCommands.Validate(["LCS", "a", "b", .. options.Split(' ')]));

    [Fact]
    public void An_absent_key_has_nothing_in_common()
    {
        _log.Do("SET", "a", "text");
        Assert.Equal("0 \"\" 0", $"{_log.Do("LCS", "a", "b", "LEN")} {_log.Do("LCS", "b", "a")} {_log.Do("LCS", "b", "b", "LEN")}");
    }

    /// <summary>The work is the product of the two lengths, so two values of 2 MiB would take hours.</summary>
    [Fact]
    public void Long_strings_are_rejected_before_they_are_compared()
    {
        _log.Run(static writer => writer.Set("a"u8, new byte[2 * 1024 * 1024]));
        Assert.StartsWith("-ERR too much work", _log.Do("LCS", "a", "a", "LEN"), StringComparison.Ordinal);
        _log.Run(static writer => writer.Set("b"u8, new byte[8 * 1024]));
        Assert.Equal("8192", _log.Do("LCS", "b", "b", "LEN"));
        Assert.Equal("[matches, [[[0, 8191], [0, 8191]]], len, 8192]", _log.Do("LCS", "b", "b", "IDX"));
    }

    /// <summary>The model is the textbook dynamic programming table, with ties broken as in Redis.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Random_strings_match_the_reference_algorithm(int seed)
    {
        var random = new TestRandom((ulong)seed);
        for (var round = 0; round < 300; round++)
        {
            var alphabetSize = 2 + random.Below(4);
            var (a, b) = (Text(random.Below(150), alphabetSize), Text(random.Below(150), alphabetSize));
            var table = Table(a, b);
            Assert.Equal(table[a.Length, b.Length], CommonSubsequence.Measure(a, b));
            Assert.Equal(Trace(a, b, table), CommonSubsequence.Find(a, b));
        }

        byte[] Text(int length, int alphabetSize) => [.. Enumerable.Range(0, length).Select(_ => (byte)random.Below(alphabetSize))];
    }

    private static int[,] Table(byte[] a, byte[] b)
    {
        var table = new int[a.Length + 1, b.Length + 1];
        for (var i = 1; i <= a.Length; i++)
        {
            for (var j = 1; j <= b.Length; j++)
                table[i, j] = a[i - 1] == b[j - 1] ? table[i - 1, j - 1] + 1 : Math.Max(table[i - 1, j], table[i, j - 1]);
        }

        return table;
    }

    private static List<CommonRun> Trace(byte[] a, byte[] b, int[,] table)
    {
        var runs = new List<CommonRun>();
        var (i, j, length) = (a.Length, b.Length, 0);
        while (true)
        {
            if (i > 0 && j > 0 && a[i - 1] == b[j - 1])
            {
                (i, j, length) = (i - 1, j - 1, length + 1);
                continue;
            }

            if (length > 0) runs.Add(new CommonRun(i, j, length));
            length = 0;
            if (i == 0 || j == 0) return runs;
            if (table[i - 1, j] > table[i, j - 1]) i--;
            else j--;
        }
    }
}
