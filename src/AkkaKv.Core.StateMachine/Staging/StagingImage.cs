using System.Buffers;

namespace AkkaKv.Core.Staging;

/// <summary>
/// The staging state as a snapshot stores it. All numbers are varints: id, keys and hold deadline (0 for none) of the last commit, and from
/// level 6 whether it tags change ids; then, if an area is open, its id, mode, deadline, offset and checksum; then, if a collection is
/// open, its <see cref="ItemHeader"/>.
/// </summary>
internal sealed record StagingImage(StagingCommit LastCommit, AreaImage? Area)
{
    /// <summary>Returns null if the bytes are malformed.</summary>
    public static StagingImage? Read(ReadOnlySpan<byte> source, Features features)
    {
        var tags = 0L;
        if (!RecordFormat.TryRead(ref source, out var committed) || !RecordFormat.TryRead(ref source, out var keys)
            || !RecordFormat.TryRead(ref source, out var hold)
            || (features.AnnouncesRestores && !RecordFormat.TryRead(ref source, out tags, max: 1)))
        {
            return null;
        }

        var commit = new StagingCommit(committed, keys, hold == 0 ? null : hold, tags == 1);
        if (source.IsEmpty) return new StagingImage(commit, null);

        if (!RecordFormat.TryRead(ref source, out var id) || !RecordFormat.TryRead(ref source, out var mode, (long)StagingMode.ReplaceKeys)
            || !RecordFormat.TryRead(ref source, out var deadline) || !RecordFormat.TryRead(ref source, out var offset)
            || !RecordFormat.TryRead(ref source, out var checksum, uint.MaxValue))
        {
            return null;
        }

        var hasOpenItem = !source.IsEmpty;
        var openItem = hasOpenItem ? ItemHeader.Read(ref source, Features.Current) : null;
        return source.IsEmpty && hasOpenItem == openItem is not null
            ? new StagingImage(commit, new AreaImage(id, (StagingMode)mode, deadline, offset, (uint)checksum, openItem))
            : null;
    }

    public void WriteTo(IBufferWriter<byte> output, Features features)
    {
        foreach (var number in (ReadOnlySpan<long>)[LastCommit.Id, LastCommit.Keys, LastCommit.HoldsExpiryUntil ?? 0])
            output.WriteVarint(number);
        if (features.AnnouncesRestores) output.WriteVarint(LastCommit.TagsChangeIds ? 1 : 0);
        if (Area is null) return;
        foreach (var number in (ReadOnlySpan<long>)[Area.Id, (long)Area.Mode, Area.Deadline, Area.Offset, Area.Checksum])
            output.WriteVarint(number);
        Area.OpenItem?.WriteTo(output);
    }
}

/// <summary>The fields of a <see cref="StagingArea"/> at one log position.</summary>
internal sealed record AreaImage(long Id, StagingMode Mode, long Deadline, long Offset, uint Checksum, ItemHeader? OpenItem);
