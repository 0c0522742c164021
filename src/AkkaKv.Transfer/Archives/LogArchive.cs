using AkkaKv.Core;

namespace AkkaKv.Transfer;

/// <summary>
/// The archived log of one store, in the directory <c>log/CLUSTER-ID/</c> of a series. Committed entries are the same everywhere, so
/// segments may overlap, and two archivers need no lock. Methods throw <see cref="IOException"/> if the storage fails.
/// </summary>
internal sealed class LogArchive(BackupSeries series, ClusterId cluster)
{
    private readonly BackupLocation _directory = series.Directory.Child($"log/{cluster}/");

    /// <summary>Returns the stores of which a series has a log.</summary>
    public static IEnumerable<ClusterId> StoresIn(BackupSeries series) =>
        series.Directory.Storage.ListDirectories(series.Directory.Child("log/").Path)
            .Where(static name => Guid.TryParseExact(name, "N", out _)).Select(static name => new ClusterId(Guid.Parse(name)));

    /// <summary>Returns the segments that end at an index or later, ordered by their first entry.</summary>
    public List<SegmentName> ListFrom(LogIndex index) =>
    [
        .. _directory.Storage.List(_directory.Path, SegmentName.BoundOf(index)).Select(SegmentName.TryParse).OfType<SegmentName>()
            .Where(name => name.Last >= index).OrderBy(static name => name.First),
    ];

    /// <summary>Joins the result of <see cref="ListFrom"/> into ranges, between which entries are missing.</summary>
    public static List<SegmentName> Join(List<SegmentName> segments)
    {
        var ranges = new List<SegmentName>();
        foreach (var next in segments)
        {
            if (ranges is [.., var last] && next.First <= last.Last.Next)
                ranges[^1] = new(last.First, LogIndex.Max(last.Last, next.Last), Math.Max(last.Until, next.Until));
            else
                ranges.Add(next);
        }

        return ranges;
    }

    /// <summary>Returns the last entry, and the one after which no entry is missing; null if there is none at an index or later.</summary>
    /// <exception cref="InvalidBackupException">The last segment is damaged.</exception>
    public (LogIndex ContinuousAfter, LogPosition Last)? ReadEnd(LogIndex from)
    {
        var segments = ListFrom(from).FindAll(static name => !name.IsEmpty);
        return Join(segments) is [.., var range]
            ? (range.First.Previous, Read(segments.First(name => name.Last == range.Last)).Entries[^1].Position)
            : null;
    }

    /// <exception cref="InvalidBackupException">The segment is damaged.</exception>
    public ArchiveSegment Read(SegmentName name)
    {
        var file = _directory.Child($"{name}");
        using var content = file.Open();
        var bytes = new byte[Math.Min(content.Length, Array.MaxLength)];
        content.ReadExactly(bytes);
        try
        {
            var segment = ArchiveSegment.Decode(bytes, cluster);
            return segment.Name == name ? segment : throw new InvalidDataException($"its content is that of {segment.Name}");
        }
        catch (InvalidDataException damage)
        {
            throw new InvalidBackupException($"{file} is damaged: {damage.Message}.", damage);
        }
    }

    public void Write(SegmentName name, byte[] content) => _directory.Storage.Put(_directory.Child($"{name}").Path, content);

    /// <summary>Deletes the segments that end before an index, oldest first, including unfinished ones.</summary>
    public void DeleteBefore(LogIndex index, CancellationToken stop)
    {
        foreach (var file in _directory.Storage.List(_directory.Path, after: ""))
        {
            if (SegmentName.TryParse(file.Replace(".unfinished", "", StringComparison.Ordinal)) is not { } name)
                continue;
            if (name.Last >= index || stop.IsCancellationRequested)
                return;
            _directory.Storage.Delete(_directory.Child(file).Path);
        }
    }

    public override string ToString() => _directory.Path;
}
