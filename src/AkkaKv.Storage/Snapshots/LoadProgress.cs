using AkkaKv.Core;

namespace AkkaKv.Storage.Snapshots;

/// <summary>How much of a snapshot has been loaded into memory. Other threads read it for diagnosis.</summary>
internal sealed class LoadProgress
{
    private readonly Lock _lock = new();

    /// <summary>The last entry that the snapshot covers.</summary>
    public LogIndex Index { get; set; }

    /// <summary>The size of the snapshot; 0 while none is being loaded.</summary>
    public long Length { get; set; }

    public long LoadedBytes { get; set; }

    /// <summary>The number of keys if they are loaded without their separate values; otherwise 0.</summary>
    public long Keys { get; set; }

    public long LoadedKeys { get; set; }

    /// <summary>Counts what one of the loading threads has read.</summary>
    public void Add(long bytes, long keys)
    {
        lock (_lock) (LoadedBytes, LoadedKeys) = (LoadedBytes + bytes, LoadedKeys + keys);
    }
}
