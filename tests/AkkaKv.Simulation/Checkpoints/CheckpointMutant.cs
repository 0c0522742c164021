using System.Runtime.CompilerServices;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Storage;
using AkkaKv.Storage.Checkpoints;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Simulation.Checkpoints;

/// <summary>A deliberate bug in checkpoints (rule R37).</summary>
/// <param name="Violation">A pattern for the message with which a <see cref="CheckpointSchedule"/> must report it.</param>
internal sealed record CheckpointMutant(string Name, string Violation)
{
    private const string WrongContents = "^R37: the snapshot .* differs|differs from its value in memory";
    private const string MissingFile = "a data file of the checkpoint is missing";

    public static CheckpointMutant None { get; } = new("none", "");

    public static IReadOnlyList<CheckpointMutant> All { get; } =
    [
        new("a deletion leaves its bit", "_itemsWritten == view.Count")
        {
            BeforeEntry = ForSavedKeys(static (saved, now) =>
            {
                if (now is null) saved.File.Change(KeySize.Of(saved.Item), saved.Place.Entry, +1);
            }),
        },
        StaysClean("a record that is edited in place", static (old, now) => now is RecordItem && now.Location == old.Location),
        StaysClean("a long string that is overwritten in place", static (old, now) => now == old && now is StringItem),
        StaysClean("a hash whose fields are swept", static (old, now) => now is CollectionItem && now != old && now.Version == old.Version),
        StaysClean("a key with a new expiry", static (old, now) => now.ExpireAt != old.ExpireAt),
        new("a block that moves loses its place", "place != default")
        {
            BeforeEntry = ForSavedKeys(static (saved, now) =>
            {
                if (now is RecordItem && now.Version == saved.Item.Version && now.Location != saved.Item.Location)
                    saved.Table.Files.Places[now.Location.Address] = default;
            }),
            FirstSeed = 5,
        },
        new("a rollback loses a place", "place != default")
        {
            BeforeEntry = ForSavedKeys(static (saved, now) =>
            {
                if (now is RecordItem && now.Version == saved.Item.Version && saved.File.Returns > 0)
                    saved.Table.Files.Places[now.Location.Address] = default;
            }),
        },
        new("a captured key is read after its write", "an item has an invalid version")
        {
            BeforeEntry = static state => () => HandOverNewVersions(state.TableOf(0)!),
            FirstSeed = 8,
        },
        new("a manifest precedes the sync of a data file", "damaged data in .*/data-") { Disk = static disk => new UnsyncedDataDisk(disk) },
        new("a manifest precedes the name of a data file", MissingFile) { Disk = static disk => new UnsyncedNameDisk(disk) },
        new("a data file is deleted before the checkpoint is current", MissingFile)
        {
            Disk = static disk => new EagerDeletionDisk(disk, FileCall.Rename),
        },
        new("a data file is deleted under an export", MissingFile) { Disk = static disk => new EagerDeletionDisk(disk, FileCall.Delete) },
    ];

    /// <inheritdoc cref="Mutant.FirstSeed"/>
    public int FirstSeed { get; init; } = 1;

    /// <summary>Sees the state before an entry, and returns what runs after it.</summary>
    public Func<KeyValueState, Action>? BeforeEntry { get; init; }

    public Action<KeyValueState>? BeforeResidencyStep { get; init; }

    public Action<KeyValueState>? AfterViewOpened { get; init; }

    /// <summary>Looks up the key of a stub, with its value.</summary>
    public Func<KeyTable, ColdItem, Item?> Find { get; init; } = static (table, stub) => table.Find(stub.Key, stub.Hash, ItemAccess.Copy);

    public Func<SimulatedFileSystem, IFileSystem> Disk { get; init; } = static disk => disk;

    public Func<ReplicaStorage, KeyValueState, Checkpoint> Begin { get; init; } =
        static (storage, state) => storage.Checkpoints.Begin(state);

    private static CheckpointMutant StaysClean(string what, Func<Item, Item, bool> isMissed) => new($"{what} stays clean", WrongContents)
    {
        BeforeEntry = ForSavedKeys((saved, now) =>
        {
            if (now is not null && isMissed(saved.Item, now)) saved.Table.Files.Move(now.Location.Address, now, saved.Place);
        }),
    };

    /// <summary>Passes each key that was in a data file before an entry to an action, with its item afterwards.</summary>
    private static Func<KeyValueState, Action> ForSavedKeys(Action<SavedKey, Item?> act) => state =>
    {
        var table = state.TableOf(0)!;
        var keys = (from item in CheckpointSchedule.KeysOf(table)
                    let file = table.Files.GroupAt(item.Location.Address) as FileGroup
                    where file is not null
                    select new SavedKey(table, item, file, table.Files.Places[item.Location.Address])).ToList();
        return () => keys.ForEach(saved => act(saved, table.Find(saved.Item.Key, saved.Item.Hash, ItemAccess.View)));
    };

    private static void HandOverNewVersions(KeyTable table)
    {
        if (CaptureOf(table.Files) is not { } capture) return;
        var (preserved, old) = (PreservedOf(capture), new List<Item>());
        preserved.Take(old);
        foreach (var item in old) preserved.Add(table.Find(item.Key, item.Hash, ItemAccess.View) ?? item, replacement: default);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_capture")]
    private static extern ref TableCapture? CaptureOf(TableFiles files);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_preserved")]
    private static extern ref PreservedItems PreservedOf(TableCapture capture);

    private sealed record SavedKey(KeyTable Table, Item Item, FileGroup File, Place Place);

    private sealed class UnsyncedDataDisk(SimulatedFileSystem disk) : DiskDecorator(disk)
    {
        public override IFile Create(string name) =>
            name.Contains("-part-") ? new FileDecorator(base.Create(name), static () => { }) : base.Create(name);
    }

    private sealed class UnsyncedNameDisk(SimulatedFileSystem disk) : SkippedSyncDisk(disk)
    {
        protected override bool SkipsSyncAfter(string name, string newName) => FileNames.IsDataFile(newName, out _);
    }

    /// <summary>Deletes all data files that the newest manifest does not name, when that gets its name or the old one is deleted.</summary>
    private sealed class EagerDeletionDisk(SimulatedFileSystem disk, FileCall when) : DiskDecorator(disk)
    {
        public override void Rename(string name, string newName)
        {
            base.Rename(name, newName);
            if (when == FileCall.Rename && FileNames.IsSnapshot(newName, out _)) DeleteOthers();
        }

        public override void Delete(string name)
        {
            base.Delete(name);
            if (when == FileCall.Delete && FileNames.IsSnapshot(name, out _)) DeleteOthers();
        }

        private void DeleteOthers()
        {
            if (List().LastOrDefault(static name => FileNames.IsSnapshot(name, out _)) is not { } newest) return;
            using var manifest = Storage.Snapshots.SnapshotFileReader.Open(this, newest);
            foreach (var name in List())
                if (FileNames.IsDataFile(name, out var id) && manifest.DataFiles.All(file => file.Id != id)) base.Delete(name);
        }
    }
}
