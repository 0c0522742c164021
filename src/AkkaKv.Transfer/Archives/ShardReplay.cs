using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Storage.Checkpoints;

namespace AkkaKv.Transfer;

/// <summary>Replays the archived log of one store or shard, and compares the result with the servers' checksums on the way.</summary>
/// <param name="part">The store's position in the backup; null for a shard that was added later, and so began empty.</param>
internal sealed class ShardReplay(BaseBackup backup, int? part, ClusterId cluster, TextWriter output)
{
    private readonly LogArchive _archive = new(BackupSeries.Around(backup.Location), cluster);

    public ClusterId Cluster => cluster;

    /// <summary>True for a shard that is not in the backup.</summary>
    public bool IsNew => part is null;

    /// <summary>The segments from the backup on. They are listed once, so that a second replay cannot reach further.</summary>
    public List<SegmentName> Segments => field ??= _archive.ListFrom(Start);

    /// <summary>The shard's state at the start of the last replay and after each change of its slots, with the entry's timestamp.</summary>
    public List<(long Timestamp, ShardState? State)> History { get; } = [];

    /// <summary>True if the archive has entries that the backup lacks.</summary>
    public bool HasEntries => Segments.Exists(name => name.Last > Start);

    /// <summary>False for a shard that had no slots at the end of the last replay. The log of a removed shard ends for good.</summary>
    public bool HasSlots => !(Last?.Owned.IsEmpty ?? IsNew);

    /// <summary>The shard's state at the end of the last replay.</summary>
    public ShardState? Last { get; private set; }

    /// <summary>The last replay has every write that was acknowledged by this time.</summary>
    public long Until { get; private set; }

    private LogIndex Start => part is { } own ? backup.Parts[own].Position.Index : LogIndex.Zero;

    public static List<ShardReplay> OfParts(BaseBackup backup, TextWriter output) =>
        [.. backup.Parts.Select((head, part) => new ShardReplay(backup, part, head.Cluster, output))];

    /// <param name="use">Receives the data at the recovery point.</param>
    /// <param name="mayEndEarly">True if the archive need not reach the recovery point.</param>
    /// <exception cref="IOException">The archive does not reach the recovery point, or is damaged before it.</exception>
    public void Run(RecoveryPoint end, Action<PointInTimeView> use, bool mayEndEarly = false)
    {
        using var values = new OfflineValues(files: null);
        var state = part is { } own
            ? BackupFile.ReadPart(backup.Location, own, OfflineReplay.CreateReader(values)).Parts[own]
            : new KeyValueState(cluster);
        if (end.IsForeignTo(state))
            throw new IOException($"--until: {end.Text} is the id of a change in another cluster than that of {backup.Location}.");
        if (end.IsInsideLastEntryOf(state))
            throw new IOException($"--until is before the end of {backup.Location}. Name an earlier backup of the series.");

        History.Clear();
        History.Add((long.MinValue, state.Shard));
        Until = state.Timestamp - 1;
        try
        {
            var (view, next) = new OfflineReplay(state, values, output).ApplyUntil(Read(state, end), end);
            using (view)
            {
                Until = Math.Max(Until, next?.Timestamp - 1 ?? 0);

                // If the log of a shard without slots ends too early, the slots of all do not fit together.
                Last = view.Shard;
                if (next is null && HasSlots && !mayEndEarly && end != RecoveryPoint.End && !IsReached(state, end))
                    throw Unrecoverable($"{end.Text} is after the end of {_archive}.");
                end.ReportExcludedChange(state, next, output);
                use(view);
            }
        }
        catch (ColdValueException failure)
        {
            throw OfflineValues.Translate(failure);
        }
    }

    /// <summary>Writes the result of <see cref="Run"/>: a snapshot, or with shards, one part of a backup.</summary>
    public void Write(PointInTimeView view, int number, BackupFile.ChunkSink sink)
    {
        var entry = PointInTimeBackup.Describe(view.Position.Index, view.Timestamp);
        output.WriteLine($"Replayed the log{(view.Shard is { } own ? $" of shard {own.Id}" : "")} up to {entry}.");
        PointInTimeBackup.WriteSnapshot(view, view.Shard is null ? sink : bytes => DeploymentBackupFormat.WriteFrame(sink, number, bytes));
    }

    private bool IsReached(KeyValueState state, RecoveryPoint end) => state.AppliedIndex.Value >= end.Index || Until >= end.Timestamp;

    /// <summary>Returns the entries after those of a state. The caller applies each before it asks for the next.</summary>
    private IEnumerable<Entry> Read(KeyValueState state, RecoveryPoint end)
    {
        foreach (var name in Segments.Where(name => name.Last >= state.AppliedIndex))
        {
            if (TryRead(state, name, end) is not { } segment)
                yield break;
            foreach (var entry in segment.Entries)
            {
                if (entry.Index == state.AppliedIndex && entry.Position != state.Applied)
                    throw Unrecoverable($"{_archive}{name} has another entry {entry.Index} than the backup or the files before it.");
                if (entry.Index <= state.AppliedIndex)
                    continue;
                var before = state.Shard;
                yield return entry;
                if (!ReferenceEquals(state.Shard, before) && !Equals(state.Shard?.Owned, before?.Owned))
                    History.Add((entry.Timestamp, state.Shard));
                if (segment.Checksums.TryGetValue(entry.Index, out var expected) && state.Checksum != expected)
                {
                    throw Unrecoverable(
                        $"After entry {entry.Index} in {_archive}{name}, the data has the checksum {state.Checksum}, but the servers had "
                        + $"{expected}. Try the program of the servers' release, or another backup of the series.");
                }
            }

            Until = Math.Max(Until, name.Until);
        }
    }

    /// <summary>Returns null for a segment that cannot be used, but is not needed either.</summary>
    private ArchiveSegment? TryRead(KeyValueState state, SegmentName name, RecoveryPoint end)
    {
        try
        {
            return name.IsEmpty && name.Last == state.AppliedIndex ? new ArchiveSegment(cluster)
                : name.First <= state.AppliedIndex.Next ? _archive.Read(name)
                : throw new InvalidBackupException($"{_archive} lacks the entries {state.AppliedIndex.Next} to {name.First.Previous}.");
        }
        catch (InvalidBackupException) when (name.Last == state.AppliedIndex)
        {
            // The segment could only have shown that the backup is of another history.
            return new ArchiveSegment(cluster);
        }
        catch (InvalidBackupException damage)
        {
            return IsReached(state, end) ? null : throw Unrecoverable(damage.Message);
        }
    }

    private InvalidBackupException Unrecoverable(string problem) => new(
        $"{problem} The last time that can be recovered from {backup.Location} is {TextFormat.Time(Math.Max(Until, backup.From))}.");
}
