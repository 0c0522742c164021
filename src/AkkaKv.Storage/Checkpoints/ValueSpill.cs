using AkkaKv.Core.State;

namespace AkkaKv.Storage.Checkpoints;

/// <summary>
/// Lets values leave memory below feature level 7, where no checkpoint may be written (rule R38). It writes the dirty keys to data files
/// that no manifest names, so the directory keeps its format and a start deletes them. The first checkpoint takes them over.
/// </summary>
internal sealed class ValueSpill(DataFileDirectory directory)
{
    /// <summary>While a snapshot loads, values are written only if they take the data's limit divided by this number.</summary>
    private const int BatchDivisor = 16;

    /// <summary>The files that the state has. A stub holds only its own, and only once there is one.</summary>
    private DataFileHold? _files;

    /// <summary>Captures the state between two entries, while no checkpoint runs. Returns the work, for any thread.</summary>
    public Action Begin(KeyValueState state, CancellationToken cancellation = default)
    {
        var files = new DataFileHold(directory);
        var plan = new CleaningPlan(state, new(StorageOptions.DataFileBytesMax, CopiedBytesMax: 0, IsSpaceLow: false), files.TryAdd);
        var (view, tables) = state.OpenCheckpoint(plan);
        view.IsOwnSnapshot = true;
        Release();
        _files = files;
        return () => Write(view, tables, files, cancellation);
    }

    /// <summary>Called while a snapshot loads that has its values inside it, and that may be larger than the memory.</summary>
    public void LimitMemory(KeyValueState state, long bytesMax, CancellationToken cancellation)
    {
        if (state.ResidentBytes < bytesMax || state.Tiers.DirtyBytes < bytesMax / BatchDivisor) return;
        var residency = state.Residency ??= new Residency(state, directory.Values!);
        Begin(state, cancellation)();
        while (residency.Step(bytesMax: 0) | state.Compact()) cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>Called when a checkpoint has begun, which holds the files itself.</summary>
    public void Release() => Interlocked.Exchange(ref _files, null)?.Dispose();

    private void Write(PointInTimeView view, List<TableCapture> tables, DataFileHold files, CancellationToken cancellation)
    {
        var isWritten = false;
        try
        {
            using var writer = new DataFileWriter(directory, cancellation.ThrowIfCancellationRequested);
            foreach (var file in tables.SelectMany(table => writer.WriteFiles(table, view.Position.Index))) files.TryAdd(file.Id);
            view.ThrowIfAbandoned();
            isWritten = true;
        }
        finally
        {
            Checkpoint.EndCapture(view, tables, directory, isWritten);
        }
    }
}
