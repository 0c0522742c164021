using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// Sets back the time of a stopped server's state, from which a new cluster is about to begin (rule R14). Every key and hash field keeps
/// the time that it has left to live, and fencing tokens go on growing.
/// </summary>
internal static class TimeReset
{
    /// <summary>Returns why the state cannot get this timestamp, as a clause; null if it can.</summary>
    public static string? FindProblem(KeyValueState state, long timestamp) =>
        state.Timestamp <= timestamp ? "the log is not ahead of this machine's clock, so no reset is needed. Start all servers again"
        : !state.Features.CorrectsTime ? $"the store needs feature level {FeatureLevel.V8}. Upgrade all its servers first"
        : state.Shard?.IsMoving == true ? "the shard is moving slots. Start it again, and let the move end or cancel it"
        : null;

    /// <param name="timestamp">The new time, in Unix milliseconds.</param>
    /// <param name="listItems">Lists a table's items without their cold values. It may free memory between two of them.</param>
    /// <exception cref="ColdValueException">A value that must be changed is unreadable.</exception>
    public static void Apply(KeyValueState state, long timestamp, Func<KeyTable, IEnumerable<Item>> listItems)
    {
        Invariant.Holds(FindProblem(state, timestamp) is null);
        var (milliseconds, parts) = (state.Timestamp - timestamp, state.Parts);
        foreach (var (database, table) in state.Tables.Where(static found => found.Database < Limits.DatabasesMax).ToList())
        {
            // A search index would read the values. The new cluster builds its own.
            table.Observer = null;
            foreach (var item in listItems(table).Where(static item => item.DueAt != Item.NoExpiry))
                MakeExpiriesEarlier(state.OpenForRestore(database), item.Key.ToArray(), milliseconds);
        }

        parts.ScriptClock.SetBack(timestamp);
        parts.BackupTime.Value = Math.Min(parts.BackupTime.Value, timestamp);
        parts.ClockLead.Value = 0;
        state.ResetTimestamp(timestamp);
    }

    private static void MakeExpiriesEarlier(Keyspace keyspace, byte[] key, long milliseconds)
    {
        var target = keyspace.LookupStored(key, timestamp: 0, ItemAccess.Open);
        var (version, expireAt) = (target.Item!.Version, Earlier(target.Item.ExpireAt));
        if (target.Item.Type != ItemType.Hash && ExpiryChange.KeepsValue(target.Item, hasExpiry: true))
        {
            keyspace.SetExpiry(target, version, expireAt);
            return;
        }

        target = target.Loaded(ItemAccess.Open);
        if (target.Item is not CollectionItem { Index: FieldExpiryIndex fields } hash)
        {
            keyspace.Write(target, target.Item!, version, expireAt);
            return;
        }

        var times = default(ScoreIndex);
        for (var field = fields.Times.Order.First; field.IsFound; field.MoveNext())
            times = times.Put(ScoreIndex.NameAt(field), (ulong)Earlier((long)ScoreIndex.NumberAt(field)));
        hash.Pin();
        var index = new FieldExpiryIndex(times, hash.Elements.Count);
        keyspace.Write(target, hash.Type, hash.Elements, index, version, expireAt, isChange: false);

        long Earlier(long time) => time == Item.NoExpiry ? time : Math.Max(1, time - milliseconds);
    }
}
