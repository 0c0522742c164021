namespace AkkaKv.Core.State;

/// <summary>Keeps data files on disk until it is disposed. It does no I/O, and is not thread-safe.</summary>
/// <param name="isForReader">See <see cref="IDataFiles.TryRetain"/>.</param>
internal sealed class DataFileHold(IDataFiles files, bool isForReader = false) : IDisposable
{
    private readonly Dictionary<DataFileId, bool> _ids = [];

    public IReadOnlyCollection<DataFileId> Ids => _ids.Keys;

    /// <returns>False if the file has been deleted.</returns>
    public bool TryAdd(DataFileId id) => _ids.ContainsKey(id) || (files.TryRetain(id, isForReader) && _ids.TryAdd(id, true));

    public void Dispose()
    {
        foreach (var id in Ids) files.Release(id, isForReader);
        _ids.Clear();
    }
}
