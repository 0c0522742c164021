using AkkaKv.Core.Operations;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations.Memory;

/// <summary>Compares the memory of a restore with the real heap. A slot move fills its staging area in the same way.</summary>
[Collection(nameof(MemoryTests))]
[Trait("Speed", "Slow")]
public sealed class RestoreHeapTests
{
    private const int ValueBytes = 12_000_000, ChunkBytes = 240 * 1024;

    private readonly TestLog _target = TestLog.AtLevel(FeatureLevel.Current);

    [Theory]
    [InlineData("SET key", 1)]
    [InlineData("RPUSH key", 2)]
    [InlineData("HSET key field", 2)]
    [InlineData("SADD key", 2)]
    [InlineData("ZADD key 1", 2)]
    [InlineData("XADD key 1-1 field", 2)]
    public void Long_value_is_restored_only_if_its_copies_fit(string command, int copies)
    {
        // A peak below the value itself is no measurement: other objects of the process were freed meanwhile.
        var excess = RestoreAndMeasure(command, copies);
        if (excess < -ValueBytes) excess = new RestoreHeapTests().RestoreAndMeasure(command, copies);

        Assert.InRange(excess, -ValueBytes, copies * ValueBytes * 5 / 4);
    }

    [Theory]
    [InlineData(0, 143, true)]
    [InlineData(0, 146, false)]
    [InlineData(240, 63, true)]
    [InlineData(240, 65, false)]
    public void Container_of_512_MiB_restores_the_strings_that_its_heap_can_copy(long otherMiB, int valueMiB, bool fits)
    {
        var heap = new HeapTable(400 << 20, 304 << 20).Limit;
        var append = OperationTable.Find(RandomCommands.ArgumentsOf(["STAGE", "APPEND", "1", "0", "x"]))!;
        byte[] head = [.. BitConverter.GetBytes(valueMiB << 20), (byte)RecordKind.Item, 0, (byte)ItemType.String];
        ReadOnlySpan<byte> chunk = head;

        var free = MemoryAllowance.For(append, heap, otherMiB << 20, uploadBytes: 0, largeInputBytes: null).StagedCopyBytes;

        Assert.Equal(fits, new RecordBuffer().Take(ref chunk, Features.Current, free, out _) is null);
    }

    [Fact]
    public void View_does_not_keep_the_parts_of_a_long_value_beside_its_copies()
    {
        var restore = RestoreOf("SET key");
        _target.State.Context.Allowance = MemoryAllowance.Unlimited with { CommandBytes = ValueBytes };
        _target.Do(restore.Begin);
        _target.Do(restore.Append(0, ChunkBytes));
        using var view = _target.State.OpenView();
        Assert.NotEmpty(view.StagedBytes[0]);

        for (var offset = ChunkBytes; offset < restore.Records.Length; offset += ChunkBytes)
            _target.RunEvenIfLarge(writer => writer.Add(restore.Append(offset, ChunkBytes)));

        Assert.Equal("1", _target.Do(restore.Commit));
        Assert.True(view.IsAbandoned);
        Assert.Empty(view.StagedBytes);
    }

    [Fact]
    public void View_counts_the_parts_of_a_long_value_that_the_state_has_dropped()
    {
        var restore = RestoreOf("SET key");
        _target.Do(restore.Begin);
        _target.Do(restore.Append(0, ChunkBytes));
        using var view = _target.State.OpenView();

        Assert.Equal("OK", _target.Do("STAGE", "END", restore.Begin[2]));
        view.Measure(_target.State);

        Assert.InRange(view.RetainedBytes, ChunkBytes, 2 * ChunkBytes); // It also keeps the area's empty table.
    }

    /// <summary>Restores under a limit that is too low, and under one that suffices. Returns the peak beyond the restored data.</summary>
    private long RestoreAndMeasure(string command, int copies)
    {
        var restore = RestoreOf(command);
        LimitMemory((long)((copies + 0.4) * ValueBytes));
        _target.Do(restore.Begin);
        var refusal = Enumerable.Range(0, 2).Select(chunk => _target.Do(restore.Append(chunk * ChunkBytes, ChunkBytes)))
            .First(static reply => reply.StartsWith('-'));
        Assert.StartsWith("-ERR the staged data was dropped: a value of 12000", refusal, StringComparison.Ordinal);

        LimitMemory((long)((copies + 0.6) * ValueBytes));
        var last = (restore.Records.Length - 1) / ChunkBytes * ChunkBytes;
        var chunks = Enumerable.Range(0, (last / ChunkBytes) + 1).Select(chunk => restore.Append(chunk * ChunkBytes, ChunkBytes)).ToList();
        var probe = new HeapProbe();
        _target.Do(restore.Begin);

        var peak = probe.PeakOf(() => chunks.ForEach(Append), ValueBytes);

        Assert.Equal("1", _target.Do(restore.Commit));
        return peak - _target.State.MemoryBytes;

        // On a busy machine, the probe's own thread may take no sample at all.
        void Append(string[] chunk)
        {
            _target.RunEvenIfLarge(writer => writer.Add(chunk));
            probe.Sample();
        }
    }

    private void LimitMemory(long bytes) => _target.State.Context.Allowance = MemoryAllowance.Unlimited with { StagedCopyBytes = bytes };

    private static TestRestore RestoreOf(string command)
    {
        var source = TestLog.AtLevel(FeatureLevel.Current);
        source.RunEvenIfLarge(writer => writer.Add([.. command.Split(' '), new string('v', ValueBytes)]));
        return TestRestore.Of(source.State);
    }
}
