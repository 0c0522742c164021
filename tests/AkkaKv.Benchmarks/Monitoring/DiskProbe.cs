using System.Diagnostics;

namespace AkkaKv.Benchmarks.Monitoring;

/// <summary>
/// Times an fsync of a small file next to the servers' data 50 times a second, to distinguish disk stalls from server stalls. The file is
/// preallocated like a log segment, so that the fsync does not have to extend it.
/// </summary>
internal sealed class DiskProbe : IDisposable
{
    private const int FileBytes = 1024 * 1024;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    private readonly Action<TimeSpan> _onSync;
    private readonly FileStream _file;
    private readonly ManualResetEventSlim _stop = new();
    private readonly Thread _thread;

    /// <param name="directory">The directory for the file. It must exist until the probe is disposed.</param>
    /// <param name="onSync">Receives the duration of each fsync, on the probe's thread.</param>
    public DiskProbe(string directory, Action<TimeSpan> onSync)
    {
        _onSync = onSync;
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
            var start = Stopwatch.GetTimestamp();

            // .NET does not report a failed fsync. That is acceptable here because the data is never read.
            RandomAccess.FlushToDisk(_file.SafeFileHandle);
            _onSync(Stopwatch.GetElapsedTime(start));
        }
    }
}
