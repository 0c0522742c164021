namespace AkkaKv.Core.Search;

/// <summary>
/// Orders documents whose values are equal: as in Redis, by their last writes. The state does not record the order of the writes within
/// one entry, so those documents are ordered by their keys.
/// </summary>
/// <param name="IsShorterFirst">True if keys compare by their lengths first, which keeps numbered keys in order.</param>
/// <param name="IsReversed">True for the latest write first.</param>
internal readonly record struct TieOrder(bool IsShorterFirst, bool IsReversed)
{
    public static TieOrder Current => At(Features.Current);

    /// <param name="isDescending">True for SORTBY with DESC. A ranking by scores keeps the oldest first.</param>
    public static TieOrder At(Features features, bool isDescending = false) =>
        new(features.HasCorrectedQueries, features.HasCorrectedQueries && isDescending);

    public int Compare(long leftVersion, ReadOnlySpan<byte> leftKey, long rightVersion, ReadOnlySpan<byte> rightKey)
    {
        var order = leftVersion.CompareTo(rightVersion);
        if (order == 0 && IsShorterFirst) order = leftKey.Length.CompareTo(rightKey.Length);
        if (order == 0) order = leftKey.SequenceCompareTo(rightKey);
        return IsReversed ? -order : order;
    }
}
