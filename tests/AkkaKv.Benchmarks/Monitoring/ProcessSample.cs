using System.Globalization;

namespace AkkaKv.Benchmarks.Monitoring;

/// <summary>What Linux has counted for a process since its start, from <c>/proc</c>.</summary>
/// <param name="ResidentBytes">The resident set size.</param>
/// <param name="PeakResidentBytes">The highest resident set size.</param>
/// <param name="Cpu">The CPU time of the process itself.</param>
/// <param name="ChildCpu">The CPU time of its children that have ended.</param>
/// <param name="CollectorCpu">The CPU time of the threads of .NET's server garbage collector; null if there are none.</param>
/// <param name="WrittenBytes">The bytes that the process and its ended children have caused to be written to disk.</param>
internal sealed record ProcessSample(
    long ResidentBytes, long PeakResidentBytes, TimeSpan Cpu, TimeSpan ChildCpu, TimeSpan? CollectorCpu, long WrittenBytes)
{
    /// <summary>The field <c>utime</c> of a <c>stat</c> file, which <c>stime</c> follows. Fields count from 1, as in proc(5).</summary>
    private const int OwnTimeField = 14;

    /// <summary>The field <c>cutime</c>, which <c>cstime</c> follows.</summary>
    private const int ChildTimeField = 16;

    /// <summary>The unit of those fields, USER_HZ.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);

    public static ProcessSample Take(long processId)
    {
        var directory = $"/proc/{processId}";
        var (stat, status) = (File.ReadAllText($"{directory}/stat"), File.ReadAllLines($"{directory}/status"));
        return new ProcessSample(
            1024 * Number(status, "VmRSS:"),
            1024 * Number(status, "VmHWM:"),
            Time(stat, OwnTimeField),
            Time(stat, ChildTimeField),
            CollectorTime(directory),
            Number(File.ReadAllLines($"{directory}/io"), "write_bytes:"));
    }

    /// <summary>The workstation collector has no such figure: it runs on the threads that allocate.</summary>
    private static TimeSpan? CollectorTime(string directory)
    {
        var threads = Directory.GetDirectories($"{directory}/task").Select(ThreadStat).ToList();
        var foreground = threads.FindAll(static stat => stat.Contains("(.NET Server GC)", StringComparison.Ordinal));
        var background = threads.FindAll(static stat => stat.Contains("(.NET BGC)", StringComparison.Ordinal));
        return foreground.Count == 0
            ? null
            : foreground.Concat(background).Aggregate(TimeSpan.Zero, static (sum, stat) => sum + Time(stat, OwnTimeField));
    }

    private static string ThreadStat(string directory)
    {
        try
        {
            return File.ReadAllText($"{directory}/stat");
        }
        catch (IOException)
        {
            return string.Empty; // The thread has ended.
        }
    }

    /// <summary>Adds a user time and the system time after it. The second field, a name in parentheses, may contain spaces.</summary>
    private static TimeSpan Time(string stat, int field) =>
        Tick * stat[(stat.LastIndexOf(')') + 2)..].Split(' ').Skip(field - 3).Take(2).Sum(Parse);

    private static long Number(string[] lines, string label) =>
        Parse(lines.First(line => line.StartsWith(label, StringComparison.Ordinal))[label.Length..].Trim().Split(' ')[0]);

    private static long Parse(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
