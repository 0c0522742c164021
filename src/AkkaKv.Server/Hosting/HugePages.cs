using System.Globalization;
using System.Runtime.InteropServices;

namespace AkkaKv.Server.Hosting;

/// <summary>
/// Has Linux back a grown heap with huge pages. A write touches several random places in the slabs, and with small pages each of them also
/// misses the TLB. Only ranges that are resident as a whole are merged, so the process takes no more memory, apart from the one huge page
/// into which Linux is copying.
/// </summary>
internal sealed partial class HugePages : IDisposable
{
    public const int PageBytes = 2 * 1024 * 1024;

    /// <summary>The least growth of the data that is worth a pass over the address space, unless an eighth of the data is more.</summary>
    private const long GrowthBytesMin = 32L << 20;

    /// <summary>MADV_COLLAPSE, from Linux 6.1. It leaves no setting behind, so later page faults still take small pages.</summary>
    private const int Collapse = 25;

    private const string SettingFile = "/sys/kernel/mm/transparent_hugepage/enabled";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Func<long> _dataBytes;
    private readonly Timer _timer;
    private readonly Lock _running = new();

    /// <summary>The smallest size of the data since the last pass.</summary>
    private long _mergedBytes;

    private HugePages(Func<long> dataBytes)
    {
        _dataBytes = dataBytes;
        _timer = new Timer(static pages => ((HugePages)pages!).Step(), this, Interval, Interval);
    }

    /// <summary>True if Linux leaves huge pages to programs. Otherwise it merges them itself, or the operator wants none.</summary>
    public static bool MustBeRequested => OperatingSystem.IsLinux() && Environment.SystemPageSize == 4096
        && TryReadLines(SettingFile) is [var setting] && setting.Contains("[madvise]", StringComparison.Ordinal);

    /// <summary>Returns null unless huge pages <see cref="MustBeRequested"/>.</summary>
    public static HugePages? Start(Func<long> dataBytes) => MustBeRequested ? new HugePages(dataBytes) : null;

    /// <summary>Merges the aligned parts of a range whose small pages are all resident. Returns the number of its huge pages.</summary>
    public static int Merge(ulong start, ulong end)
    {
        Span<byte> states = stackalloc byte[PageBytes / Environment.SystemPageSize];
        var count = 0;
        for (var page = (start + PageBytes - 1) / PageBytes * PageBytes; page + PageBytes <= end; page += PageBytes)
        {
            var isResident = GetResidence((nuint)page, PageBytes, states) == 0 && !states.Contains((byte)0);
            if (isResident && Advise((nuint)page, PageBytes, Collapse) == 0)
                count++;
        }

        return count;
    }

    public void Dispose() => _timer.Dispose();

    private void Step()
    {
        if (!_running.TryEnter())
            return;
        try
        {
            var bytes = _dataBytes();
            _mergedBytes = Math.Min(_mergedBytes, bytes);
            if (bytes - _mergedBytes < Math.Max(GrowthBytesMin, bytes / 8))
                return;
            _mergedBytes = bytes;
            foreach (var mapping in TryReadLines("/proc/self/maps"))
            {
                // A line without a name after the inode is anonymous memory.
                if (mapping.Split([' ', '-'], 3) is [var start, var end, var rest] && rest.TrimEnd() == "rw-p 00000000 00:00 0")
                    Merge(AddressOf(start), AddressOf(end));
            }
        }
        catch (OutOfMemoryException)
        {
            // An exception on a timer's thread would end the process, which works without huge pages.
        }
        finally
        {
            _running.Exit();
        }
    }

    private static ulong AddressOf(string text) => ulong.Parse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    private static string[] TryReadLines(string path)
    {
        try
        {
            return File.ReadAllLines(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    [LibraryImport("libc", EntryPoint = "mincore")]
    private static partial int GetResidence(nuint address, nuint length, Span<byte> states);

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nuint address, nuint length, int advice);
}
