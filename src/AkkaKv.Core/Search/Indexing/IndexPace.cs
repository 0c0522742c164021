namespace AkkaKv.Core.Search;

/// <summary>
/// How much indexing the replica's thread does at a time, in elements (see <see cref="Limits.ElementWorkBytes"/>). No reply depends on it,
/// so servers may differ.
/// </summary>
/// <param name="EntryWork">The work at the end of an entry. If that is not enough, the next entry does more, on another thread.</param>
/// <param name="StepWork">The work of one step between entries.</param>
/// <param name="InlineTableBytes">The size of a database that is indexed at the end of an entry, instead of in steps.</param>
internal sealed record IndexPace(long EntryWork, long StepWork, long InlineTableBytes)
{
    /// <summary>The <see cref="ReadingLimit"/> on the replica's thread: about 12,000 numbers in JSON, or replacing 8 KiB of text.</summary>
    public long ReadingWork { get; init; } = Limits.CommandElementsMax / 8;

    /// <summary>About 20 ms for an entry, and one for a step.</summary>
    public static IndexPace Default { get; } = new(Limits.CommandElementsMax, 100_000, 256 * 1024);
}

/// <summary>The bytes that all indexes of a server may occupy, beside its other data.</summary>
/// <param name="New">Beyond this, a new index is not built any further. It follows from <c>max-memory</c>.</param>
/// <param name="All">Beyond this the heap would be exhausted, so an index is discarded. Builds pause a little earlier.</param>
internal readonly record struct IndexRoom(long New, long All)
{
    public static IndexRoom Unlimited => new(long.MaxValue, long.MaxValue);

    /// <summary>The bytes that the data and one index may have together on every server, as far as this one knows.</summary>
    public long Ceiling { get; init; } = long.MaxValue;
}
