namespace AkkaKv.Transfer;

/// <summary>A command or transaction from a replication stream.</summary>
/// <param name="EndOffset">The replication offset after it.</param>
/// <param name="Bytes">Its length in the stream.</param>
internal sealed record ReceivedUnit(ReplicationLink Link, List<SourceChange> Changes, long EndOffset, long Bytes);

/// <summary>Reads the replication streams of all shards ahead, each on its own thread, into one bounded queue.</summary>
internal sealed class ChangeQueue : IDisposable
{
    /// <summary>Stream bytes that may wait here. Beyond that the source buffers them, up to its own output buffer limit.</summary>
    private const long BytesMax = 64 * 1024 * 1024;

    private readonly Queue<ReceivedUnit> _units = new();
    private long _bytes;
    private IOException? _failure;
    private bool _isDisposed;

    /// <summary>Starts to read a link whose snapshot has been loaded.</summary>
    public void ReadFrom(ReplicationLink link) =>
        new Thread(() => Read(link)) { IsBackground = true, Name = $"source {link.Address}" }.Start();

    /// <summary>Returns the oldest units, until they have <paramref name="bytesMax"/> bytes; none if nothing arrives in time.</summary>
    /// <exception cref="IOException">A link has failed, and everything that arrived before has been taken.</exception>
    public List<ReceivedUnit> Take(long bytesMax, TimeSpan timeout)
    {
        lock (_units)
        {
            if (_units.Count == 0 && _failure is null)
                Monitor.Wait(_units, timeout);
            if (_units.Count == 0 && _failure is not null)
                throw new IOException(_failure.Message, _failure);
            var taken = new List<ReceivedUnit>();
            var before = _bytes;
            while (before - _bytes < bytesMax && _units.TryDequeue(out var unit))
            {
                taken.Add(unit);
                _bytes -= unit.Bytes;
            }

            Monitor.PulseAll(_units);
            return taken;
        }
    }

    public void Dispose()
    {
        lock (_units)
        {
            _isDisposed = true;
            Monitor.PulseAll(_units);
        }
    }

    private void Read(ReplicationLink link)
    {
        try
        {
            var offset = link.SnapshotOffset;
            while (true)
            {
                var (changes, end) = link.Read();
                if (!TryAdd(new ReceivedUnit(link, changes, end, end - offset)))
                    return;
                offset = end;
            }
        }
        catch (IOException failure)
        {
            lock (_units)
            {
                _failure ??= failure;
                Monitor.PulseAll(_units);
            }
        }
    }

    /// <summary>Refuses after any link has failed. Otherwise a busy shard would keep the queue from ever reporting the failure.</summary>
    private bool TryAdd(ReceivedUnit unit)
    {
        lock (_units)
        {
            while (_bytes >= BytesMax && !_isDisposed)
                Monitor.Wait(_units);
            if (_isDisposed || _failure is not null)
                return false;
            _units.Enqueue(unit);
            _bytes += unit.Bytes;
            Monitor.PulseAll(_units);
            return true;
        }
    }
}
