using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Storage.Checkpoints;

/// <summary>
/// Begins a server's own checkpoints, one at a time, and keeps applying within what they can write (rule R19). It is used on the replica's
/// thread, and never waits for the disk.
/// </summary>
internal sealed class Checkpointer(SnapshotDirectory snapshots, DiskBudget budget, StorageOptions options) : ICheckpointSpace
{
    /// <summary>A checkpoint copies at most two files and the data divided by this number. That keeps up with any overwrites.</summary>
    private const int CopiedDivisor = 16;

    /// <summary>The failures in a row after which applying no longer waits. Large changes alone can interrupt two checkpoints.</summary>
    private const int FailuresMax = 3;

    private int _earlierFailures;

    /// <summary>Shrinking continues while the snapshot is smaller than this, so each checkpoint must gain space; 0 otherwise.</summary>
    private long _shrinksBelowBytes;

    public ValueSpill Spill { get; } = new(snapshots.DataFiles);

    /// <summary>The data files that an <see cref="Erasure"/> needs gone.</summary>
    public HashSet<DataFileId> FilesToErase { get; } = [];

    /// <summary>True from the beginning of a checkpoint until it has failed, or what it replaces has been deleted.</summary>
    public bool IsBusy => budget.LastCheckpoint is { Stage: CheckpointStage.Writing or CheckpointStage.Written };

    /// <summary>The number of checkpoints that have failed since one was written.</summary>
    private int Failures => budget.LastCheckpoint?.Stage switch
    {
        CheckpointStage.Writing => _earlierFailures,
        CheckpointStage.Failed => _earlierFailures + 1,
        _ => 0,
    };

    /// <summary>Captures the state between two entries. The caller then runs <see cref="Checkpoint.Write"/>.</summary>
    public Checkpoint Begin(KeyValueState state)
    {
        Invariant.Holds(!IsBusy);
        _earlierFailures = Failures;

        // A retry still has the copies of the failed attempt to write.
        var limits = _earlierFailures == 0 ? LimitsFor(state) : LimitsFor(state) with { CopiedBytesMax = 0 };
        var checkpoint = new Checkpoint(state, snapshots, limits);
        if (state.Features.HasCheckpoints) Spill.Release();
        budget.OnBegun(checkpoint, state.Size);
        if (_shrinksBelowBytes > 0) _shrinksBelowBytes = budget.Current.Bytes;
        return checkpoint;
    }

    /// <summary>Has checkpoints clean as if space were low, until the snapshot is hardly larger than the data.</summary>
    public void StartShrinking() => _shrinksBelowBytes = long.MaxValue;

    /// <summary>Called between checkpoints. Ends shrinking if it gains nothing more, and returns true if it needs one now.</summary>
    public bool ContinueShrinking(StateSize size)
    {
        if (_shrinksBelowBytes == 0) return false;

        // The goal allows for the dead items that are not worth cleaning, and for the state beside the keys.
        var (bytes, goal) = (budget.Current.Bytes, size.Bytes + (size.Bytes / 8) + (options.SegmentBytes / 16));
        if (bytes <= goal || bytes >= _shrinksBelowBytes) _shrinksBelowBytes = 0;

        // A transfer keeps the cleaned files on disk, so further copies could cause a shortage here.
        return _shrinksBelowBytes > 0 && !(budget.AwaitsReaders && IsSpaceLow(size));
    }

    /// <summary>
    /// Returns the least space that is missing to repeat a failed checkpoint, or 0 if an attempt may succeed. The first attempt is always
    /// made, because a file system that compresses needs less than the estimate.
    /// </summary>
    public long MissingBytes(StateSize size) =>
        Failures == 0 ? 0 : Math.Max(0, size.DirtyBytes - Math.Max(budget.ReservedBytes, budget.AvailableBytes ?? long.MaxValue));

    /// <summary>Returns true if a checkpoint would fit now, and would free the space of dead items.</summary>
    public bool CanFreeSpace(KeyValueState state) => CanFreeSpace(state, LimitsFor(state));

