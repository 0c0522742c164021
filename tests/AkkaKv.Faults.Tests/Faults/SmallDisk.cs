namespace AkkaKv.Faults.Tests.Faults;

/// <summary>Fills a disk with a file. Disposing deletes the file.</summary>
internal sealed class SmallDisk : IDisposable
{
    private readonly string _file;

    private SmallDisk(string file) => _file = file;

    /// <summary>Fills the file system that contains the directory. Use only on a small one.</summary>
    public static SmallDisk Fill(string directory)
    {
        var disk = new SmallDisk(Path.Combine(directory, "filler"));
        disk.FillUp();
        return disk;
    }

    /// <summary>Fills any space that has become free.</summary>
    public void FillUp()
    {
        var block = new byte[256 * 1024];
        try
        {
            using var stream = new FileStream(_file, FileMode.Append, FileAccess.Write, FileShare.None, bufferSize: 0);
            while (true)
                stream.Write(block);
        }
        catch (IOException)
        {
            // The disk is full, as intended.
        }
    }

    public void Dispose() => File.Delete(_file);
}
