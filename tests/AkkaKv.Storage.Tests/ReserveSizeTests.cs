using AkkaKv.Core.State;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Storage.Tests;

/// <summary>Sizes are in megabytes, with about the default settings. A thousandth is added for framing.</summary>
public sealed class ReserveSizeTests
{
    private static readonly StorageOptions Options =
        Records.Options with { SegmentBytes = 64, CheckpointMarginBytes = 128, CommandMemoryBytes = 1_000 };

    /// <summary>5 GB of small strings, in files that have 2 GB of dead items.</summary>
    private static readonly ReserveSize Idle = new(Options, new StateSize(5_000, 0), Files(7_000));

    private static readonly ReserveSize Complete = new(Options, StateSize.Dirty(800), new SnapshotSize(800, 0, 0, 0));

    private static readonly Dictionary<string, ReserveSize> Cases = new()
    {
        ["idle"] = Idle,
        ["dirty keys"] = Idle with { State = new(5_000, 200) },
        ["all keys dirty"] = Idle with { State = new(5_000, 5_000) },
        ["large values"] = Idle with { State = new(5_000, 100, LargeBytes: 400, DirtyLargeBytes: 100) },
        ["long strings"] = Idle with { State = new(5_000, 0, CleanLongStringBytes: 500) },
        ["incoming slot move"] = Idle with { State = new StateSize(4_600, 0) + new StateSize(400, 0).AsLarge() },
        ["no dead items"] = Idle with { Current = Files(5_005) },
        ["no dead items, long log"] = Idle with { Current = Files(5_005), LogBytes = 264 },
        ["unapplied log"] = Idle with { LogBytes = 100, UnappliedBytes = 100 },
        ["running"] = Idle with { Running = (7_000, 300), PendingBytes = 100 },
        ["running, larger than the next"] = Idle with { Running = (4_000, 2_000) },
        ["receiving"] = Idle with { PendingBytes = 3_000 },
        ["complete"] = Complete,
        ["complete, grown"] = Complete with { State = StateSize.Dirty(900) },
        ["complete, loading"] = Complete with { State = default },
        ["complete, half written"] = Complete with { Running = (0, 800), PendingBytes = 400 },
    };

    public static TheoryData<string> Names => [.. Cases.Keys];

    [Theory]
    [InlineData("idle", 1_129, 1_000, 0, 1_161, 32)]
    [InlineData("dirty keys", 1_329, 1_000, 0, 1_361, 100)]
    [InlineData("all keys dirty", 5_005, 0, 0, 5_037, 2_500)]
    [InlineData("large values", 1_529, 1_000, 0, 1_561, 66)]
    [InlineData("long strings", 1_629, 1_500, 0, 1_661, 32)]
    [InlineData("incoming slot move", 1_529, 1_000, 0, 1_561, 66)]
    [InlineData("no dead items", 1_129, 1_000, 333, 1_494, 32)]
    [InlineData("no dead items, long log", 1_129, 1_000, 133, 1_294, 32)]
    [InlineData("unapplied log", 1_229, 1_000, 0, 1_261, 32)]
    [InlineData("running", 1_129, 1_000, 300, 1_361, 32)]
    [InlineData("running, larger than the next", 1_129, 1_000, 0, 2_034, 32)]
    [InlineData("receiving", 1_129, 1_000, 0, 1_161, 32)]
    [InlineData("complete", 800, 0, 0, 832, 100)]
    [InlineData("complete, grown", 900, 0, 100, 1_032, 112)]
    [InlineData("complete, loading", 800, 0, 0, 832, 100)]
    [InlineData("complete, half written", 800, 0, 0, 432, 100)]
    public void Parts_have_the_expected_sizes(string name, long next, long largeCommand, long growth, long total, long headroom)
    {
        var size = Cases[name];

        Assert.Equal(
            (next, largeCommand, growth, total, headroom),
            (size.NextBytes, size.LargeCommandBytes, size.GrowthBytes, size.SnapshotBytes, size.HeadroomBytes));
    }

    /// <summary>Otherwise applying would wait for ever on a disk that has space.</summary>
    [Theory]
    [MemberData(nameof(Names))]
    public void A_whole_reserve_lets_applying_continue(string name) =>
        Assert.True(Cases[name].FitsInto(Cases[name].SnapshotBytes + Cases[name].WrittenBytes));

    [Theory]
    [InlineData(1_127, false, false)]
    [InlineData(1_128, true, false)]
    [InlineData(1_428, true, true)]
    public void A_failed_checkpoint_frees_nothing_and_leaves_its_keys_dirty(long held, bool fits, bool fitsAfterFailure)
    {
        var size = Idle with { Running = (6_700, 300) };

        Assert.Equal((fits, fitsAfterFailure), (size.FitsInto(held), size.AfterFailure().FitsInto(held)));
    }

    private static SnapshotSize Files(long bytes) => new(OwnBytes: 0, DataFiles: 200, bytes, WrittenBytes: 0);
}
