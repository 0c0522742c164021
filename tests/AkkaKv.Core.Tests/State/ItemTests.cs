using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

public sealed class ItemTests
{
    /// <summary>The length of a value that no record can hold.</summary>
    private const int Long = 100_000;

    /// <summary>Covers every size class, the boundaries between them, and the longest key and value of a record.</summary>
    [Theory]
    [InlineData(Item.NoExpiry)]
    [InlineData(99)]
    public void An_item_of_any_length_holds_its_key_and_its_value(long expireAt)
    {
        var lengths = Enumerable.Range(2, SizeClass.Count - 2).SelectMany(static number => new[] { 0, 1 }.Select(
            excess => SizeClass.BytesOf(number) + excess));
        var keyspace = new KeyValueState(TestLog.Cluster).OpenForRestore(0);
        foreach (var length in lengths.Select(bytes => Math.Max(0, bytes - KeyRecord.HeaderBytes(expireAt != Item.NoExpiry, false))))
        {
            foreach (var keyLength in new[] { 0, 1, length / 2, KeyRecord.KeyBytesMax, KeyRecord.KeyBytesMax + 1, length })
            {
                if (keyLength > length) continue;
                var (key, value) = (Filled(keyLength, 1), Filled(length - keyLength, 2));
                Assert.True(keyspace.TryRestore(key, value, new LogIndex(3), expireAt));

                var item = keyspace.Table.Find(key, keyspace.Table.Hash(key), ItemAccess.View)!;
                Assert.Equal(item.Header!.Value.Fits, item is RecordItem);
                foreach (var form in new[] { item, item.Pin() })
                {
                    Assert.True(form.Key.SequenceEqual(key) && form.Value.SequenceEqual(value));
                    Assert.Equal((new LogIndex(3), expireAt), (form.Version, form.ExpireAt));
                }

                keyspace.Drop(item);
            }
        }
    }

    [Fact]
    public void Long_value_is_replaced_instead_of_overwritten_while_a_view_is_open()
    {
        var log = new TestLog();
        log.Run(writer => writer.Set([1], Filled(Long, 2)));
        var first = log.State.Find([1])!;
        log.Run(writer => writer.Set([1], Filled(Long, 3)));
        Assert.Same(first, log.State.Find([1]));
        Assert.Equal(log.State.AppliedIndex, first.Version);

        var view = log.State.OpenView();
        log.Run(writer => writer.Set([1], Filled(Long, 4)));
        Assert.NotSame(first, log.State.Find([1]));
        Assert.True(view.TryNext(out var items));
        log.Run(writer => writer.Set([1], Filled(Long, 5)));
        Assert.Same(first, items.Span[0]);
        Assert.True(first.Value.SequenceEqual(Filled(Long, 3)));

        Assert.False(view.TryNext(out _));
        log.Run(writer => writer.Set([1], Filled(Long, 6)));
        var last = log.State.Find([1])!;
        log.Run(writer => writer.Set([1], Filled(Long, 7)));
        Assert.Same(last, log.State.Find([1]));
    }

    [Fact]
    public void Record_is_edited_in_place_while_it_fits_its_block()
    {
        var log = new TestLog();
        log.Run(writer => writer.Set("k"u8, Filled(50_000, (byte)'a')));
        var blocks = new HashSet<BlockAddress>();
        for (var i = 0; i < 1_000; i++)
        {
            log.Do("APPEND", "k", "x");
            log.Do("SETRANGE", "k", $"{i}", "y");
            blocks.Add(log.State.Find("k"u8)!.Location.Address);
        }

        Assert.InRange(blocks.Count, 1, 2);
        Assert.Equal(new string('y', 1_000) + new string('a', 49_000) + new string('x', 1_000), log.Get("k"));
    }

    /// <summary>Models an expiring bitmap whose expiry is renewed after each small write.</summary>
    [Fact]
    public void A_large_value_changes_in_place_and_stays_there_when_only_its_expiry_changes()
    {
        var log = new TestLog();
        log.Run(writer => writer.Set("k"u8, Filled(Long, 2)));
        var array = log.ArrayOf("k");
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal($"{Long}", log.Do("SETRANGE", "k", $"{i}", "x"));
            Assert.Equal("1", log.Do("PEXPIRE", "k", "100"));
            Assert.Same(array, log.ArrayOf("k"));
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
            arrays.Add(log.ArrayOf("k"));
        }

        Assert.InRange(arrays.Count, 1, 2);
        Assert.Equal(new string('a', 100_000) + new string('x', 10_000), log.Get("k"));
    }

    /// <summary>Bytes that one owner writes into the spare capacity must not appear in the zero padding of another.</summary>
    [Theory]
    [InlineData(1000)]
    [InlineData(Long)]
    public void Spare_capacity_is_not_shared_with_copies_views_or_rolled_back_writes(int length)
    {
        var log = new TestLog();
        log.Run(writer => writer.Set("a"u8, Filled(length, (byte)'a')));
        log.Do("APPEND", "a", "1");
        log.Do("COPY", "a", "b");
        log.Do("APPEND", "a", "2");
        log.Do("SETRANGE", "b", $"{length + 2}", "3");
        Assert.Equal(("12", "1\03"), (log.Get("a")![length..], log.Get("b")![length..]));

        var view = log.State.OpenView();
        log.Do("SETRANGE", "a", $"{length + 1}", "45");
        Assert.Equal("12", new TestLog(SnapshotTests.Copy(view)).Get("a")![length..]);

        Assert.StartsWith("-", log.Do("EVAL", "redis.call('append', 'a', '6') while true do end", "1", "a"), StringComparison.Ordinal);
        log.Do("SETRANGE", "a", $"{length + 4}", "7");
        Assert.Equal("145\07", log.Get("a")![length..]);
    }

    [Fact]
    public void A_value_that_two_keys_share_changes_for_one_of_them_alone()
    {
        var log = new TestLog();
        log.Run(writer => writer.Set("a"u8, Filled(Long, (byte)'a')));
        log.Do("COPY", "a", "b");
        Assert.Same(log.ArrayOf("a"), log.ArrayOf("b"));
        log.Do("SETRANGE", "b", "0", "b");
        log.Do("SETRANGE", "a", "1", "c");
        Assert.Equal(("acaa", "baaa"), (log.Get("a")![..4], log.Get("b")![..4]));
    }

    [Fact]
    public void Pinned_item_never_changes()
    {
        var log = new TestLog();
        foreach (var length in new[] { 10, 1000, Long })
        {
            log.Run(writer => writer.Set("k"u8, Filled(length, 2)));
            var pinned = log.State.Find("k"u8)!.Pin();
            log.Do("PEXPIRE", "k", "100");
            log.Do("SETRANGE", "k", "0", "x");
            Assert.True(pinned.Value.SequenceEqual(Filled(length, 2)));
            Assert.Equal('x', log.Get("k")![0]);
        }
    }

    private static byte[] Filled(int length, byte value)
    {
        var bytes = new byte[length];
        Array.Fill(bytes, value);
        return bytes;
    }
}
