using System.Globalization;
using Akka.Persistence;
using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>
/// One save of a snapshot. Its data is divided among fields of the persistence id's hash, whose names are a stored format. Each name
/// includes the number of parts, so a snapshot exists exactly while all of its fields do, and needs no commit.
/// </summary>
/// <param name="Ticks">The timestamp.</param>
/// <param name="SaveId">Distinguishes the saves with the same metadata.</param>
/// <param name="PartCount">The number of fields.</param>
internal readonly record struct StoredSnapshot(long SequenceNr, long Ticks, Guid SaveId, int PartCount)
{
    private const string Format = "1";

    /// <summary>Returns the snapshot to which a field belongs.</summary>
    /// <exception cref="InvalidDataException">The field has another format.</exception>
    public static StoredSnapshot OfField(string field)
    {
        var invariant = CultureInfo.InvariantCulture;
        return field.Split(':') is [Format, var sequenceNr, var ticks, var saveId, var partCount, _]
            ? new(long.Parse(sequenceNr, invariant), long.Parse(ticks, invariant), Guid.Parse(saveId), int.Parse(partCount, invariant))
            : throw new InvalidDataException(
                $"The snapshot field '{field}' does not have format {Format}, the only one that this release knows. "
                + "Upgrade AkkaKv.Persistence.");
    }

    public CommandArgument Field(int part) =>
        string.Create(CultureInfo.InvariantCulture, $"{Format}:{SequenceNr}:{Ticks}:{SaveId:N}:{PartCount}:{part}");

    public bool Matches(SnapshotSelectionCriteria criteria) =>
        SequenceNr >= criteria.MinSequenceNr && SequenceNr <= criteria.MaxSequenceNr
        && Ticks >= (criteria.MinTimestamp?.Ticks ?? 0) && Ticks <= criteria.MaxTimeStamp.Ticks;
}

/// <summary>The fields of a snapshot that exist. Some are missing during a save or a deletion, and after either has failed.</summary>
internal sealed record ListedSnapshot(StoredSnapshot Snapshot, string[] Fields)
{
    public bool IsComplete => Fields.Length == Snapshot.PartCount;
}
