using AkkaKv.Core.DataTypes;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// Writes the commands that recreate one stream. XCLAIM makes an id pending only while its entry exists, and XADD cannot create a stream
/// without an entry. Deleted pending entries and empty streams therefore get placeholder entries, which are removed at the end.
/// </summary>
internal sealed class StreamExporter(CommandWriter writer, byte[] key, StreamValue stream)
{
    private static readonly StreamId SmallestId = StreamId.Zero.Next;

    private IEnumerable<StreamGroup> Groups => StreamGroup.In(stream.Metadata.Groups);

    public void Write()
    {
        var placeholders = FindPlaceholders();
        WriteEntries(placeholders);
        foreach (var group in Groups)
            WriteGroup(group);
        RemovePlaceholders(placeholders);
        WriteCounters(Groups.Where(static group => group.Read >= 0));
    }

    /// <summary>Writes the commands that turn an older version into this one. Returns false, and writes nothing, if none can.</summary>
    public bool TryWriteChanges(StreamValue old)
    {
        var (before, groups) = (StreamGroup.In(old.Metadata.Groups).ToList(), Groups.ToList());
        if (before.Count != groups.Count || !before.Zip(groups).All(static pair => Continues(pair.First, pair.Second))
            || stream.Metadata.Last < old.Metadata.Last || stream.Metadata.Deleted < old.Metadata.Deleted)
        {
            return false;
        }

        var entries = TreeDiff.FindChanges(old.Elements, stream.Elements)
            .ToLookup(static change => change.IsRemoved, static change => StreamId.Read(change.Key.Span));
        var pending = StreamGroup.FindChangedPending(old.Metadata.Groups, stream.Metadata.Groups)
            .ToLookup(static change => change.Group, static change => change.Id);
        var hasOrphans = groups.Exists(group => pending[group.Number].Any(id => IsOrphan(group, id)));
        if (hasOrphans || entries[false].Any(id => id <= old.Metadata.Last))
            return false;

        foreach (var id in entries[false])
            WriteEntry(stream.Find(id));
        foreach (var (earlier, group) in before.Zip(groups))
            WriteChanges(earlier, group, pending[group.Number]);
        RemoveEntries(entries[true]);
        WriteCounters(groups.Where((group, i) => (group.Last, group.Read) != (before[i].Last, before[i].Read)));
        return true;

        bool IsOrphan(StreamGroup group, StreamId id) =>
            group.TryFindPending(id, out _) && !stream.Find(id).IsFound && !old.Find(id).IsFound;
    }

    /// <summary>Returns true if two versions of a group have the same numbers for the same names. Numbers are reused.</summary>
    private static bool Continues(StreamGroup old, StreamGroup group)
    {
        var numbers = new SortedSet<uint>(old.ListConsumers().Select(static consumer => consumer.Number));
        return old.Number == group.Number && old.Name().SequenceEqual(group.Name()) && group.ListConsumers().All(
            consumer => old.TryFindConsumer(group.NameOf(consumer.Number), out var earlier)
                ? earlier.Number == consumer.Number
                : !numbers.Contains(consumer.Number));
    }

    private void WriteChanges(StreamGroup old, StreamGroup group, IEnumerable<StreamId> changedPending)
    {
        foreach (var consumer in old.ListConsumers().Where(consumer => !group.TryFindConsumer(old.NameOf(consumer.Number), out _)))
            GroupCommand("DELCONSUMER"u8, group).Add(old.NameOf(consumer.Number)).End();
        foreach (var consumer in group.ListConsumers().Where(consumer => !old.TryFindConsumer(group.NameOf(consumer.Number), out _)))
            GroupCommand("CREATECONSUMER"u8, group).Add(group.NameOf(consumer.Number)).End();
        foreach (var id in changedPending)
        {
            if (group.TryFindPending(id, out var entry))
                WritePending(group, id, entry);
            else
                writer.Add("XACK"u8).Add(key).Add(group.Name()).Add(id).End();
        }
    }

