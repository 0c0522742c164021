using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Storage;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.Salvage;

namespace AkkaKv.Server.Commands.Recovery;

/// <summary>What a stopped server has of a cluster whose majority is lost.</summary>
/// <param name="State">The result of the server's whole log, including entries that may not have been committed.</param>
/// <param name="Committed">The last entry that is known to have been committed.</param>
/// <param name="Values">Reads the cold values of the state.</param>
internal sealed record SurvivingData(KeyValueState State, LogIndex Committed, OfflineValues Values) : IDisposable
{
    /// <summary>
    /// The commit index is not stored. But no leader appends to more than this many uncommitted entries (R18), so an entry is committed if
    /// that many of its epoch follow it.
    /// </summary>
    private const int UncommittedMax = ConsensusSettings.EntriesInFlightDefault + EntryWindow.EntriesMax;

    /// <summary>Each repetition of a replay loads all keys. The last one drops all damaged keys, and not only a needed one.</summary>
    private const int RepetitionsMax = 8;

    /// <summary>The ordinal of the server; null if its damaged files do not show it.</summary>
    public ReplicaId? Owner { get; private init; }

    /// <summary>The keys that salvaging has removed from the state.</summary>
    public IReadOnlyList<LostKey> Lost { get; private init; } = [];

    /// <summary>The first entry that has needed a lost value; null if there is none.</summary>
    public LogIndex? AbsentFrom { get; private init; }

    /// <exception cref="StorageRefusedException">The storage has no data, or was written by a later release.</exception>
    /// <exception cref="DamagedDataException">The storage is damaged.</exception>
    public static SurvivingData Read(OfflineStorage storage, string directory, ReplaySupervisor supervisor) =>
        TryRead(() => Replay(storage.LoadSnapshot(), storage.ReadAfter(storage.Snapshot.Index), storage.Values, supervisor), directory)
            is { } data
            ? data with { Owner = storage.Identity.Server }
            : throw new StorageRefusedException(DiscardedIn(directory).Any()
                ? $"{directory} has only the damaged data that its server has discarded. Pass --salvage to read that"
                : $"{directory} has never received any data. Recover from another server's directory");

    /// <summary>Reads what is intact in a directory or, until its server is refilled, in the files that it has discarded.</summary>
    /// <exception cref="StorageRefusedException">The storage was written by a later release.</exception>
    /// <exception cref="DamagedDataException">Nothing is intact.</exception>
    public static SurvivingData Salvage(string directory, ReplaySupervisor supervisor, TextWriter output)
    {
        foreach (var source in DiscardedIn(directory).Prepend(directory))
        {
            output.WriteLine($"Reading what is intact in {source}...");
            var storage = new SalvagedStorage(LocalFiles.In(source));
            if (TryRead(() => ReplayIntact(storage, new OfflineValues(LocalFiles.In(source)), supervisor), source) is { } data)
                return data with { Owner = storage.OwnerIn(data.State) };

            // Files that were discarded before any later data may be arbitrarily old.
            if (!storage.IsBlank)
                break;
        }

        throw new DamagedDataException(
            $"{directory} has no intact snapshot, and no log from the first entry on. Use another server's directory, or a backup. To use "
            + "an earlier damaged-TIME folder, move it into the place of the data directory first");
    }

    public void Dispose() => Values.Dispose();

    private static IEnumerable<string> DiscardedIn(string directory) =>
        Directory.GetDirectories(directory, "damaged-*").OrderDescending(StringComparer.Ordinal);

    /// <summary>An entry that needs a damaged value leaves the state half changed, so the replay begins again.</summary>
    private static SurvivingData ReplayIntact(SalvagedStorage storage, OfflineValues values, ReplaySupervisor supervisor)
    {
        var failures = new List<(LogIndex Index, ColdItem Stub)>();
        while (true)
        {
            if (TryReplay() is { } data)
                return data;
        }

        SurvivingData? TryReplay()
        {
            var (state, lost) = (storage.LoadSnapshot(values.Store), new List<LostKey>());
            try
            {
                var data = Replay(state, storage.ReadAfter(state.Applied), values, supervisor, beforeEntry: index =>
                {
                    foreach (var (_, stub) in failures.Where(failure => failure.Index == index))
                        Drop([.. LostKey.Find(state, stub)]);
                    if (failures.Count == RepetitionsMax && failures[^1].Index == index)
                        Drop([.. LostKey.FindAll(state)]);
                });

                // Whatever the later entries have built under these keys may lack the beginning of the value.
                lost.FindAll(static key => !key.IsOverwritten).ForEach(key => key.Drop(state));
                Drop([.. LostKey.FindAll(state)]);
                return data with { Lost = lost, AbsentFrom = failures.Count > 0 ? failures[0].Index : null };
            }
            catch (ColdValueException failure) when (failure.IsDamage && failures.Count < RepetitionsMax)
            {
                failures.Add((state.AppliedIndex.Next, failure.Item));
                return null;
            }

            void Drop(List<LostKey> keys)
            {
                keys.ForEach(key => key.Drop(state));
                lost.AddRange(keys);
                state.Observers.OnCommand ??= new OverwriteDetector(lost).OnCommand;
            }
        }
    }

    private static SurvivingData? TryRead(Func<SurvivingData> read, string directory)
    {
        try
        {
            var data = read();
            return data.State.AppliedIndex > LogIndex.Zero ? data : null;
        }
        catch (SnapshotDamagedException damaged)
        {
            throw new DamagedDataException($"damaged snapshot in {directory}: {damaged.Message}", damaged);
        }
        catch (SoftwareTooOldException newer)
        {
            throw new StorageRefusedException(newer.Message, newer);
        }
    }

    private static SurvivingData Replay(
        KeyValueState state, IEnumerable<Entry> entries, OfflineValues values, ReplaySupervisor supervisor,
        Action<LogIndex>? beforeEntry = null)
    {
        supervisor.Begin(state, values);
        var (committed, barrier) = (state.AppliedIndex, state.AppliedIndex);
        foreach (var entry in entries)
        {
            if (entry.Epoch != state.Applied.Epoch) barrier = entry.Index;
            if (entry.Index - barrier >= UncommittedMax) committed = entry.Index + -UncommittedMax;
            beforeEntry?.Invoke(entry.Index);
            supervisor.Apply(entry);
        }

        supervisor.End();
        return new SurvivingData(state, committed, values);
    }
}
