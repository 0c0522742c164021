using AkkaKv.Storage.FileSystem;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Benchmarks.Tiering;

/// <summary>
/// Keeps evicting the files of a directory from the page cache. Otherwise a store that reads through that cache would use all free memory
/// of the machine, and never read from its disk.
/// </summary>
internal sealed class PageCacheEvictor : IDisposable
{
    /// <summary>The cache holds what the store has read or written in this time.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private readonly ManualResetEventSlim _stop = new();
    private readonly Thread _thread;

    public PageCacheEvictor(string directory)
    {
        _thread = new Thread(() =>
        {
            while (!_stop.Wait(Interval))
                Evict(directory);
        });
        _thread.Start();
    }

    public void Dispose()
    {
        _stop.Set();
        _thread.Join();
        _stop.Dispose();
    }

    private static void Evict(string directory)
    {
        try
        {
            foreach (var path in Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories))
            {
                // File.OpenHandle would lock the file, and conflict with the store's own locks.
                var descriptor = NativeFile.Open(path, NativeFile.CloseOnExec, mode: 0);
                if (descriptor < 0)
                    continue; // The store has deleted the file.
                using var file = new SafeFileHandle(descriptor, ownsHandle: true);
                _ = NativeFile.Advise(file, offset: 0, length: 0, NativeFile.DontNeed);
            }
        }
        catch (IOException)
        {
            // A directory was deleted meanwhile. The next round sees the others.
        }
    }
}
