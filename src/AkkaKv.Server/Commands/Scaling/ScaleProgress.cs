namespace AkkaKv.Server.Commands.Scaling;

/// <summary>Prints what <c>scale</c> does and waits for, and knows for how long its attempts have been failing.</summary>
internal sealed class ScaleProgress(TextWriter output, TimeProvider time)
{
    /// <summary>The shortest time between two lines about a wait. The lag of a new server changes with every poll.</summary>
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    private long? _failingSince;
    private long _reportedAt;
    private string? _reported;

    /// <summary>Returns the time since the first failure after the last completed step. A long copy before it does not count.</summary>
    public TimeSpan RecordFailure() => time.GetElapsedTime(_failingSince ??= time.GetTimestamp());

    public void Achieved(string step)
    {
        _failingSince = null;
        output.WriteLine(step);
    }

    public void Waiting(string? cause)
    {
        if (cause is null || cause == _reported || time.GetElapsedTime(_reportedAt) < ReportInterval)
            return;
        (_reported, _reportedAt) = (cause, time.GetTimestamp());
        output.WriteLine(cause);
    }
}
