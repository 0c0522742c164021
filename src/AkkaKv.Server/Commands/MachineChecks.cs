using System.Diagnostics;
using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using AkkaKv.Hosting;
using AkkaKv.Polling;
using AkkaKv.Storage;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands;

/// <summary>
/// Checks whether this machine's disk, cores and clock are suitable for a server. The limits of this process count only if no server
/// answers, because a service has limits of its own.
/// </summary>
internal static partial class MachineChecks
{
    private const int SyncSamples = 50;

    /// <summary>With less free space beside its log and its reserve, a server has to shrink them to continue.</summary>
    private const long StoreFreeBytesMin = 16L << 20;

    private const int ClockUnsynchronized = 0x40; // STA_UNSYNC of adjtimex.
    private const int TimexStatusIndex = 10; // The index of timex.status, in 4-byte units.

    /// <param name="directory">The data directory of an existing or future server.</param>
    /// <param name="options">The server's configuration; null if it is unknown.</param>
    /// <param name="isServing">Whether a server has reported its own limits.</param>
    public static IEnumerable<Finding> Run(string directory, KeyValueStoreOptions? options, bool isServing)
    {
        yield return CheckFsync(directory);
        if (Directory.Exists(directory))
            yield return CheckDiskSpace(directory);
        yield return JudgeCores(CountCores());
        if (!isServing)
            yield return SizingRules.JudgeMemory("this machine", GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, options?.MaxMemory ?? 0);
        if (!OperatingSystem.IsLinux())
            yield break;
        if (!isServing)
            yield return CheckFileLimit(options?.MaxClients ?? 100);
        yield return CheckClock();
    }

    /// <summary>Measures fsync latency, which every write waits for.</summary>
    private static Finding CheckFsync(string directory)
    {
        var file = Path.Combine(directory, $".akkakv-doctor-{Environment.ProcessId}");
        var times = new List<double>(SyncSamples);
        try
        {
            using var stream = new FileStream(file, FileMode.CreateNew, FileAccess.Write, FileShare.None, 0, FileOptions.DeleteOnClose);
            var block = new byte[4096];
            for (var i = 0; i < SyncSamples; i++)
            {
                var start = Stopwatch.GetTimestamp();
                stream.Write(block);
                Sync(stream);
                times.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            var advice = e.HResult == StorageFailureException.NoSpace ? "Free or add disk space."
                : "Pass --data, and run as the server's user.";
            return new(Severity.Problem, $"Cannot write to {directory}: {e.Message}", advice);
        }

        times.Sort();
        var (median, worst) = (times[SyncSamples / 2], times[^1]);
        var text = string.Create(CultureInfo.InvariantCulture, $"fsync in {directory} takes {median:0.00} ms (p50), {worst:0.0} ms (max)");
        return median switch
        {
            < 0.02 => new(Severity.Warning, text, "That is too fast for a real disk: data written here may not survive a power failure."),
            _ when median > SizingRules.SyncMax.TotalMilliseconds =>
                new(Severity.Warning, text, "Every write waits for fsync. Use a local SSD that no other workload keeps busy."),
            _ => new(Severity.Good, text),
        };
    }

    /// <summary>
    /// ZFS reports success for preallocation but reserves nothing, so the file <c>reserve</c> cannot free a full disk. On btrfs it can,
    /// unless a snapshot of the subvolume shares its blocks.
    /// </summary>
    /// <param name="hasStore">True if a server has already taken the space for its log and its reserve.</param>
    public static Finding JudgeDiskSpace(string directory, long free, string fileSystem, bool hasStore = false)
    {
        var text = $"{TextFormat.Bytes(free)} of disk space is free in {directory}";
        return free < (hasStore ? StoreFreeBytesMin : SizingRules.DiskBytesMin)
            ? new(Severity.Problem, text, $"Free or add disk space. {SizingRules.Reference}")
            : fileSystem == "zfs" ? new(
                Severity.Warning, $"{text}, but on ZFS the server's reserve holds no space",
                "Once the dataset is full, deleting keys may not free it. Alert on free space, and set a quota that you can raise.")
            : fileSystem == "btrfs" ? new(
                Severity.Warning, $"{text}, but btrfs needs free space for every write, even to delete keys",
                "The server's reserve provides it, unless a btrfs snapshot holds the files. Exclude the directory from snapshots.")
            : new(Severity.Good, text);
    }

    public static Finding JudgeCores(int cores) => cores >= SizingRules.CoresMin
        ? new(Severity.Good, $"{cores} cores")
        : new(Severity.Warning, $"{cores} core", $"Give a server at least {SizingRules.CoresMin} cores. {SizingRules.Reference}");

    /// <summary><c>DOTNET_PROCESSOR_COUNT</c> can claim more cores than the process may use.</summary>
    private static int CountCores()
    {
        if (!OperatingSystem.IsLinux() || Environment.ProcessorCount > 64)
            return Environment.ProcessorCount;
        using var process = Process.GetCurrentProcess();
        var allowed = BitOperations.PopCount((ulong)process.ProcessorAffinity);
        return allowed == 0 ? Environment.ProcessorCount : Math.Min(allowed, Environment.ProcessorCount);
    }

    /// <summary>On Linux, .NET's flush hides a failed fsync, which is how some file systems report that they are full.</summary>
    private static void Sync(FileStream stream)
    {
        if (!OperatingSystem.IsLinux())
            stream.Flush(flushToDisk: true);
        else if (NativeFile.SyncAll(stream.SafeFileHandle) != 0 && Marshal.GetLastPInvokeError() is var error)
            throw new IOException($"fsync failed: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    private static Finding CheckDiskSpace(string directory)
    {
        var drive = new DriveInfo(Path.GetFullPath(directory));
        var hasStore = File.Exists(Path.Combine(directory, FileNames.Identity));
        return JudgeDiskSpace(directory, drive.AvailableFreeSpace, drive.DriveFormat, hasStore);
    }

    private static Finding CheckFileLimit(long clients)
    {
        var limit = OpenFileLimit.Current;
        var text = $"the open file limit is {(limit == int.MaxValue ? "unlimited" : limit)}, for up to {clients} clients";
        return OpenFileLimit.ClientsMax >= clients
            ? new(Severity.Good, text)
            : new(Severity.Problem, text, "Raise the limit (LimitNOFILE, ulimit -n), or lower max-clients.");
    }

    private static Finding CheckClock()
    {
        var timex = new int[64];
        return AdjustTimex(timex) >= 0 && (timex[TimexStatusIndex] & ClockUnsynchronized) == 0
            ? new(Severity.Good, "this machine's clock is synchronized by NTP")
            : new(
                Severity.Warning, "this machine's clock is not synchronized",
                "Key expiry follows the majority's clocks. Enable NTP (chrony, systemd-timesyncd).");
    }

    [LibraryImport("libc", EntryPoint = "adjtimex")]
    private static partial int AdjustTimex(int[] timex);
}
