using Akka.Persistence;
using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>
/// Records the newest snapshot that each persistence id has saved and not deleted. The record is in the journal's state, where it outlives
/// a lost snapshot. In the scripts, KEYS has the state and the events, and ARGV begins with the persistence id.
/// </summary>
internal sealed class SnapshotRecords(ICommandExecutor store, JournalKeys keys)
{
    private const string Preamble = """
        local field = 'snapshot:' .. ARGV[1]
        local record = redis.call('HGET', KEYS[1], field) or ''

        """;

    private static readonly StoreScript Read = new(Preamble + """
        if redis.call('EXISTS', KEYS[2]) == 0 then return {record, 0} end
        local items, info = redis.call('XINFO', 'STREAM', KEYS[2]), {}
        for i = 1, #items, 2 do info[items[i]] = items[i + 1] end
        return {record, info['entries-added'] - info['length']}
        """, isReadOnly: true);

    /// <summary>Records the snapshot ARGV[2], unless a later one is recorded. A name has its sequence number at 3 to 21.</summary>
    private static readonly StoreScript Raise = new(Preamble + """
        if redis.call('HEXISTS', KEYS[1], 'id:' .. ARGV[1]) == 1 and string.sub(ARGV[2], 3, 21) >= string.sub(record, 3, 21) then
          redis.call('HSET', KEYS[1], field, ARGV[2])
        end
        """);

    /// <summary>Replaces the snapshot ARGV[2] with ARGV[3], if any. A full store refuses HSET, and is left without a record.</summary>
    private static readonly StoreScript Lower = new(Preamble + """
        if record ~= ARGV[2] then return end
        if ARGV[3] == '' or type(redis.pcall('HSET', KEYS[1], field, ARGV[3])) == 'table' then redis.call('HDEL', KEYS[1], field) end
        """);

    /// <summary>
    /// Returns the sequence number of the recorded snapshot or 0, and the number of deleted events. The last of those had at least that
    /// sequence number: a higher one if rejected writes have left gaps.
    /// </summary>
    public async Task<(long Recorded, long Deleted)> ReadAsync(string persistenceId, CancellationToken cancellation = default)
    {
        var items = (await RunAsync(Read, persistenceId, [], cancellation).ConfigureAwait(false)).AsList();
        return (Parse(items[0])?.SequenceNr ?? 0, items[1].AsInt64());
    }

    public Task OnSavedAsync(string persistenceId, StoredSnapshot snapshot, CancellationToken cancellation) =>
        RunAsync(Raise, persistenceId, [snapshot.Name], cancellation);

    /// <summary>Records a snapshot that release 0.3.0 has saved, unless deleted events suggest that there was a later one.</summary>
    public async Task OnFoundAsync(string persistenceId, StoredSnapshot snapshot, CancellationToken cancellation)
    {
        var fields = await store.ExecuteAsync("HMGET", [keys.State, "id:" + persistenceId, "snapshot:" + persistenceId], cancellation)
            .ConfigureAwait(false);
        if (fields.AsList() is not [{ IsNull: false }, var recorded] || Parse(recorded)?.SequenceNr >= snapshot.SequenceNr)
            return;
        try
        {
            if ((await ReadAsync(persistenceId, cancellation).ConfigureAwait(false)).Deleted <= snapshot.SequenceNr)
                await OnSavedAsync(persistenceId, snapshot, cancellation).ConfigureAwait(false);
        }
        catch (KeyValueStoreException)
        {
            // Loads and deletions must work in a full store. The next load or save makes the record.
        }
    }

    /// <summary>Forgets the recorded snapshot if the application is about to delete it, whether or not it still exists.</summary>
    /// <param name="remaining">The newest snapshot that the deletion leaves.</param>
    public async Task OnDeletingAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, StoredSnapshot? remaining, CancellationToken cancellation)
    {
        var name = await store.ExecuteAsync("HGET", [keys.State, "snapshot:" + persistenceId], cancellation).ConfigureAwait(false);
        if (Parse(name) is { } recorded && recorded.Matches(criteria))
            await RunAsync(Lower, persistenceId, [recorded.Name, remaining?.Name ?? ""], cancellation).ConfigureAwait(false);
    }

    private static StoredSnapshot? Parse(CommandReply name) => name.AsString() is { Length: > 0 } text ? StoredSnapshot.Parse(text) : null;

    private Task<CommandReply> RunAsync(StoreScript script, string persistenceId, CommandArgument[] rest, CancellationToken cancellation) =>
        script.RunAsync(store, [keys.State, keys.Events(persistenceId)], [persistenceId, .. rest], cancellation);
}
