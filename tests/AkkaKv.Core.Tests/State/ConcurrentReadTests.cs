using System.Buffers.Binary;
using System.Runtime.InteropServices;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.State;

/// <summary>Tests lock-free reads on other threads while the replica's thread writes (rule R7).</summary>
[Trait("Speed", "Slow")]
public sealed class ConcurrentReadTests
{
    private static readonly int Steps = LongRun.Count(8_000, 20_000);

    [Fact]
    public void Key_with_a_pending_write_is_unreadable_until_the_entry_is_applied()
    {
        var log = new TestLog();
        log.Run(writer => writer.Set(Bytes("k"), Bytes("1")));
        log.Run(writer => writer.Set(Bytes("other"), Bytes("1")));
        var entry = log.NextEntry(log.RequestBytes(log.Session, 100, 1, writer => writer.Set(Bytes("k"), Bytes("2"))));
        log.State.MarkPending(entry);
        Assert.Null(Read(log.State, "k", out var pending));
        Assert.Equal(entry.Index, pending);
        Assert.Equal("1", Read(log.State, "other", out _));
        Assert.False(log.State.TryBeginRead(out _));

        log.State.Apply(entry, log);
        Assert.Equal("2", Read(log.State, "k", out _));
        Assert.True(log.State.TryBeginRead(out var token));
        Assert.True(log.State.IsUnchanged(token));
    }

    [Fact]
    public void Pending_flush_blocks_all_reads_until_it_is_truncated()
    {
        var log = new TestLog();
        log.Run(writer => writer.Set(Bytes("k"), Bytes("1")));
        var set = log.NextEntry(log.RequestBytes(log.Session, 100, 1, writer => writer.Set(Bytes("k"), Bytes("2"))));
        var flush = log.NextEntry(log.RequestBytes(log.Session, 101, 1, writer => writer.FlushAll()), ahead: 1);
        log.State.MarkPending(set);
        log.State.MarkPending(flush);
        Assert.Null(Read(log.State, "any", out var pending));
        Assert.Equal(flush.Index, pending);

        // Truncating the flush must not lose the pending mark of the SET.
        log.State.TruncateAfter(set.Index, set.Timestamp);
        Assert.Null(Read(log.State, "k", out pending));
        Assert.Equal(set.Index, pending);
        log.State.TruncateAfter(log.State.AppliedIndex, log.State.Timestamp);
        Assert.Equal("1", Read(log.State, "k", out _));
        Assert.Equal(log.State.AppliedIndex, log.State.LastLogIndex);
    }

    /// <summary>The timestamp of any entry expires keys, whichever keys the entry writes (rule R14).</summary>
    [Fact]
    public void Key_expired_by_a_pending_entry_is_unreadable_until_the_entry_is_applied()
    {
        var log = new TestLog();
        log.Do("SET", "soon", "1", "PX", "10");
        log.Do("SET", "late", "1", "PX", "11");
        log.Timestamp += 10;
        var entry = log.NextEntry(log.RequestBytes(log.Session, 100, 1, writer => writer.Set(Bytes("other"), Bytes("2"))));
        log.State.MarkPending(entry);
        Assert.Null(Read(log.State, "soon", out var pending));
        Assert.Equal(entry.Index, pending);
        Assert.Equal(entry.Index, log.State.PendingOf(Bytes("soon")));
        Assert.Equal("1", Read(log.State, "late", out _));

        log.State.TruncateAfter(log.State.AppliedIndex, log.State.Timestamp);
        Assert.Equal("1", Read(log.State, "soon", out _));

        log.State.MarkPending(entry);
        log.State.Apply(entry, log);
        Assert.Equal("(none)", Read(log.State, "soon", out _));
        Assert.Equal("1", Read(log.State, "late", out _));
        Assert.Null(log.Get("soon"));
    }

    /// <summary>The key is not in the state yet, but a later logged entry already expires it.</summary>
    [Fact]
    public void Key_that_expires_before_its_write_is_applied_waits_for_the_expiring_entry()
    {
        var log = new TestLog();
        var set = log.NextEntry(log.RequestBytes(log.Session, 100, 1, writer => writer.Add("SET", "soon", "1", "PX", "10")));
        log.State.MarkPending(set);
        Assert.Equal(set.Index, log.State.PendingOf(Bytes("soon")));

        log.Timestamp += 10;
        var other = log.NextEntry(log.RequestBytes(log.Session, 101, 1, writer => writer.Set(Bytes("other"), Bytes("2"))), ahead: 1);
        log.State.MarkPending(other);
        Assert.Equal(other.Index, log.State.PendingOf(Bytes("soon")));
    }

