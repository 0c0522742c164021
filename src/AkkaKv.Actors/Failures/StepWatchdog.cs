using System.Diagnostics;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Storage;

namespace AkkaKv.Actors;

/// <summary>
/// Samples the <see cref="RunningStep"/> of a state from a thread of its own, so that applying pays nothing for it. It reports a step that
/// takes far too long, and notes any that lasts from one sample to the next in the <see cref="RunningStepFile"/>. That names the step after
/// a death that no handler sees, such as a stack overflow or the kernel's kill. Such a death takes milliseconds, and recurs in the replay,
/// which is therefore sampled often.
/// </summary>
/// <param name="currentState">Returns null while the caller does not hold the directory's lock.</param>
/// <param name="commandTimeMax">The setting <c>max-command-time</c>.</param>
/// <param name="onOverrun">Gets an overrun step with its duration each time that has doubled, and the default when it has ended.</param>
internal sealed class StepWatchdog(
    IFileSystem files, Func<KeyValueState?> currentState, TimeSpan commandTimeMax, Action<RunningStep, TimeSpan> onOverrun) : IDisposable
{
    /// <summary>The multiple of its limit at which a step is reported. A slow machine takes two or three times the limit.</summary>
    public const int OverrunFactor = 5;

    /// <summary>A shorter step may only have met a garbage collection.</summary>
    private static readonly TimeSpan OverrunMin = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ReplayInterval = TimeSpan.FromMilliseconds(2);

    /// <summary>The builds of indexes follow the replay, so their beginning is sampled as often.</summary>
    private static readonly TimeSpan ReplayMargin = TimeSpan.FromSeconds(1);

    /// <summary>More time between two samples does not count, because the whole process has been paused.</summary>
    private static readonly TimeSpan GapMax = TimeSpan.FromSeconds(1);

    private readonly object _wake = new();
    private Thread? _thread;
    private bool _isDisposed;

    private RunningStep _step;
    private TimeSpan _duration;

    /// <summary>The duration at the last report of <see cref="_step"/>; zero if there was none.</summary>
    private TimeSpan _reported;

    /// <summary>True if <see cref="_step"/> is in the file.</summary>
    private bool _isNoted;

    private TimeSpan _sinceReplay;
    private bool _isStarting = true;

    /// <summary>The step at which the previous process ended. Its file stays until the replay has got further.</summary>
    public RunningStep Interrupted { get; } = RunningStepFile.Read(files);

    public void Start() => (_thread = new Thread(Run) { IsBackground = true, Name = "step watchdog" }).Start();

    /// <summary>Takes one sample.</summary>
    /// <param name="elapsed">The time since the previous one.</param>
    /// <returns>The time until the next one.</returns>
    public TimeSpan Sample(TimeSpan elapsed)
    {
        if (currentState() is not { } state) return _isStarting ? ReplayInterval : Interval;
        elapsed = elapsed < GapMax ? elapsed : GapMax;
        var step = state is { IsMetadataOnly: false, Running: { IsAvoidable: true } running } ? running : default;
        if (step != _step) Begin(step);
        else if (step.IsAvoidable) Continue(elapsed);

        _sinceReplay = state.IsReplaying ? TimeSpan.Zero : _sinceReplay + elapsed;
        if (_sinceReplay < ReplayMargin) return ReplayInterval;
        if (_isStarting && Interrupted.IsAvoidable && !_isNoted) RunningStepFile.Delete(files);
        _isStarting = false;
        return Interval;
    }

    /// <summary>Takes a last sample, so that only a step that is still running stays in the file. A stalled disk is not awaited.</summary>
    public void Dispose()
    {
        lock (_wake)
        {
            _isDisposed = true;
            Monitor.Pulse(_wake);
        }

        _thread?.Join(GapMax);
    }

    private void Run()
    {
        var (last, interval, continues) = (Stopwatch.GetTimestamp(), ReplayInterval, true);
        while (continues)
        {
            lock (_wake) continues = !_isDisposed && !Monitor.Wait(_wake, interval);
            var now = Stopwatch.GetTimestamp();
            try
            {
                interval = Sample(Stopwatch.GetElapsedTime(last, now));
            }
            catch (OutOfMemoryException)
            {
                // The step that has filled the heap fails too, and is reported then.
            }

            last = now;
        }
    }

    private void Begin(in RunningStep step)
    {
        if (_isNoted) RunningStepFile.Delete(files);
        if (_reported > TimeSpan.Zero) onOverrun(default, _duration);
        (_step, _isNoted, _duration, _reported) = (step, false, TimeSpan.Zero, TimeSpan.Zero);
    }

    private void Continue(TimeSpan elapsed)
    {
        if (!_isNoted) RunningStepFile.Write(files, _step);
        _isNoted = true;
        _duration += elapsed;

        // The origin of a large command may have had a higher setting.
        var logged = LargeCommandLimits.OrdinaryTime * LargeCommandLimits.ScaleOf(_step.Limits?.WorkBytes ?? 0);
        var limit = OverrunFactor * (logged > commandTimeMax ? logged : commandTimeMax);
        if (_duration < limit || _duration < OverrunMin || _duration < 2 * _reported) return;
        _reported = _duration;
        onOverrun(_step, _duration);
    }
}
