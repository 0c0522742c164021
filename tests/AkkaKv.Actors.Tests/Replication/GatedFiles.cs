using AkkaKv.Storage;

namespace AkkaKv.Actors.Tests.Replication;

/// <summary>A slow disk, on which some files cannot be locked or opened until the gate opens.</summary>
/// <param name="files">The real directory.</param>
/// <param name="prefix">The start of the names of those files.</param>
/// <param name="gate">The gate.</param>
internal sealed class GatedFiles(IFileSystem files, string prefix, ManualResetEventSlim gate) : IFileSystem
{
    private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when a call waits at the closed gate.</summary>
    public Task WhenReached => _reached.Task;

    public string Root => files.Root;

    public IDisposable Lock(string name) => files.Lock(Pass(name));

    public IReadOnlyList<string> List() => files.List();

    public IFile Open(string name) => files.Open(Pass(name));

    public IFile Create(string name) => files.Create(name);

    public void Rename(string name, string newName) => files.Rename(name, newName);

    public void Delete(string name) => files.Delete(name);

    public void Preallocate(string name, long bytes) => files.Preallocate(name, bytes);

    public void Quarantine(string name, string folder) => files.Quarantine(name, folder);

    public void SyncDirectory() => files.SyncDirectory();

    private string Pass(string name)
    {
        if (gate.IsSet || !name.StartsWith(prefix, StringComparison.Ordinal))
            return name;
        _reached.TrySetResult();
        gate.Wait(Wait.Timeout);
        return name;
    }
}
