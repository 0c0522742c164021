using System.Runtime.CompilerServices;
using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>
/// The queries of a journal, as asynchronous sequences. A live query continues with events that are written later; any other ends with
/// those that existed when it began. One script assigns an offset and adds the index entries, so no entry appears behind a reader.
/// </summary>
internal sealed class JournalQueries(PluginStore store, JournalKeys keys)
{
    /// <summary>The most reads that a query has in flight. An embedded server uses one in-process connection for each.</summary>
    private const int ConcurrentReadsMax = 32;

    /// <summary>How long XREAD blocks. An idle query then reads again, and so notices an outage.</summary>
    private const int BlockMilliseconds = 5000;

    /// <summary>The time between the reads of a live query that cannot block.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly JournalReader _reader = new(store, keys);

    public async IAsyncEnumerable<string> PersistenceIdsAsync(
        bool isLive, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await foreach (var page in ReadIndexAsync(keys.Ids, 0, isLive, cancellation).ConfigureAwait(false))
        {
            foreach (var entry in page)
                yield return entry[0].ToString();
        }
    }

    public async IAsyncEnumerable<StoredEvent> ByPersistenceIdAsync(
        string persistenceId, long first, long last, bool isLive, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        first = Math.Max(first, 1);
        while (first <= last)
        {
            var head = await _reader.ReadHeadAsync(persistenceId, cancellation).ConfigureAwait(false);
            await foreach (var page in _reader.ReadPagesAsync(head, first, last, cancellation).ConfigureAwait(false))
            {
                foreach (var stored in page)
                    yield return stored;
            }

            if (!isLive || head.HighestSequenceNr >= last)
                break;
            first = Math.Max(first, head.HighestSequenceNr + 1);
            await WaitForEntryAsync(keys.Events(persistenceId), first - 1, cancellation).ConfigureAwait(false);
        }
    }

    /// <param name="tag">Null for all events.</param>
    /// <param name="after">The offset after which the query begins.</param>
    public async IAsyncEnumerable<StoredEvent> ByOffsetAsync(
        string? tag, long after, bool isLive, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var index = tag is null ? keys.All : keys.Tag(tag);
        await foreach (var page in ReadIndexAsync(index, after, isLive, cancellation).ConfigureAwait(false))
        {
            foreach (var ranges in Plan(page))
            {
                // An event that has been deleted since its index entry was read is absent from its range.
                var reads = ranges.Select(
                    range => _reader.ReadAsync(range.PersistenceId, range.First, range.Last, page.Length, cancellation));
                foreach (var stored in (await Task.WhenAll(reads).ConfigureAwait(false)).SelectMany(static events => events))
                    yield return stored;
            }
        }
    }

    /// <summary>Divides index entries into ranges of consecutive events, and those into groups that are read at the same time.</summary>
    private static IEnumerable<List<EventRange>> Plan(StreamEntry[] references)
    {
        var (ranges, bytes) = (new List<EventRange>(), 0L);
        foreach (var reference in references)
        {
            var (persistenceId, sequenceNr, size) = (reference[0].ToString(), reference[1].AsInt64(), reference[2].AsInt64());
            if (ranges.Count == ConcurrentReadsMax || (ranges.Count > 0 && bytes + size > JournalReader.PageBytesMax))
            {
                yield return ranges;
                (ranges, bytes) = ([], 0);
            }

            if (ranges is [.., var previous] && previous.PersistenceId == persistenceId && previous.Last + 1 == sequenceNr)
                ranges[^1] = previous with { Last = sequenceNr };
            else
                ranges.Add(new(persistenceId, sequenceNr, sequenceNr));
            bytes += size;
        }

        yield return ranges;
    }

    private async IAsyncEnumerable<StreamEntry[]> ReadIndexAsync(
        CommandArgument index, long after, bool isLive, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var lastOffset = await _reader.ReadLastOffsetAsync(cancellation).ConfigureAwait(false);
        if (after > lastOffset)
        {
            throw new InvalidOperationException(
                $"The query would skip events: it begins after offset {after}, but the journal '{keys.Name}' ends at {lastOffset}. "
                + "The offset is from another journal, or from before a restore.");
        }

        var end = isLive ? long.MaxValue : lastOffset;
        while (after < end)
        {
            var page = await StreamEntry.ReadAsync(store, index, after + 1, end, JournalReader.PageEntriesMax, cancellation)
                .ConfigureAwait(false);
            if (page.Length > 0)
            {
                after = page[^1].Id;
                yield return page;
            }

            if (page.Length == JournalReader.PageEntriesMax)
                continue;
            if (!isLive)
                break;
            await WaitForEntryAsync(index, after, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Waits until a stream may have an entry after an id.</summary>
    private async Task WaitForEntryAsync(CommandArgument key, long after, CancellationToken cancellation)
    {
        try
        {
            // Links between shards carry no blocking commands, so the key is passed as a local one.
            await store.Direct.ExecuteAsync("XREAD", ["COUNT", 1, "BLOCK", BlockMilliseconds, "STREAMS", key.Bytes, after], cancellation)
                .ConfigureAwait(false);
        }
        catch (KeyValueStoreException)
        {
            // The journal is on another shard than the embedded server, or the store has a problem, which the next read reports.
            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }
    }

    private readonly record struct EventRange(string PersistenceId, long First, long Last);
}
