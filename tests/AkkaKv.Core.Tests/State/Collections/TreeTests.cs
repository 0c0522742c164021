using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Tests.State.Collections;

/// <summary>The tree under all collections, against the plainest lists there are.</summary>
public sealed class TreeTests
{
    private readonly List<(Tree Tree, List<(string Key, string Value)> Elements)> _moments = [];

    [Theory]
    [InlineData(1, 40, 20)]
    [InlineData(2, 400, 20)]
    [InlineData(3, 20_000, 20)]
    [InlineData(4, 20_000, 3)]
    [InlineData(5, 400, 3_000)]
    [InlineData(6, 10, 20_000)]
    public void A_tree_in_the_order_of_keys_has_what_was_put_there(int seed, int keys, int valueBytesMax)
    {
        var random = new Prng((ulong)seed);
        var model = new SortedList<string, string>(StringComparer.Ordinal);
        var tree = default(Tree);
        for (var step = 0; step < 30_000; step++)
        {
            var key = KeyOf(random.Below(keys));
            var place = tree.Find(TestLog.Bytes(key));
            Assert.Equal(model.ContainsKey(key), place.IsFound);
            if (place.IsFound) Assert.Equal(model[key], TestLog.Text(place.Value));
            Assert.Equal(place.IsFound, tree.TryGet(TestLog.Bytes(key), out var found));
            Assert.True(found.SequenceEqual(place.Value));
            Assert.Equal(place.Index, tree.CountBefore(TestLog.Bytes(key)));

            // By turns it grows and shrinks.
            if (random.Below(10) < (step / 6_000 % 2 == 0 ? 8 : 2))
            {
                var value = new string((char)('a' + random.Below(26)), random.Below(valueBytesMax));
                model[key] = value;
                tree = place.Put(TestLog.Bytes(key), TestLog.Bytes(value));
            }
            else if (model.Remove(key))
            {
                tree = place.Remove();
            }

            if (step % 3_000 == 0) Check(tree, [.. model.Select(pair => (pair.Key, pair.Value))]);
        }

        foreach (var key in model.Keys.ToList())
        {
            Assert.Equal(model.IndexOfKey(key), tree.Find(TestLog.Bytes(key)).Index);
            tree = tree.Find(TestLog.Bytes(key)).Remove();
            model.Remove(key);
        }

        Assert.True(tree.IsEmpty);
        foreach (var (old, elements) in _moments) Check(old, elements, keeps: false);
    }

    [Theory]
    [InlineData(1, 10)]
    [InlineData(2, 1_000)]
    [InlineData(3, 100_000)]
    public void A_tree_in_the_order_of_places_has_what_was_put_there(int seed, int length)
    {
        var random = new Prng((ulong)seed);
        var model = new List<(string Key, string Value)>();
        var tree = default(Tree);
        for (var step = 0; step < 30_000; step++)
        {
            // Mostly at the ends, as queues do.
            var index = random.Pick(0, model.Count, random.Below(model.Count + 1));
            var place = tree.At(index);
            Assert.Equal(index < model.Count, place.IsFound);
            var value = $"{step}";
            switch (random.Below(model.Count > length ? 3 : 6))
            {
                case 0 or 1 when place.IsFound:
                    Assert.Equal(model[index].Value, TestLog.Text(place.Value));
                    model.RemoveAt(index);
                    tree = place.Remove();
                    break;
                case 2 when place.IsFound:
                    model[index] = ("", value);
                    tree = place.Put([], TestLog.Bytes(value));
                    break;
                default:
                    model.Insert(index, ("", value));
                    tree = place.Insert([], TestLog.Bytes(value));
                    break;
            }

            if (step % 3_000 == 0) Check(tree, [.. model]);
        }

        foreach (var (old, elements) in _moments) Check(old, elements, keeps: false);
    }

    /// <summary>Many changes at once make the tree that they make one by one.</summary>
    [Theory]
    [InlineData(1, 40, 20)]
    [InlineData(2, 400, 20)]
    [InlineData(3, 20_000, 20)]
    [InlineData(4, 20_000, 3)]
    [InlineData(5, 400, 3_000)]
    [InlineData(6, 20, 20_000)]
    public void Many_changes_can_be_made_at_once(int seed, int keys, int valueBytesMax)
    {
        var random = new Prng((ulong)seed);
        var model = new SortedList<string, string>(StringComparer.Ordinal);
        var tree = default(Tree);
        for (var step = 0; step < 200; step++)
        {
            // By turns it grows and shrinks; some changes are of the same key.
            var count = random.Below(random.Pick(3, 100, keys)) + 1;
            var puts = step / 40 % 2 == 0 ? 8 : 1;
            using var edit = new TreeEdit(count);
            for (var i = 0; i < count; i++)
            {
                var key = KeyOf(random.Below(keys));
                if (random.Below(10) < puts)
                {
                    model[key] = new string((char)('a' + random.Below(26)), random.Below(valueBytesMax));
                    edit.Put(TestLog.Bytes(key), TestLog.Bytes(model[key]));
                }
                else
                {
                    model.Remove(key);
                    edit.Remove(TestLog.Bytes(key));
                }
            }

            tree = edit.ApplyTo(tree);
            if (step % 10 == 0) Check(tree, [.. model.Select(pair => (pair.Key, pair.Value))]);
            for (var i = 0; i < 100; i++)
            {
                var key = KeyOf(random.Below(keys));
                Assert.Equal(model.ContainsKey(key), tree.Find(TestLog.Bytes(key)).IsFound);
            }
        }

        foreach (var (old, elements) in _moments) Check(old, elements, keeps: false);
    }

