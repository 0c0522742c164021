using System.Diagnostics;

namespace AkkaKv.Transfer;

/// <summary>Prints the progress of a long transfer every few seconds. A short transfer prints nothing.</summary>
/// <param name="activity">What is being done, for example "Restoring".</param>
/// <param name="unit">What is counted, for example "keys". "bytes" are shown in larger units.</param>
/// <param name="total">The expected count; 0 if it is unknown.</param>
internal sealed class ProgressReporter(TextWriter output, string activity, string unit, long total = 0)
{
    public const string Bytes = "bytes";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly long _started = Stopwatch.GetTimestamp();
    private TimeSpan _reported;

    public long Count { get; private set; }

    public void Add(long count)
    {
        Count += count;
        var elapsed = Stopwatch.GetElapsedTime(_started);
        if (elapsed - _reported < Interval)
            return;
        _reported = elapsed;
        var share = total > 0 ? $" of {Format(total)} ({Math.Min(100, 100 * Count / total)} %)" : "";
        output.WriteLine($"{activity}: {Format(Count)}{share} after {elapsed.TotalSeconds:0} s");
    }

    private string Format(long count) => unit == Bytes ? TextFormat.Bytes(count) : $"{count:N0} {unit}";
}
