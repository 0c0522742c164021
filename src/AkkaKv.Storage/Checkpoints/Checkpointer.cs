using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Storage.Checkpoints;

/// <summary>
/// Begins a server's own checkpoints, one at a time, and keeps applying within what they can write (rule R19). It is used on the replica's
/// thread, and never waits for the disk.
/// </summary>
internal sealed class Checkpointer(SnapshotDirectory snapshots, DiskBudget budget, StorageOptions options)
{
    /// <summary>A checkpoint copies at most two files and the data divided by this number. That keeps up with any overwrites.</summary>
    private const int CopiedDivisor = 16;

    /// <summary>The failures in a row after which applying no longer waits. Large changes alone can interrupt two checkpoints.</summary>
    private const int FailuresMax = 3;

    private int _earlierFailures;

    /// <summary>Shrinking continues while the snapshot is smaller than this, so each checkpoint must gain space; 0 otherwise.</summary>
    private long _shrinksBelowBytes;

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
        var limits = _earlierFailures == 0 ? LimitsFor(state.Size) : LimitsFor(state.Size) with { CopiedBytesMax = 0 };
        var checkpoint = new Checkpoint(state, snapshots, limits);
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
    public bool CanFreeSpace(KeyValueState state)
    {
        if (IsBusy || budget.AwaitsReaders || state.Size.DirtyBytes > budget.ReservedBytes) return false;
        var plan = new CleaningPlan(state, LimitsFor(state.Size), static _ => true);
        return plan.FreedBytes > 0 || plan.FileCount < budget.Current.DataFiles;
    }

    /// <summary>
    /// Returns true if the next entries could make more keys dirty than the reserve covers, as EXPIRE does without adding data. Applying
    /// then waits until the reserve has grown. If it cannot grow, applying continues, because only deletions help.
    /// </summary>
    public bool MustApplyingWait(KeyValueState state) => !budget.HasSpaceToApply(state.Size) && CanReserveGrow(state);

    private bool CanReserveGrow(KeyValueState state) =>
        budget.Room != DiskRoom.Short || budget.AwaitsReaders || (Failures < FailuresMax && (IsBusy || CanFreeSpace(state)));

    /// <summary>Copies leave the margin of the reserve, or half of what remains, because their keys stay dirty after a failure.</summary>
    private CleaningLimits LimitsFor(StateSize size)
    {
        var unused = budget.ReservedBytes - size.DirtyBytes;
        var affordable = Math.Max(unused / 2, unused - options.CheckpointMarginBytes);
        var copiedBytesMax = Math.Min((2L * options.DataFileBytes) + (size.Bytes / CopiedDivisor), affordable);
        return new CleaningLimits(options.DataFileBytes, copiedBytesMax, IsSpaceLow(size) || _shrinksBelowBytes > 0);
    }

    /// <summary>Dead items give way before they cause a shortage, which would refuse writes.</summary>
    private bool IsSpaceLow(StateSize size) =>
        budget.Room != DiskRoom.Enough || budget.FreeBytes < 3 * (size.DirtyBytes + options.CheckpointMarginBytes);
}
