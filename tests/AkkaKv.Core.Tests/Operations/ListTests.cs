using AkkaKv.Core.RedisTypes.Lists;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests the list commands: the examples in Redis's documentation, its errors, and random commands against a plain list.</summary>
[Trait("Speed", "Slow")]
public sealed class ListTests
{
    private const string TooMuchWork = "-ERR too much work for one command: others would have to wait";

    private readonly TestLog _log = new();

    /// <summary>
    /// Short and long elements take different copy paths, and whole pages are copied when the reply buffer has enough space.
    /// </summary>
    [Fact]
    public void Ranges_have_elements_of_every_length_in_both_directions()
    {
        int[] lengths = [.. Enumerable.Range(0, 300), 999, 1000, 0, 5000, .. Enumerable.Repeat(0, 600), 255, 1, 252, 253, 2];
        var elements = Array.ConvertAll(lengths, static n => string.Concat(Enumerable.Range(n, n).Select(i => (char)('a' + (i % 26)))));
        _log.Do(["RPUSH", "l", .. elements]);

        for (var start = 0; start < elements.Length; start += 7)
            Assert.Equal(Text(elements.Skip(start).Take(start + 7)), _log.Do("LRANGE", "l", $"{start}", $"{(2 * start) + 6}"));
        Assert.Equal(Text(Enumerable.Reverse(elements)), _log.Do("RPOP", "l", "1000"));

        static string Text(IEnumerable<string> some) => $"[{string.Join(", ", some)}]";
    }

    [Theory]
    [InlineData("""
        RPUSH l one two = 2
        LPUSH l zero minus = 4
        LRANGE l 0 -1 = [minus, zero, one, two]
        LRANGE l -3 2 = [zero, one]
        LRANGE l -100 100 = [minus, zero, one, two]
        LRANGE l 5 10 = []
        LRANGE l 2 1 = []
        LLEN l = 4
        LINDEX l 0 = "minus"
        LINDEX l -1 = "two"
        LINDEX l 4 = nil
        LINDEX l -5 = nil
        LSET l 0 a = OK
        LSET l -2 b = OK
        LSET l 4 c = -ERR index out of range
        LSET l -5 c = -ERR index out of range
        LRANGE l 0 -1 = [a, zero, b, two]
        TYPE l = list
        OBJECT ENCODING l = "listpack"
        """)]
    [InlineData("""
        RPUSH l 1 2 3 4 5 6 7 8 9 = 9
        LPOP l = "1"
        RPOP l = "9"
        LPOP l 2 = [2, 3]
        RPOP l 3 = [8, 7, 6]
        RPOP l 0 = []
        LPOP l 100 = [4, 5]
        EXISTS l = 0
        LPOP l = nil
        RPOP l 5 = nil
        LPUSHX l a = 0
        RPUSHX l a = 0
        EXISTS l = 0
        RPUSH l a = 1
        LPUSHX l b c = 3
        RPUSHX l d = 4
        LRANGE l 0 -1 = [c, b, a, d]
        """)]
    [InlineData("""
        LLEN none = 0
        LRANGE none 0 -1 = []
        LINDEX none 0 = nil
        LSET none 0 a = -ERR no such key
        LINSERT none BEFORE a b = 0
        LREM none 0 a = 0
        LTRIM none 0 1 = OK
        LPOS none a = nil
        LPOS none a COUNT 0 = []
        RPOPLPUSH none l = nil
        LMPOP 2 none other LEFT = nil
        """)]
    [InlineData("""
        RPUSH l a b a c a = 5
        LINSERT l BEFORE a x = 6
        LINSERT l after a y = 7
        LINSERT l AFTER none z = -1
        LRANGE l 0 -1 = [x, a, y, b, a, c, a]
        LREM l -2 a = 2
        LRANGE l 0 -1 = [x, a, y, b, c]
        RPUSH l a a a = 8
        LREM l 2 a = 2
        LRANGE l 0 -1 = [x, y, b, c, a, a]
        LREM l 0 a = 2
        LREM l 0 a = 0
        LTRIM l 1 -2 = OK
        LRANGE l 0 -1 = [y, b]
        LTRIM l 0 100 = OK
        LLEN l = 2
        LTRIM l 5 10 = OK
        EXISTS l = 0
        """)]
    [InlineData("""
        RPUSH l a b c 1 2 3 c c = 8
        LPOS l c = 2
        LPOS l c RANK 2 = 6
        LPOS l c RANK -1 = 7
        LPOS l c COUNT 2 = [2, 6]
        LPOS l c COUNT 0 = [2, 6, 7]
        LPOS l c RANK -1 COUNT 2 = [7, 6]
        LPOS l c RANK -3 COUNT 0 = [2]
        LPOS l c COUNT 0 MAXLEN 7 = [2, 6]
        LPOS l c RANK -1 COUNT 0 MAXLEN 3 = [7, 6]
        LPOS l c RANK 4 = nil
        LPOS l none = nil
        LPOS l none COUNT 1 = []
        """)]
    [InlineData("""
        RPUSH a 1 2 3 = 3
        RPOPLPUSH a b = "3"
        LMOVE a b LEFT RIGHT = "1"
        LRANGE b 0 -1 = [3, 1]
        LMOVE a b right left = "2"
        EXISTS a = 0
        RPOPLPUSH b b = "1"
        LRANGE b 0 -1 = [1, 2, 3]
        LMOVE b b LEFT LEFT = "1"
        LRANGE b 0 -1 = [1, 2, 3]
        LMPOP 2 a b RIGHT COUNT 2 = [b, [3, 2]]
        PEXPIRE b 50 = 1
        LMOVE b b LEFT RIGHT = "1"
        PTTL b = 50
        LMPOP 2 a b LEFT = [b, [1]]
        EXISTS b = 0
        """)]
    [InlineData("""
        SET text 1 = OK
        RPUSH l a = 1
        RPUSH text a = -WRONGTYPE Operation against a key holding the wrong kind of value
        LRANGE text 0 1 = -WRONGTYPE Operation against a key holding the wrong kind of value
        LMOVE l text LEFT LEFT = -WRONGTYPE Operation against a key holding the wrong kind of value
        LMOVE none text LEFT LEFT = nil
        LMPOP 2 l text LEFT = [l, [a]]
        LMPOP 2 l text LEFT = -WRONGTYPE Operation against a key holding the wrong kind of value
        GET text = "1"
        """)]
    public void List_commands_reply_as_in_Redis(string transcript) => Transcript.Verify(_log, transcript);

