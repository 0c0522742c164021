using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage.Checkpoints;

/// <summary>
/// Removes deleted values from a server's snapshot, data files and log. It writes nothing itself: once the state has no such value, it
/// notes the files that may have one, and has checkpoints and cleanups replace them. It is used on the replica's thread, between entries
/// and checkpoints.
/// </summary>
internal sealed class Erasure(ReplicaStorage storage, IClock clock)
{
    /// <summary>The time between two plans that find nothing to clean, as while a backup holds the files.</summary>
    private static readonly TimeSpan PlanInterval = TimeSpan.FromMilliseconds(250);

    private WeakReference<KeyValueState>? _state;
    private Instant _planAt = Instant.LongAgo;

    public ErasureStage Stage { get; private set; }

    private HashSet<DataFileId> Files => storage.Checkpoints.FilesToErase;

    /// <summary>Begins an erasure, in place of a running one.</summary>
    public void Begin(Replica replica)
    {
        (Stage, _state) = (ErasureStage.Servers, new(replica.State));
        replica.ResultRelease.Begin();
    }

    /// <summary>Returns true if another server's snapshot has arrived since the erasure began, with that server's dead items.</summary>
    public bool IsUndone(Replica replica) => _state is not null && (!_state.TryGetTarget(out var known) || known != replica.State);

    /// <summary>Updates <see cref="Stage"/>, and returns true if a checkpoint is needed.</summary>
    public bool Advance(Replica replica)
    {
        if (Stage == ErasureStage.None) return false;
        if (IsUndone(replica)) Begin(replica);
        var state = replica.State;
        if (Stage == ErasureStage.Servers)
        {
            if (!replica.ResultRelease.TryEnd(state)) return false;
            NoteFiles(state);
        }

        var (log, directory) = (storage.LogErasure!, storage.Snapshots.DataFiles);
        Files.RemoveWhere(id => !directory.Contains(id));
        Stage = !log.IsComplete ? ErasureStage.Log : Files.Count > 0 || directory.IsDeleting ? ErasureStage.DataFiles : ErasureStage.None;
        if (storage.Log.Base.Index < log.SnapshotNeeded) return state.AppliedIndex >= log.SnapshotNeeded;
        if (Files.Count == 0 || clock.Now < _planAt) return false;
        ExemptCleanFiles(state); // A new file can get the name of an obsolete one.
        if (storage.Checkpoints.CanErase(state)) return true;
        _planAt = clock.Now + PlanInterval;
        return false;
    }

    private void NoteFiles(KeyValueState state)
    {
        storage.LogErasure = new LogErasure(storage.Log, state.AppliedIndex);
        Files.UnionWith(storage.Snapshots.DataFiles.ListFiles());
        ExemptCleanFiles(state);
    }

    private void ExemptCleanFiles(KeyValueState state) => Files.ExceptWith(
        from found in state.Tables from file in found.Table.Files.ListFiles() where file.Count == file.ItemCount select file.Id);
}
