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
