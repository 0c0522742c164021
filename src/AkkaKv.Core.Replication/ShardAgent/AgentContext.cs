using AkkaKv.Core.Access;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Sharding;

/// <summary>What the host knows at one step of the <see cref="ShardAgent"/>.</summary>
/// <param name="State">The local state, which is that of a shard. Outside a <see cref="StateRead"/>, only statistics are read.</param>
/// <param name="Listing">The shard's current servers, with the leader first; null if they are not known yet.</param>
/// <param name="ClusterTime">The shard's time in Unix milliseconds (rule R14).</param>
internal readonly record struct AgentInputs(KeyValueState State, ShardListing? Listing, Instant Now, long ClusterTime)
{
    /// <summary>The users in this server's configuration; null stands for <see cref="UserList.Open"/>.</summary>
    public UserList? ConfiguredUsers { get; init; }

    /// <summary>
    /// True if this server has <c>redis-cluster = off</c>, so that the last shard of a deployment is to become a plain store.
    /// </summary>
    public bool IsClusterModeOff { get; init; }
}

/// <summary>Gives the agent's routines the inputs of the current step.</summary>
internal sealed class AgentContext
{
    /// <summary>The time after which a call counts as lost.</summary>
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan BackoffMin = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan BackoffMax = TimeSpan.FromSeconds(2);

    public AgentInputs Inputs { get; private set; }

    /// <summary>The state of the shard at the beginning of the step. The replica may change it at any time.</summary>
    public ShardState Shard { get; private set; } = null!;

    public Instant Now => Inputs.Now;

    public void Begin(in AgentInputs inputs, ShardState shard) => (Inputs, Shard) = (inputs, shard);

    public Suspension Sleep(TimeSpan time) => new(Now + time);

    /// <summary>Waits twice as long after each further failure, up to a bound.</summary>
    public Suspension BackOff(int failures) => Sleep(new TimeSpan(Math.Min(BackoffMin.Ticks << Math.Min(failures, 16), BackoffMax.Ticks)));

    public Suspension Call(int shard, OwnedRequest request, out ShardCall call) => Await(call = new ShardCall(shard, request));

    public Suspension Await(ShardEffect effect) => new(Now + CallTimeout, effect);

    /// <summary>Makes the calls that a function returns, one at a time and without end, and backs off while they fail.</summary>
    /// <param name="next">Returns the call that is due, or null. It is given the previous call if that has succeeded.</param>
    public IEnumerable<Suspension> Repeat(Func<ShardCall?, ShardCall?> next)
    {
        var failures = 0;
        var call = next(null);
        while (true)
        {
            yield return call is null ? Suspension.Idle : Await(call);
            if (call is { HasSucceeded: false }) yield return BackOff(failures++);
            else failures = 0;
            call = next(call is { HasSucceeded: true } ? call : null);
        }
    }
}
