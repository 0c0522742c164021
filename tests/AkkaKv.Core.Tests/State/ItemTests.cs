using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

public sealed class ItemTests
{
    /// <summary>Covers every size class of small items and the boundaries between them.</summary>
    [Fact]
    public void An_item_of_any_length_holds_its_key_and_its_value()
    {
        for (var length = 0; length < SmallItem.BytesMax + 20; length++)
        {
            for (var keyLength = 0; keyLength <= length; keyLength += 1 + (length / 5))
            {
                var (key, value) = (Filled(keyLength, 1), Filled(length - keyLength, 2));
                Check(Create(key, value, Item.NoExpiry), key, value, Item.NoExpiry);
                Check(Create(key, value, 99), key, value, 99);
                Assert.Equal(length <= SmallItem.BytesMax, Create(key, value, Item.NoExpiry) is SmallItem);
            }
        }
    }

    /// <summary>
    /// Only values of the same size class are written in place, so the memory of a key does not depend on its earlier values.
    /// </summary>
    [Fact]
    public void Item_is_overwritten_in_place_when_the_new_value_needs_the_same_object_size()
    {
        var key = Filled(5, 1);
        for (var length = 0; length < SmallItem.BytesMax + 20; length += 3)
        {
            for (var newLength = 0; newLength < SmallItem.BytesMax + 20; newLength++)
            {
                var (item, value) = (Create(key, Filled(length, 2), Item.NoExpiry), Filled(newLength, 3));
                var asNew = Create(key, value, Item.NoExpiry);
                var isOpen = item.TryOverwrite(newLength, asNew.Version, out var bytes);
                Assert.Equal(item.GetType() == asNew.GetType() && (item is SmallItem || length == newLength), isOpen);
                if (!isOpen) continue;
                value.CopyTo(bytes);
                Check(item, key, value, Item.NoExpiry);
            }
        }
    }

    [Fact]
    public void Item_is_replaced_instead_of_overwritten_while_a_view_is_open()
    {
        var log = new TestLog();
        log.Run(writer => writer.Set([1], Filled(9, 2)));
        var first = log.State.Find([1])!;
        log.Run(writer => writer.Set([1], Filled(10, 3)));
        Assert.Same(first, log.State.Find([1]));
        Assert.Equal(log.State.AppliedIndex, first.Version);

        var view = log.State.OpenView();
        log.Run(writer => writer.Set([1], Filled(10, 4)));
        Assert.NotSame(first, log.State.Find([1]));
        Assert.True(view.TryNext(out var items));
        log.Run(writer => writer.Set([1], Filled(10, 5)));
        Assert.Same(first, items.Span[0]);
        Assert.True(first.Value.SequenceEqual(Filled(10, 3)));

        Assert.False(view.TryNext(out _));
        log.Run(writer => writer.Set([1], Filled(10, 6)));
        var last = log.State.Find([1])!;
        log.Run(writer => writer.Set([1], Filled(10, 7)));
        Assert.Same(last, log.State.Find([1]));
    }

    /// <summary>Models an expiring bitmap whose expiry is renewed after each small write.</summary>
    [Fact]
    public void A_large_value_changes_in_place_and_stays_there_when_only_its_expiry_changes()
    {
        var log = new TestLog();
        log.Run(writer => writer.Set("k"u8, Filled(1000, 2)));
        var array = log.State.Find("k"u8)!.ValueArray;
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal("1000", log.Do("SETRANGE", "k", $"{i}", "x"));
            Assert.Equal("1", log.Do("PEXPIRE", "k", "100"));
            Assert.Same(array, log.State.Find("k"u8)!.ValueArray);
        }