    [Theory]
    [InlineData("LPOP l -1", "ERR value is out of range, must be positive")]
    [InlineData("LPOP l x", "ERR value is out of range, must be positive")]
    [InlineData("LPOP l 1 2", "ERR wrong number of arguments for 'lpop' command")]
    [InlineData("LINDEX l x", "ERR value is not an integer or out of range")]
    [InlineData("LRANGE l 0 x", "ERR value is not an integer or out of range")]
    [InlineData("LINSERT l BESIDE a b", "ERR syntax error")]
    [InlineData("LREM l x a", "ERR value is not an integer or out of range")]
    [InlineData("LMOVE a b LEFT UP", "ERR syntax error")]
    [InlineData("LMPOP 0 a LEFT", "ERR numkeys should be greater than 0")]
    [InlineData("LMPOP 2 a LEFT", "ERR syntax error")]
    [InlineData("LMPOP 1 a LEFT COUNT", "ERR syntax error")]
    [InlineData("LMPOP 1 a LEFT COUNT 0", "ERR count should be greater than 0")]
    [InlineData("LPOS l a RANK x", "ERR value is not an integer or out of range")]
    [InlineData("LPOS l a COUNT -1", "ERR COUNT can't be negative")]
    [InlineData("LPOS l a MAXLEN -1", "ERR MAXLEN can't be negative")]
    [InlineData("LPOS l a COUNT", "ERR syntax error")]
    public void Invalid_arguments_are_rejected_before_logging(string command, string error) =>
        Assert.Equal(error, Transcript.Validate(command));

    [Fact]
    public void Pop_beyond_the_work_limit_is_rejected()
    {
        var elements = new TreeBuilder();
        while (elements.Count < 70) elements.TryAdd([], new byte[1024 * 1024], isOrdered: false);
        Restore(elements);

        Assert.Equal(TooMuchWork, _log.Do("LPOP", "l", "70"));
        Assert.Equal(TooMuchWork, _log.Do("LMPOP", "1", "l", "RIGHT", "COUNT", "1000000"));
        Assert.Equal("70", _log.Do("LLEN", "l"));
        _log.Do("LPOP", "l", "5");
        Assert.Equal("65", _log.Do("LLEN", "l"));
    }

    [Fact]
    public void Element_search_in_a_write_is_bounded()
    {
        var elements = new TreeBuilder();
        while (elements.Count < Limits.CommandElementsMax + 10) elements.TryAdd([], [], isOrdered: false);
        Restore(elements);
        _log.Do("RPUSH", "l", "last");

        Assert.Equal(TooMuchWork, _log.Do("LINSERT", "l", "BEFORE", "last", "x"));
        Assert.Equal(TooMuchWork, _log.Do("LREM", "l", "1", "last"));
        Assert.Equal(TooMuchWork, _log.Do("LREM", "l", "0", ""));
        Assert.Equal("2097162", _log.Do("LPOS", "l", "last"));
        Assert.Equal("1", _log.Do("LREM", "l", "-1", "last"));
        Assert.Equal("2097162", _log.Do("LLEN", "l"));
    }

