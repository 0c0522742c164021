namespace AkkaKv.Simulation.World;

/// <summary>
/// True time and the event queue, ordered by time and then by scheduling order. The simulation has no other source of order, so a seed
/// replays a run exactly.
/// </summary>
internal sealed class Timeline
{
    private readonly PriorityQueue<Action, (long Time, long Number)> _planned = new();
    private long _number;

    /// <summary>True time in nanoseconds from the beginning of the run. No server can see it.</summary>
    public long Now { get; private set; }

    /// <summary>The number of events executed so far.</summary>
    public long Steps { get; private set; }

    public static long Milliseconds(double milliseconds) => (long)(milliseconds * 1_000_000);

    public void At(long time, Action action) => _planned.Enqueue(action, (Math.Max(time, Now), ++_number));

    public void After(long nanoseconds, Action action) => At(Now + nanoseconds, action);

    /// <summary>Executes the next event. Returns false if none is scheduled.</summary>
    public bool Step()
    {
        if (!_planned.TryDequeue(out var action, out var when)) return false;
        Now = when.Time;
        Steps++;
        action();
        return true;
    }
}
