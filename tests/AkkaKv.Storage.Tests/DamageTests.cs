using AkkaKv.Core;
using AkkaKv.Storage.Salvage;

namespace AkkaKv.Storage.Tests;

/// <summary>After corruption or truncation, the storage must either recover all acknowledged data or be rejected as damaged.</summary>
public sealed class DamageTests
{
    private const string FirstSegment = "log-0000000000000001.wal";
    private const string SecondSegment = "log-0000000000000022.wal";

    /// <summary>The name of the second segment when power was lost before its rename was durable.</summary>
    private const string Unnamed = "log-next.wal";

    /// <summary>A step of seven still flips a bit of each byte, and the checksum treats all bits alike.</summary>
    private static readonly int BitStep = LongRun.Count(7, 1);

    private const string SnapshotName = "snapshot-0000000000000006.kv";

    [Theory]
    [InlineData(FirstSegment)]
    [InlineData(SecondSegment)]
    [InlineData(Unnamed)]
    public void Any_flipped_bit_of_the_log_is_harmless_or_refused(string name)
    {
        var (disk, expected) = Prepare(isNamed: name != Unnamed);
        var content = disk.Content(name);
        var written = Array.FindLastIndex(content, b => b != 0) + 1;
        var refused = 0;
        Parallel.For(0, (written + 600) * 8L / BitStep, step =>
        {
            if (IsRefused(disk, name, step * BitStep, expected)) Interlocked.Increment(ref refused);
        });
        for (var bit = (written + 600) * 8L; bit < content.Length * 8L; bit += 997) IsRefused(disk, name, bit, expected);

        Assert.True(refused > written * 2 / BitStep, "Most bit flips within records must be detected.");
    }

    [Fact]
    public void Any_flipped_bit_of_a_snapshot_is_refused()
    {
        var (disk, expected) = Prepare();
        var bits = disk.Content(SnapshotName).Length * 8L;
        Parallel.For(0, bits, bit => Assert.True(IsRefused(disk, SnapshotName, bit, expected), $"bit {bit}"));
    }

    [Fact]
    public void Any_flipped_bit_of_the_identity_is_refused()
    {
        var (disk, expected) = Prepare();
        var bits = disk.Content("identity").Length * 8L;
        for (var bit = 0L; bit < bits; bit++) Assert.True(IsRefused(disk, "identity", bit, expected), $"bit {bit}");
    }

    [Theory]
    [InlineData(FirstSegment)]
    [InlineData(SecondSegment)]
    [InlineData(Unnamed)]
    [InlineData(SnapshotName)]
    [InlineData("identity")]
    public void File_truncated_at_any_byte_is_refused(string name)
    {
        var (disk, expected) = Prepare(isNamed: name != Unnamed);
        var content = disk.Content(name);
        var written = Array.FindLastIndex(content, b => b != 0) + 1;
        for (var length = 0; length < content.Length; length += length < written ? 1 : 101)
        {
            var cut = disk.Copy();
            cut.Put(name, content[..length]);
            Assert.True(IsRefused(cut, expected), $"{name} truncated to {length}");
        }
    }

    [Theory]
    [InlineData(FirstSegment)]
    [InlineData(SecondSegment)]
    [InlineData(SnapshotName)]
    [InlineData("identity")]
    public void A_missing_file_is_refused(string name)
    {
        var (disk, expected) = Prepare();
        var without = new SimulatedFileSystem();
        foreach (var remaining in disk.Names.Where(other => other != name)) without.Put(remaining, disk.Content(remaining));

        Assert.True(IsRefused(without, expected));
    }

    [Fact]
    public void Start_protects_the_newest_segment_of_an_earlier_release_too()
    {
        var (disk, expected) = Prepare();
        var content = disk.Content(FirstSegment);
        content.AsSpan(Array.FindLastIndex(content, b => b != 0) / 512 * 512).Clear();
        disk.Put(FirstSegment, content);
        Assert.False(IsRefused(disk, expected));

        disk.Delete(SecondSegment);

        Assert.True(IsRefused(disk, expected));
    }

