using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Memory;

/// <summary>
/// A request that the replica still holds after its connection has ended. It counts in the <see cref="ClientMemory"/> like an open
/// connection until it is answered, so clients that keep reconnecting cannot add more than fit. Thread-safe.
/// </summary>
internal sealed class AbandonedRequest(GatewaySettings settings, ClientMemory clientMemory)
{
    private readonly Lock _lock = new();

    /// <summary>A client may close its connection without reading the last reply, and expects that write to be executed.</summary>
    private readonly long _overdueAt = Deadline.After(settings.Now, settings.RequestTimeout);

    private long _bufferBytes;
    private long _keptBytes;
    private bool _isAnswered;

    public bool IsOverdue => settings.Now >= _overdueAt;

    /// <summary>Counts the memory, unless the answer has come first.</summary>
    /// <param name="bufferBytes">What <see cref="MemoryCharge.End"/> has left in the account.</param>
    public void Charge(long bufferBytes, long keptBytes)
    {
        lock (_lock)
        {
            _bufferBytes = bufferBytes;
            if (_isAnswered)
                SetCharge(0, 0);
            else
                SetCharge(bufferBytes, keptBytes);
        }
    }

    public void OnAnswered()
    {
        lock (_lock)
        {
            _isAnswered = true;
            SetCharge(0, 0);
        }
    }

    private void SetCharge(long bufferBytes, long keptBytes)
    {
        clientMemory.ChangeBuffers(_bufferBytes, bufferBytes);
        clientMemory.Keep(keptBytes - _keptBytes);
        _bufferBytes = bufferBytes;
        _keptBytes = keptBytes;
    }
}
