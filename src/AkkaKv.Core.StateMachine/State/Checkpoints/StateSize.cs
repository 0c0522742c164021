using System.Numerics;

namespace AkkaKv.Core.State;

/// <summary>What a state, or a part of one, takes on disk. It leaves out the framing of blocks, and the small parts of the state.</summary>
/// <param name="Bytes">The size of a complete snapshot.</param>
/// <param name="DirtyBytes">What has changed since the last checkpoint began, and is written by the next.</param>
/// <param name="LargeBytes">The part of the size that is in large values, see <see cref="KeySize.IsLarge"/>.</param>
/// <param name="DirtyLargeBytes">What is both dirty and large.</param>
/// <param name="CleanLongStringBytes">The <see cref="KeySize.LongStringBytes"/> that are not dirty.</param>
internal readonly record struct StateSize(
    long Bytes, long DirtyBytes, long LargeBytes = 0, long DirtyLargeBytes = 0, long CleanLongStringBytes = 0)
    : IAdditionOperators<StateSize, StateSize, StateSize>
{
    /// <summary>What the next checkpoint writes if every large value changes before it.</summary>
    public long DirtyOrLargeBytes => DirtyBytes + LargeBytes - DirtyLargeBytes;

    public static StateSize operator +(StateSize left, StateSize right) => new(
        left.Bytes + right.Bytes, left.DirtyBytes + right.DirtyBytes, left.LargeBytes + right.LargeBytes,
        left.DirtyLargeBytes + right.DirtyLargeBytes, left.CleanLongStringBytes + right.CleanLongStringBytes);

    /// <summary>Returns this size for keys that a single command can make dirty all together.</summary>
    public StateSize AsLarge() => new(Bytes, DirtyBytes, Bytes, DirtyBytes);

    /// <summary>Returns the size of something that is in no data file.</summary>
    public static StateSize Dirty(long bytes) => new(bytes, bytes);
}