    [Theory]
    [InlineData(FirstSegment)]
    [InlineData(SecondSegment)]
    public void Salvage_returns_the_entries_before_any_damage(string name)
    {
        var (disk, _) = Prepare();
        var all = Salvage(disk);
        var content = disk.Content(name);
        Assert.Equal(26 - 6, all.Count);

        var saved = 0;
        for (var offset = 0; offset < content.Length; offset += 97)
        {
            var (cut, flipped) = (disk.Copy(), disk.Copy());
            cut.Put(name, content[..offset]);
            flipped.FlipBit(name, offset * 8L);

            // An entry that was truncated later may remain at the end, so the last one is not compared.
            var entries = Salvage(cut);
            Assert.All([entries, Salvage(flipped)], found => Assert.Equal(all.Take(found.Count - 1), found.SkipLast(1)));
            Assert.InRange(entries.Count(all.Contains), saved, Salvage(flipped).Count(all.Contains));
            saved = entries.Count(all.Contains);
        }

        Assert.Equal(all.Count, saved);

        // Neither the identity, nor a segment's header, nor an entry that the snapshot covers is needed.
        disk.Delete("identity");
        disk.FlipBit(name, 0);
        disk.FlipBit(FirstSegment, 2_000 * 8);
        Assert.Equal(all, Salvage(disk));

        static List<LogPosition> Salvage(SimulatedFileSystem files) =>
            [.. new SalvagedStorage(files).ReadAfter(Records.At(1, 6)).Select(static entry => entry.Position)];
    }

    [Fact]
    public void Duplicated_segment_is_refused()
    {
        var (disk, expected) = Prepare();
        var content = disk.Content(SecondSegment);
        disk.Put("log-0000000000000017.wal", content);
        Assert.True(IsRefused(disk, expected));
        disk.Delete("log-0000000000000017.wal");
        Assert.False(IsRefused(disk.Copy(), expected));
        disk.Put(Unnamed, content);
        Assert.True(IsRefused(disk, expected));
    }

    [Fact]
    public void Last_write_torn_at_any_byte_is_discarded()
    {
        var (disk, before, after, start, written) = PrepareTornWrite();
        for (var length = 0; length < written.Length; length++)
        {
            var torn = disk.Copy();
            var content = torn.Content(FirstSegment);
            written.AsSpan(0, length).CopyTo(content.AsSpan(start));
            torn.Put(FirstSegment, content);
            using var storage = Records.Open(torn);
            var found = StorageModel.Describe(storage);
            Assert.True(found == before || (found == after && written.AsSpan(length).IndexOfAnyExcept((byte)0) < 0), $"{length}: {found}");
        }
    }

    [Fact]
    public void Bytes_of_a_torn_write_never_reappear()
    {
        var (disk, before, _, start, written) = PrepareTornWrite();
        var content = disk.Content(FirstSegment);
        written.AsSpan(512).CopyTo(content.AsSpan(start + 512));
        disk.Put(FirstSegment, content);

        string expected;
        using (var storage = Records.Open(disk))
        {
            Assert.Equal(before, StorageModel.Describe(storage));
            storage.WriteAll(Records.Append(9, storage.Log.Last.Value + 1));
            expected = $"{before} e9.1.0007/4";
        }

        using var again = Records.Open(disk);
        Assert.StartsWith(expected, StorageModel.Describe(again), StringComparison.Ordinal);
    }

    [Fact]
    public void Damaged_files_are_quarantined_and_the_storage_starts_uninitialized()
    {
        var (disk, _) = Prepare();
        var original = disk.Content(FirstSegment);
        disk.FlipBit(FirstSegment, 520 * 8);
        var newId = new StoreId(new Guid("99999999-0000-4000-8000-000000000000"));

        using var storage = ReplicaStorage.Open(disk, Records.Options with { NewStoreId = newId, DiscardDamagedInto = "damaged-1" });

        Assert.Equal("damaged-1", storage.DiscardedInto);
        Assert.Equal(newId, storage.Identity.StoreId);
        Assert.Equal(StoreMode.Blank, storage.Log.Mode);
        Assert.Equal(1, storage.Log.Incarnation);
        Assert.Contains("damaged-1/identity", disk.Names);
        Assert.Contains($"damaged-1/{SnapshotName}", disk.Names);
        Assert.Equal(original.Length, disk.Content($"damaged-1/{FirstSegment}").Length);
    }

