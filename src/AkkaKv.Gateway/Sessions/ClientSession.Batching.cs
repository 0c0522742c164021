using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Pipelining;

namespace AkkaKv.Gateway.Sessions;

/// <summary>Batching across requests and sessions: prefetching keys and sending replies together.</summary>
internal sealed partial class ClientSession
{
    /// <summary>
    /// The maximum bytes of replies that wait for the rest of the <see cref="SessionBatch"/>. Larger replies gain nothing from waiting.
    /// </summary>
    private const int HeldReplyBytesMax = 16 * 1024;

    /// <summary>The number of upcoming requests that <see cref="Lookahead"/> has already scanned.</summary>
    private int _scannedRequests;

    /// <summary>True while the session waits for the <see cref="SessionBatch"/> to continue it.</summary>
    private bool _isInSessionBatch;

    /// <summary>Collects the keys of the upcoming reads for prefetching.</summary>
    public void ScanAhead() => _scannedRequests = _loop.Lookahead.Scan(_input.Unread, Gateway.View.State, Client.Database);

    /// <summary>Runs one step of the <see cref="SessionBatch"/>. Does nothing if the session left the batch in the previous step.</summary>
    public void ContinueInBatch(bool holdsReplies)
    {
        if (!_isInSessionBatch || _phase == SessionPhase.Ended)
            return;
        _isInSessionBatch = false;
        Continue(holdsReplies);
    }

    /// <summary>Processes the received input: in a batch if the loop is handling socket events, otherwise immediately.</summary>
    private void ProcessInput()
    {
        _isInSessionBatch = Loop.IsDispatchingBatch;
        if (_isInSessionBatch)
            _loop.Batch.Add(this);
        else
            Continue();
    }

    /// <summary>
    /// Looks up the command of the request just parsed. A read that is followed by more input prefetches the keys of the next reads.
    /// </summary>
    private CommandSpec FindCommand()
    {
        var command = CommandTable.Find(CurrentArguments) ?? CommandTable.Unknown;
        if (_scannedRequests == 0 && _input.UnreadBytes > 2 * _currentBytes && command.Is(CommandFlags.ReadOnly) && _batch.IsEmpty)
        {
            ScanAhead();
            _loop.Lookahead.Fetch(Gateway.View.State);
        }

        _scannedRequests = Math.Max(0, _scannedRequests - 1);
        return command;
    }
}
