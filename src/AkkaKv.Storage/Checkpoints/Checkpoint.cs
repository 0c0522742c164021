using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Storage.Checkpoints;

internal enum CheckpointStage
{
    Writing,

    /// <summary>The files are durable. A log record has yet to make them current, and a cleanup to delete what they replace.</summary>
    Written,
    Failed,
    Done,
}

/// <summary>
/// One snapshot of a server's own state. It writes the dirty keys and those of cleaned files, and a manifest (rule R37). Below feature
/// level 7 it writes all keys into one file instead, so that the server can still be rolled back to 0.3.0.
/// </summary>
internal sealed class Checkpoint
{
    private readonly SnapshotDirectory _snapshots;
    private readonly DataFileHold _earlierFiles;
    private readonly List<TableCapture> _tables = [];
    private PointInTimeView? _view;
    private volatile CheckpointStage _stage;

    /// <summary>Captures the state, on the replica's thread and between entries. <see cref="Write"/> must follow.</summary>
    public Checkpoint(KeyValueState state, SnapshotDirectory snapshots, CleaningLimits limits)
    {
        (_snapshots, _earlierFiles, Position) = (snapshots, new DataFileHold(snapshots.DataFiles), state.Applied);
        var plan = new CleaningPlan(state, limits, id => _earlierFiles.TryAdd(id) && !snapshots.DataFiles.IsDamaged(id));
        (NewBytes, KeptBytes) = (state.Size.DirtyBytes + plan.CopiedBytes, plan.KeptBytes);
        if (state.Features.HasCheckpoints) (_view, _tables) = state.OpenCheckpoint(plan);
        else _view = state.OpenView();
        _view.IsOwnSnapshot = true;
    }

    /// <summary>The last entry that the checkpoint covers.</summary>
    public LogPosition Position { get; }

    /// <summary>About the number of bytes that it writes.</summary>
    public long NewBytes { get; }

    /// <summary>The length of the earlier data files that it refers to.</summary>
    public long KeptBytes { get; }

    public CheckpointStage Stage
    {
        get => _stage;
        set => _stage = value;
    }

    /// <summary>Releases what a state has captured. If it was written, its values may leave memory; otherwise they stay dirty.</summary>
    public static void EndCapture(PointInTimeView view, List<TableCapture> tables, DataFileDirectory directory, bool isWritten)
    {
        view.Dispose();
        foreach (var table in tables) table.End(isWritten);
        tables.Clear();
        if (isWritten) directory.Values?.OnCheckpointWritten();
    }

    /// <summary>Writes the files and reads them back, on any thread. A failure leaves none of them, and their keys dirty.</summary>
    /// <param name="operations">The commands that this build supports. Only simulations use a different set.</param>
    /// <returns>The size of the snapshot, with all of its data files.</returns>
    /// <exception cref="InsufficientMemoryException">The view has been abandoned.</exception>
    /// <exception cref="SnapshotDamagedException">The content does not read back.</exception>
    /// <exception cref="DamagedDataException">A new file is damaged. No other file is affected.</exception>
    /// <exception cref="StorageFailureException">The disk is full or has failed.</exception>
    public long Write(OperationSet? operations = null, CancellationToken cancellation = default)
    {
        var (view, isDurable) = (_view!, false);
        try
        {
            using var manifest = _snapshots.Create(view.Cluster, Position, cancellation);
            manifest.Complete(view, operations, _tables.SelectMany(table => manifest.DataFiles.WriteFiles(table, Position.Index)));
            isDurable = true;
            return KeptBytes + manifest.DiskBytes;
        }
        finally
        {
            EndCapture(view, _tables, _snapshots.DataFiles, isDurable);
            _earlierFiles.Dispose();
            (_view, Stage) = (null, isDurable ? CheckpointStage.Written : CheckpointStage.Failed);
        }
    }
}
