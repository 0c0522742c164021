using System.Diagnostics;
using System.Runtime.InteropServices;
using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>
/// A clock based on Linux's CLOCK_BOOTTIME. Unlike <see cref="System.Diagnostics.Stopwatch"/> (CLOCK_MONOTONIC), it advances while the
/// machine is suspended, so a lease cannot outlive a suspend (hazard H23). On other systems it falls back to the Stopwatch.
/// </summary>
internal sealed partial class BootClock : IClock
{
    private const int ClockBootTime = 7;

    /// <inheritdoc/>
    public Instant Now => new(OperatingSystem.IsLinux() ? BootTime() : Stopwatch.GetElapsedTime(0).Ticks * TimeSpan.NanosecondsPerTick);

    /// <inheritdoc/>
    public long UnixMilliseconds => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    private static long BootTime() => GetTime(ClockBootTime, out var time) == 0
        ? (time.Seconds * 1_000_000_000) + time.Nanoseconds
        : throw new InvalidOperationException("This kernel has no CLOCK_BOOTTIME.");

    // The call neither blocks nor calls back and takes about 20 ns. A GC transition would double that.
    [SuppressGCTransition]
    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, out TimeSpec time);

    [StructLayout(LayoutKind.Sequential)]
    private struct TimeSpec
    {
        public long Seconds;
        public long Nanoseconds;
    }
}
