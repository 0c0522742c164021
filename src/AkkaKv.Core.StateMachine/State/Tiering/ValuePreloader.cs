namespace AkkaKv.Core.State;

/// <summary>
/// Loads the values that a start has left on disk, from the newest data file to the oldest (rule R38). The readers decode one batch at a
/// time, and <see cref="Residency"/> promotes it between entries.
/// </summary>
/// <param name="promote">Gets each value with the stub that it was read for, which may have been replaced since.</param>
internal sealed class ValuePreloader(KeyValueState state, ValueStore values, Action<KeyTable, ColdItem, Item> promote)
{
    private readonly Dictionary<FileGroup, bool> _isVisited = [];
    private ValueScan? _scan;
    private volatile bool _isReading;

    /// <summary>Promotes the last batch, and starts the next. Returns false when all files are read, or the memory is used up.</summary>
    /// <param name="freeBytes">The memory that further values may take.</param>
    public bool Step(long freeBytes)
    {
        if (_isReading) return freeBytes > 0;
        if (_scan is not null && state.Contains(_scan.Table))
        {
            freeBytes -= _scan.BatchBytes;
            if (freeBytes < 0) return false;
            foreach (var (stub, value) in _scan.Batch) promote(_scan.Table, stub, value);
            if (_scan.LacksMemory) return false;
        }

        if (_scan is null || _scan.IsAtEnd || !state.Contains(_scan.Table)) _scan = BeginNextFile();
        if (_scan is null || freeBytes <= 0) return false;
        _isReading = true;
        values.Readers.Start(Read, isForLog: false);
        return true;

        void Read()
        {
            _scan!.ReadBatch(freeBytes);
            _isReading = false;
        }
    }

    private ValueScan? BeginNextFile()
    {
        var (table, file) = state.Tables
            .SelectMany(static found => found.Table.Files.ListFiles().Select(file => (found.Table, File: file)))
            .Where(found => found.File.Values is { } cold && found.Table.Heap.Stubs.RefersTo(cold) && !_isVisited.ContainsKey(found.File))
            .OrderBy(static found => found.File.Id.Checkpoint.Value).LastOrDefault();
        if (file is null) return null;
        _isVisited[file] = true;
        return new ValueScan(table, file.Values!, file.Length);
    }
}
