using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;

namespace AkkaKv.Persistence;

/// <summary>The snapshot store plugin. Configuration files name this class, so its name must not change.</summary>
internal sealed class AkkaKvSnapshotStore : SnapshotStore
{
    private readonly ExtendedActorSystem _system = (ExtendedActorSystem)Context.System;
    private readonly PersistenceIdQueue _queue = new();
    private readonly SnapshotHashes _hashes;
    private readonly EvictionGuard _eviction;

    /// <summary>The metadata of the last save that failed. Akka.NET passes this object to the deletion that cleans up after it.</summary>
    private SnapshotMetadata? _failedSave;

    public AkkaKvSnapshotStore(Config config)
    {
        var settings = PluginSettings.Read(_system, config);
        _hashes = new SnapshotHashes(settings.Store, settings.Name);
        _eviction = new EvictionGuard(settings.Store);
    }

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        _eviction.CheckHealthAsync(cancellation => _hashes.FindNewestAsync("", cancellation), cancellationToken);

    protected override Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        _queue.RunAsync(persistenceId, () => LoadLatestAsync(persistenceId, criteria, cancellationToken));

    protected override Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken) =>
        _queue.RunAsync(metadata.PersistenceId, async () =>
        {
            var (persistenceId, sequenceNr) = (metadata.PersistenceId, metadata.SequenceNr);
            var payload = SerializedPayload.Of(_system, snapshot);
            await _eviction.RequireSafePolicyAsync(cancellationToken).ConfigureAwait(false);

            // The listing precedes the write, so that two concurrent saves cannot both delete the other.
            var newest = await _hashes.FindNewestAsync(persistenceId, cancellationToken).ConfigureAwait(false);
            var replaces = newest?.SequenceNr >= sequenceNr;
            var earlier = replaces ? await _hashes.ListAsync(persistenceId, cancellationToken).ConfigureAwait(false) : [];
            await _hashes.WriteAsync(persistenceId, sequenceNr, metadata.Timestamp.Ticks, payload, cancellationToken).ConfigureAwait(false);
            await _hashes.DeleteAsync(persistenceId, earlier.Where(listed => listed.Snapshot.SequenceNr == sequenceNr), cancellationToken)
                .ConfigureAwait(false);
        });

    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken)
    {
        // A failed save must not take a complete snapshot of the same sequence number with it, whose events may have been deleted.
        var keepsComplete = ReferenceEquals(metadata, _failedSave);
        var latest = metadata.Timestamp == DateTime.MinValue ? DateTime.MaxValue : metadata.Timestamp;
        var criteria = new SnapshotSelectionCriteria(metadata.SequenceNr, latest, metadata.SequenceNr);
        return DeleteWhereAsync(metadata.PersistenceId, IsDeleted, cancellationToken);

        bool IsDeleted(ListedSnapshot listed) => listed.Snapshot.Matches(criteria) && !(keepsComplete && listed.IsComplete);
    }

    protected override Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        DeleteWhereAsync(persistenceId, listed => listed.Snapshot.Matches(criteria), cancellationToken);

    protected override bool ReceivePluginInternal(object message)
    {
        _failedSave = (message as SaveSnapshotFailure)?.Metadata;
        return false;
    }

    private async Task<SelectedSnapshot?> LoadLatestAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellation)
    {
        var candidate = await _hashes.FindNewestAsync(persistenceId, cancellation).ConfigureAwait(false);
        while (candidate is { } snapshot)
        {
            if (snapshot.Matches(criteria)
                && await _hashes.ReadAsync(persistenceId, snapshot, cancellation).ConfigureAwait(false) is { } payload)
            {
                var metadata = new SnapshotMetadata(persistenceId, snapshot.SequenceNr, new DateTime(snapshot.Ticks, DateTimeKind.Utc));
                return new SelectedSnapshot(metadata, payload.Deserialize(_system));
            }

            var listing = await _hashes.ListAsync(persistenceId, cancellation).ConfigureAwait(false);
            candidate = listing.Where(listed => listed.IsComplete && listed.Snapshot.Matches(criteria))
                .MaxBy(static listed => listed.Snapshot.Name, StringComparer.Ordinal)?.Snapshot;
        }

        return null;
    }

    private Task DeleteWhereAsync(string persistenceId, Func<ListedSnapshot, bool> isDeleted, CancellationToken cancellation) =>
        _queue.RunAsync(persistenceId, async () =>
        {
            var listing = await _hashes.ListAsync(persistenceId, cancellation).ConfigureAwait(false);
            await _hashes.DeleteAsync(persistenceId, listing.Where(isDeleted), cancellation).ConfigureAwait(false);
        });
}
