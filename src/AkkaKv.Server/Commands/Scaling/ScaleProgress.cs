using System.Diagnostics;

namespace AkkaKv.Server.Commands.Scaling;

/// <summary>Prints what <c>scale</c> does and waits for, and knows for how long it has achieved nothing.</summary>
internal sealed class ScaleProgress(TextWriter output)
{
    /// <summary>The shortest time between two lines about a wait. The lag of a new server changes with every poll.</summary>
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    private long _achievedAt = Stopwatch.GetTimestamp();
    private long _reportedAt;
    private string? _reported;

    /// <summary>The time since the last completed step.</summary>
    public TimeSpan Stalled => Stopwatch.GetElapsedTime(_achievedAt);

    public void Achieved(string step)
    {
        _achievedAt = Stopwatch.GetTimestamp();
        output.WriteLine(step);
    }

    public void Waiting(string? cause)
    {
        if (cause is null || cause == _reported || Stopwatch.GetElapsedTime(_reportedAt) < ReportInterval)
            return;
        (_reported, _reportedAt) = (cause, Stopwatch.GetTimestamp());
        output.WriteLine(cause);
    }
}
