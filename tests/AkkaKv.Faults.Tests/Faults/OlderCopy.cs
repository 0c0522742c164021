namespace AkkaKv.Faults.Tests.Faults;

/// <summary>A copy of a stopped server's files, which is restored later to simulate a rollback of its disk.</summary>
internal sealed class OlderCopy : IDisposable
{
    private readonly string _directory;
    private readonly TemporaryFolder _copy = new();

    public OlderCopy(string directory)
    {
        _directory = directory;
        CopyFiles(directory, _copy.Root);
    }

    /// <summary>Replaces the server's current files with the copy. The server must be stopped.</summary>
    public void Restore()
    {
        foreach (var file in Directory.GetFiles(_directory))
            File.Delete(file);
        foreach (var quarantined in Directory.GetDirectories(_directory))
            Directory.Delete(quarantined, recursive: true);
        CopyFiles(_copy.Root, _directory);
    }

    public void Dispose() => _copy.Dispose();

    private static void CopyFiles(string from, string to)
    {
        foreach (var file in Directory.GetFiles(from))
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
    }
}
