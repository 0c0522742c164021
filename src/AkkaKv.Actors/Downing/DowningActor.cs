using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote;

namespace AkkaKv.Actors;

/// <summary>
/// Downs failed members. A broken connection triggers an immediate probe of the peer's process, and a member that stays unreachable is
/// downed after a timeout. Both require that a majority of the configured servers is visible.
/// <para>
/// A downed server also counts as visible while a process listens at its address. That is its restarted process, which cannot join until
/// the dead members are removed. Without this rule, a server that restarts while another is still dead would wait for that one, although
/// the two live servers are a majority.
/// </para>
/// </summary>
internal sealed class DowningActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(200);

    private readonly DowningSettings _settings;
    private readonly IProcessProbe _probe;
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly IRemoteActorRefProvider _remoting = (IRemoteActorRefProvider)((ExtendedActorSystem)Context.System).Provider;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<Address, Member> _members = [];
    private readonly HashSet<Address> _unreachable = [];
    private readonly HashSet<Address> _gone = [];

    /// <summary>Downed members at whose address a process was listening at the last probe.</summary>
    private readonly HashSet<Address> _restarted = [];

    private readonly HashSet<Address> _probing = [];

    /// <summary>Members that were not downed for lack of a majority. Ensures that this is logged only once.</summary>
    private readonly HashSet<Address> _withheld = [];

    /// <summary>Use <see cref="Props"/>. The constructor is public only because Akka.NET requires it.</summary>
    public DowningActor(DowningSettings settings, IProcessProbe probe)
    {
        _settings = settings;
        _probe = probe;

        Receive<ClusterEvent.CurrentClusterState>(OnState);
        Receive<ClusterEvent.MemberRemoved>(removed => Forget(removed.Member.Address));
        Receive<ClusterEvent.IMemberEvent>(changed => OnChanged(changed.Member));
        Receive<ClusterEvent.UnreachableMember>(unreachable => OnUnreachable(unreachable.Member));
        Receive<ClusterEvent.ReachableMember>(reachable => OnReachable(reachable.Member));
        Receive<DisassociatedEvent>(broken => Probe(broken.RemoteAddress));
        Receive<ProbeAgain>(again => OnProbeAgain(again.Address));
        Receive<Probed>(OnProbed);
        Receive<RestartProbed>(OnRestartProbed);
        Receive<DownAfterElapsed>(waited => OnDownAfterElapsed(waited.Address));
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(DowningSettings settings, IProcessProbe probe) =>
        Akka.Actor.Props.Create(() => new DowningActor(settings, probe));

    /// <inheritdoc/>
    protected override void PreStart()
    {
        _cluster.Subscribe(Self, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.IReachabilityEvent));
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _cluster.Unsubscribe(Self);
    }

    private void OnState(ClusterEvent.CurrentClusterState state)
    {
        foreach (var member in state.Members)
            OnChanged(member);
        foreach (var member in state.Unreachable)
            OnUnreachable(member);
    }

    private void OnChanged(Member member)
    {
        _members[member.Address] = member;

        // Akka.NET publishes no unreachable event for a member that is already down, so start checking it now.
        if (member.Status == MemberStatus.Down && !Timers.IsTimerActive(member.Address))
            StartDownAfterTimer(member.Address);
    }

    private void OnUnreachable(Member member)
    {
        _members[member.Address] = member;
        if (!_unreachable.Add(member.Address))
            return;

        StartDownAfterTimer(member.Address);
        Probe(member.Address);
    }

    private void OnReachable(Member member)
    {
        _unreachable.Remove(member.Address);
        _gone.Remove(member.Address);
        _withheld.Remove(member.Address);
        if (!IsDown(member.Address))
            Timers.Cancel(member.Address);
    }

    private void Forget(Address address)
    {
        _members.Remove(address);
        _unreachable.Remove(address);
        _gone.Remove(address);
        _restarted.Remove(address);
        _withheld.Remove(address);
        Timers.Cancel(address);
    }

    private void Probe(Address address)
    {
        if (!_members.ContainsKey(address) || address.Equals(_cluster.SelfAddress) || !_probing.Add(address))
            return;

        _probe.IsGoneAsync(address).PipeTo(
            Self, success: isGone => new Probed(address, isGone), failure: _ => new Probed(address, false));
    }

    /// <summary>Probes whether a downed server has a new process.</summary>
    private void ProbeForRestart(Address address) => _probe.IsListeningAsync(address).PipeTo(
        Self, success: isListening => new RestartProbed(address, isListening), failure: _ => new RestartProbed(address, false));

    private void OnRestartProbed(RestartProbed probed)
    {
        if (!probed.IsListening || !IsDown(probed.Address))
            _restarted.Remove(probed.Address);
        else if (_restarted.Add(probed.Address))
            TryDownExitedMembers();
    }

    private void OnProbed(Probed probed)
    {
        _probing.Remove(probed.Address);
        if (probed.IsGone)
        {
            _gone.Add(probed.Address);
            TryDown(probed.Address, "its process has exited");
        }
        else if (_unreachable.Contains(probed.Address))
        {
            // A frozen process may still be killed. Probing again detects that before the timeout.
            Timers.StartSingleTimer(new ProbeAgain(probed.Address), new ProbeAgain(probed.Address), ProbeInterval);
        }
    }

    private void OnProbeAgain(Address address)
    {
        if (_unreachable.Contains(address))
            Probe(address);
    }

    private void OnDownAfterElapsed(Address address)
    {
        if (IsDown(address))
            ProbeForRestart(address);
        else if (_unreachable.Contains(address))
            TryDown(address, "it has been unreachable for too long");
        else
            return;

        // Without a majority nothing was downed. Check again later, because other servers may return.
        StartDownAfterTimer(address);
    }

    private void StartDownAfterTimer(Address address) =>
        Timers.StartSingleTimer(address, new DownAfterElapsed(address), _settings.DownAfter);

    private void TryDownExitedMembers()
    {
        foreach (var address in _gone)
            TryDown(address, "its process has exited");
    }

    private void TryDown(Address address, string reason)
    {
        if (!_members.TryGetValue(address, out var member) || member.Status == MemberStatus.Down)
            return;

        // A leaving member may exit before the others see its removal. That is not worth a warning.
        var level = member.Status is MemberStatus.Leaving or MemberStatus.Exiting ? LogLevel.DebugLevel : LogLevel.WarningLevel;
        var notSeen = new HashSet<Address>(_settings.Servers.Where(IsNotSeen));
        if (!_settings.MayDown(notSeen))
        {
            if (_withheld.Add(address))
                _log.Log(level, $"{_settings.Describe(address)} stays in the cluster although {reason}: no majority is reachable");
            return;
        }

        _log.Log(level, $"{_settings.Describe(address)} is removed from the cluster: {reason}");
        _cluster.Down(address);

        // A downed member is removed only once it is also unreachable. The failure detector would need more than a second for that;
        // quarantining this incarnation marks it immediately.
        if (_gone.Contains(address))
            _remoting.Quarantine(address, member.UniqueAddress.Uid);
    }

    private bool IsNotSeen(Address server) =>
        !server.Equals(_cluster.SelfAddress)
        && (IsDown(server)
            ? !_restarted.Contains(server)
            : !_members.ContainsKey(server) || _unreachable.Contains(server) || _gone.Contains(server));

    private bool IsDown(Address address) => _members.TryGetValue(address, out var member) && member.Status == MemberStatus.Down;

    private sealed record Probed(Address Address, bool IsGone);

    private sealed record RestartProbed(Address Address, bool IsListening);

    private sealed record ProbeAgain(Address Address);

    private sealed record DownAfterElapsed(Address Address);
}
