using AkkaKv.Core;
using AkkaKv.Core.Search;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Search;

/// <summary>
/// Rule R34: the saved indexes of one server. They outlive crashes, installed snapshots and SWAPDB. Saves are rare, so most files have
/// changed documents, and some files are damaged.
/// </summary>
internal sealed class SimulatedIndexFiles(SearchWorkload workload)
{
    /// <summary>The clock advances once in this many steps of the replica, which allows one save.</summary>
    private const int StepsPerSave = 50;

    private const int StepsPerDamage = 499;

    private readonly MemoryCacheFiles _files = new();
    private (int Generation, SavedIndexes? Saved) _process;
    private int _steps;

    public void BeforeReplicaStep(SimulatedServer server)
    {
        if (_process.Saved is null || _process.Generation != server.Generation)
            _process = (server.Generation, new(_files, build: 0, new HeapTable(), Clock, Report) { BytesMin = 0 });
        if (++_steps % StepsPerDamage == 0 && _files.Contents.Values.FirstOrDefault() is { } file) file[_steps % file.Length] ^= 1;

        var state = server.Replica!.State;
        if (_steps % 3 != 0) _process.Saved!.Step(state, usableDiskBytes: long.MaxValue);
        foreach (var (_, index, _) in state.Indexes.Catalog.All)
        {
            if (index.Building is not { Loaded: { } loaded } build) continue;
            workload.Count(SearchEvent.SavedDocumentsKept, !build.IsDone && loaded.Content.Unmatched!.Count < loaded.Fingerprints.Count);
            workload.Count(SearchEvent.SavedDocumentsSwept, build.IsDone && loaded.Content.Unmatched!.Count > 0);
        }
    }

    private long Clock() => _steps / StepsPerSave * SavedIndexes.RetryMilliseconds;

    private void Report(string line) => workload.Count(SearchEvent.SavedIndexDamaged, line.Contains("damaged", StringComparison.Ordinal));
}
