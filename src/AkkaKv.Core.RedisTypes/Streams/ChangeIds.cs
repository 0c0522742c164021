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

    /// <summary>Returns the id of a position. The number <see cref="ulong.MaxValue"/> needs no tag: no reader is given it.</summary>
    public StreamId ToId(StreamId position) =>
        _isTagged && position.Number < TagUnit ? new StreamId(position.Time, (_ownTag * TagUnit) + position.Number) : position;

    /// <summary>Returns the position of a bound of a range.</summary>
    public StreamId ToPosition(StreamId id) =>
        id.Number / TagUnit == _ownTag ? new StreamId(id.Time, id.Number % TagUnit)
        : id.Number == (_ownTag * TagUnit) - 1 && id.Time > 0 ? new StreamId(id.Time - 1, ulong.MaxValue) // Just before a first command.
        : id;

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
