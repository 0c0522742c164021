using AkkaKv.Core.Operations;

namespace AkkaKv.Gateway;

/// <summary>The part of a session that does for many requests at once what would cost more for each alone.</summary>
internal sealed partial class ClientSession
{
    /// <summary>Bytes of replies that wait for those of other <see cref="Arrivals"/>; longer ones gain nothing by it.</summary>
    private const int HeldRepliesMax = 16 * 1024;

    /// <summary>Requests that <see cref="Lookahead"/> has seen, and that are still to come.</summary>
    private int _lookedAhead;

    /// <summary>The <see cref="Arrivals"/> have to let it go on.</summary>
    private bool _hasArrived;

    /// <summary>Notes the reads that come next.</summary>
    public void LookAhead() => _lookedAhead = _loop.Lookahead.Look(_input.Unread, Gateway.View.State, Client.Database);

    /// <summary>A step of the <see cref="Arrivals"/>; nothing if it has gone its own way in the one before.</summary>
    public void GoOnWithOthers(bool holdsReplies)
    {
        if (!_hasArrived || _phase == Phase.Ended)
            return;
        _hasArrived = false;
        Continue(holdsReplies);
    }

    /// <summary>Goes on with the input that it has taken: with others, if there may be any.</summary>
    private void Arrive()
    {
        _hasArrived = Loop.IsAmongEvents;
        if (_hasArrived)
            _loop.Arrivals.Add(this);
        else
            Continue();
    }

    /// <summary>That of the request that was just read. Reads with more behind them look ahead.</summary>
    private Declaration FindCommand()
    {
        var command = CommandTable.Find(CurrentArguments) ?? CommandTable.Unknown;
        if (_lookedAhead == 0 && _input.UnreadBytes > 2 * _currentBytes && command.Is(CommandFlags.ReadOnly) && _run.IsEmpty)
        {
            LookAhead();
            _loop.Lookahead.Fetch(Gateway.View.State);
        }

        _lookedAhead = Math.Max(0, _lookedAhead - 1);
        return command;
    }
}
