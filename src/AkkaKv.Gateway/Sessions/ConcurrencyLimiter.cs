using AkkaKv.Core;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// Limits how many expensive commands run at once, and queues the rest in order. Without a limit they would take the CPUs from all other
/// clients, and memory for as many large replies. Ordinary commands bypass the limiter. Clients use it through a <see cref="Permit"/>.
/// Callable from any thread.
/// </summary>
/// <param name="permits">The number of permits.</param>
internal sealed class ConcurrencyLimiter(int permits)
{
    private readonly LinkedList<IClientConnection> _waiting = new();
    private int _inUse;

    /// <summary>
    /// Acquires a permit, or queues the request and returns false. The connection gets <see cref="ClientSignals.Resume"/> with the permit.
    /// </summary>
    public bool TryAcquire(LinkedListNode<IClientConnection> request)
    {
        lock (_waiting)
        {
            if (_inUse < permits)
            {
                _inUse++;
                return true;
            }

            _waiting.AddLast(request);
            return false;
        }
    }

    /// <summary>Withdraws a request that is still queued, or passes its permit to the next one.</summary>
    public void Release(LinkedListNode<IClientConnection> request)
    {
        lock (_waiting)
        {
            if (request.List is not null)
            {
                _waiting.Remove(request);
            }
            else if (_waiting.First is { } next)
            {
                _waiting.RemoveFirst();
                next.Value.Signal(ClientSignals.Resume);
            }
            else
            {
                Invariant.Holds(_inUse > 0);
                _inUse--;
            }
        }
    }
}

/// <summary>One client's claim on a <see cref="ConcurrencyLimiter"/>. Used by the thread that owns the client's processor.</summary>
internal sealed class Permit(ConcurrencyLimiter limiter, IClientConnection connection)
{
    private LinkedListNode<IClientConnection>? _request;

    /// <summary>True if the permit is held or awaited. A client that awaits it is suspended, so a running one holds it.</summary>
    public bool IsHeld => _request is not null;

    /// <summary>Returns false if the client must suspend. It then holds the permit when it is resumed.</summary>
    public bool TryAcquire()
    {
        if (IsHeld)
            return true;
        _request = new(connection);
        return limiter.TryAcquire(_request);
    }

    public void Release()
    {
        if (_request is not { } request)
            return;
        _request = null;
        limiter.Release(request);
    }
}
