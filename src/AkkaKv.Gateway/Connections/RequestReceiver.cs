using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Connections;

/// <summary>What a connection does after an attempt to receive.</summary>
internal enum ReceiveOutcome
{
    /// <summary>Process the new input.</summary>
    Received,
    WaitForInput,

    /// <summary>Let other clients run first.</summary>
    Yield,

    /// <summary>Close gracefully: the drain is over.</summary>
    Close,

    /// <summary>End at once: the client has disconnected.</summary>
    End,
}

/// <summary>Feeds one client's input to its processor, and decides how much a drain still accepts. Used on the loop's thread.</summary>
/// <param name="drainGrace">See <see cref="GatewaySettings.DrainGrace"/>.</param>
internal sealed class RequestReceiver(
    LoopMember connection, ClientSocket socket, CommandProcessor processor, ClientMemory memory, TimeSpan drainGrace)
{
    /// <summary>A client that got a reply within this many milliseconds is likely to send another request.</summary>
    private const int ActiveMilliseconds = 50;

    /// <summary>True once input was received in this time slice. More would let a client that never stops starve the others.</summary>
    private bool _hasReceived;

    /// <summary>When a draining connection closes at the latest.</summary>
    private long _drainEndsAt = Deadline.Never;

    /// <summary>While the server drains, an active client may send its next request until this time.</summary>
    private long _nextRequestDeadline;

    public void BeginTimeSlice() => _hasReceived = false;

    /// <summary>Receives input after the socket has become readable.</summary>
    public ReceiveOutcome Receive() => processor.Waits.IsDraining ? ReceiveWhileDraining() : Fill() switch
    {
        > 0 => ReceiveOutcome.Received,
        NativeSocket.WouldBlock => ReceiveOutcome.WaitForInput,
        _ => ReceiveOutcome.End,
    };

    /// <summary>Continues with the backlog. The socket is read once per readiness event: any remaining input raises another.</summary>
    public ReceiveOutcome ReceiveMore()
    {
        if (processor.Waits.IsDraining)
            return ReceiveWhileDraining();
        if (socket.BacklogBytes == 0)
            return ReceiveOutcome.WaitForInput;
        return _hasReceived ? ReceiveOutcome.Yield : Receive();
    }

    /// <summary>
    /// Performs <see cref="ProcessorStep.Gather"/>. A closed or broken connection is reported again by the next receive, after the pending
    /// writes have their replies.
    /// </summary>
    public void Gather() => processor.OnGathered(processor.ExpectsMoreInput || socket.BacklogBytes > 0 ? Math.Max(0, Fill()) : 0);

    /// <summary>
    /// Starts a graceful shutdown. An active client gets one more reply, and the connection closes with it. Otherwise a request sent during
    /// the close would be lost, and the client could not know whether it was executed.
    /// </summary>
    public void StartDraining(bool isAwaitingInput)
    {
        processor.Waits.IsDraining = true;
        socket.Cork();
        if (isAwaitingInput && processor.Recorder.IdleTime.TotalMilliseconds < ActiveMilliseconds)
        {
            _nextRequestDeadline = connection.Loop.Now + (2 * ActiveMilliseconds);
            connection.Loop.ScheduleTimer(connection, _nextRequestDeadline);
        }
    }

    /// <summary>Receives what has already arrived, and the rest of a partial request.</summary>
    private ReceiveOutcome ReceiveWhileDraining()
    {
        var now = connection.Loop.Now;
        if (_drainEndsAt == Deadline.Never)
        {
            _drainEndsAt = Deadline.After(now, drainGrace);
            connection.Loop.ScheduleTimer(connection, _drainEndsAt);
        }

        if (now >= _drainEndsAt)
            return ReceiveOutcome.Close;
        if (_hasReceived)
            return ReceiveOutcome.Yield;

        switch (Fill())
        {
            case > 0:
                _nextRequestDeadline = 0;
                return ReceiveOutcome.Received;
            case NativeSocket.WouldBlock when !processor.Requests.Input.IsEmpty || now < _nextRequestDeadline:
                return ReceiveOutcome.WaitForInput;
            case NativeSocket.Broken:
                return ReceiveOutcome.End;
            default:
                return ReceiveOutcome.Close;
        }
    }

    private int Fill()
    {
        _hasReceived = true;
        var received = socket.Receive(processor.Requests.Input, isFrugal: memory.IsShort);
        if (received > 0)
            processor.Gates.OnReceived();
        return received;
    }
}
