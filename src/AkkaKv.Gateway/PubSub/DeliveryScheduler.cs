using AkkaKv.Gateway.Sessions;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// The sessions of one loop that have queued messages. Only a few are served per time slice, because a message to ten thousand clients
/// takes ten thousand system calls and other clients must be served in between.
/// </summary>
internal sealed class DeliveryScheduler(EventLoop loop) : LoopMember(loop)
{
    private const int SessionsPerTimeSlice = 32;

    private readonly Queue<ClientSession> _sessions = new();
    private bool _isScheduled;

    /// <summary>Schedules a session to send its messages.</summary>
    public void Add(ClientSession session)
    {
        _sessions.Enqueue(session);
        Schedule();
    }

    public override void OnTimeSlice()
    {
        _isScheduled = false;
        for (var i = 0; i < SessionsPerTimeSlice && _sessions.TryDequeue(out var session); i++)
        {
            try
            {
                session.Deliver();
            }
            catch (Exception failure)
            {
                session.OnFailure(failure); // The failure ends only this session.
            }
        }

        if (_sessions.Count > 0)
            Schedule();
    }

    /// <summary>Does nothing: <see cref="OnTimeSlice"/> passes each failure to its session.</summary>
    public override void OnFailure(Exception failure)
    {
    }

    private void Schedule()
    {
        if (!_isScheduled)
            Loop.ScheduleSlice(this);
        _isScheduled = true;
    }
}