    [Theory]
    [InlineData(1, 20)]
    [InlineData(2, 1_000)]
    [InlineData(3, 20_000)]
    public void Random_commands_match_a_plain_list(int seed, int length)
    {
        var random = new TestRandom((ulong)seed);
        var model = new List<string>();
        for (var step = 0; step < 3_000; step++)
        {
            var element = random.OneIn(300) ? new string('e', random.Below(5_000)) : $"{random.Below(50)}";
            var (actual, expected) = random.Below(model.Count < length ? 24 : 12) switch
            {
                0 => Pop(model, random.Below(Math.Min(50, model.Count + 1)), isLeft: random.OneIn(2)),
                1 => Remove(model, element, random.Below(7) - 3),
                2 => Insert(model, element, random.Below(50), isBefore: random.OneIn(2)),
                3 => (_log.Do("LPOS", "l", element, "COUNT", "0"), Text(IndexesOf(model, element).Select(index => $"{index}"))),
                4 when random.OneIn(100) => Trim(model, random.Below(model.Count + 1), random.Below(model.Count + 1)),
                < 8 when model.Count > 0 => Replace(model, random.Below(model.Count), element),
                < 12 => Pop(model, 1, isLeft: random.OneIn(2)),
                _ => Push(model, Enumerable.Range(0, random.OneIn(50) ? 500 : 2).Select(i => $"{element}{i % 3}"), random.OneIn(2)),
            };
            Assert.Equal($"{step}: {expected}", $"{step}: {actual}");
            var start = random.Below(model.Count + 1);
            Assert.Equal(Text(model.Skip(start).Take(20)), _log.Do("LRANGE", "l", $"{start}", $"{start + 19}"));
        }

        Assert.Equal(Text(model), _log.Do("LRANGE", "l", "0", "-1"));
    }

    private void Restore(TreeBuilder elements)
    {
        var header = new CollectionHeader(
            [.. "l"u8], new ListType(), new LogIndex(1), Item.NoExpiry, (int)elements.Count, AuxiliaryCount: 0);
        Assert.True(_log.State.OpenForRestore(0).TryRestore(header, elements.Complete(), index: null));
    }

    private (string Actual, string Expected) Push(List<string> model, IEnumerable<string> elements, bool isLeft)
    {
        var pushed = elements.ToList();
        model.InsertRange(isLeft ? 0 : model.Count, isLeft ? pushed.AsEnumerable().Reverse() : pushed);
        return (_log.Do([isLeft ? "LPUSH" : "RPUSH", "l", .. pushed]), $"{model.Count}");
    }

    private (string Actual, string Expected) Pop(List<string> model, int count, bool isLeft)
    {
        count = Math.Min(count, model.Count);
        var popped = isLeft ? model.Take(count).ToList() : model.TakeLast(count).Reverse().ToList();
        var expected = model.Count == 0 ? "nil" : Text(popped);
        model.RemoveRange(isLeft ? 0 : model.Count - count, count);
        return (_log.Do(isLeft ? "LPOP" : "RPOP", "l", $"{count}"), expected);
    }

    private (string Actual, string Expected) Remove(List<string> model, string element, int count)
    {
        var indexes = IndexesOf(model, element);
        if (count < 0) indexes.Reverse();
        if (count != 0) indexes = indexes.Take(Math.Abs(count)).ToList();
        foreach (var index in indexes.OrderDescending()) model.RemoveAt(index);
        return (_log.Do("LREM", "l", $"{count}", element), $"{indexes.Count}");
    }

    private (string Actual, string Expected) Insert(List<string> model, string element, int pivot, bool isBefore)
    {
        var index = model.IndexOf($"{pivot}");
        if (index >= 0) model.Insert(isBefore ? index : index + 1, element);
        var expected = model.Count == 0 ? "0" : index < 0 ? "-1" : $"{model.Count}";
        return (_log.Do("LINSERT", "l", isBefore ? "BEFORE" : "AFTER", $"{pivot}", element), expected);
    }

    private (string Actual, string Expected) Replace(List<string> model, int index, string element)
    {
        model[index] = element;
        return (_log.Do("LSET", "l", $"{index - (index % 2 == 0 ? 0 : model.Count)}", element), "OK");
    }

    private (string Actual, string Expected) Trim(List<string> model, int start, int end)
    {
        var rest = model.Take(end).Skip(start).ToList();
        model.Clear();
        model.AddRange(rest);
        return (_log.Do("LTRIM", "l", $"{start}", end == 0 ? "-1000000" : $"{end - 1}"), "OK");
    }

    private static List<int> IndexesOf(List<string> model, string element) =>
        Enumerable.Range(0, model.Count).Where(i => model[i] == element).ToList();

    private static string Text(IEnumerable<string> elements) => $"[{string.Join(", ", elements)}]";
}
