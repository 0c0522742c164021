using AkkaKv.Polling;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// The sessions of a loop for which messages wait. A few have their turn at a time: a message to ten thousand clients is ten thousand calls
/// of the kernel, and others are served in between.
/// </summary>
internal sealed class Deliveries(EventLoop loop) : LoopMember(loop)
{
    private const int SessionsOfTurn = 32;

    private readonly Queue<ClientSession> _sessions = new();
    private bool _isCalled;

    /// <summary>A session's turn will come.</summary>
    public void Add(ClientSession session)
    {
        _sessions.Enqueue(session);
        CallAgain();
    }

    public override void OnTimeSlice()
    {
        _isCalled = false;
        for (var i = 0; i < SessionsOfTurn && _sessions.TryDequeue(out var session); i++)
        {
            try
            {
                session.Deliver();
            }
            catch (Exception failure)
            {
                session.OnFailure(failure); // It is this session's alone.
            }
        }

        if (_sessions.Count > 0)
            CallAgain();
    }

    /// <summary>Nothing is left that could fail.</summary>
    public override void OnFailure(Exception failure)
    {
    }

    private void CallAgain()
    {
        if (!_isCalled)
            Loop.ScheduleSlice(this);
        _isCalled = true;
    }
}
