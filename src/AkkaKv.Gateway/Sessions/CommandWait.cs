namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// Describes a wait of a command: how long it may last, and how often its condition is checked. The interval is an eighth of the time
/// waited so far, within the two bounds, so that polling adds little to a short wait. All times are in milliseconds.
/// </summary>
/// <param name="Timeout">Counts from the command's first wait for this reason; <see cref="Deadline.Never"/> for no limit.</param>
internal readonly record struct CommandWait(WaitReason Reason, long Timeout, long IntervalMin = 1, long IntervalMax = 50)
{
    /// <summary>The reply of a command that fails when the timeout expires.</summary>
    public string? Error { get; init; }

    /// <summary>Returns a wait whose condition is checked at a fixed interval.</summary>
    public static CommandWait Polling(WaitReason reason, long timeout, long interval) => new(reason, timeout, interval, interval);

    /// <summary>Returns a wait without polling. Whoever changes its condition sends <see cref="ClientSignals.Wake"/>.</summary>
    public static CommandWait UntilWoken(WaitReason reason, long timeout) => Polling(reason, timeout, Deadline.Never);

    /// <summary>Converts the timeout argument of a command. As in Redis, 0 means no limit.</summary>
    public static long TimeoutOfArgument(long milliseconds) => milliseconds == 0 ? Deadline.Never : milliseconds;

    public static long TimeoutOf(TimeSpan duration) => (long)duration.TotalMilliseconds;
}
