using AkkaKv.Core.State;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Lets this server forward requests only while the logged <see cref="StateParts.ClockLead"/> agrees with the one that the leader reports,
/// and otherwise has that logged first (rule R14). An absolute expiry thus meets a state that knows of wrong clocks. The gate is open until
/// this server has applied feature level 8.
/// </summary>
internal sealed class ClockLeadGate(StoreRules rules, LeaderView leader, RequestForwarder forwarder, Ready ready)
{
    /// <summary>The difference that is not logged. A lead below half of it counts as none, so the logged one returns to 0.</summary>
    private const long ToleranceMilliseconds = 1000;

    /// <summary>Returns true if requests may be forwarded now.</summary>
    public bool TryPass(KeyValueState state, Epoch epoch, Instant now)
    {
        if (!state.Features.CorrectsTime || !rules.LogsClockLead) return true;
        if (leader.ClockLead is not { } known) return false;
        var (lead, logged) = ((long)known.TotalMilliseconds, state.Parts.ClockLead.Value);
        if (lead < ToleranceMilliseconds / 2) lead = 0;
        if (lead == 0 ? logged == 0 : Math.Abs(lead - logged) <= ToleranceMilliseconds) return true;
        if (forwarder.Count > 0 && forwarder.MayPropose(now)) forwarder.ProposeClockLead(lead, epoch, ready, now);
        return false;
    }
}
