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
    private ImmutableArray<Address> _others = [];
    private TimeSpan _waited;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(MembershipSetup setup) => Akka.Actor.Props.Create(() => new JoinActor(setup));

    /// <summary>
    /// Returns whether a server that has found no cluster should start one. A standby leader should: a majority has chosen it, and the
    /// singleton then starts where the leader already is. A new store has no leader without the singleton, so its servers take turns.
    /// Once the servers have changed, only initialized voters take turns (rule M9).
    /// </summary>
    public static bool ShouldBeFirstSeed(ReplicaStatus status, TimeSpan waited)
    {
        var isInitialized = status.Mode == StoreMode.Voter;
        if (status.Roster is { IsLogged: true } roster && !(isInitialized && roster.Voters.Contains(status.Id)))
            return false;
        var turn = status.Roster?.Voters.CountBefore(status.Id) ?? status.Id.Ordinal;
        return status.Leader == status.Id || waited >= (TurnInterval * turn) + (isInitialized ? LeaderTimeout : TimeSpan.Zero);
    }

    /// <inheritdoc/>
    protected override void PreStart()
    {
        _cluster.Subscribe(Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));
        if (setup.Peers.Roster.Members.Length == 1)
            _cluster.JoinSeedNodes([_cluster.SelfAddress]);
        FollowSeeds();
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

    private void FollowSeeds()
    {
        var others = setup.OthersIn(Context.System);
        if (!others.IsEmpty && !others.SequenceEqual(_others))
            _cluster.JoinSeedNodes(others);
        _others = others;
    }

    private void OnPoll()
    {
        FollowSeeds();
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