    /// <summary>
    /// Each entry increments two keys, and deletes and recreates one of them; some entries also flush. Readers must never see a counter
    /// decrease, a missing key or an intermediate state of an entry.
    /// </summary>
    [Fact]
    public async Task Readers_never_see_an_older_value_nor_half_an_entry()
    {
        var log = new TestLog();
        using var stop = new CancellationTokenSource();
        var started = new CountdownEvent(2);
        log.Run(writer => Count(writer, 0));
        var readers = Enumerable.Range(0, 2).Select(_ => Task.Run(() => Read(log.State, started, stop.Token))).ToArray();
        Assert.True(started.Wait(TimeSpan.FromSeconds(30)));
        var random = new TestRandom(5);
        for (var i = 1; i <= Steps; i++)
        {
            var number = i;
            log.Run(writer => Count(writer, number));
            var churn = Bytes($"churn{random.Below(100_000)}");
            log.Run(writer => writer.Set(churn, churn));
            if (i % 5_000 == 0) log.Run(writer => FlushAndCount(writer, number));
        }

        await stop.CancelAsync();
        var counts = await Task.WhenAll(readers);
        Assert.All(counts, count => Assert.True(count > 0));
    }

    private static void Count(OperationWriter writer, long number)
    {
        var bytes = new byte[8];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        writer.Set(Bytes("a"), bytes);
        writer.Delete(Bytes("b"));
        writer.Set(Bytes("b"), Bytes("a value of another length"));
        writer.Set(Bytes("b"), bytes);
    }

    private static void FlushAndCount(OperationWriter writer, long number)
    {
        writer.FlushAll();
        Count(writer, number);
    }

    /// <summary>
    /// The writer overwrites one value with varying bytes and lengths. Readers must never see a torn value, or an older value than
    /// before.
    /// </summary>
    [Fact]
    public async Task Readers_never_see_half_of_a_value_whose_block_is_reused()
    {
        var log = new TestLog();
        log.Run(writer => writer.Set(Bytes("k"), Pattern(0)));
        using var stop = new CancellationTokenSource();
        var started = new CountdownEvent(2);
        var readers = Enumerable.Range(0, 2)
            .Select(number => Task.Run(() => ReadPatterns(log.State, number, started, stop.Token))).ToArray();
        Assert.True(started.Wait(TimeSpan.FromSeconds(30)));
        for (var i = 1; i <= Steps; i++)
        {
            var number = i;
            log.Run(writer =>
            {
                // Many overwrites per entry widen the window in which a reader could see a torn value.
                for (var again = 0; again < 20; again++) writer.Set(Bytes("k"), Pattern(number - again % 2));
                writer.Set(Bytes("k"), Pattern(number));
            });
        }

        await stop.CancelAsync();
        var counts = await Task.WhenAll(readers);
        Assert.All(counts, count => Assert.True(count > 0));
    }

    [Fact]
    public async Task Scan_copies_no_string_that_is_half_overwritten_or_not_filled_yet()
    {
        var log = new TestLog();
        string[] values = [new('a', 30_000), new('b', 30_000)];
        using var stop = new CancellationTokenSource();
        var seen = 0;
        var reader = Task.Run(() =>
        {
            for (var items = new List<Item>(); !stop.IsCancellationRequested; items.Clear())
            {
                log.State.TableOf(0)!.PartitionOf(log.State.HashOf("k"u8))?.CopyTo(items, ItemAccess.Copy);
                Assert.All(items, item => Assert.True(values.Contains(TestLog.Text(item.Value))));
                Interlocked.Add(ref seen, items.Count);
            }
        });
        for (var i = 0; (i < Steps || Volatile.Read(ref seen) < 100) && !reader.IsCompleted; i++)
            log.Do(i % 10 == 0 ? ["DEL", "k"] : ["SET", "k", values[i % 2]]);

        await stop.CancelAsync();
        await reader;
    }

