using Akka.Actor;
using Akka.Cluster;

namespace AkkaKv.Actors;

/// <summary>
/// Keeps a shutdown quick by downing this member when its graceful leave cannot complete. A leave needs every member to confirm it, and
/// another member to take over the singleton. Akka.NET would otherwise wait for the timeouts of both steps.
/// </summary>
internal sealed class LeaveActor : ReceiveActor, IWithTimers
{
    /// <summary>The singleton manager must process a membership change before the downing, or it would not reply to the shutdown.</summary>
    private static readonly TimeSpan CheckDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>How long the members may take to confirm. One that has just died is not unreachable yet, but never confirms.</summary>
    private static readonly TimeSpan ConfirmTimeout = TimeSpan.FromSeconds(2);

    private readonly Cluster _cluster = Cluster.Get(Context.System);

    /// <summary>Called by Akka.NET.</summary>
    public LeaveActor()
    {
        Receive<ClusterEvent.MemberLeft>(left => left.Member.Address.Equals(_cluster.SelfAddress), _ =>
        {
            ScheduleCheck(CheckDelay, isOverdue: false);
            ScheduleCheck(ConfirmTimeout, isOverdue: true);
        });
        Receive<ClusterEvent.IClusterDomainEvent>(_ => ScheduleCheck(CheckDelay, isOverdue: false));
        Receive<Check>(check =>
        {
            if (CannotLeave(check.IsOverdue))
                _cluster.Down(_cluster.SelfAddress);
        });
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override void PreStart() => _cluster.Subscribe(
        Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
        typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.IReachabilityEvent));

    /// <inheritdoc/>
    protected override void PostStop() => _cluster.Unsubscribe(Self);

    private void ScheduleCheck(TimeSpan delay, bool isOverdue) => Timers.StartSingleTimer(isOverdue, new Check(isOverdue), delay);

    private bool CannotLeave(bool isOverdue)
    {
        var state = _cluster.State;
        var hasSuccessor = state.Members.Except(state.Unreachable).Any(member => member.Status == MemberStatus.Up);
        var isBlocked = isOverdue || state.Unreachable.Any(member => member.Status is not (MemberStatus.Down or MemberStatus.Exiting));
        return _cluster.SelfMember.Status switch
        {
            MemberStatus.Leaving => !hasSuccessor || isBlocked,
            MemberStatus.Exiting => !hasSuccessor,
            _ => false,
        };
    }

    private sealed record Check(bool IsOverdue);
}