    private void WriteCounters(IEnumerable<StreamGroup> groups)
    {
        // XSETID refuses a count that has overflowed.
        var record = stream.Metadata.Added < stream.Count ? stream.Metadata with { Added = long.MaxValue } : stream.Metadata;
        writer.Add("XSETID"u8).Add(key).Add(record.Last).Add("ENTRIESADDED"u8).Add(record.Added);
        writer.Add("MAXDELETEDID"u8).Add(record.Deleted).End();

        // A server caps ENTRIESREAD at the stream's count of added entries, which is only now correct.
        foreach (var group in groups)
            GroupCommand("SETID"u8, group).Add(group.Last).Add("ENTRIESREAD"u8).Add(group.Read).End();
    }

    /// <summary>Returns the ids that need a placeholder, in ascending order.</summary>
    private List<StreamId> FindPlaceholders()
    {
        var ids = Groups.SelectMany(static group => group.ListPending(StreamId.Zero)).Select(static pending => pending.Id)
            .Where(id => !stream.Find(id).IsFound).Distinct().OrderBy(static id => id.Value).ToList();
        return ids.Count == 0 && stream.Count == 0 ? [SmallestId] : ids;
    }

    private void WriteEntries(List<StreamId> placeholders)
    {
        var entry = stream.Elements.First;
        foreach (var id in placeholders)
        {
            for (; entry.IsFound && StreamValue.IdAt(entry) < id; entry.MoveNext())
                WriteEntry(entry);
            writer.Add("XADD"u8).Add(key).Add(id).Add("-"u8).Add("-"u8).End();
        }

        for (; entry.IsFound; entry.MoveNext())
            WriteEntry(entry);
    }

    private void WriteEntry(in TreeCursor entry)
    {
        writer.Add("XADD"u8).Add(key).Add(StreamValue.IdAt(entry));
        var fields = entry.Value;
        Varint.TryRead(ref fields, out _); // Skips the number of strings.
        while (Varint.TryReadBytes(ref fields, out var text))
            writer.Add(text);
        writer.End();
    }

    private void WriteGroup(StreamGroup group)
    {
        GroupCommand("CREATE"u8, group).Add(group.Last).End();
        foreach (var consumer in group.ListConsumers())
            GroupCommand("CREATECONSUMER"u8, group).Add(group.NameOf(consumer.Number)).End();
        foreach (var (id, pending) in group.ListPending(StreamId.Zero))
            WritePending(group, id, pending);
    }

    private void WritePending(StreamGroup group, StreamId id, PendingEntry pending)
    {
        writer.Add("XCLAIM"u8).Add(key).Add(group.Name()).Add(group.NameOf(pending.Consumer)).Add(0).Add(id);
        writer.Add("TIME"u8).Add(pending.Time).Add("RETRYCOUNT"u8).Add(pending.Deliveries).Add("FORCE"u8).Add("JUSTID"u8).End();
    }

    private void RemovePlaceholders(List<StreamId> placeholders)
    {
        RemoveEntries(placeholders);

        // XSETID may have moved the last id below a pending id. It can do so again only after max-deleted-entry-id is lowered.
        if (stream.Count > 0 && placeholders is [.., var last] && last > stream.Metadata.Last)
            writer.Add("XSETID"u8).Add(key).Add(last).Add("MAXDELETEDID"u8).Add(SmallestId).End();
    }

    /// <summary>Trims where possible, because XDEL raises the stream's max-deleted-entry-id and XSETID cannot reset that to 0-0.</summary>
    private void RemoveEntries(IEnumerable<StreamId> ids)
    {
        if (!ids.Any())
            return;
        if (stream.Count == 0)
        {
            writer.Add("XTRIM"u8).Add(key).Add("MAXLEN"u8).Add(0).End();
            return;
        }

        var firstId = stream.FirstId;
        writer.Add("XTRIM"u8).Add(key).Add("MINID"u8).Add(firstId).End();
        foreach (var id in ids.Where(id => id > firstId))
            writer.Batch("XDEL"u8, key, StreamId.TextMax).Add(id);
        writer.End();
    }

    private CommandWriter GroupCommand(ReadOnlySpan<byte> subcommand, StreamGroup group) =>
        writer.Add("XGROUP"u8).Add(subcommand).Add(key).Add(group.Name());
}
