namespace AkkaKv.Gateway.Statistics;

/// <summary>The latency spikes that LATENCY reports. The only event is <c>command</c>. Callable from any thread.</summary>
internal sealed class LatencyLog
{
    public const string Event = "command";

    /// <summary>The number of samples retained, as in Redis. Each sample is the maximum of one second.</summary>
    private const int SamplesMax = 160;

    private readonly Queue<(long Time, long Milliseconds)> _samples = new();
    private (long Time, long Milliseconds) _last;
    private long _longest;
    private long _threshold;

    /// <summary>The latency in milliseconds from which a command is recorded; 0 disables recording.</summary>
    public long Threshold
    {
        get => Volatile.Read(ref _threshold);
        set => Volatile.Write(ref _threshold, value);
    }

    /// <summary>The highest latency since the last reset, in milliseconds.</summary>
    public long Longest => Volatile.Read(ref _longest);

    public bool IsSpike(double milliseconds) => Threshold is > 0 and var threshold && milliseconds >= threshold;

    public void Record(long unixSeconds, double milliseconds)
    {
        if (!IsSpike(milliseconds))
            return;
        var time = unixSeconds;
        var length = (long)milliseconds;
        lock (_samples)
        {
            _longest = Math.Max(_longest, length);
            if (_last.Time == time)
            {
                _last.Milliseconds = Math.Max(_last.Milliseconds, length);
                return;
            }

            if (_last.Time > 0)
                _samples.Enqueue(_last);
            _last = (time, length);
            if (_samples.Count == SamplesMax)
                _samples.Dequeue();
        }
    }

    /// <summary>Returns the samples, oldest first.</summary>
    public (long Time, long Milliseconds)[] Samples()
    {
        lock (_samples)
            return _last.Time == 0 ? [] : [.. _samples, _last];
    }

    /// <summary>Removes all samples.</summary>
    /// <returns>False if there were none.</returns>
    public bool Reset()
    {
        lock (_samples)
        {
            var hadSamples = _last.Time > 0;
            _samples.Clear();
            _last = default;
            _longest = 0;
            return hadSamples;
        }
    }
}
