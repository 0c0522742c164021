using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;

namespace AkkaKv.Storage.Checkpoints;

/// <summary>Why a checkpoint is needed before the <see cref="SnapshotSchedule"/> has one.</summary>
internal enum CheckpointReason
{
    None,

    /// <summary>The disk is full, and cleaning frees space (rule R19).</summary>
    DiskSpace,

    /// <summary>Dirty values must leave memory (rule R38).</summary>
    Memory,

    /// <summary>A file of the current snapshot is damaged (rule R31).</summary>
    Damage,

    /// <summary>Another server may lack the space for the current snapshot.</summary>
    Shrinking,

    /// <summary>The current snapshot predates checkpoints, or a change of tiering.</summary>
    Upgrade,

    /// <summary>The files have held deleted data for <see cref="CheckpointTriggers.DeletedDataTime"/>.</summary>
    DeletedData,
}

/// <summary>Finds the reasons for an early checkpoint. It is used on the replica's thread, between entries and checkpoints.</summary>
/// <param name="recovered">The state of the current snapshot.</param>
internal sealed class CheckpointTriggers(ReplicaStorage storage, KeyValueState recovered, IClock clock)
{
    /// <summary>
    /// How long a quiet server keeps deleted data. Until its next checkpoint, <c>backup --until</c> can undo the deletion.
    /// </summary>
    public static readonly TimeSpan DeletedDataTime = TimeSpan.FromHours(1);

    /// <summary>That time begins again when the data has lost its size divided by this number, which is another large deletion.</summary>
    private const int DeletionDivisor = 8;

    private (bool HasCheckpoints, bool IsTiered) _form = FormOf(recovered);

    /// <summary>While the files are too large, when they are cleaned, and the size of the data when that was set.</summary>
    private (Instant At, long Bytes)? _cleaning;

    /// <param name="size">The size of the replica's state.</param>
    public CheckpointReason Find(Replica replica, StateSize size)
    {
        var (state, checkpoints) = (replica.State, storage.Checkpoints);
        var shrinks = checkpoints.ContinueShrinking(size);

        // On a short disk, any change makes a snapshot due anyway.
        var isStill = replica.WaitsForDisk || state.AppliedIndex == storage.Log.Base.Index;
        return replica.DiskRoom <= DiskRoom.Short && isStill && checkpoints.CanFreeSpace(state) ? CheckpointReason.DiskSpace
            : replica.WantsCheckpoint ? CheckpointReason.Memory
            : storage.IsSnapshotDamaged ? CheckpointReason.Damage
            : shrinks ? CheckpointReason.Shrinking
            : HasChangedForm(state) ? CheckpointReason.Upgrade
            : HasKeptDeletedData(state, size.Bytes) ? CheckpointReason.DeletedData
            : CheckpointReason.None;
    }

    /// <summary>Frees the space of deleted data without waiting, because an operator has asked for a checkpoint.</summary>
    public void OnCompactionRequested() => _cleaning = (clock.Now, 0);

    private static (bool, bool) FormOf(KeyValueState state) => (state.Features.HasCheckpoints, state.IsTiered);

    /// <summary>Returns true once for each change.</summary>
    private bool HasChangedForm(KeyValueState state)
    {
        var hasChanged = _form != FormOf(state);
        _form = FormOf(state);
        return hasChanged && state.Count > 0 && storage.Log.Base != LogPosition.Start;
    }

    private bool HasKeptDeletedData(KeyValueState state, long bytes)
    {
        if (!storage.Checkpoints.HasExcessFiles(bytes))
        {
            _cleaning = null;
            return false;
        }

        if (_cleaning is { } cleaning && bytes >= cleaning.Bytes - (cleaning.Bytes / DeletionDivisor))
        {
            if (clock.Now < cleaning.At) return false;
            if (storage.Checkpoints.CanFreeSpace(state)) return true;
        }

        _cleaning = (clock.Now + DeletedDataTime, bytes);
        return false;
    }
}
