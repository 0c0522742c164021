namespace AkkaKv.Testing;

/// <summary>A monotonic clock that moves only when the test advances it.</summary>
internal sealed class TestClock : TimeProvider
{
    private long _ticks;

    public override long GetTimestamp() => Volatile.Read(ref _ticks);

    public void Advance(TimeSpan time) =>
        Interlocked.Add(ref _ticks, (long)((Int128)time.Ticks * TimestampFrequency / TimeSpan.TicksPerSecond));
}
