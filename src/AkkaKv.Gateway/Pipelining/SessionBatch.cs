using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Pipelining;

/// <summary>
/// The sessions of one event loop that received input in the current round. They advance together: first their keys are prefetched, then
/// all commands are executed, then all replies are sent. A reply wakes its client, which costs more than a GET if the client runs on
/// another core of a virtual machine; sent together, the replies wake a client with several connections only once. Used only on the loop's
/// thread.
/// </summary>
internal sealed class SessionBatch(Lookahead lookahead)
{
    /// <summary>The maximum batch size. Each session holds its buffers during the batch, and the first reply waits for the last.</summary>
    public const int SessionsMax = 32;

    private readonly List<ClientSession> _sessions = new(SessionsMax);

    /// <summary>Adds a session. The batch runs before the loop makes any other call to that session.</summary>
    public void Add(ClientSession session)
    {
        _sessions.Add(session);
        if (_sessions.Count == SessionsMax)
            Run();
    }

    /// <summary>Runs all sessions of the batch and empties it.</summary>
    public void Run()
    {
        if (_sessions.Count > 1)
        {
            ForEach(static session => session.ScanAhead());
            lookahead.Fetch(_sessions[0].Gateway.View.State);
            ForEach(static session => session.ContinueInBatch(holdsReplies: true));
        }

        ForEach(static session => session.ContinueInBatch(holdsReplies: false));
        _sessions.Clear();
    }

    private void ForEach(Action<ClientSession> step)
    {
        foreach (var session in _sessions)
        {
            try
            {
                step(session);
            }
            catch (Exception failure)
            {
                session.OnFailure(failure); // The failure ends only this session.
            }
        }
    }
}
