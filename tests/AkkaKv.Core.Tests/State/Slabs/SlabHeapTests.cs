using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

[Trait("Speed", "Slow")]
public sealed class SlabHeapTests
{
    private const int Keys = 20_000;

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);

    private long SlabBytes => _log.State.TableOf(0)!.Heap.SlabBytes;

    [Fact]
    public void Every_length_gets_the_smallest_class_that_holds_it()
    {
        for (var bytes = KeyRecord.HeaderBytes(hasExpiry: false, hasOrder: false); bytes <= SizeClass.BlockBytesMax; bytes++)
        {
            var number = SizeClass.NumberFor(bytes);
            var address = new BlockAddress(number, int.MaxValue);
            Assert.True(address is { Class: > BlockAddress.ObjectClass, Bits: < 1L << BlockAddress.BitCount });
            Assert.InRange(bytes, SizeClass.BytesOf(number - 1) + 1, SizeClass.BytesOf(number));
            Assert.InRange(SizeClass.BytesOf(number) - bytes, 0, Math.Max(7, bytes / 16));
        }
    }

    [Fact]
    public void Slabs_are_released_after_scattered_deletions_and_the_other_keys_stay_whole()
    {
        SetAll(static _ => true, 1_000);
        var full = SlabBytes;

        _log.Do(["DEL", .. Enumerable.Range(0, Keys).Where(static i => i % 5 != 0).Select(static i => $"{i}")]);
        while (_log.State.Compact()) Assert.True(_log.State.TryBeginRead(out _));

        Assert.InRange(SlabBytes, full / 5, full / 4);
        for (var i = 0; i < Keys; i += 5) Assert.Equal($"{i}".PadRight(1_000), _log.Get($"{i}"));

        // The expiry index has followed the moves.
        var due = new List<Item>();
        _log.State.CollectExpired(_log.Timestamp + (Keys / 2) + 1_000, int.MaxValue, due);
        var expected = Enumerable.Range(0, (Keys / 10) + 1).Select(static i => 5 * i);
        Assert.Equal(expected, due.Select(static item => int.Parse(item.Key)).Order());
    }

    [Fact]
    public void Memory_follows_a_change_from_small_values_to_large_ones()
    {
        SetAll(static _ => true, 500);
        SetAll(static _ => true, 1_000);

        Assert.InRange(SlabBytes, Keys * 1_000, Keys * 1_150);
    }

    [Fact]
    public void Blocks_that_a_read_has_held_are_reused_afterwards()
    {
        SetAll(static _ => true, 1_000);
        var full = SlabBytes;
        using (_log.State.HoldRecords()) SetAll(static i => i % 2 == 0, 1_000);
        Assert.True(SlabBytes > full * 1.4);

        while (_log.State.Compact()) Assert.True(_log.State.TryBeginRead(out _));

        Assert.InRange(SlabBytes, full, full * 1.05);
    }

    [Fact]
    public void Reads_that_ended_behind_a_long_one_release_their_blocks_with_it_and_a_later_read_keeps_its_own()
    {
        SetAll(static _ => true, 1_000);
        var full = SlabBytes;
        var first = _log.State.HoldRecords();
        for (var part = 0; part < 10; part++)
            using (_log.State.HoldRecords()) SetAll(i => i % 10 == part, 1_000);
        using var later = _log.State.HoldRecords();
        var held = _log.State.Find("7"u8, database: 0, ItemAccess.Open)!;
        SetAll(static i => i == 7, 999);
        Assert.True(SlabBytes > full * 1.9);

        first.Dispose();
        SetAll(static i => i >= 100, 1_000);

        Assert.InRange(SlabBytes, full, full * 2.1);
        Assert.Equal("7".PadRight(1_000), TestLog.Text(held.Value));
    }

    [Fact]
    public void Memory_follows_a_change_of_sizes_while_some_read_always_holds_records()
    {
        var hold = _log.State.HoldRecords();
        foreach (var length in (int[])[500, 700, 1_000])
        {
            for (var part = 0; part < 10; part++)
            {
                SetAll(i => i % 10 == part, length);
                using var previous = hold;
                hold = _log.State.HoldRecords();
            }
        }

        using (hold)
        {
            while (_log.State.Compact()) Assert.True(_log.State.TryBeginRead(out _));

            Assert.InRange(SlabBytes, Keys * 1_000, Keys * 1_150);
        }

        for (var i = 0; i < Keys; i++) Assert.Equal($"{i}".PadRight(1_000), _log.Get($"{i}"));
    }

    [Fact]
    public void Read_that_holds_records_costs_a_busy_key_one_copy()
    {
        SetAll(static i => i == 0, 50_000);
        using var hold = _log.State.HoldRecords();

        for (var i = 0; i < 1_000; i++) _log.Do(i % 10 == 0 ? ["SET", "0", new string('x', 50_000)] : ["SETBIT", "0", $"{i}", "1"]);

        Assert.InRange(SlabBytes, 100_000, 400_000);
        Assert.True(_log.State.TryBeginRead(out var token) && !_log.State.Compact() && _log.State.IsUnchanged(token));
    }

    private void SetAll(Func<int, bool> isSet, int length)
    {
        foreach (var batch in Enumerable.Range(0, Keys).Where(isSet).Chunk(100))
        {
            _log.Run(writer =>
            {
                foreach (var i in batch) writer.Add("SET", $"{i}", $"{i}".PadRight(length), "PX", $"{1_000 + i}");
            });
        }
    }
}
