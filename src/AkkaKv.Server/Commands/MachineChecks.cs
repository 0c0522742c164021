using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using AkkaKv.Hosting;
using AkkaKv.Polling;
using AkkaKv.Server.Hosting;
using AkkaKv.Storage;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Commands;

/// <summary>Checks whether this machine's disk, memory, cores, file limit and clock are suitable for a server.</summary>
internal static partial class MachineChecks
{
    private const int SyncSamples = 50;
    private const int ClockUnsynchronized = 0x40; // STA_UNSYNC of adjtimex.
    private const int TimexStatusIndex = 10; // The index of timex.status, in 4-byte units.

    /// <param name="directory">The data directory of an existing or future server.</param>
    /// <param name="options">The server's configuration; null to take the limits from <paramref name="reports"/>.</param>
    /// <param name="reports">The INFO reports of the running servers.</param>
    public static IEnumerable<Finding> Run(string directory, KeyValueStoreOptions? options, IReadOnlyList<ServerReport> reports)
    {
        long MaxReported(string name) => reports.Select(report => report.Number(name)).DefaultIfEmpty().Max();

        return
        [
            CheckFsync(directory), CheckDiskSpace(directory),
            JudgeMemory(ProcessLimits.Current, options is { MaxMemory: > 0 } ? options.MaxMemory : MaxReported("maxmemory")),
            JudgeCores(Environment.ProcessorCount),
            .. OperatingSystem.IsLinux()
                ? (Finding[])[CheckFileLimit(options?.MaxClients ?? Math.Max(MaxReported("maxclients"), 100)), CheckClock()]
                : [],
        ];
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
    public static Finding JudgeDiskSpace(string directory, long free, string fileSystem)
    {
        var text = $"{TextFormat.Bytes(free)} of disk space is free in {directory}";
        return free < SizingRules.DiskBytesMin ? new(Severity.Problem, text, $"Free or add disk space. {SizingRules.Reference}")
            : fileSystem == "zfs" ? new(
                Severity.Warning, $"{text}, but on ZFS the server's reserve holds no space",
                "Once the dataset is full, deleting keys may not free it. Alert on free space, and set a quota that you can raise.")
            : fileSystem == "btrfs" ? new(
                Severity.Warning, $"{text}, but btrfs needs free space for every write, even to delete keys",
                "The server's reserve provides it, unless a btrfs snapshot holds the files. Exclude the directory from snapshots.")
            : new(Severity.Good, text);
    }

    /// <param name="dataLimit">The limit of the data in memory, in bytes; 0 if there is none.</param>
    public static Finding JudgeMemory(ProcessLimits limits, long dataLimit)
    {
        var text = $"{TextFormat.Bytes(limits.MemoryBytes)} of memory, and "
            + $"{(dataLimit == 0 ? "no limit" : TextFormat.Bytes(dataLimit))} for the data";
        var advice = limits.MemoryBytes < SizingRules.MemoryBytesMin
            ? $"Give a server at least {TextFormat.Bytes(SizingRules.MemoryBytesMin)}."
            : dataLimit == 0 || dataLimit > limits.AdvisedDataBytes
                ? $"Set max-memory to at most {limits.AdvisedDataBytes >> 20}MiB, or to half of that for large collections."
                : null;
        return advice is null ? new(Severity.Good, text) : new(Severity.Warning, text, $"{advice} {SizingRules.Reference}");
    }

    public static Finding JudgeCores(int cores) => cores >= SizingRules.CoresMin
        ? new(Severity.Good, $"{cores} cores")
        : new(Severity.Warning, $"{cores} core", $"Give a server at least {SizingRules.CoresMin} cores. {SizingRules.Reference}");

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
        return JudgeDiskSpace(directory, drive.AvailableFreeSpace, drive.DriveFormat);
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
