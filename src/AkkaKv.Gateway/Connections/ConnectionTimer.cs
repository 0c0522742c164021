using AkkaKv.Gateway.Sessions;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Connections;

/// <summary>Wakes a connection whose command waits, or whose client does not read. Used on the loop's thread.</summary>
internal sealed class ConnectionTimer(LoopMember connection)
{
    /// <summary>A wait that ends within this many milliseconds gets a loop timer. For longer ones, the periodic sweep is enough.</summary>
    private const int HorizonMilliseconds = 1000;

    /// <summary>When a waiting command must be rechecked.</summary>
    private long _recheckAt = Deadline.Never;

    /// <summary>The time of the most recent loop timer. One timer at a time is enough.</summary>
    private long _timerAt;

    public bool IsDue => connection.Loop.Now >= _timerAt;

    /// <summary>Returns true if the wait of a command is near enough for a loop timer. Callable from any thread.</summary>
    public bool IsRecheckNear(long now) => Volatile.Read(ref _recheckAt) - now <= HorizonMilliseconds;

    public void BeginWait(long until)
    {
        Volatile.Write(ref _recheckAt, until);
        if (IsRecheckNear(connection.Loop.Now))
            Schedule(until);
    }

    public void EndWait() => Volatile.Write(ref _recheckAt, Deadline.Never);

    public void Schedule(long time)
    {
        if (IsDue || _timerAt > time)
        {
            _timerAt = time;
            connection.Loop.ScheduleTimer(connection, _timerAt);
        }
    }
}
