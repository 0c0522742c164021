using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>Appends and deletes the events of a journal.</summary>
internal sealed class JournalWriter(ExtendedActorSystem system, PluginSettings settings, JournalKeys keys)
{
    /// <summary>The events that one script deletes, in a few milliseconds.</summary>
    private const int EventsPerDeletion = 500;

    private readonly AppendBatcher _batcher = new(settings.Store, keys, settings.Format);

    /// <summary>The persistence ids that have recovered from a snapshot that is newer than their events, and not written since.</summary>
    private readonly ConcurrentDictionary<string, (long Highest, long Snapshot)> _gaps = [];

    /// <summary>Lets an actor continue after its snapshot if a restore has left that newer than its events.</summary>
    public void OnRecovery(JournalHead head, long snapshotSequenceNr)
    {
        if (snapshotSequenceNr <= head.HighestSequenceNr)
            return;
        _gaps[head.PersistenceId] = (head.HighestSequenceNr, snapshotSequenceNr);
        system.Log.Warning(
            "'{0}' recovers from a snapshot at sequence number {1}, but its events in the journal '{2}' end at {3}, as after a restore. "
            + "Queries will lack the events in between.", head.PersistenceId, snapshotSequenceNr, keys.Name, head.HighestSequenceNr);
    }

    /// <summary>Stores the atomic writes of one persistence id in order, and stops at the first that fails.</summary>
    /// <returns>For each write, the reason why it was rejected, or null if it was stored.</returns>
    public async Task<Exception?[]> AppendAsync(IReadOnlyList<AtomicWrite> writes, CancellationToken cancellation)
    {
        var rejections = new Exception?[writes.Count];
        var request = NewRequest(writes[0]);
        foreach (var (index, write) in writes.Index())
        {
            (var events, rejections[index]) = Encode(write);
            if (index > 0 && (write.LowestSequenceNr != request.Last + 1 || !(request.Size + AppendSize.Of(events)).FitsOneScript))
            {
                await SendAsync(request, cancellation).ConfigureAwait(false);
                request = NewRequest(write);
            }

            request.Add(events, write.HighestSequenceNr);
        }

        await SendAsync(request, cancellation).ConfigureAwait(false);
        return rejections;
    }

    /// <summary>Deletes the oldest events of a persistence id in steps, together with their index entries.</summary>
    public async Task DeleteAsync(string persistenceId, IAsyncEnumerable<StoredEvent> oldest, CancellationToken cancellation)
    {
        var references =
            oldest.Select(static stored => new EventReference(stored.SequenceNr, stored.IndexId.ToString(), stored.Record.Tags));
        await foreach (var step in references.Chunk(EventsPerDeletion).ConfigureAwait(false))
            await DeleteStepAsync(persistenceId, step, cancellation).ConfigureAwait(false);
    }

    private static InvalidOperationException Conflict(AppendRequest request, long highest) => new(
        $"The journal refused sequence number {request.Expected + 1} of '{request.PersistenceId}', whose highest is {highest}. "
        + (highest > request.Expected ? "Another incarnation of the actor has written events." : "A restore has removed its last events.")
        + " Start the actor again, so that it recovers.");

    private async Task DeleteStepAsync(string persistenceId, EventReference[] step, CancellationToken cancellation)
    {
        List<CommandArgument> declared = [keys.Events(persistenceId), keys.All];
        List<CommandArgument> arguments = [step[^1].SequenceNr + 1, step.Length, .. step.Select(static stored => stored.Id)];
        foreach (var tagged in from stored in step from tag in stored.Tags group stored.Id by tag)
        {
            declared.Add(keys.Tag(tagged.Key));
            arguments.AddRange([tagged.Count(), .. tagged]);
        }

        try
        {
            await JournalScripts.Delete.RunAsync(settings.Store, declared, arguments, cancellation).ConfigureAwait(false);
        }
        catch (KeyValueStoreException failure) when (step.Length > 1 && failure.Message.StartsWith("OOM", StringComparison.Ordinal))
        {
            // With tiering, the indexes of all tags of a step must fit into the memory of one command.
            await DeleteStepAsync(persistenceId, step[..(step.Length / 2)], cancellation).ConfigureAwait(false);
            await DeleteStepAsync(persistenceId, step[(step.Length / 2)..], cancellation).ConfigureAwait(false);
        }
    }

    private AppendRequest NewRequest(AtomicWrite first)
    {
        var previous = first.LowestSequenceNr - 1;
        var expected = _gaps.TryRemove(first.PersistenceId, out var gap) && gap.Snapshot == previous ? gap.Highest : previous;
        return new(first.PersistenceId, keys.Events(first.PersistenceId), expected);
    }

    /// <summary>Returns the events of a write; or none, and the reason for its rejection.</summary>
    private (EncodedEvent[] Events, Exception? Rejection) Encode(AtomicWrite write)
    {
        EncodedEvent[] events;
        try
        {
            events =
            [
                .. from persistent in (IEnumerable<IPersistentRepresentation>)write.Payload
                   let record = EventRecord.Of(system, persistent)
                   select new EncodedEvent(persistent.SequenceNr, record.Encode(), record.Tags),
            ];
        }
        catch (Exception failure)
        {
            return ([], failure);
        }

        var bytes = AppendSize.Of(events).Bytes;
        if (bytes <= settings.WriteBytesMax)
            return (events, null);
        return ([], new ArgumentException(
            $"The write has {bytes} bytes, but max-write-size is {settings.WriteBytesMax}. Persist less at once, or raise it."));
    }

    private async Task SendAsync(AppendRequest request, CancellationToken cancellation)
    {
        var reply = await _batcher.AppendAsync(request, cancellation).ConfigureAwait(false);
        if (JournalScripts.ItemsOf(reply, keys) is [var status, var highest] && status.AsString() == "conflict")
            throw Conflict(request, highest.AsInt64());
    }

    /// <param name="Id">The event's id in the indexes.</param>
    private sealed record EventReference(long SequenceNr, string Id, string[] Tags);
}
