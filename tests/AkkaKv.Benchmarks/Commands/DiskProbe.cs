using System.Diagnostics;

namespace AkkaKv.Benchmarks.Commands;

/// <summary>
/// Syncs a small file of its own beside the servers' data, fifty times a second, and tells how long that took: what stands still then
/// is the disk, whoever asks it. The file has its full length from the start, like a log, so the file system has nothing else to write.
/// </summary>
internal sealed class DiskProbe : IDisposable
{
    private const int FileBytes = 1024 * 1024;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    private readonly Action<TimeSpan> _synced;
    private readonly FileStream _file;
    private readonly ManualResetEventSlim _stop = new();
    private readonly Thread _thread;

    /// <param name="directory">Where the file is made; nobody else removes it before this is disposed of.</param>
    /// <param name="synced">Is told what each sync took, on the probe's thread.</param>
    public DiskProbe(string directory, Action<TimeSpan> synced)
    {
        _synced = synced;
        _file = new FileStream(Path.Combine(directory, "probe"), FileMode.Create, FileAccess.ReadWrite, FileShare.None, bufferSize: 0);
        _file.Write(new byte[FileBytes]);
        _file.Flush(flushToDisk: true);
        _thread = new Thread(Run) { IsBackground = true, Name = "disk probe" };
        _thread.Start();
    }

    public void Dispose()
    {
        _stop.Set();
        _thread.Join();
        _file.Dispose();
        _stop.Dispose();
    }

    private void Run()
    {
        var block = new byte[4096];
        for (long offset = 0; !_stop.Wait(Interval); offset = (offset + block.Length) % FileBytes)
        {
            RandomAccess.Write(_file.SafeFileHandle, block, offset);
            var began = Stopwatch.GetTimestamp();

            // That .NET says nothing of a failed fsync does not matter here: nothing is kept, only timed.
            RandomAccess.FlushToDisk(_file.SafeFileHandle);
            _synced(Stopwatch.GetElapsedTime(began));
        }
    }
}
