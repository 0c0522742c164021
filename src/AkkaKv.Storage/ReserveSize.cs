using AkkaKv.Core.State;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Storage;

/// <summary>Calculates the disk space that a server needs beside its files, so that its next snapshot always fits (rule R19).</summary>
/// <param name="State">The size of the state. The keys that a running checkpoint writes do not count as dirty.</param>
/// <param name="Current">The size of the current snapshot.</param>
internal readonly record struct ReserveSize(StorageOptions Options, StateSize State, SnapshotSize Current)
{
    /// <summary>The earlier data files that a running checkpoint keeps, and what it writes; null if none is running.</summary>
    public (long KeptBytes, long NewBytes)? Running { get; init; }

    /// <summary>The bytes on disk of snapshots that are not current yet, including one that is being received.</summary>
    public long PendingBytes { get; init; }

    /// <summary>The log after the current snapshot.</summary>
    public long LogBytes { get; init; }

    /// <summary>The part of that log that the state does not include yet. All of it counts as growth of the data.</summary>
    public long UnappliedBytes { get; init; }

    /// <summary>The space that the log must leave for the running snapshot, the next one, and all later ones.</summary>
    public long SnapshotBytes => Math.Max(0, Math.Max(WithFraming(RunningBytes), NextBytes + GrowthBytes) + LateGrowthBytes - WrittenBytes);

    /// <summary>
    /// Space beyond the need. It triggers a snapshot before space runs out, keeps a state that fills half the disk from being rewritten
    /// after every few bytes, and lets cleaning keep up with overwrites.
    /// </summary>
    public long HeadroomBytes => Math.Max(Math.Max(Options.SegmentBytes / 2, (NextBytes - LargeCommandBytes) / 8), CleaningBytes);

    /// <summary>The most keys that are dirty after one more batch of ordinary entries that add no data.</summary>
    public long OrdinaryBytes => Math.Min(State.Bytes, State.DirtyOrLargeBytes + Options.CheckpointMarginBytes);

    /// <summary>What a large command can add to that. It needs memory for each record that it changes, but none for long strings.</summary>
    public long LargeCommandBytes =>
        WritesEverything ? 0 : Math.Min(State.Bytes - OrdinaryBytes, Options.CommandMemoryBytes + State.CleanLongStringBytes);

    /// <summary>The most that the next snapshot writes.</summary>
    public long NextBytes =>
        WritesEverything ? CompleteBytes : Current.OwnBytes + WithFraming(OrdinaryBytes + LargeCommandBytes + UnappliedBytes);

    /// <summary>What the files can gain without new data, which leaves less space for later snapshots.</summary>
    public long GrowthBytes => Math.Max(0, Math.Max(FileBytesAfterRunning, CleanedFileBytes - FreedLogBytes) - Current.Bytes);

    /// <summary>
    /// Space for what the data still gains once growth is refused: writes in flight, locks, cached scripts and users. Data counts twice,
    /// because a snapshot is written beside the previous one.
    /// </summary>
    public long LateGrowthBytes => Math.Max(Options.SegmentBytes / 2, 2 * Options.LateGrowthBytesMin);

    /// <summary>The part of the need that is on disk already. The reserve for checkpoints has no part for a received snapshot.</summary>
    public long WrittenBytes => WritesEverything ? PendingBytes : Math.Min(PendingBytes, RunningBytes);

    /// <summary>The space without which no snapshot can be completed, even if nothing else changes.</summary>
    public long LeastBytes => WithFraming(Math.Max(State.DirtyBytes, RunningBytes)) - PendingBytes;

    /// <summary>True below feature level 7, and before the first checkpoint that has keys.</summary>
    private bool WritesEverything => Current.DataFiles == 0;

    private long RunningBytes => Running?.NewBytes ?? 0;

    private long FileBytesAfterRunning => Running is var (kept, added) && !WritesEverything ? kept + added : Current.Bytes;

    private long CleaningBytes => WritesEverything ? 0 : (State.DirtyBytes - State.DirtyLargeBytes) / 2;

    private long LiveBytes => WithFraming(State.Bytes);

    /// <summary>The size of a snapshot of all keys. A state that is loading lacks its data, so the current snapshot counts too.</summary>
    private long CompleteBytes =>
        Math.Max(LiveBytes, Math.Min(Current.Bytes + LogBytes, Math.Max(Current.Bytes, LiveBytes) + UnappliedBytes));

    /// <summary>The most that the files take after cleaning, which leaves the dead items that are not worth it.</summary>
    private long CleanedFileBytes =>
        WritesEverything ? CompleteBytes : LiveBytes + (LiveBytes / CleaningPlan.CopiedPerFreedMax) + UnappliedBytes;

    /// <summary>A snapshot frees its log, except for the segment in which it ends.</summary>
    private long FreedLogBytes => Math.Max(0, LogBytes - Options.SegmentBytes);

    /// <summary>Returns true if the next checkpoint fits, whichever keys one more batch of entries makes dirty.</summary>
    /// <param name="heldBytes">The space beside the current snapshot, including what a running checkpoint has written.</param>
    public bool FitsInto(long heldBytes) =>
        WritesEverything || FileBytesAfterRunning + OrdinaryBytes + LargeCommandBytes <= Current.Bytes + heldBytes;

    /// <summary>Returns the size after the running checkpoint has failed, which makes its keys dirty again.</summary>
    public ReserveSize AfterFailure() => this with { State = State with { DirtyBytes = State.DirtyBytes + RunningBytes }, Running = null };

    /// <summary>Adds the framing of blocks. Separate values can add up to 3 % between short ones, which the margins must cover.</summary>
    private static long WithFraming(long bytes) => bytes + (bytes / 1_000);
}
