using AkkaKv.Storage;

namespace AkkaKv.Simulation.Mutants;

/// <summary>
/// A disk that acknowledges syncs without performing them, as some cheap drives do. Newly created files are still synced, so that storage
/// can be created.
/// </summary>
internal sealed class NoSyncDisk(SimulatedFileSystem disk) : DiskDecorator(disk)
{
    public override IFile Open(string name) => new FileDecorator(base.Open(name), static () => { });
}
