using AkkaKv.Gateway.Connections;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.PubSub;

/// <summary>
/// The connections of one loop that have queued messages. Only a few are served per time slice, because a message to ten thousand clients
/// takes ten thousand system calls and other clients must be served in between.
/// </summary>
internal sealed class DeliveryScheduler(EventLoop loop) : LoopMember(loop)
{
    private const int ConnectionsPerTimeSlice = 32;

    private readonly Queue<ClientConnection> _connections = new();
    private bool _isScheduled;

    /// <summary>Schedules a connection to send its messages.</summary>
    public void Add(ClientConnection connection)
    {
        _connections.Enqueue(connection);
        Schedule();
    }

    public override void OnTimeSlice()
    {
        _isScheduled = false;
        for (var i = 0; i < ConnectionsPerTimeSlice && _connections.TryDequeue(out var connection); i++)
        {
            try
            {
                connection.Deliver();
            }
            catch (Exception failure)
            {
                connection.OnFailure(failure); // The failure ends only this connection.
            }
        }

        if (_connections.Count > 0)
            Schedule();
    }

    /// <summary>Does nothing: <see cref="OnTimeSlice"/> passes each failure to its connection.</summary>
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
