using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>
/// A clock based on Linux's CLOCK_BOOTTIME. Unlike <see cref="System.Diagnostics.Stopwatch"/> (CLOCK_MONOTONIC), it advances while the
/// machine is suspended, so a lease cannot outlive a suspend (hazard H23). On other systems it falls back to the Stopwatch.
/// </summary>
internal sealed partial class BootClock : IClock
{
    /// <summary>The environment variable with a factor for the clock rate. Only for tests of clock drift between servers.</summary>
    public const string RateVariable = "AKKAKV_TEST_CLOCK_RATE";

    private const int ClockBootTime = 7;

    private readonly double _rate;

    /// <param name="rate">The factor by which the clock runs fast; 1 for real time.</param>
    public BootClock(double rate = 1) => _rate = rate;

    /// <inheritdoc/>
    public Instant Now
    {
        get
        {
            var nanoseconds = OperatingSystem.IsLinux() ? BootTime() : Stopwatch.GetElapsedTime(0).Ticks * TimeSpan.NanosecondsPerTick;
            return new Instant(_rate == 1 ? nanoseconds : (long)(nanoseconds * _rate));
        }
    }

    /// <inheritdoc/>
    public long UnixMilliseconds => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <summary>Returns a clock that runs in real time, unless a test sets <see cref="RateVariable"/>.</summary>
    public static BootClock FromEnvironment() =>
        Environment.GetEnvironmentVariable(RateVariable) is { Length: > 0 } rate
            ? new BootClock(double.Parse(rate, CultureInfo.InvariantCulture))
            : new BootClock();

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
