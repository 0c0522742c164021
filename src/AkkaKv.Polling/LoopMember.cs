namespace AkkaKv.Polling;

/// <summary>
/// An object that is driven by an <see cref="EventLoop"/>, usually the owner of a socket. All callbacks run on the loop's thread, one at a
/// time. Other threads notify the member with <see cref="Post"/>.
/// </summary>
internal abstract class LoopMember(EventLoop loop)
{
    private int _signals;

    public EventLoop Loop { get; } = loop;

    /// <summary>The poller key: generation and index. Managed by the loop.</summary>
    internal ulong Key { get; set; }

    /// <summary>The next member in the loop's list of posted members. Managed by the loop.</summary>
    internal LoopMember? NextPosted { get; set; }

    /// <summary>
    /// Schedules a call to <see cref="OnSignals"/>. Signals posted before that call are combined. Callable from any thread.
    /// </summary>
    /// <param name="signals">Flags that the member defines.</param>
    public void Post(int signals)
    {
        if (Interlocked.Or(ref _signals, signals) == 0)
            Loop.EnqueuePosted(this);
    }

    /// <summary>Called when the socket is ready.</summary>
    /// <param name="ready">The ready events, as <see cref="NativeSocket"/> flags. Errors are reported regardless of interest.</param>
    public virtual void OnReady(int ready)
    {
    }

    /// <summary>Called with the signals that were passed to <see cref="Post"/>.</summary>
    public virtual void OnSignals(int signals)
    {
    }

    /// <summary>Called when a timer from <see cref="EventLoop.ScheduleTimer"/> is due.</summary>
    public virtual void OnTimer()
    {
    }

    /// <summary>Called once for each <see cref="EventLoop.ScheduleSlice"/>.</summary>
    public virtual void OnTimeSlice()
    {
    }

    /// <summary>Called when another callback throws.</summary>
    public abstract void OnFailure(Exception failure);

    internal void DeliverSignals() => OnSignals(Interlocked.Exchange(ref _signals, 0));
}