    /// <summary>What stands beside a change is not made anew, and that is what makes it quick.</summary>
    [Fact]
    public void Changes_at_once_copy_each_page_once()
    {
        var keys = Enumerable.Range(0, 100_000).Select(i => TestLog.Bytes($"{i:000000}")).ToArray();
        using var all = new TreeEdit(keys.Length);
        foreach (var key in keys) all.Put(key, [1]);
        var tree = all.ApplyTo(default);
        Assert.InRange(tree.Bytes / PagesOf(tree.Root), Page.BytesMax * 8 / 10, Page.BytesMax);

        using var some = new TreeEdit(1_000);
        foreach (var key in keys.AsSpan(50_000, 1_000)) some.Put(key, [2]);
        var changed = some.ApplyTo(tree);
        var pages = new HashSet<byte[]>(Pages(tree.Root));
        Assert.InRange(Pages(changed.Root).Count(page => !pages.Contains(page)), 1, 25);
    }

    [Theory]
    [InlineData(1, 100, 10)]
    [InlineData(2, 3_000, 10)]
    [InlineData(3, 10_000, 10)]
    [InlineData(4, 1_000, 2_000)]
    public void Any_run_of_elements_goes_at_once(int seed, int count, int valueBytesMax)
    {
        var random = new Prng((ulong)seed);
        var model = new SortedList<string, string>(StringComparer.Ordinal);
        var tree = default(Tree);
        for (var step = 0; step < 40; step++)
        {
            while (model.Count < count)
            {
                var (key, value) = (KeyOf(random.Below(10 * count)), new string('v', random.Below(valueBytesMax)));
                model[key] = value;
                tree = tree.Find(TestLog.Bytes(key)).Put(TestLog.Bytes(key), TestLog.Bytes(value));
            }

            var from = random.Pick(0, random.Below(count + 1));
            var to = random.Pick(from, count, Math.Min(count, from + random.Below(50)), from + random.Below(count - from + 1));
            tree = tree.At(from).RemoveTo(tree.At(to));
            model = new SortedList<string, string>(
                model.Where((_, i) => i < from || i >= to).ToDictionary(StringComparer.Ordinal), StringComparer.Ordinal);
            Check(tree, [.. model.Select(pair => (pair.Key, pair.Value))], keeps: step % 10 == 0);
        }

        foreach (var (old, elements) in _moments) Check(old, elements, keeps: false);
    }

    /// <summary>Elements that come in their order leave full pages, whichever end they come to.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public void Pages_are_full_when_elements_come_in_order(int direction)
    {
        var tree = default(Tree);
        for (var i = 1; i <= 10_000; i++)
        {
            var key = TestLog.Bytes($"{50_000 + (direction * i)}");
            tree = tree.Find(key).Put(key, [1]);
        }

        Assert.InRange(tree.Bytes / PagesOf(tree.Root), Page.BytesMax * 9 / 10, Page.BytesMax * 11 / 10);
    }

    /// <summary>Keys begin alike or not, and some are the beginning of others.</summary>
    private static string KeyOf(int number) => $"{number * 7919 % 5:0000}{number}{new string('\0', number % 3)}";

    private void Check(Tree tree, List<(string Key, string Value)> elements, bool keeps = true)
    {
        var place = tree.First;
        foreach (var (key, value) in elements)
        {
            Assert.True(place.IsFound);
            Assert.Equal((key, value), (TestLog.Text(place.Key), TestLog.Text(place.Value)));
            place.MoveNext();
        }

        Assert.False(place.IsFound);
        for (var i = elements.Count - 1; i >= 0; i--)
        {
            Assert.True(place.MovePrevious());
            Assert.Equal(elements[i].Value, TestLog.Text(place.Value));
        }

        Assert.False(place.MovePrevious());
        Assert.Equal(elements.Count, tree.Count);
        CheckNodes(tree);
        if (keeps) _moments.Add((tree, elements));
    }

    /// <summary>All pages are equally deep, they and the nodes are not too large, and what they say of others is true.</summary>
    internal static void CheckNodes(Tree tree) => Assert.Equal(tree.Bytes, BytesOf(tree.Root, out _));

    private static long BytesOf(object? node, out int depth)
    {
        depth = 0;
        if (node is byte[] { Length: > Page.OnlyPageBytesMax } large) Assert.Equal(1, Page.Count(large));
        if (node is not Child[] children) return node is byte[] page ? page.Length : 0;
        Assert.InRange(children.Length, 1, Splicing.ChildrenMax);
        var bytes = 0L;
        var depths = new SortedSet<int>();
        foreach (var child in children)
        {
            bytes += BytesOf(child.Node, out depth);
            depths.Add(depth++);
            Assert.Equal(child.Node is byte[] page ? Page.Count(page) : Child.Sum((Child[])child.Node), child.Count);
        }

        Assert.Single(depths);
        return bytes;
    }

    private static int PagesOf(object? node) => Pages(node).Count();

    private static IEnumerable<byte[]> Pages(object? node) =>
        node is Child[] children ? children.SelectMany(child => Pages(child.Node)) : [(byte[])node!];
}
