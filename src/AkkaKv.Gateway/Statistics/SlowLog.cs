using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Statistics;

/// <summary>
/// The commands that SLOWLOG reports. A command's duration lasts until its reply is ready, which for a write is when a majority has it on
/// disk. Pipelined commands share the time equally. Callable from any thread.
/// </summary>
/// <param name="charge">The memory of the entries. The oldest are dropped when it has no room.</param>
internal sealed class SlowLog(TableCharge charge)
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
            charge.Add(_entries.First!.Value.Bytes);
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
        {
            _entries.Clear();
            charge.Set(0);
        }
    }

    /// <summary>Drops the oldest entries that exceed a limit.</summary>
    public void Trim()
    {
        lock (_entries)
        {
            while (_entries.Last is { } oldest && (_entries.Count > CountMax || !charge.HasRoomFor(0)))
            {
                _entries.RemoveLast();
                charge.Add(-oldest.Value.Bytes);
            }
        }
    }
}

/// <summary>One entry of the slow log.</summary>
/// <param name="Id">A sequence number since the server started.</param>
/// <param name="Time">When the command completed, in Unix seconds.</param>
internal sealed record SlowCommand(long Id, long Time, long Microseconds, byte[][] Arguments, string Address, string Name)
{
    private const int ObjectBytes = 192;
    private const int ArgumentObjectBytes = 40;

    public long Bytes => ObjectBytes + (sizeof(char) * Name.Length) + Arguments.Sum(static bytes => ArgumentObjectBytes + bytes.Length);
}
