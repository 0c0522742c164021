using AkkaKv.Core.Operations;

namespace AkkaKv.Gateway;

/// <summary>The part of a session that stands in a <see cref="LongLine"/>, because it asks for very much or writes as much.</summary>
internal sealed partial class ClientSession
{
    /// <summary>
    /// More than so many bytes are not copied into new memory on the loop's thread, which others wait for: the kernel takes 4 to 50 ms to
    /// hand out 8 MiB, and the copy itself a third of a millisecond.
    /// </summary>
    private const int CopiedAtOnceMax = 1024 * 1024;

    /// <summary>What a command in the log may have beyond the bytes of its request: limits, the database, the name of a user.</summary>
    private const int AroundCommandBytes = 4096;

    /// <summary>Where it waits while the phase is <see cref="Phase.InLine"/>, and otherwise has its turn; null for nowhere.</summary>
    private LongLine? _line;

    /// <summary>Bytes for which <see cref="MakeRoom"/> is to be called.</summary>
    private int _roomWanted;

    /// <summary>That was done for the current command, in this turn.</summary>
    private bool _hasRoom;

    /// <summary>Called when it is the session's turn in the line. Callable from any thread.</summary>
    public void CallToTurn() => Post(Signals.Turn);

    private void TakeTurn()
    {
        if (_phase != Phase.InLine)
        {
            LeaveLine(); // It has hung up.
            return;
        }

        _roomWanted = 0;
        BeginTurn();
        Continue();
    }

    /// <summary>
    /// False for who asks for very much when it is not his turn. He begins anew when it is: what was found for him may be gone by then, and
    /// would be kept for nobody else.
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

    /// <summary>If not, it stands in that line now, and begins the current command anew when it is called.</summary>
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

    /// <summary>True if so many bytes cannot be copied here and now.</summary>
    /// <param name="moved">Those that would be copied with them.</param>
    private bool LacksRoom(int bytes, int moved = 0)
    {
        if (bytes + moved <= CopiedAtOnceMax || _hasRoom)
            return false;
        _roomWanted = bytes + AroundCommandBytes;
        return true;
    }

    /// <summary>Runs on the thread pool.</summary>
    private void MakeRoom()
    {
        var queue = _current != CommandTable.Exec && Client.Transaction is { IsOpen: true } open ? open : null;
        var room = queue is null ? _run.Reserve(_roomWanted) : queue.Reserve(_roomWanted);
        room.Clear(); // The kernel hands it out when it is first written to.
        (_roomWanted, _hasRoom) = (0, true);
    }
}
