using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>
/// The offset up to which a query has read. A restore can put the journal back before it. New events then get offsets that the query has
/// passed, so it must fail instead of skipping them.
/// </summary>
internal sealed class QueryPosition(ICommandExecutor store, JournalKeys keys, long offset)
{
    private readonly JournalReader _reader = new(store, keys);

    /// <summary>The token of the event at the offset; null until it has been read.</summary>
    private ulong? _token;

    public long Offset { get; private set; } = offset;

    /// <summary>Called after each read, before its entries are used.</summary>
    /// <param name="last">The index id of the last entry that was read; null if there was none.</param>
    /// <exception cref="InvalidOperationException">The read may have skipped events.</exception>
    public async Task AdvanceAsync(EntryId? last, CancellationToken cancellation)
    {
        if (Offset > 0 && !await IsInJournalAsync(cancellation).ConfigureAwait(false))
        {
            throw new InvalidOperationException(
                $"The query would skip events: it continues after offset {Offset}, but the journal '{keys.Name}' has not reached that "
                + "offset, or has another event there. The offset is from another journal, or from before a restore.");
        }

        if (last is { } id)
            (Offset, _token) = (id.Number, id.Token);
    }

    /// <summary>An offset without an entry is that of a deleted event, unless it is beyond the end of the journal.</summary>
    private async Task<bool> IsInJournalAsync(CancellationToken cancellation) =>
        await StreamEntry.ReadAsync(store, keys.All, Offset, Offset, 1, cancellation).ConfigureAwait(false) is [var entry]
            ? (_token ??= entry.Id.Token) == entry.Id.Token
            : Offset <= await _reader.ReadLastOffsetAsync(cancellation).ConfigureAwait(false);
}
