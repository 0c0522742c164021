using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Statistics;

/// <summary>
/// The commands that SLOWLOG reports. A command's duration lasts until its reply is ready, which for a write is when a majority has it on
/// disk. Pipelined commands share the time equally. Callable from any thread.
/// </summary>
internal sealed class SlowLog
{
    public const int EntriesMax = 10_000;
    public const long ThresholdOff = -1;

    /// <summary>Consecutive fast commands are timed individually only if the threshold is below this many microseconds.</summary>
    private const int PerCommandTimingMicroseconds = 1000;

    private readonly LinkedList<SlowCommand> _entries = new();
    private long _threshold = 10_000;
    private int _countMax = 128;
    private long _next;

    /// <summary>The duration in microseconds from which a command is recorded; <see cref="ThresholdOff"/> disables recording.</summary>
    public long Threshold
    {
        get => Volatile.Read(ref _threshold);
        set => Volatile.Write(ref _threshold, value);
    }

    public bool TimesEachCommand => Threshold is >= 0 and < PerCommandTimingMicroseconds;

    public int CountMax
    {
        get => Volatile.Read(ref _countMax);
        set
        {
            Volatile.Write(ref _countMax, value);
            lock (_entries)
                Trim();
        }
    }

    public int Count
    {
        get
        {
            lock (_entries)
                return _entries.Count;
        }
    }

    public bool IsSlow(double microseconds) => Threshold is >= 0 and var threshold && microseconds >= threshold;

    public void Add(long unixSeconds, double microseconds, CommandSpec command, RequestArguments arguments, ClientState client)
    {
        var shown = RedactedArguments.Of(command, arguments, bytesMax: 128, countMax: 32);
        lock (_entries)
        {
            _entries.AddFirst(new SlowCommand(_next++, unixSeconds, (long)microseconds, shown, client.Address, client.Name));
            Trim();
        }
    }

    /// <summary>Returns the most recent entries, newest first.</summary>
    public SlowCommand[] Latest(int count)
    {
        lock (_entries)
            return [.. _entries.Take(count)];
    }

    public void Clear()
    {
        lock (_entries)
            _entries.Clear();
    }

    private void Trim()
    {
        while (_entries.Count > CountMax)
            _entries.RemoveLast();
    }
}

/// <summary>One entry of the slow log.</summary>
/// <param name="Id">A sequence number since the server started.</param>
/// <param name="Time">When the command completed, in Unix seconds.</param>
internal sealed record SlowCommand(long Id, long Time, long Microseconds, byte[][] Arguments, string Address, string Name);
