using System.Globalization;

namespace AkkaKv.Benchmarks.Monitoring;

/// <summary>What Linux has counted for a process since its start, from <c>/proc</c>.</summary>
/// <param name="ResidentBytes">The resident set size.</param>
/// <param name="PeakResidentBytes">The highest resident set size.</param>
/// <param name="Cpu">The CPU time of the process itself.</param>
/// <param name="ChildCpu">The CPU time of its children, running or ended.</param>
/// <param name="ChildBytes">The memory that its running children do not share with it.</param>
/// <param name="CollectorCpu">The CPU time of the threads of .NET's server garbage collector; null if there are none.</param>
/// <param name="ReplicationCpu">The CPU time of AkkaKv's replication thread; null for another program.</param>
/// <param name="WrittenBytes">The bytes that the process and its children have caused to be written to disk.</param>
/// <param name="ReadBytes">The bytes that the process has read from disk, and not from the page cache.</param>
internal sealed record ProcessSample(
    long ResidentBytes, long PeakResidentBytes, TimeSpan Cpu, TimeSpan ChildCpu, long ChildBytes, TimeSpan? CollectorCpu,
    TimeSpan? ReplicationCpu, long WrittenBytes, long ReadBytes)
{
    /// <summary>The field <c>ppid</c> of a <c>stat</c> file. Fields count from 1, as in proc(5).</summary>
    private const int ParentField = 4;

    /// <summary>The field <c>utime</c>, which <c>stime</c> follows.</summary>
    private const int OwnTimeField = 14;

    /// <summary>The field <c>cutime</c>, which <c>cstime</c> follows.</summary>
    private const int ChildTimeField = 16;

    /// <summary>The unit of those fields, USER_HZ.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);

    public static async Task<ProcessSample> TakeAsync(long processId)
    {
        ProcessSample? sample = null;
        await Wait.UntilAsync(() => (sample = TryTake(processId)) is not null, $"/proc/{processId} can be read").ConfigureAwait(false);
        return sample!;
    }

    /// <summary>Returns null if a child is ending, because its figures then move to the parent's and might be counted twice.</summary>
    private static ProcessSample? TryTake(long processId)
    {
        var children = ChildrenOf(processId);
        var parent = Read($"/proc/{processId}");
        try
        {
            return children.Aggregate(parent, static (sum, child) => sum with
            {
                ChildCpu = sum.ChildCpu + Time(File.ReadAllText($"{child}/stat"), OwnTimeField),
                WrittenBytes = sum.WrittenBytes + Number(File.ReadAllLines($"{child}/io"), "write_bytes:"),
                ChildBytes = sum.ChildBytes + (1024 * Number(File.ReadAllLines($"{child}/smaps_rollup"), "Private_Dirty:")),
            });
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidOperationException)
        {
            return null;
        }
    }

    private static List<string> ChildrenOf(long processId) =>
    [
        .. Directory.GetDirectories("/proc").Where(directory => char.IsAsciiDigit(directory[^1])
            && StatOf(directory) is { Length: > 0 } stat && FieldsFrom(stat, ParentField).First() == processId),
    ];

    /// <summary>Reads the figures of a process and of its ended children.</summary>
    private static ProcessSample Read(string directory)
    {
        var (stat, status) = (File.ReadAllText($"{directory}/stat"), File.ReadAllLines($"{directory}/status"));
        var io = File.ReadAllLines($"{directory}/io");
        var threads = Directory.GetDirectories($"{directory}/task").Select(StatOf).ToList();
        return new ProcessSample(
            1024 * Number(status, "VmRSS:"),
            1024 * Number(status, "VmHWM:"),
            Time(stat, OwnTimeField),
            Time(stat, ChildTimeField),
            ChildBytes: 0,
            CollectorTime(threads),
            TimeOf(threads, "replication"),
            Number(io, "write_bytes:"),
            Number(io, "read_bytes:"));
    }

    /// <summary>The workstation collector has no such figure: it runs on the threads that allocate.</summary>
    private static TimeSpan? CollectorTime(List<string> threads) =>
        TimeOf(threads, ".NET Server GC") + (TimeOf(threads, ".NET BGC") ?? TimeSpan.Zero);

    /// <summary>Returns null if no thread has the name.</summary>
    private static TimeSpan? TimeOf(List<string> threads, string name) =>
        threads.FindAll(stat => stat.Contains($"({name})", StringComparison.Ordinal)) is { Count: > 0 } named
            ? named.Aggregate(TimeSpan.Zero, static (sum, stat) => sum + Time(stat, OwnTimeField))
            : null;

    private static string StatOf(string directory)
    {
        try
        {
            return File.ReadAllText($"{directory}/stat");
        }
        catch (IOException)
        {
            return string.Empty; // The thread or process has ended.
        }
    }

    /// <summary>Adds a user time and the system time after it.</summary>
    private static TimeSpan Time(string stat, int field) => Tick * FieldsFrom(stat, field).Take(2).Sum();

    /// <summary>The second field, a name in parentheses, may contain spaces.</summary>
    private static IEnumerable<long> FieldsFrom(string stat, int field) =>
        stat[(stat.LastIndexOf(')') + 2)..].Split(' ').Skip(field - 3).Select(Parse);

    private static long Number(string[] lines, string label) =>
        Parse(lines.First(line => line.StartsWith(label, StringComparison.Ordinal))[label.Length..].Trim().Split(' ')[0]);

    private static long Parse(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
