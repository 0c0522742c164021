namespace AkkaKv.Storage.FileSystem;

/// <summary>
/// Throttles background I/O so that it leaves CPU and disk time for client requests. The work is done in chunks, and each is followed by a
/// pause three times as long, so it uses about a quarter of the time on a machine of any speed.
/// </summary>
/// <remarks>
/// Unthrottled snapshots raise request latency mainly by competing for CPU. The write method (chunk size, preallocation, O_DIRECT) makes
/// little difference.
/// </remarks>
internal sealed class IoThrottle
{
    /// <summary>The maximum number of bytes written between two syncs, and thus between two pauses.</summary>
    public const int ChunkBytes = 512 * 1024;

    private const int PauseFactor = 3;

    /// <summary>The longest pause. A chunk may have been slow only because the whole process was stalled.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(250);

    private readonly Action<TimeSpan>? _pause;
    private readonly TimeProvider _time;
    private long _chunkStart;

    /// <param name="pause">Sleeps for the given time, or less if the work becomes urgent. Null disables throttling.</param>
    /// <param name="time">Measures the chunks; null for the system's clock.</param>
    public IoThrottle(Action<TimeSpan>? pause, TimeProvider? time = null)
    {
        (_pause, _time) = (pause, time ?? TimeProvider.System);
        _chunkStart = _time.GetTimestamp();
    }

    /// <summary>Continues after a completed chunk without a pause.</summary>
    public void SkipPause() => _chunkStart = _time.GetTimestamp();

    /// <summary>Pauses after a completed chunk.</summary>
    public void Pause()
    {
        if (_pause is null) return;
        var pause = PauseFactor * _time.GetElapsedTime(_chunkStart);
        _pause(pause < PauseMax ? pause : PauseMax);
        _chunkStart = _time.GetTimestamp();
    }
}
