using AkkaKv.Core;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Polling;

namespace AkkaKv.Gateway;

/// <summary>
/// Decides whether commands wait for the first feature level of a new store (rule R22). The store serves once a majority responds, but its
/// level is raised only at a later heartbeat, when all servers have. Thread-safe.
/// </summary>
internal sealed class FirstLevelWait(IReplicaView view, GatewaySettings settings)
{
    /// <summary>All clients share the deadline, so a server that fails right after the bootstrap delays them only once.</summary>
    private readonly Lazy<long> _deadline = new(() => settings.Time.GetMilliseconds() + CommandWait.TimeoutOf(settings.RequestTimeout));

    /// <summary>Returns true while commands must wait. The first call starts the timeout, so the server must have caught up.</summary>
    public bool IsPending() => view.State.Level == FeatureLevel.Initial && settings.Time.GetMilliseconds() < _deadline.Value;
}
