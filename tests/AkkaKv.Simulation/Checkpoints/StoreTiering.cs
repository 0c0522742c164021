using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Tiering;

namespace AkkaKv.Simulation.Checkpoints;

/// <summary>Drops, loads and promotes the values of a <see cref="CheckpointedStore"/>, and reads them through views (rule R38).</summary>
internal sealed class StoreTiering(Random random, CheckpointMutant mutant) : IValueReaders
{
    private readonly List<Action> _loads = [];
    private TieringMode _mode;
    private OpenView? _view;

    /// <summary>What has happened, for checks of the coverage.</summary>
    public SortedSet<string> Events { get; } = [];

    /// <summary>Draws the mode of the next run, and returns what creates its store.</summary>
    public Func<IDataFiles, ValueStore> OnStarting(SimulatedFileSystem disk)
    {
        var (previous, isShortSeparate) = (_mode, random.Next(3) > 0);
        (_mode, _view) = ((TieringMode)(random.Next(5) % 3), null);
        _loads.Clear();
        if (previous == TieringMode.Off != (_mode == TieringMode.Off)) Events.Add(_mode == TieringMode.Off ? "off" : "on");

        return files => new(new SimulatedDataFiles(files, disk), this, random.Pick([0, 50_000])) { SeparatesShortValues = isShortSeparate };
    }

    public PreloadRule DrawPreloadRule() => new(_mode != TieringMode.Off, random.Pick([0, 0, 0, 1 << 30]), random.Pick([0, 150]));

    public void Start(Action work, bool isForLog) => _loads.Insert(random.Next(_loads.Count + 1), work);

    /// <summary>Does what may happen between two entries.</summary>
    public void Step(KeyValueState state, KeyValueState reference)
    {
        if (state.Residency is not { } residency) return;
        switch (random.Next(24))
        {
            case 0: BeginLoads(state); break;
            case 1: ReadDamaged(state); break;
            case 2 or 3 or 4: ReadView(state, reference); break;
            default: break;
        }

        // Preloading is slow, so that checkpoints overlap it.
        if ((!residency.IsPreloading || random.Next(8) == 0) && _loads is [.., var load] && _loads.Remove(load)) load();
        var (stubs, dirty) = (state.Tiers.Stubs, state.Size.DirtyBytes);
        mutant.BeforeResidencyStep?.Invoke(state);
        if (_mode != TieringMode.DropsAll) residency.Step(random.Next(12) == 0 ? 0 : long.MaxValue / 2);
        for (var hasMore = _mode == TieringMode.DropsAll; hasMore;) hasMore = residency.Step(bytesMax: 0);
        if (_mode == TieringMode.Off && state.Tiers.Stubs > stubs) throw new SafetyViolationException("R38: a drop without tiering");
        if (residency.TakePreloadedCount() > 0) Events.Add(state.Residency is null ? "all preloaded" : "some preloaded");
        if (state.Tiers.Stubs != stubs) Events.Add(state.Tiers.Stubs > stubs ? "drop" : "promotion");
        if (state.Size.DirtyBytes != dirty && !IsCapturing) throw new SafetyViolationException("R38: residency has made a key dirty");
        state.Compact();
    }

    /// <summary>True while a checkpoint is written. A block that moves then becomes dirty.</summary>
    public bool IsCapturing { get; set; }

    /// <summary>Lets go of the files that the last checkpoint has replaced, as a server does before the next.</summary>
    public static void Settle(KeyValueState state)
    {
        while (state.Residency is { IsSettled: false } residency) residency.Step(state.ResidentBytes);
    }

    /// <summary>Called after a checkpoint that no write has overlapped. Without tiering, nothing of it may remain then.</summary>
    public void FinishPreloading(KeyValueState state, KeyValueState reference)
    {
        if (_mode != TieringMode.Off) return;
        Settle(state);
        while (state.Residency is { IsPreloading: true })
        {
            while (_loads is [.., var load] && _loads.Remove(load)) load();
            Step(state, reference);
        }

        var files = state.Tables.SelectMany(static found => found.Table.Files.ListFiles());
        if (state.Residency is not null || state.Tiers.Stubs > 0 || files.Any(static file => file.ValueOffsets.Length > 0))
            throw new SafetyViolationException("R38: stubs or their offsets remain without tiering");
    }

    /// <summary>Reads the rest of the open view, which must have the items of the time at which it was opened.</summary>
    public void CloseView()
    {
        if (_view is not { } open) return;
        _view = null;
        if (open.Hash + HashOf(open.View, int.MaxValue) != open.Expected) throw new SafetyViolationException("R38: a view has changed");
        open.View.Dispose();
        Events.Add("view");
    }

    private static ulong HashOf(PointInTimeView view, int batches)
    {
        var hash = 0UL;
        while (batches-- > 0 && view.TryNext(out var items))
            foreach (var item in items.Span) hash += StateDigest.HashOf(item) * (ulong)((2 * view.Database) + 1);
        return hash;
    }

    private void ReadView(KeyValueState state, KeyValueState reference)
    {
        if (_view is null)
        {
            using var expected = reference.OpenView();
            _view = new OpenView(state.OpenView(), HashOf(expected, int.MaxValue), Hash: 0);
            mutant.AfterViewOpened?.Invoke(state);
        }

        _view = _view with { Hash = _view.Hash + HashOf(_view.View, random.Next(4)) };
        if (random.Next(25) == 0) CloseView();
    }

    /// <summary>The loads end after later entries, and make their values candidates for promotion.</summary>
    private void BeginLoads(KeyValueState state)
    {
        var values = new LoadedValues(state.Residency!.Values);
        foreach (var stub in ServerTiering.StubsOf(state).Where(_ => random.Next(4) == 0)) values.Find(stub, ItemAccess.View);
        if (values.IsIncomplete) values.Load(isForLog: false, static () => { });
    }

    private void ReadDamaged(KeyValueState state)
    {
        if (ServerTiering.StubsOf(state) is not { Count: > 0 } stubs) return;
        var (stub, files, reads) = (random.Pick(stubs), (SimulatedDataFiles)state.Residency!.Values.Files, state.Residency.Values.Reads);
        files.Corrupts = static (_, _) => true;
        var failure = Record.Exception(() => mutant.Find(state.TableOf(0)!, stub));
        files.Corrupts = null;
        if (state.Residency.Values.Reads == reads) return;
        if (failure is not ColdValueException { IsDamage: true }) throw new SafetyViolationException("R38: a damaged value is no error");
        Events.Add("damage");
    }

    private sealed record OpenView(PointInTimeView View, ulong Expected, ulong Hash);
}
