using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;

namespace AkkaKv.Gateway.Sessions;

/// <summary>Admission of expensive reads and large writes, which need a permit from a <see cref="ConcurrencyLimiter"/>.</summary>
internal sealed partial class ClientSession
{
    /// <summary>
    /// The maximum bytes that are copied into new memory on the loop's thread. Faulting in fresh pages is much slower than the copy itself,
    /// and would stall the loop's other sessions.
    /// </summary>
    private const int InlineCopyBytesMax = 1024 * 1024;

    /// <summary>The bytes that an encoded command may need beyond its request, for limits, the database and the user name.</summary>
    private const int CommandOverheadBytes = 4096;

    /// <summary>
    /// The limiter that the session waits for in <see cref="SessionPhase.WaitingForPermit"/>, or otherwise holds a permit of; null if there
    /// is none.
    /// </summary>
    private ConcurrencyLimiter? _limiter;

    /// <summary>The bytes that <see cref="ReserveBuffer"/> is to reserve.</summary>
    private int _bytesToReserve;

    /// <summary>True once the buffer for the current command has been reserved under the current permit.</summary>
    private bool _isBufferReserved;

    /// <summary>Notifies the session that it has been granted its permit. Callable from any thread.</summary>
    public void GrantPermit() => Post(Signals.PermitGranted);

    private void OnPermitGranted()
    {
        if (_phase != SessionPhase.WaitingForPermit)
        {
            ReleasePermit(); // The client disconnected while it waited.
            return;
        }

        _bytesToReserve = 0;
        BeginTimeSlice();
        Continue();
    }

    /// <summary>
    /// Returns false if the command is expensive and must wait for a permit. The command restarts when the permit is granted, so that a
    /// waiting session does not pin old values.
    /// </summary>
    private bool TryAdmitRead()
    {
        var isExpensive = _readSet?.IsSlow == true
            || (_current is Operation operation ? operation.IsExpensiveRead(CurrentArguments) : _current!.Is(CommandFlags.IteratesKeys));
        if (!isExpensive || _limiter is not null || TryAcquirePermit(Gateway.ExpensiveReads))
            return true;
        _readSet?.Dispose();
        _readSet = null;
        return false;
    }

    /// <summary>Acquires a permit. On false the session is queued, and restarts the current command when the permit is granted.</summary>
    private bool TryAcquirePermit(ConcurrencyLimiter limiter)
    {
        if (_limiter == limiter)
            return true;
        ReleasePermit();
        (_limiter, _phase) = (limiter, SessionPhase.WaitingForPermit);
        if (!limiter.TryAcquire(this))
            return false;
        _phase = SessionPhase.Running;
        return true;
    }

    private void ReleasePermit()
    {
        if (_limiter is not { } limiter)
            return;
        (_limiter, _isBufferReserved) = (null, false);
        _batch.CancelReservation();
        limiter.Release();
    }

    /// <summary>
    /// Returns true if a copy is too large for the loop's thread, so its buffer must first be reserved on the thread pool.
    /// </summary>
    /// <param name="moved">The existing bytes that growing the buffer would also copy.</param>
    private bool NeedsReservedBuffer(int bytes, int moved = 0)
    {
        if (bytes + moved <= InlineCopyBytesMax || _isBufferReserved)
            return false;
        _bytesToReserve = bytes + CommandOverheadBytes;
        return true;
    }

    /// <summary>Reserves the buffer for a large command. Runs on the thread pool.</summary>
    private void ReserveBuffer()
    {
        var queue = _current != CommandTable.Exec && Client.Transaction is { IsOpen: true } open ? open : null;
        var buffer = queue is null ? _batch.Reserve(_bytesToReserve) : queue.Reserve(_bytesToReserve);
        buffer.Clear(); // The first write faults the pages in.
        (_bytesToReserve, _isBufferReserved) = (0, true);
    }
}
