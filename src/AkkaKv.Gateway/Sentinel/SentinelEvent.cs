using AkkaKv.Core;

namespace AkkaKv.Gateway.Sentinel;

/// <summary>A change that the <see cref="SentinelPolicy"/> has detected.</summary>
internal abstract record SentinelEvent
{
    private SentinelEvent()
    {
    }

    /// <summary>A server can no longer serve clients: <c>+sdown</c>.</summary>
    public sealed record ServerDown(ReplicaId Server, bool WasPrimary) : SentinelEvent;

    /// <summary>A server that was down serves clients again: <c>-sdown</c>.</summary>
    public sealed record ServerUp(ReplicaId Server) : SentinelEvent;

    /// <summary>The clients of one server must move to another: <c>+switch-master</c>.</summary>
    public sealed record PrimarySwitched(ReplicaId From, ReplicaId To) : SentinelEvent;

    /// <summary>This server is no longer the primary, and its clients must follow.</summary>
    /// <param name="IsRepeated">True the second time, which moves the clients that a sentinel with a stale view has sent since.</param>
    public sealed record Demoted(bool IsRepeated) : SentinelEvent;

    /// <summary>This server has stayed unready, so its sentinel can no longer tell where clients should go.</summary>
    /// <param name="WasPrimary">True if clients have been sent to this server.</param>
    public sealed record ContactLost(bool WasPrimary) : SentinelEvent;
}
