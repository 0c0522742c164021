using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using AkkaKv.Core;

namespace AkkaKv.Actors;

/// <summary>
/// Joins the Akka.NET cluster with the other servers as seed nodes, and stops when it has. Only a first seed node starts a new cluster. A
/// fixed one could be down for good, or start a second cluster while it is partitioned, so <see cref="ShouldBeFirstSeed"/> chooses it.
/// </summary>
internal sealed class JoinActor(MembershipSetup setup) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The delay between the turns of two servers. It exceeds <c>seed-node-timeout</c>, so the second finds the first.</summary>
    private static readonly TimeSpan TurnInterval = TimeSpan.FromSeconds(5);

    /// <summary>How long an initialized server leaves the start of the cluster to the leader.</summary>
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromMinutes(1);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly ImmutableArray<Address> _others = setup.AddressesIn(Context.System).RemoveAt(setup.Self.Slot);
    private TimeSpan _waited;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(MembershipSetup setup) => Akka.Actor.Props.Create(() => new JoinActor(setup));

    /// <summary>
    /// Returns whether a server that has found no cluster should start one. A standby leader should: a majority has chosen it, and the
    /// singleton then starts where the leader already is. A new store has no leader without the singleton, so its servers take turns.
    /// </summary>
    public static bool ShouldBeFirstSeed(ReplicaStatus status, TimeSpan waited) =>
        status.Leader == status.Id
        || waited >= (TurnInterval * status.Id.Slot) + (status.Mode == StoreMode.Voter ? LeaderTimeout : TimeSpan.Zero);

    /// <inheritdoc/>
    protected override void PreStart()
    {
        _cluster.Subscribe(Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));
        _cluster.JoinSeedNodes(_others.IsEmpty ? [_cluster.SelfAddress] : _others);
        Self.Tell(Poll.Instance);
    }

    /// <inheritdoc/>
    protected override void PostStop() => _cluster.Unsubscribe(Self);

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        if (message is ClusterEvent.IMemberEvent)
            OnJoined();
        else if (message is Poll)
            OnPoll();
        else
            Unhandled(message);
    }

    private void OnJoined()
    {
        Context.GetLogger().Info("This server has joined the Akka.NET cluster");
        Context.Stop(Self);
    }

    private void OnPoll()
    {
        if (setup.ReadStatus() is { } status && ShouldBeFirstSeed(status, _waited))
            _cluster.JoinSeedNodes(_others.Insert(0, _cluster.SelfAddress));
        else
            Timers.StartSingleTimer(Poll.Instance, Poll.Instance, PollInterval);
        _waited += PollInterval;
    }

    private sealed record Poll
    {
        public static readonly Poll Instance = new();
    }
}
