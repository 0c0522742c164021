using AkkaKv.Core.Operations;

namespace AkkaKv.Gateway;

/// <summary>Batching across requests and sessions: prefetching keys and sending replies together.</summary>
internal sealed partial class ClientSession
{
    /// <summary>
    /// The maximum bytes of replies that wait for the rest of the <see cref="Arrivals"/>. Larger replies gain nothing from waiting.
    /// </summary>
    private const int HeldRepliesMax = 16 * 1024;

    /// <summary>The number of upcoming requests that <see cref="Lookahead"/> has already scanned.</summary>
    private int _lookedAhead;

    /// <summary>True while the session waits for the <see cref="Arrivals"/> to continue it.</summary>
    private bool _hasArrived;

    /// <summary>Collects the keys of the upcoming reads for prefetching.</summary>
    public void LookAhead() => _lookedAhead = _loop.Lookahead.Look(_input.Unread, Gateway.View.State, Client.Database);

    /// <summary>Runs one step of the <see cref="Arrivals"/>. Does nothing if the session left the batch in the previous step.</summary>
    public void GoOnWithOthers(bool holdsReplies)
    {
        if (!_hasArrived || _phase == Phase.Ended)
            return;
        _hasArrived = false;
        Continue(holdsReplies);
    }

    /// <summary>Processes the received input: in a batch if the loop is handling socket events, otherwise immediately.</summary>
    private void Arrive()
    {
        _hasArrived = Loop.IsDispatchingBatch;
        if (_hasArrived)
            _loop.Arrivals.Add(this);
        else
            Continue();
    }

    /// <summary>
    /// Looks up the command of the request just parsed. A read that is followed by more input prefetches the keys of the next reads.
    /// </summary>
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
