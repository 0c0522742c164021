namespace AkkaKv.Gateway;

/// <summary>
/// The sessions of a loop that have taken input in this round. They go on together, step by step: what their reads need is fetched, all are
/// answered, and then the replies are sent. A reply wakes its client, which costs more than a GET where that is another core of a virtual
/// machine; a client with several connections is awake for all that follow at once. For the thread of one loop.
/// </summary>
internal sealed class Arrivals(Lookahead lookahead)
{
    /// <summary>Each holds its buffers meanwhile, and the first one's reply waits for the last one's.</summary>
    public const int SessionsMax = 32;

    private readonly List<ClientSession> _sessions = new(SessionsMax);

    /// <summary>The session goes on before it gets any other call of its loop.</summary>
    public void Add(ClientSession session)
    {
        _sessions.Add(session);
        if (_sessions.Count == SessionsMax)
            Serve();
    }

    /// <summary>Lets all go on.</summary>
    public void Serve()
    {
        if (_sessions.Count > 1)
        {
            ForEach(static session => session.LookAhead());
            lookahead.Fetch(_sessions[0].Gateway.View.State);
            ForEach(static session => session.GoOnWithOthers(holdsReplies: true));
        }

        ForEach(static session => session.GoOnWithOthers(holdsReplies: false));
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
                session.OnFailure(failure); // It is this session's alone.
            }
        }
    }
}
