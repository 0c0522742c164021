using AkkaKv.Core.State;
using AkkaKv.Storage.Checkpoints;

namespace AkkaKv.Simulation.Tiering;

/// <summary>The data files as a <see cref="ValueStore"/> sees them. Checkers read values too, so a read triggers no armed fault.</summary>
internal sealed class SimulatedDataFiles(IDataFiles files, SimulatedFileSystem disk) : IDataFiles
{
    private TimeSpan _slept;
    private ReadRetries? _retries;

    /// <summary>Sees each read, and returns true if it gets wrong bytes.</summary>
    public Func<DataFileId, long, bool>? Corrupts { get; set; }

    /// <summary>Returns the number of I/O errors that a read meets before the disk works again.</summary>
    public Func<int>? DrawErrors { get; init; }

    /// <summary>True for a mutant that does not wait for an error to pass.</summary>
    public bool SkipsRetries { get; init; }

    public bool TryRetain(DataFileId id, bool isForReader) => files.TryRetain(id, isForReader);

    public void Release(DataFileId id, bool isForReader) => files.Release(id, isForReader);

    public void MarkDamaged(DataFileId id) => files.MarkDamaged(id);

    public bool IsDamaged(DataFileId id) => files.IsDamaged(id);

    public void Read(DataFileId id, long offset, Span<byte> destination, bool isRetry)
    {
        (files as DataFileDirectory)?.Retries = _retries ??= new ReadRetries(() => _slept, time => _slept += time);
        var (inject, errors) = (disk.Inject, DrawErrors?.Invoke() ?? 0);
        disk.Inject = errors == 0 ? null : _ => errors-- > 0 ? new FileFault(FaultKind.Error, SimulatedFileSystem.IoError) : default;
        try
        {
            files.Read(id, offset, destination, isRetry && !SkipsRetries);
        }
        finally
        {
            disk.Inject = inject;
        }

        if (Corrupts?.Invoke(id, offset) == true) destination[0] ^= 1;
    }
}
