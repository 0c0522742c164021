using System.Diagnostics;
using System.Runtime.InteropServices;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors;

/// <summary>Where <see cref="BootClock"/> takes the time from. Each source resolves a microsecond or less.</summary>
internal enum ClockSource
{
    /// <summary>Linux's CLOCK_BOOTTIME. The Stopwatch reads CLOCK_MONOTONIC there, which stops during sleep.</summary>
    BootTime,

    /// <summary>CLOCK_MONOTONIC_RAW of macOS. The Stopwatch reads CLOCK_UPTIME_RAW there, which stops during sleep.</summary>
    MonotonicRaw,

    /// <summary>The Stopwatch on Windows. It reads QueryPerformanceCounter, which counts standby and hibernation.</summary>
    PerformanceCounter,

    /// <summary>The Stopwatch on any other system, where it may stop during sleep.</summary>
    Stopwatch,
}

/// <summary>A monotonic clock that advances while the machine is suspended, so that no lease outlives a suspend (hazard H23).</summary>
internal sealed partial class BootClock : IClock
{
    private const int LinuxBootTime = 7;
    private const int MacMonotonicRaw = 4;

    public static ClockSource Source =>
        OperatingSystem.IsLinux() ? ClockSource.BootTime
        : OperatingSystem.IsMacOS() ? ClockSource.MonotonicRaw
        : OperatingSystem.IsWindows() ? ClockSource.PerformanceCounter
        : ClockSource.Stopwatch;

    /// <inheritdoc/>
    public Instant Now => new(Source switch
    {
        ClockSource.BootTime => Read(LinuxBootTime),
        ClockSource.MonotonicRaw => Read(MacMonotonicRaw),
        _ => Stopwatch.GetElapsedTime(0).Ticks * TimeSpan.NanosecondsPerTick,
    });

    /// <inheritdoc/>
    public long UnixMilliseconds => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <summary>Returns how a server reads. With a clock that may stop, it holds no lease, whatever was configured.</summary>
    public static ReadMode ReadModeFor(ReadMode configured, ClockSource source) =>
        source == ClockSource.Stopwatch ? ReadMode.ReadIndex : configured;

    private static long Read(int clock) => GetTime(clock, out var time) == 0
        ? (time.Seconds * 1_000_000_000) + time.Nanoseconds
        : throw new InvalidOperationException($"This kernel lacks the clock {Source}.");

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
