using System.Runtime.InteropServices;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Tests.Operations.Costs;

/// <summary>What some code was charged, and what it really took on the current thread.</summary>
/// <param name="Work">The charge, in the bytes of <see cref="CommandBudget.Work"/>.</param>
/// <param name="AllocatedBytes">The memory that was allocated, whether or not it is still in use.</param>
/// <param name="Nanoseconds">The CPU time; 0 outside Linux.</param>
internal readonly record struct Cost(long Work, long AllocatedBytes, long Nanoseconds)
{
    /// <summary>A charge may stand for this multiple of its nominal time. Most stay below 3, but a busy machine slows the caches.</summary>
    private const double SlownessMax = 8;

    /// <summary>A cost is out of proportion if the large input is slower, for its charge, than this multiple of the small one.</summary>
    private const double GrowthMax = 3;

    /// <summary>The time that anything may take without a charge. It covers reading the clock.</summary>
    private const long FreeNanoseconds = 2000;

    private const int ThreadClock = 3;

    private static readonly double NanosecondsPerWork = LargeCommandLimits.OrdinaryTime.TotalNanoseconds / Limits.TransactionWorkBytesMax;

    /// <summary>The CPU time as a multiple of the time for which the charge stands.</summary>
    public double Slowness => Nanoseconds / ((Work * NanosecondsPerWork) + FreeNanoseconds);

    public static Cost operator -(Cost end, Cost start) =>
        new(end.Work - start.Work, end.AllocatedBytes - start.AllocatedBytes, end.Nanoseconds - start.Nanoseconds);

    /// <summary>Reads the thread's counters. The difference of two readings is a cost.</summary>
    public static Cost Read(long work)
    {
        var time = default(TimeSpec);
        if (OperatingSystem.IsLinux()) Assert.Equal(0, GetTime(ThreadClock, out time));
        return new(work, GC.GetAllocatedBytesForCurrentThread(), (time.Seconds * 1_000_000_000) + time.Nanoseconds);
    }

    /// <summary>
    /// Describes a time that grows faster than its charge, or returns null. CPU time is noisy, so a suspect is measured several times, and
    /// is compared with the same input at a small size instead of a fixed figure alone.
    /// </summary>
    public static string? FindSlowness(Func<Cost> measureLarge, Func<Cost> measureSmall)
    {
        const int Attempts = 4;
        var large = measureLarge();
        for (var i = 1; i < Attempts && large.Slowness > SlownessMax; i++)
            large = ((Cost[])[large, measureLarge()]).MinBy(static cost => cost.Slowness);
        if (large.Slowness <= SlownessMax) return null;
        var small = Enumerable.Range(0, Attempts).Min(_ => measureSmall().Slowness);
        return large.Slowness > GrowthMax * small
            ? $"took {large.Slowness:F0} times its charge ({large.Nanoseconds / 1000} us), and {small:F0} times at the small size"
            : null;
    }

    /// <summary>Fails with all faults that a search finds. A fault must recur, because some code builds tables at first use.</summary>
    public static void AssertNone<T>(IEnumerable<T> probes, Func<T, string?> findFault)
    {
        var faults = new List<string>();
        foreach (var probe in probes)
        {
            if (findFault(probe) is not null && findFault(probe) is { } fault) faults.Add($"{probe} {fault}");
        }

        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    /// <summary>Describes an allocation beyond a multiple of the charge, or returns null. Unlike time, that is not noisy.</summary>
    public string? FindAllocation(int factor, long freeBytes) =>
        AllocatedBytes > (factor * Work) + freeBytes ? $"allocated {AllocatedBytes} bytes for a charge of {Work}" : null;

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int GetTime(int clock, out TimeSpec time);

    private readonly record struct TimeSpec(long Seconds, long Nanoseconds);
}