    /// <summary>
    /// The writer repeatedly modifies one large value in place. A reader that pins the item in a validated read must see one unchanging
    /// value.
    /// </summary>
    [Theory]
    [InlineData(64 * 1024)]
    [InlineData(96 * 1024)]
    public async Task Pinned_item_keeps_one_consistent_value(int length)
    {
        var log = new TestLog();
        log.Run(writer => writer.Set(Bytes("k"), new byte[length]));
        using var stop = new CancellationTokenSource();
        var started = new CountdownEvent(1);
        var reader = Task.Run(() =>
        {
            var (pinned, reads) = ((Item?)null, 0L);
            for (; !stop.IsCancellationRequested; reads++)
            {
                while (!log.State.TryReadOne("k"u8, item => pinned = item!.Pin(), out _) && !stop.IsCancellationRequested)
                {
                }

                if (reads == 0) started.Signal();
                Assert.Equal(-1, pinned!.Value.IndexOfAnyExcept(pinned.Value[0]));
            }

            return reads;
        });
        Assert.True(started.Wait(TimeSpan.FromSeconds(30)));
        for (var i = 0; i < 2_000; i++)
        {
            var half = new string((char)(i % 256), length / 2);
            log.Run(writer =>
            {
                writer.Add("SETRANGE", "k", "0", half);
                writer.Add("SETRANGE", "k", $"{length / 2}", half);
            });
        }

        await stop.CancelAsync();
        Assert.InRange(await reader, 1, long.MaxValue);
    }

    private static byte[] Pattern(int number)
    {
        var value = new byte[496 + (number % 28)];
        MemoryMarshal.Cast<byte, int>(value.AsSpan(0, 496)).Fill(number);
        return value;
    }

    private static long ReadPatterns(KeyValueState state, int reader, CountdownEvent started, CancellationToken stop)
    {
        var (key, reads, last) = (Bytes("k"), 0L, -1);
        var (copy, length, view) = (new byte[1024], 0, new RecordItem());
        Action<Item?> take = item =>
        {
            var value = item!.Value;
            length = value.Length;
            value.CopyTo(copy);
        };
        started.Signal();
        while (!stop.IsCancellationRequested)
        {
            if (reader == 0)
            {
                if (!state.TryReadOne(key, take, view, out _, database: 0)) continue;
            }
            else
            {
                if (!state.TryBeginRead(out var token)) continue;
                take(state.Find(key, database: 0, ItemAccess.Open));
                if (!state.IsUnchanged(token)) continue;
            }

            var number = BinaryPrimitives.ReadInt32LittleEndian(copy);
            Assert.True(copy.AsSpan(0, length).SequenceEqual(Pattern(number)), $"half of {number}");
            Assert.True(number >= last, $"{number} after {last}");
            last = number;
            reads++;
        }

        return reads;
    }

    private static string? Read(KeyValueState state, string key, out LogIndex pending)
    {
        string? text = null;
        return state.TryReadOne(Bytes(key), item => text = item is null ? "(none)" : Text(item.Value), out pending) ? text : null;
    }

    private static long Read(KeyValueState state, CountdownEvent started, CancellationToken stop)
    {
        var (a, b, reads, last) = (Bytes("a"), Bytes("b"), 0L, -1L);
        byte[]? found = null;
        Action<Item?> take = item => found = item?.Value.ToArray();
        started.Signal();
        while (!stop.IsCancellationRequested)
        {
            if (state.TryReadOne(a, take, out _)) last = Check(found, last, ref reads);
            if (state.TryReadOne(b, take, out _)) last = Check(found, last, ref reads);
            if (!state.TryBeginRead(out var token)) continue;
            var (left, right) = (state.Find(a)?.Value.ToArray(), state.Find(b)?.Value.ToArray());
            if (!state.IsUnchanged(token)) continue;
            Assert.Equal(Check(left, last, ref reads), Check(right, last, ref reads));
        }

        return reads;
    }

    private static long Check(byte[]? value, long last, ref long reads)
    {
        Assert.NotNull(value);
        Assert.Equal(8, value.Length);
        var number = BinaryPrimitives.ReadInt64LittleEndian(value);
        Assert.True(number >= last, $"{number} after {last}");
        reads++;
        return number;
    }
}
