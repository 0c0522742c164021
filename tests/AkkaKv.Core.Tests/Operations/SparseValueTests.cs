using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Probabilistic;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Core.Tests.Replication;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests what filters and sketches share: memory, budgets, rollback, Redis's encoding, and hostile values.</summary>
[Trait("Speed", "Slow")]
public sealed class SparseValueTests
{
    /// <summary>For each command group: how a value is created, with <c>#</c> for its size, and how items are added.</summary>
    private static readonly Dictionary<string, (string Create, string Add)> Recipes = new()
    {
        ["bf"] = ("BF.RESERVE key 0.01 #", "BF.MADD key"),
        ["cf"] = ("CF.RESERVE key # EXPANSION 2", "CF.INSERT key ITEMS"),
        ["cms"] = ("CMS.INITBYDIM key # 3", "CMS.INCRBY key"),
        ["topk"] = ("TOPK.RESERVE key 5 # 2 1", "TOPK.ADD key"),
        ["tdigest"] = ("TDIGEST.CREATE key COMPRESSION #", "TDIGEST.ADD key"),
    };

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);
    private readonly Random _random = new(1);

    public static TheoryData<string> Groups => [.. Recipes.Keys];

    /// <summary>Hash functions, sizes and layouts are Redis's, and must never change: loaded filters would forget their items.</summary>
    [Theory]
    [InlineData("bf", 3211163142U)]
    [InlineData("cf", 4168084209U)]
    [InlineData("cms", 3779651415U)]
    [InlineData("topk", 1717765420U)]
    [InlineData("tdigest", 4248918863U)]
    public void The_dump_of_a_value_keeps_its_checksum(string group, uint checksum)
    {
        Fill(group, size: 9, items: 60);

        Assert.Equal(checksum, Crc32C.Compute(TestLog.Bytes(Dump())));
    }

    [Theory]
    [MemberData(nameof(Groups))]
    public void A_rollback_a_copy_and_a_snapshot_do_not_see_later_writes(string group)
    {
        Fill(group, size: 20_000, items: 600);
        var before = Dump();
        const string Script = "redis.call(unpack(ARGV)) redis.call('BF.RESERVE', 'huge', 0.01, 1e9) return redis.call('DUMP', 'huge')";

        Assert.Equal(TestLog.TooLarge, _log.Do(["EVAL", Script, "2", "key", "huge", .. Adding(group, 1000, 20)]));
        Assert.Equal(before, Dump());

        var (snapshot, view) = (KeyIn(_log.State.OpenView()), _log.State.OpenView());
        _log.Do(Adding(group, 2000, 20));
        _log.Do("COPY", "key", "copy");
        var copied = Dump();
        _log.Do(Adding(group, 3000, 20));

        Assert.Equal(3, new[] { before, copied, Dump() }.Distinct().Count());
        Assert.Equal(copied, Dump("copy"));
        Assert.Equal(snapshot, KeyIn(view));
    }

    /// <summary>The reference never rolls back, copies or opens a view. The sizes span records, single pages and deep trees.</summary>
    [Theory]
    [MemberData(nameof(Groups))]
    public void Rolled_back_transactions_leave_no_trace_among_copies_and_views(string group)
    {
        foreach (var size in (int[])[9, 300, 30_000])
        {
            Fill(group, size, items: 2);
            var (reference, snapshot, view) = (_log.Copy(), KeyIn(_log.State.OpenView()), _log.State.OpenView());
            for (var step = 0; step < LongRun.Count(60, 1000); step++)
            {
                var commands = Enumerable.Range(0, _random.Next(1, 5)).Select(_ => NextChange(group)).ToArray();
                var rollsBack = _random.Next(2) == 0;
                string[] failure = rollsBack ? ["CMS.INITBYDIM deep 1 60000000", "CMS.MERGE deep 1 deep"] : [];

                Assert.Equal(rollsBack, _log.Run(writer => writer.Transaction([], [.. commands, .. failure])) == TestLog.TooLarge);
                foreach (var command in rollsBack ? [] : commands) reference.Do(command.Split(' '));

                if (step % 10 != 9) continue;
                Assert.Equal(snapshot, KeyIn(view));
                Assert.All((string[])["key", "copy"], key => Assert.Equal(reference.Do("DUMP", key), _log.Do("DUMP", key)));
                (snapshot, view) = (KeyIn(_log.State.OpenView()), _log.State.OpenView());
            }
        }
    }

    [Theory]
    [InlineData("BF.RESERVE key 0.01 1000000", 1_378_472)]
    [InlineData("CF.RESERVE key 1000000", 1_048_576)]
    [InlineData("CMS.INITBYDIM key 100000 3", 1_200_000)]
    [InlineData("TOPK.RESERVE key 5 50000 3 0.9", 1_200_000)]
    public void A_value_counts_with_its_full_size_from_its_creation(string create, long bytes)
    {
        _log.Do(create.Split(' '));
        var reserved = _log.State.Find("key"u8)!.MemoryBytes;
        _log.Do(Adding(create.Split('.')[0].ToLowerInvariant(), 0, 3000));
        var restored = TestLog.AtLevel(FeatureLevel.Current);
        TestRestore.Of(_log.State).RunOn(restored);
        _log.Do("RESTORE", "yek", "0", Dump());

        Assert.InRange(reserved, bytes, bytes * 1.05);
        Assert.All(
            [_log.State.Find("key"u8), _log.State.Find("yek"u8), _log.Copy().State.Find("key"u8), restored.State.Find("key"u8)],
            item => Assert.InRange(item!.MemoryBytes, reserved, bytes * 1.05));
    }

    [Fact]
    public void Adding_to_a_filter_of_100_MB_copies_no_chunk_inside_a_transaction_either()
    {
        _log.Do("BF.RESERVE", "key", "0.01", "75000000");
        var length = SparseValue.ChunkBytes * 400;
        for (var end = length; end < 103_000_000; end += length) _log.Do("BF.LOADCHUNK", "key", $"{end + 1}", new string('\u0001', length));
        var hashOnly = AllocatedBy(i => _log.Run(writer => writer.Transaction([], $"HSET hash f {i}")));
        var inside = AllocatedBy(i => _log.Run(writer => writer.Transaction([], $"HSET hash f {i}", $"BF.ADD key inside{i}"))) - hashOnly;
        var outside = AllocatedBy(i => _log.Do("BF.ADD", "key", $"outside{i}"));

        Assert.InRange(Elements().Bytes, 100_000_000, 110_000_000);
        Assert.InRange(inside, 0, outside + SparseValue.ChunkBytes);
        Assert.InRange(outside, 0, 4 * SparseValue.ChunkBytes);

        static long AllocatedBy(Action<int> add)
        {
            add(0);
            var before = GC.GetAllocatedBytesForCurrentThread();
            for (var i = 1; i <= 50; i++) add(i);
            return (GC.GetAllocatedBytesForCurrentThread() - before) / 50;
        }
    }

    [Fact]
    public void Adding_many_items_inside_a_transaction_allocates_little_for_each_changed_word()
    {
        const int Items = 2_000, WordsPerItem = 8;
        Fill("bf", size: 500_000, items: 2_000);
        var command = string.Join(' ', Adding("bf", 10_000, Items));
        var (before, reply) = (GC.GetAllocatedBytesForCurrentThread(), _log.Run(writer => writer.Transaction([], command)));

        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / (Items * WordsPerItem), 0, 80);
        Assert.NotEqual(TestLog.TooLarge, reply);
    }

    /// <summary>The region has gaps, and its end cuts a chunk and a word.</summary>
    [Fact]
    public void A_draft_acts_like_an_array_of_words_and_searches_the_tree_about_once_for_each_chunk()
    {
        const int Chunks = 40, Steps = 20_000, WriteWork = Limits.ElementWriteBytes / Limits.ElementWorkBytes;
        var region = new Region(2, (Chunks * SparseValue.ChunkBytes) - 1003);
        var (builder, bytes, changed) = (new SparseBuilder(), new byte[region.Length], new HashSet<int>());
        _random.NextBytes(bytes);
        foreach (var gap in (int[])[0, 7, 8]) bytes.AsSpan(gap * SparseValue.ChunkBytes, SparseValue.ChunkBytes).Clear();
        builder.Add(new Region(1, 3), [1, 2, 3]);
        builder.Add(region, bytes);
        builder.Add(new Region(3, 3), [4, 5, 6]);
        var (stored, original) = (new SparseValue(builder.Complete([1])), bytes.ToArray());
        var draft = new SparseDraft(stored, workMax: 1_000_000, memoryMax: long.MaxValue);

        for (var step = 0; step < Steps; step++)
        {
            var word = step == 0 ? bytes.Length / sizeof(ulong) : _random.Next((bytes.Length / sizeof(ulong)) + 1);
            var place = bytes.AsSpan(word * sizeof(ulong));
            Assert.Equal(LittleEndian.Read(place), draft.Read(region, word));
            if (step % 2 == 1) continue;
            LittleEndian.Write(place, (ulong)_random.NextInt64());
            draft.Write(region, word, LittleEndian.Read(place));
            changed.Add(word);
        }

        Assert.InRange(FinderOf(draft).Searches, 0, 256 + Chunks);
        using var reply = new ReplyWriter(16);
        var budget = new CommandBudget(log: null, reply);
        draft.TrySettle(ref budget);
        Assert.Equal((changed.Count * 96) + (Chunks * SparseValue.ChunkBytes), draft.CopiedBytes);
        Assert.True(draft.Charge(1_000_000 - (Steps * SparseDraft.LookupWork) - (changed.Count * WriteWork)));
        Assert.False(draft.Charge(1));
        var writer = new SparseWriter(stored, new TreeWriter(), isJournaled: true);
        Assert.Equal(bytes, BytesOf(new SparseValue(draft.Apply(writer))));
        Assert.Equal((changed.Count * 80) - 3, writer.JournalBytes);
        writer.RollBack();
        Assert.Equal(original, BytesOf(stored));

        byte[] BytesOf(SparseValue value)
        {
            var copy = new byte[region.Length];
            value.CopyTo(region, 0, copy);
            return copy;
        }
    }

    [Fact]
    public void ADraftReleasesTheElementsThatItHasStored()
    {
        var (region, stored) = (new Region(1, 3 * SparseValue.ChunkBytes), new SparseValue(new SparseBuilder().Complete([1])));
        var draft = new SparseDraft(stored, workMax: long.MaxValue, memoryMax: long.MaxValue);
        var chunks = Enumerable.Range(0, 3).Select(PutChunk).ToList();
        var writer = new TreeWriter();
        writer.Acquire();

        var value = new SparseValue(draft.Apply(new SparseWriter(stored, writer, isJournaled: false)));
        GC.Collect();

        // A local variable of code without optimizations may keep the last one alive.
        Assert.DoesNotContain(chunks[..^1], static chunk => chunk.IsAlive);
        var copy = new byte[region.Length];
        value.CopyTo(region, 0, copy);
        Assert.False(copy.AsSpan().ContainsAnyExcept((byte)1));
        GC.KeepAlive(draft);

        WeakReference PutChunk(int index)
        {
            var chunk = Enumerable.Repeat((byte)1, SparseValue.ChunkBytes).ToArray();
            draft.Put(region.KeyOf(index), chunk);
            return new WeakReference(chunk);
        }
    }

    [Theory]
    [InlineData("BF.RESERVE key 1e-300 1000000", "BF.MADD key", 100)]
    [InlineData("BF.RESERVE key 0.01 1000000000", "DUMP key", 0)]
    [InlineData("CF.RESERVE key 510 BUCKETSIZE 255 MAXITERATIONS 65535", "CF.INSERT key ITEMS", 520)]
    [InlineData("CMS.INITBYDIM key 1 60000000", "CMS.INCRBY key", 2)]
    [InlineData("CMS.INITBYDIM key 1 60000000", "CMS.MERGE key 1 key", 0)]
    [InlineData("TOPK.RESERVE key 1 1 30000000 1", "TOPK.ADD key", 1)]
    [InlineData("TOPK.RESERVE key 1000000", "TOPK.LIST key", 0)]
    public void A_command_beyond_its_budget_has_no_effect(string create, string command, int items)
    {
        _log.Do(create.Split(' '));
        var before = SnapshotTests.Describe(_log.State.Find("key"u8)!);

        Assert.Equal(TestLog.TooLarge, _log.Do([.. command.Split(' '), .. Enumerable.Range(1, items).Select(static i => $"{i}")]));
        Assert.Equal(before, SnapshotTests.Describe(_log.State.Find("key"u8)!));
    }

    [Theory]
    [MemberData(nameof(Groups))]
    public void Damaged_payloads_are_refused_or_usable(string group)
    {
        Fill(group, size: 9, items: 30);
        var (dump, accepted) = (TestLog.Bytes(Dump()), 0);
        for (var round = 0; round < LongRun.Count(300, 5000); round++)
        {
            var damaged = Damage(dump);
            BinaryPrimitives.WriteUInt64LittleEndian(damaged.AsSpan(^8), Crc64.Compute(damaged.AsSpan(..^8)));
            string[] restore = ["RESTORE", "key", "0", TestLog.Text(damaged), "REPLACE"];
            if (TestCommands.Validate(restore) is not null || _log.Do(restore) != "OK") continue;
            if (accepted++ % 4 == 0) UseEveryCommand(group);
        }

        Assert.InRange(accepted, 20, int.MaxValue);
    }

    [Theory]
    [InlineData("bf")]
    [InlineData("cf")]
    public void Damaged_headers_are_refused_or_usable(string group)
    {
        Fill(group, size: 9, items: 30);
        var (header, accepted) = (new SparseValue(Elements()).Header.ToArray(), 0);
        for (var round = 0; round < LongRun.Count(200, 5000); round++)
        {
            _log.Do("DEL", "key");
            if (_log.Do($"{group}.LOADCHUNK", "key", "1", TestLog.Text(Damage(header))) != "OK") continue;
            if (accepted++ % 2 == 0) UseEveryCommand(group);
        }

        Assert.InRange(accepted, 10, int.MaxValue);
    }

    /// <summary>A restore validates elements one by one, so it can combine those of different values, and leave some out.</summary>
    [Theory]
    [MemberData(nameof(Groups))]
    public void Any_combination_of_valid_elements_is_usable(string group)
    {
        var (type, pool) = ((CollectionType)DataTypeTable.FindGroup(group)!.Value.Type, new List<(byte[] Key, byte[] Value)>());
        foreach (var size in (int[])[4, 9, 3000])
        {
            Fill(group, size, items: 300);
            for (var element = Elements().First; element.IsFound; element.MoveNext())
                pool.Add((element.Key.ToArray(), element.Value.ToArray()));
        }

        for (var round = 1; round <= LongRun.Count(40, 1000); round++)
        {
            var elements = default(Tree).Put(pool[1].Key, pool[1].Value, writer: null);
            foreach (var (key, value) in pool.Where(_ => _random.Next(2) == 0))
            {
                var damaged = _random.Next(2) == 0 && value.Length > 0 ? Damage(value) : value;
                if (_random.Next(4) == 0) damaged = damaged[.._random.Next(damaged.Length + 1)];
                if (type.IsElement(key, damaged)) elements = elements.Put(key, damaged, writer: null);
            }

            var records = new ArrayBufferWriter<byte>();
            new RecordWriter((record, _) => records.Write(record))
                .Write(0, new CollectionItem([.. "key"u8], 0, type.Code, elements, null, default, Item.NoExpiry));
            Assert.Equal("1", new TestRestore(round, ["REPLACE"], records.WrittenSpan.ToArray()).RunOn(_log));
            UseEveryCommand(group);
        }
    }

    private static string[] Adding(string group, int first, int count) =>
        [.. Recipes[group].Add.Split(' '), .. Enumerable.Range(first, count).Select(static i => $"{i}")];

    private static string KeyIn(PointInTimeView view) =>
        SnapshotTests.Describe(TestStorage.Decode(SnapshotTests.Write(view)).Find("key"u8)!);

    private string NextChange(string group) => _random.Next(16) switch
    {
        0 => "COPY key copy REPLACE",
        1 => "PEXPIRE key 999999999",
        < 6 when group == "cf" => $"CF.DEL key {_random.Next(200)}",
        _ => string.Join(' ', Adding(group, _random.Next(200), 2 * _random.Next(1, 4))),
    };

    private void Fill(string group, int size, int items)
    {
        _log.Do("DEL", "key");
        Assert.Equal("OK", _log.Do(Recipes[group].Create.Replace("#", $"{size}", StringComparison.Ordinal).Split(' ')));
        Assert.DoesNotMatch("^[-(]", _log.Do(Adding(group, 0, items)));
    }

    private string Dump(string key = "key") => _log.Do("DUMP", key)[1..^1];

    private Tree Elements() => ((CollectionItem)_log.State.Find("key"u8)!).Elements;

    private byte[] Damage(byte[] bytes)
    {
        var damaged = bytes.ToArray();
        for (var changes = _random.Next(1, 3); changes > 0; changes--)
        {
            var rest = damaged.AsSpan(_random.Next(damaged.Length));
            rest[..Math.Min(rest.Length, _random.Pick([1, 1, 1, 2, 8]))].Fill((byte)_random.Pick([0, 1, 0x7F, 0xFF, _random.Next(256)]));
        }

        return damaged;
    }

    /// <summary>No command may throw, and what they leave must be valid again. Values that are slow to copy are not dumped.</summary>
    private void UseEveryCommand(string group)
    {
        var commands = OneOfEach.Operations.Select(static line => line.Replace("other", "key", StringComparison.Ordinal).Split(' '))
            .Where(command => TestCommands.FindFor(command).Group == group).Append(Adding(group, 0, 20)).ToArray();
        _random.Shuffle(commands);
        AssertIsValid();
        foreach (var command in commands) _log.Do(command);
        AssertIsValid();

        void AssertIsValid()
        {
            var item = (CollectionItem)_log.State.Find("key"u8)!;
            var type = DataTypeTable.Of(item);
            for (var element = item.Elements.First; element.IsFound; element.MoveNext())
                Assert.True(type.IsElement(element.Key, element.Value));
            if (item.MemoryBytes > 200_000) return;
            type.Export(item, now: 0, new CommandWriter(static _ => { }));
            if (_log.Do("DUMP", "key") is not TestLog.TooLarge and var dump)
                Assert.Null(TestCommands.Validate("RESTORE", "key", "0", dump[1..^1]));
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_finder")]
    private static extern ref ChunkFinder FinderOf(SparseDraft draft);
}
