using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Tests.State.Collections;

/// <summary>Compares <see cref="Tree"/> with simple list models.</summary>
[Trait("Speed", "Slow")]
public sealed class TreeTests
{
    private readonly List<(Tree Tree, List<(string Key, string Value)> Elements)> _versions = [];

    [Theory]
    [InlineData(1, 40, 20)]
    [InlineData(2, 400, 20)]
    [InlineData(3, 20_000, 20)]
    [InlineData(4, 20_000, 3)]
    [InlineData(5, 400, 3_000)]
    [InlineData(6, 10, 20_000)]
    public void Tree_ordered_by_key_matches_a_reference_list(int seed, int keys, int valueBytesMax)
    {
        var random = new TestRandom((ulong)seed);
        var model = new SortedList<string, string>(StringComparer.Ordinal);
        var tree = default(Tree);
        for (var step = 0; step < LongRun.Count(12_000, 60_000); step++)
        {
            var key = KeyOf(random.Below(keys));
            var cursor = tree.Find(TestLog.Bytes(key));
            Assert.Equal(model.ContainsKey(key), cursor.IsFound);
            if (cursor.IsFound) LongText.AssertEqual(model[key], TestLog.Text(cursor.Value));
            Assert.Equal(cursor.IsFound, tree.TryGet(TestLog.Bytes(key), out var found));
            Assert.True(found.SequenceEqual(cursor.Value));
            Assert.Equal(cursor.Index, tree.CountBefore(TestLog.Bytes(key)));

            // The tree alternately grows and shrinks.
            if (random.Below(10) < (step / 6_000 % 2 == 0 ? 8 : 2))
            {
                var value = new string((char)('a' + random.Below(26)), random.Below(valueBytesMax));
                model[key] = value;
                tree = cursor.Put(TestLog.Bytes(key), TestLog.Bytes(value));
            }
            else if (model.Remove(key))
            {
                tree = cursor.Remove();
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
        foreach (var (old, elements) in _versions) Check(old, elements, savesVersion: false);
    }

    [Theory]
    [InlineData(1, 10)]
    [InlineData(2, 1_000)]
    [InlineData(3, 100_000)]
    public void Tree_ordered_by_position_matches_a_reference_list(int seed, int length)
    {
        var random = new TestRandom((ulong)seed);
        var model = new List<(string Key, string Value)>();
        var tree = default(Tree);
        for (var step = 0; step < 30_000; step++)
        {
            // Most changes are at the ends, as in a queue.
            var index = random.Pick(0, model.Count, random.Below(model.Count + 1));
            var cursor = tree.At(index);
            Assert.Equal(index < model.Count, cursor.IsFound);
            var value = $"{step}";
            switch (random.Below(model.Count > length ? 3 : 6))
            {
                case 0 or 1 when cursor.IsFound:
                    Assert.Equal(model[index].Value, TestLog.Text(cursor.Value));
                    model.RemoveAt(index);
                    tree = cursor.Remove();
                    break;
                case 2 when cursor.IsFound:
                    model[index] = ("", value);
                    tree = cursor.Put([], TestLog.Bytes(value));
                    break;
                default:
                    model.Insert(index, ("", value));
                    tree = cursor.Insert([], TestLog.Bytes(value));
                    break;
            }

            if (step % 3_000 == 0) Check(tree, [.. model]);
        }

        foreach (var (old, elements) in _versions) Check(old, elements, savesVersion: false);
    }

    /// <summary>A batch must produce the same elements as the individual changes.</summary>
    [Theory]
    [InlineData(1, 40, 20)]
    [InlineData(2, 400, 20)]
    [InlineData(3, 20_000, 20)]
    [InlineData(4, 20_000, 3)]
    [InlineData(5, 400, 3_000)]
    [InlineData(6, 20, 20_000)]
    public void Batch_edit_matches_a_reference_list(int seed, int keys, int valueBytesMax)
    {
        var random = new TestRandom((ulong)seed);
        var model = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var tree = default(Tree);
        for (var step = 0; step < LongRun.Count(80, 400); step++)
        {
            // The tree alternately grows and shrinks, and a batch may change a key several times.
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

        foreach (var (old, elements) in _versions) Check(old, elements, savesVersion: false);
    }

    /// <summary>Batch edits are fast because unchanged pages are shared.</summary>
    [Fact]
    public void Batch_edit_copies_only_the_changed_pages()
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
    public void Any_range_of_elements_can_be_removed(int seed, int count, int valueBytesMax)
    {
        var random = new TestRandom((ulong)seed);
        var model = new SortedList<string, string>(StringComparer.Ordinal);
        var tree = default(Tree);
        for (var step = 0; step < LongRun.Count(20, 80); step++)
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
            Check(tree, [.. model.Select(pair => (pair.Key, pair.Value))], savesVersion: step % 10 == 0);
        }

        foreach (var (old, elements) in _versions) Check(old, elements, savesVersion: false);
    }

    /// <summary>The estimate of a tree's memory allows for one page in about 700 bytes.</summary>
    [Theory]
    [InlineData(10, 1_000, 1)]
    [InlineData(10, 1_000, 20)]
    [InlineData(10, 10, 30)]
    [InlineData(260, 260, 2)]
    public void Removals_of_any_kind_leave_no_run_of_small_pages(int keptBytes, int removedBytes, int gap)
    {
        const int Kept = 600;
        var builder = new TreeBuilder();
        var keys = Enumerable.Range(0, Kept * (gap + 1)).Select(static i => TestLog.Bytes($"{i:000000}")).ToList();
        var removed = Enumerable.Range(0, keys.Count).Where(i => i % (gap + 1) != 0).ToList();
        for (var i = 0; i < keys.Count; i++) builder.TryAdd(keys[i], new byte[i % (gap + 1) == 0 ? keptBytes : removedBytes], true);
        var (full, writer) = (builder.Complete(), new TreeWriter());
        writer.Acquire();

        Tree[] results =
        [
            removed.Aggregate(full, (tree, i) => tree.Find(keys[i]).Remove()),
            removed.OrderBy(static i => i * 7919 % 1009).Aggregate(full, (tree, i) => tree.Find(keys[i]).Remove()),
            Enumerable.Range(1, Kept).Aggregate(full, (tree, i) => tree.At(i).RemoveTo(tree.At(i + gap))),
            removed.Chunk(7).Aggregate(full, RemoveTogether),
            full.Without([.. removed]),
            removed.Aggregate(full, (tree, i) => tree.Remove(keys[i], writer)), // This changes the full tree in place.
        ];

        Assert.All(results, static tree =>
        {
            Assert.Equal(Kept, tree.Count);
            Assert.InRange(tree.Bytes / PagesOf(tree.Root), Page.BytesMax * 3 / 8, Page.BytesMax);
        });

        Tree RemoveTogether(Tree tree, int[] indexes)
        {
            using var edit = new TreeEdit(indexes.Length);
            foreach (var i in indexes) edit.Remove(keys[i]);
            return edit.ApplyTo(tree);
        }
    }

    /// <summary>Ascending and descending insertions both leave full pages.</summary>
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

    /// <summary>Returns keys of which some share a prefix, even one too long for a separator, and some are prefixes of others.</summary>
    private static string KeyOf(int number) =>
        $"{number * 7919 % 5:0000}{new string('5', number % 7 < 2 ? 55 + (number % 11) : 0)}{number}{new string('\0', number % 3)}";

    private void Check(Tree tree, List<(string Key, string Value)> elements, bool savesVersion = true)
    {
        var cursor = tree.First;
        foreach (var (key, value) in elements)
        {
            Assert.True(cursor.IsFound);
            LongText.AssertEqual(key, TestLog.Text(cursor.Key));
            LongText.AssertEqual(value, TestLog.Text(cursor.Value));
            cursor.MoveNext();
        }

        Assert.False(cursor.IsFound);
        for (var i = elements.Count - 1; i >= 0; i--)
        {
            Assert.True(cursor.MovePrevious());
            LongText.AssertEqual(elements[i].Value, TestLog.Text(cursor.Value));
        }

        Assert.False(cursor.MovePrevious());
        Assert.Equal(elements.Count, tree.Count);
        CheckNodes(tree);
        if (savesVersion) _versions.Add((tree, elements));
    }

    /// <summary>
    /// Asserts that all pages have the same depth, that pages and nodes respect their size limits, and that the stored counts are correct.
    /// </summary>
    internal static void CheckNodes(Tree tree) => Assert.Equal(tree.Bytes, BytesOf(tree.Root, out _));

    private static long BytesOf(object? node, out int depth)
    {
        depth = 0;
        if (node is byte[] { Length: > Page.OnlyPageBytesMax } large) Assert.Equal(1, Page.Count(large));
        if (node is not Child[] children) return node is byte[] page ? page.Length : 0;
        Assert.InRange(children.Length, 1, TreeSplicer.ChildrenMax);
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
