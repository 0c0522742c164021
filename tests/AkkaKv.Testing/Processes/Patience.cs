namespace AkkaKv.Testing;

/// <summary>
/// Settings for servers whose tests are not about time. With the defaults, a pause of 0.3 s changes the leader, and one of 5 s turns a
/// reply into an error. A loaded machine has both.
/// </summary>
internal static class Patience
{
    /// <summary>A request outlasts slow changes of the leader. Failover keeps its speed, so the leader may change at any moment.</summary>
    public const string Requests = "request-timeout = 50s";

    /// <summary>The leader and the primary also survive pauses three times as long. A killed server stalls writes for 1.5 s.</summary>
    public const string Leader = $"{Requests}, lease = 1200ms, heartbeat-interval = 200ms";

    /// <summary>A store's only server also stays ready through a pause. It never waits for a lease to expire.</summary>
    public const string SingleServer = $"{Requests}, lease = 10s";
}
