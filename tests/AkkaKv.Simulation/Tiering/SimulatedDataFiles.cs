using AkkaKv.Core.State;

namespace AkkaKv.Simulation.Tiering;

/// <summary>The data files as a <see cref="ValueStore"/> sees them. Checkers read values too, so a read triggers no armed fault.</summary>
internal sealed class SimulatedDataFiles(IDataFiles files, SimulatedFileSystem disk) : IDataFiles
{
    /// <summary>Sees each read, and returns true if it gets wrong bytes.</summary>
    public Func<DataFileId, long, bool>? Corrupts { get; set; }

    public bool TryRetain(DataFileId id) => files.TryRetain(id);

    public void Release(DataFileId id) => files.Release(id);

    public void MarkDamaged(DataFileId id) => files.MarkDamaged(id);

    public bool IsDamaged(DataFileId id) => files.IsDamaged(id);

    public void Read(DataFileId id, long offset, Span<byte> destination)
    {
        var inject = disk.Inject;
        disk.Inject = null;
        files.Read(id, offset, destination);
        disk.Inject = inject;
        if (Corrupts?.Invoke(id, offset) == true) destination[0] ^= 1;
    }
}
