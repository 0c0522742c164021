using System.Runtime.CompilerServices;
using AkkaKv.Core.State;

namespace AkkaKv.Simulation.Checkpoints;

/// <summary>Deliberate bugs in tiering (rule R38).</summary>
internal static class TieringMutants
{
    private const string FileIsGone = "the data has been replaced|isStubsFileOnDisk";
    private const string Differs = "^R38: the reply, the checksum or the size differs";

    public static IReadOnlyList<CheckpointMutant> All { get; } =
    [
        new("a value is dropped before its file is durable", FileIsGone) { BeforeResidencyStep = DropUnfinished },
        new("a file is released under a stub", FileIsGone)
        {
            BeforeResidencyStep = static state => state.Residency!.Dispose(),
            FirstSeed = 5,
        },
        new("a file is released under a view", FileIsGone)
        {
            AfterViewOpened = static state => ViewsOf(state.TableOf(0)!).ForEach(static view => FilesOf(view)?.Dispose()),
        },
        new("a late load is promoted over a newer write", $"{Differs}|^R38: a view|^R37: the snapshot")
        {
            BeforeResidencyStep = ForLoadedValues(static (state, table, now, loaded) =>
            {
                if (now.Version != loaded.Version && now.Header == loaded.Header!.Value with { Version = now.Version })
                    state.Exchange(table, now, loaded);
            }),
        },
        new("the preloading ends early", "^R38: stubs or their offsets remain")
        {
            BeforeResidencyStep = static state => PreloaderOf(state.Residency!) = null,
        },
        new("a file is released when its preloading begins", FileIsGone)
        {
            BeforeResidencyStep = static state =>
            {
                if (state.Residency is { HasTiering: false, IsPreloading: true } residency) residency.Dispose();
            },
            FirstSeed = 11,
        },
        new("a later manifest forgets the file of an external value", "has its value in a file that is not available")
        {
            Begin = static (storage, state) =>
            {
                state.TableOf(0)!.Files.ListFiles().ForEach(static file => file.ExternalFiles = []);
                return storage.Checkpoints.Begin(state);
            },
        },
        new("a manifest forgets a new expiry", "^R37: the snapshot .* differs")
        {
            Begin = static (storage, state) =>
            {
                state.TableOf(0)!.Files.ListFiles().ForEach(static file => file.Overrides = null);
                return storage.Checkpoints.Begin(state);
            },
        },
        new("a load counts as a write", "^R38: residency has made a key dirty")
        {
            BeforeResidencyStep = ForLoadedValues(static (_, table, now, _) => table.Files.OnChanging(new TableChange(now, now))),
        },
        new("a stub is charged less", Differs)
        {
            BeforeResidencyStep = static state =>
            {
                var table = state.TableOf(0)!;
                SetItemMemory(table, table.ItemMemory + -table.Heap.Stubs.SavedBytes);
            },
        },
        new("damage reads as absent", "^R38: a damaged value is no error")
        {
            Find = static (table, stub) => Record.Exception(() => stub.Load()) is null ? CheckpointMutant.None.Find(table, stub) : null,
        },
    ];

    /// <summary>Points keys at the files of a checkpoint that may still fail.</summary>
    private static void DropUnfinished(KeyValueState state)
    {
        var (table, items) = (state.TableOf(0)!, new List<Item>());
        table.Scan(0, int.MaxValue, timestamp: 0, items, ItemAccess.KeyOnly);
        foreach (var item in items.Select(listed => table.FindStored(listed.Key, listed.Hash)!))
        {
            if (table.Files.GroupAt(item.Location.Address) is not FileGroup { IsDurable: false, Values: { } file } group) continue;
            if (group.ValueOffsets[table.Files.Places[item.Location.Address].Entry] is > 0 and var offset)
                state.Exchange(table, item, new ColdItem(item.Key.ToArray(), item.Hash, ItemOutline.Of(item), new(file, offset)));
        }
    }

    /// <summary>Passes each record that has been loaded to an action, after the current item of its key.</summary>
    private static Action<KeyValueState> ForLoadedValues(Action<KeyValueState, KeyTable, Item, Item> act) => state =>
    {
        var table = state.TableOf(0)!;
        while (state.Residency!.Values.TryTakeAccessed() is var (stub, value))
        {
            if (value is RecordItem && table.FindStored(stub.Key, stub.Hash) is { } now)
                act(state, table, now, stub.With(value, ItemAccess.View));
        }
    };

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_preloader")]
    private static extern ref ValuePreloader? PreloaderOf(Residency residency);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_views")]
    private static extern ref List<TableView> ViewsOf(KeyTable table);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_files")]
    private static extern ref DataFileHold? FilesOf(TableView view);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_ItemMemory")]
    private static extern void SetItemMemory(KeyTable table, MemoryEstimate value);
}
