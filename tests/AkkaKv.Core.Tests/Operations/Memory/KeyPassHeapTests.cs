using System.Buffers;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations.Memory;

/// <summary>A slot move and a backup keep one large cold value at a time, do not copy it, and count it.</summary>
[Collection(nameof(MemoryTests))]
[Trait("Speed", "Slow")]
public sealed class KeyPassHeapTests
{
    private const int ValueBytes = 4_000_000, Keys = 3;

    private readonly TestLog _log = TestLog.AtLevel(FeatureLevel.Current);
    private readonly ColdDisk _disk = new();
    private readonly HeapTable _heap = new();
    private readonly ViewGuard _guard;
    private long _countedBytes;

    public KeyPassHeapTests()
    {
        _guard = new ViewGuard(_heap, new Replication.TestClock());
        foreach (var command in (string[])["SET a", "HSET b field", "HSET c short 1 field"])
            _log.RunEvenIfLarge(writer => writer.Add([.. command.Split(' '), new string('v', ValueBytes)]));
        _log.Disk = _disk;
        _log.Do("DEL", "absent");
    }

    [Fact]
    public void Slot_move_keeps_one_value()
    {
        using var index = new SlotKeyIndex(SlotSet.All, _heap);
        index.Attach(_log.State);
        while (index.ScanNext()) Count();
        using var copy = new SlotCopy(index, SlotSet.All, Features.Current, MoveLimits.Default.PatchedBytesMin);

        AssertOneValueAtATime(() =>
        {
            if (!copy.HasUnsentKeys)
            {
                copy.Values?.Load(isForLog: false, static () => { });
                copy.Read(_log.State);
            }

            copy.Fill(MoveLimits.Default.ChunkBytes);
            return copy.TryAdvanceTo(copy.Offset + copy.Unsent.Length) && (copy.HasUnsentKeys || copy.HasUnreadKeys);
        });
    }

    [Fact]
    public void Backup_keeps_one_value()
    {
        using var view = _log.State.OpenView();
        var (writer, output) = (new SnapshotWriter(view), new ArrayBufferWriter<byte>(ValueBytes));

        AssertOneValueAtATime(() =>
        {
            output.ResetWrittenCount();
            return writer.WriteNext(output);
        });
    }

    private void AssertOneValueAtATime(Func<bool> step)
    {
        var probe = new HeapProbe();
        _disk.OnRead = probe.Sample;
        var peak = probe.PeakOf(Run, ValueBytes);

        Assert.Equal(Keys, _disk.Values.Reads);
        Assert.InRange(peak, ValueBytes / 2, ValueBytes * 3 / 2);
        Assert.InRange(_countedBytes, ValueBytes, ValueBytes * 3 / 2);

        void Run()
        {
            while (step()) Count();
        }
    }

    private void Count()
    {
        _guard.Check(_log.State);
        _countedBytes = Math.Max(_countedBytes, _heap.UsedOf(HeapShare.OldVersions));
    }
}
