namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// Limits how many expensive commands run at once, and queues the rest in order. Without a limit they would take the CPUs from all other
/// clients, and memory for as many large replies. Ordinary commands bypass the limiter.
/// </summary>
/// <param name="permits">The number of permits.</param>
internal sealed class ConcurrencyLimiter(int permits)
{
    private readonly Queue<ClientSession> _waiting = new();
    private int _inUse;

    /// <summary>The number of permits in use.</summary>
    public int InUse => Volatile.Read(ref _inUse);

    /// <summary>
    /// Acquires a permit, or queues the session and returns false. A queued session is notified when it gets the permit. Callable from any
    /// thread.
    /// </summary>
    public bool TryAcquire(ClientSession session)
    {
        lock (_waiting)
        {
            if (_inUse < permits)
            {
                _inUse++;
                return true;
            }

            _waiting.Enqueue(session);
            return false;
        }
    }

    /// <summary>Releases a permit to the next queued session. That session must release it in turn, even if it has disconnected.</summary>
    public void Release()
    {
        lock (_waiting)
        {
            if (_waiting.TryDequeue(out var next))
                next.GrantPermit();
            else
                _inUse--;
        }
    }
}
