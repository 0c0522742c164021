using AkkaKv.Core.Operations;

namespace AkkaKv.Gateway;

/// <summary>Admission of expensive reads and large writes, which need a permit from a <see cref="LongLine"/>.</summary>
internal sealed partial class ClientSession
{
    /// <summary>
    /// The maximum bytes that are copied into new memory on the loop's thread. Faulting in fresh pages is much slower than the copy itself,
    /// and would stall the loop's other sessions.
    /// </summary>
    private const int CopiedAtOnceMax = 1024 * 1024;

    /// <summary>The bytes that an encoded command may need beyond its request, for limits, the database and the user name.</summary>
    private const int AroundCommandBytes = 4096;

    /// <summary>
    /// The limiter that the session waits for in <see cref="Phase.InLine"/>, or otherwise holds a permit of; null if there is none.
    /// </summary>
    private LongLine? _line;

    /// <summary>The bytes that <see cref="MakeRoom"/> is to reserve.</summary>
    private int _roomWanted;

    /// <summary>True once the buffer for the current command has been reserved under the current permit.</summary>
    private bool _hasRoom;

    /// <summary>Notifies the session that it has been granted its permit. Callable from any thread.</summary>
    public void CallToTurn() => Post(Signals.Turn);

    private void TakeTurn()
    {
        if (_phase != Phase.InLine)
        {
            LeaveLine(); // The client disconnected while it waited.
            return;
        }

        _roomWanted = 0;
        BeginTurn();
        Continue();
    }

    /// <summary>
    /// Returns false if the command is expensive and must wait for a permit. The command restarts when the permit is granted, so that a
    /// waiting session does not pin old values.
    /// </summary>
    private bool MayGoOn()
    {
        var isLong = _findings?.IsLong == true
            || (_current is Operation operation ? operation.AsksForMuch(CurrentArguments) : _current!.Is(CommandFlags.Walks));
        if (!isLong || _line is not null || HasTurnIn(Gateway.LongLine))
            return true;
        _findings?.Dispose();
        _findings = null;
        return false;
    }

    /// <summary>Acquires a permit. On false the session is queued, and restarts the current command when the permit is granted.</summary>
    private bool HasTurnIn(LongLine line)
    {
        if (_line == line)
            return true;
        LeaveLine();
        (_line, _phase) = (line, Phase.InLine);
        if (!line.TryEnter(this))
            return false;
        _phase = Phase.Running;
        return true;
    }

    private void LeaveLine()
    {
        if (_line is not { } line)
            return;
        (_line, _hasRoom) = (null, false);
        _run.Unreserve();
        line.Leave();
    }

    /// <summary>
    /// Returns true if a copy is too large for the loop's thread, so its buffer must first be reserved on the thread pool.
    /// </summary>
    /// <param name="moved">The existing bytes that growing the buffer would also copy.</param>
    private bool LacksRoom(int bytes, int moved = 0)
    {
        if (bytes + moved <= CopiedAtOnceMax || _hasRoom)
            return false;
        _roomWanted = bytes + AroundCommandBytes;
        return true;
    }

    /// <summary>Reserves the buffer for a large command. Runs on the thread pool.</summary>
    private void MakeRoom()
    {
        var queue = _current != CommandTable.Exec && Client.Transaction is { IsOpen: true } open ? open : null;
        var room = queue is null ? _run.Reserve(_roomWanted) : queue.Reserve(_roomWanted);
        room.Clear(); // The first write faults the pages in.
        (_roomWanted, _hasRoom) = (0, true);
    }
}