    [Fact]
    public void Intact_storage_is_not_discarded()
    {
        var (disk, expected) = Prepare();
        using var storage = ReplicaStorage.Open(disk, Records.Options with { DiscardDamagedInto = "damaged-1" });
        Assert.Null(storage.DiscardedInto);
        Assert.Equal(expected, StorageModel.Describe(storage));
    }

    [Fact]
    public void A_segment_of_other_storage_is_refused()
    {
        var (disk, expected) = Prepare();
        var other = new SimulatedFileSystem();
        using (var storage = ReplicaStorage.Open(other, Records.Options with { NewStoreId = new StoreId(Guid.Empty) }))
            storage.WriteAll(Records.Appends(1, 1, 10));
        disk.Put(FirstSegment, other.Content(FirstSegment));
        Assert.True(IsRefused(disk, expected));
    }

    /// <summary>Creates cleanly stopped storage with two segments and a snapshot, all of it acknowledged.</summary>
    private static (SimulatedFileSystem Disk, string Expected) Prepare(bool isNamed = true)
    {
        var disk = new SimulatedFileSystem();
        var model = new StorageModel();
        using (var storage = Records.Open(disk))
        {
            WriteBatches(storage, ref model, [Records.Join(), Records.Promise(1)], Records.Appends(1, 1, 4, 300));
            WriteBatches(
                storage, ref model, Records.Appends(1, 5, 8, 400),
                [Records.Promise(2), Records.Truncate(8), .. Records.Appends(2, 8, 9)]);
            storage.WriteSnapshot(Records.At(1, 6));
            Assert.True(storage.Log.TryCheckpoint(Records.At(1, 6)));
            model = model.WithCheckpoint(Records.At(1, 6));
            storage.CleanUp();
            while (storage.Log.Summary.Segments < 2)
                WriteBatches(storage, ref model, Records.Appends(2, model.Last.Value + 1, model.Last.Value + 3, 500));
            Assert.Contains(SecondSegment, disk.Names);
            WriteBatches(storage, ref model, [Records.Promise(3)], Records.Appends(3, model.Last.Value + 1, model.Last.Value + 2));
            storage.CleanUp();
            storage.Log.MarkDurable();
        }

        if (!isNamed)
        {
            var content = disk.Content(SecondSegment);
            disk.LosePower(PowerLoss.LosesAll);
            Assert.DoesNotContain(SecondSegment, disk.Names);
            disk.Put(Unnamed, content);
        }

        return (disk.Copy(), model.ToString());
    }

    private static void WriteBatches(ReplicaStorage storage, ref StorageModel model, params Core.Replication.DurableRecord[][] batches)
    {
        foreach (var batch in batches)
        {
            storage.WriteAll(batch);
            model = model.With(batch);
        }
    }

    private static (SimulatedFileSystem Disk, string Before, string After, int Start, byte[] Written) PrepareTornWrite()
    {
        var disk = new SimulatedFileSystem();
        var model = new StorageModel().With([Records.Join(), .. Records.Appends(1, 1, 3)]);
        byte[] content;
        byte[] longer;
        using (var storage = Records.Open(disk))
        {
            storage.WriteAll([Records.Join(), .. Records.Appends(1, 1, 3)]);
            content = disk.Content(FirstSegment);
            storage.WriteAll(Records.Appends(1, 4, 7, 333));
            longer = disk.Content(FirstSegment);
        }

        disk.Put(FirstSegment, content);
        var start = 0;
        while (content.AsSpan(start, 512).SequenceEqual(longer.AsSpan(start, 512))) start += 512;
        var end = (Array.FindLastIndex(longer, b => b != 0) / 512 * 512) + 512;
        return (disk.Copy(), model.ToString(), model.With(Records.Appends(1, 4, 7, 333)).ToString(), start, longer[start..end]);
    }

    private static bool IsRefused(SimulatedFileSystem disk, string name, long bit, string expected)
    {
        var copy = disk.Copy();
        copy.FlipBit(name, bit);
        return IsRefused(copy, expected);
    }

    private static bool IsRefused(SimulatedFileSystem disk, string expected)
    {
        try
        {
            using var storage = Records.Open(disk);
            Assert.Equal(expected, StorageModel.Describe(storage));
            return false;
        }
        catch (DamagedDataException damage)
        {
            Assert.NotEmpty(damage.File);
            return true;
        }
    }
}