        Assert.Equal("xxx", log.Get("k")![..3]);
    }

    [Theory]
    [InlineData("APPEND k x")]
    [InlineData("SETRANGE k # x")]
    public void A_value_that_grows_is_seldom_copied(string command)
    {
        var log = new TestLog();
        log.Run(writer => writer.Set("k"u8, Filled(100_000, (byte)'a')));
        var arrays = new HashSet<byte[]>();
        for (var length = 100_000; length < 110_000; length++)
        {
            Assert.Equal($"{length + 1}", log.Do(command.Replace("#", $"{length}", StringComparison.Ordinal).Split(' ')));
            arrays.Add(log.State.Find("k"u8)!.ValueArray!);
        }

        Assert.InRange(arrays.Count, 1, 2);
        Assert.Equal(new string('a', 100_000) + new string('x', 10_000), log.Get("k"));
    }

    /// <summary>Bytes that one owner writes into the spare capacity must not appear in the zero padding of another.</summary>
    [Fact]
    public void Spare_capacity_is_not_shared_with_copies_views_or_rolled_back_writes()
    {
        var log = new TestLog();
        log.Run(writer => writer.Set("a"u8, Filled(1000, (byte)'a')));
        log.Do("APPEND", "a", "1");
        log.Do("COPY", "a", "b");
        log.Do("APPEND", "a", "2");
        log.Do("SETRANGE", "b", "1002", "3");
        Assert.Equal(("12", "1\03"), (log.Get("a")![1000..], log.Get("b")![1000..]));

        var view = log.State.OpenView();
        log.Do("SETRANGE", "a", "1001", "45");
        Assert.Equal("12", new TestLog(SnapshotTests.Copy(view)).Get("a")![1000..]);

        Assert.StartsWith("-", log.Do("EVAL", "redis.call('append', 'a', '6') while true do end", "1", "a"), StringComparison.Ordinal);
        log.Do("SETRANGE", "a", "1004", "7");
        Assert.Equal("145\07", log.Get("a")![1000..]);
    }

    [Fact]
    public void A_value_that_two_keys_share_changes_for_one_of_them_alone()
    {
        var log = new TestLog();
        log.Run(writer => writer.Set("a"u8, Filled(1000, (byte)'a')));
        log.Do("COPY", "a", "b");
        Assert.Same(log.State.Find("a"u8)!.ValueArray, log.State.Find("b"u8)!.ValueArray);
        log.Do("SETRANGE", "b", "0", "b");
        log.Do("SETRANGE", "a", "1", "c");
        Assert.Equal(("acaa", "baaa"), (log.Get("a")![..4], log.Get("b")![..4]));
    }

    [Fact]
    public void Pinned_item_never_changes()
    {
        var log = new TestLog();
        foreach (var length in new[] { 10, 1000 })
        {
            log.Run(writer => writer.Set("k"u8, Filled(length, 2)));
            var pinned = log.State.Find("k"u8)!.Pin();
            log.Do("PEXPIRE", "k", "100");
            log.Do("SETRANGE", "k", "0", "x");
            Assert.True(pinned.Value.SequenceEqual(Filled(length, 2)));
            Assert.Equal('x', log.Get("k")![0]);
        }
    }

    /// <summary>An additional field would break the layout that <see cref="SmallItem"/> relies on.</summary>
    [Fact]
    public void Small_item_is_one_object_with_36_bytes_of_overhead()
    {
        var (key, value) = (Filled(24, 1), Filled(100, 2));
        Create(key, value, Item.NoExpiry);
        var before = GC.GetAllocatedBytesForCurrentThread();
        var item = Create(key, value, Item.NoExpiry);
        var bytes = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.Equal(124 + 36, bytes);
        Check(item, key, value, Item.NoExpiry);
    }

    private static Item Create(byte[] key, byte[] value, long expireAt) =>
        Item.Create(key, null, 5, value, null, new LogIndex(3), expireAt);

    private static void Check(Item item, byte[] key, byte[] value, long expireAt)
    {
        Assert.True(item.Key.SequenceEqual(key));
        Assert.True(item.Value.SequenceEqual(value));
        Assert.Equal((5UL, new LogIndex(3), expireAt), (item.Hash, item.Version, item.ExpireAt));
    }

    private static byte[] Filled(int length, byte value)
    {
        var bytes = new byte[length];
        Array.Fill(bytes, value);
        return bytes;
    }
}