    /// <summary>Returns true if a checkpoint would replace one of <see cref="FilesToErase"/> now.</summary>
    public bool CanErase(KeyValueState state) => new CleaningPlan(state, LimitsFor(state), static _ => true).Erases;

    /// <summary>Returns true if the data files are clearly larger than cleaning leaves them.</summary>
    public bool HasExcessFiles(long liveBytes)
    {
        var usualBytes = liveBytes + CleaningPlan.DeadBytesMaxBeside(liveBytes, new(options.DataFileBytes, 0, IsSpaceLow: false));
        return budget.DataFileBytes > usualBytes + (liveBytes / CopiedDivisor) + (options.DataFileBytes / CopiedDivisor);
    }

    /// <summary>The next entries can make more keys dirty than the reserve covers without adding data, as LPOP does.</summary>
    public CheckpointSpace Measure(KeyValueState state)
    {
        if (budget.HasSpaceToApply(state.Size)) return CheckpointSpace.Enough;
        if (budget.Room != DiskRoom.Short || budget.AwaitsReaders) return CheckpointSpace.Growing;
        if (Failures < FailuresMax && (IsBusy || CanFreeSpace(state))) return CheckpointSpace.Growing;

        // A replaced file passes from the stubs to its readers, and is then deleted. Looking in that order cannot miss it.
        if (state.Residency?.IsSettled == false) return CheckpointSpace.Growing;
        var isKept = snapshots.DataFiles.HasFilesForReaders
            || (Failures < FailuresMax && CanFreeSpace(state, LimitsFor(state) with { CanFree = static _ => true }));
        return isKept ? CheckpointSpace.KeptByReaders : budget.AwaitsDeletions ? CheckpointSpace.Growing : CheckpointSpace.Exhausted;
    }

    private bool CanFreeSpace(KeyValueState state, CleaningLimits limits)
    {
        if (IsBusy || budget.AwaitsReaders || state.Size.DirtyBytes > budget.ReservedBytes) return false;
        var plan = new CleaningPlan(state, limits, static _ => true);
        return plan.FreedBytes > 0 || plan.FileCount < budget.Current.DataFiles;
    }

    /// <summary>Copies leave the margin of the reserve, or half of what remains, because their keys stay dirty after a failure.</summary>
    private CleaningLimits LimitsFor(KeyValueState state)
    {
        var size = state.Size;
        var unused = budget.ReservedBytes - size.DirtyBytes;
        var affordable = Math.Max(unused / 2, unused - options.CheckpointMarginBytes);

        // An erasure must not pass over a larger file of a spill or of another server.
        var fileBytes = FilesToErase.Count > 0 ? Math.Max(options.DataFileBytes, StorageOptions.DataFileBytesMax) : options.DataFileBytes;
        var copiedBytesMax = Math.Min((2L * fileBytes) + (size.Bytes / CopiedDivisor), affordable);
        var (isShrinking, isSpaceLow) = (_shrinksBelowBytes > 0, IsSpaceLow(size));
        return new CleaningLimits(options.DataFileBytes, copiedBytesMax, isSpaceLow || isShrinking)
        {
            // A backup of cold values keeps all files, so the data may have to be written once more beside them.
            SavesWrites = !(state.HasColdValues && budget.FreeBytes < size.Bytes),

            // Shrinking is for the next transfer, and does not wait for the end of the present one.
            CanFree = isShrinking && !isSpaceLow ? static _ => true : snapshots.DataFiles.CanFree,
            MustErase = FilesToErase.Contains,
        };
    }

    /// <summary>Dead items give way before they cause a shortage, which would refuse writes.</summary>
    private bool IsSpaceLow(StateSize size) =>
        budget.Room != DiskRoom.Enough || budget.FreeBytes < 3 * (size.DirtyBytes + options.CheckpointMarginBytes);
}
