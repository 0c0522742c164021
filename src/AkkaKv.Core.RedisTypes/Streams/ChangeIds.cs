using System.IO.Hashing;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// Converts between positions in the log and the ids that readers of the change stream see. They are equal until the first restore or
/// import. The data may then come from another cluster, whose readers hold ids that occur in this log too. So from then on, the second part
/// of each id begins with a tag that is derived from the cluster id, and an id with any other tag is refused.
/// </summary>
internal readonly struct ChangeIds(KeyValueState state)
{
    /// <summary>The tag's place value. A command's number within its entry is below it, and stays legible in decimal.</summary>
    private const ulong TagUnit = 10_000_000_000;

    /// <summary>Tags have six digits, and keep the second part of an id below 2^53, up to which JavaScript's numbers are exact.</summary>
    private const ulong TagMin = 100_000;
    private const ulong TagCount = 800_000;

    private readonly ulong _ownTag = TagOf(state.Cluster);
    private readonly bool _isTagged = state.Staging.LastCommit.TagsChangeIds;

    /// <summary>Returns a command's number within its entry from the second part of an id.</summary>
    public static ulong NumberIn(ulong idPart) => idPart % TagUnit;

    /// <summary>
    /// Returns the highest id with an entry's index, for a request that the server repeats itself. No reader sees it, so it needs no tag.
    /// </summary>
    public static StreamId UpperBoundOf(LogIndex entry) => new((ulong)entry.Value, ulong.MaxValue);

    /// <summary>Returns the id that readers see for a position.</summary>
    public StreamId ToId(CommandPosition position) => WithTag(new StreamId((ulong)position.Index.Value, (ulong)position.Number));

    /// <summary>Adds this cluster's tag to an id that needs one.</summary>
    public StreamId WithTag(StreamId id) => _isTagged && id.Number < TagUnit ? new StreamId(id.Time, (_ownTag * TagUnit) + id.Number) : id;

    /// <summary>Returns the position of a bound of a range. Every number that no command can have means the end of its entry.</summary>
    public CommandPosition ToPosition(StreamId id)
    {
        var index = new LogIndex((long)Math.Min(id.Time, long.MaxValue));
        var number = id.Number / TagUnit == _ownTag ? NumberIn(id.Number) : id.Number;

        // A bound may be one less than a reader's id: that of an entry's first command, or that of an entry's end.
        if (id.Number == (_ownTag * TagUnit) - 1 && id.Time > 0) return CommandPosition.EndOf(index.Previous);
        return number >= CommandPosition.EndOfEntry - 1 ? CommandPosition.EndOf(index) : new CommandPosition(index, (int)number);
    }

    /// <summary>
    /// Returns true if the id from which a reader wants to continue was given to it by another cluster. A log index alone is no such id,
    /// and this cluster's tag is accepted even at a server that has yet to apply the restore.
    /// </summary>
    public bool IsForeign(ReadOnlySpan<byte> text)
    {
        if (!StreamId.TryParse(text.TrimStart((byte)'('), ulong.MaxValue, out var id) || id == StreamId.Zero) return false;
        return id.Number < TagUnit ? _isTagged : HasForeignTag(id.Number);
    }

    /// <summary>Returns true if the second part of an id has the tag of another cluster.</summary>
    public bool HasForeignTag(ulong idPart) => idPart / TagUnit is >= TagMin and < TagMin + TagCount and var tag && tag != _ownTag;

    private static ulong TagOf(ClusterId cluster)
    {
        Span<byte> bytes = stackalloc byte[16];
        cluster.Value.TryWriteBytes(bytes);
        return TagMin + (XxHash3.HashToUInt64(bytes) % TagCount);
    }
}
