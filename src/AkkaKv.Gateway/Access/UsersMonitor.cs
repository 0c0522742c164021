using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.State;

namespace AkkaKv.Gateway.Access;

/// <summary>Provides this server's copy of the users, and finds out whether it is current (rule R36). Thread-safe.</summary>
internal sealed class UsersMonitor(IReplicaView view, IActorRef replica, GatewaySettings settings)
{
    private volatile bool _hasCaughtUp;
    private volatile bool _hasLastReadFailed;
    private long _lastProbe;
    private long _lastConfirmedProbe;

    /// <summary>The ACL users: the replicated list, or the configured one until an ACL command changes it.</summary>
    public UserList Users => view.State.Users ?? settings.Users;

    /// <summary>The user of a client that has not authenticated; null if authentication is required.</summary>
    public User? ImplicitUser => Users.Find(User.DefaultName) is { IsOpen: true } user ? user : null;

    /// <summary>
    /// True once the replica has applied what the store had committed when it started. Before that, the feature level and the settings
    /// may be outdated too. Being ready is not enough, because it tolerates a backlog.
    /// </summary>
    public bool HasCaughtUp
    {
        get
        {
            if (!_hasCaughtUp && view.Status.Ready && view.State.AppliedIndex >= view.State.ReplayedUpTo)
                _hasCaughtUp = true;
            return _hasCaughtUp;
        }
    }

    /// <summary>The state without a read. It holds for users that are looked up afterwards.</summary>
    public UsersState State => HasCaughtUp && view.Reads.HasCurrentUsers ? UsersState.Current
        : view.Status.Ready && !_hasLastReadFailed ? UsersState.Unconfirmed
        : UsersState.Outdated;

    /// <summary>The scope of a read that makes the users current.</summary>
    public ReadScope Scope => HasCaughtUp ? ReadScope.Users : ReadScope.WholeStore;

    /// <summary>The number of the last <see cref="Probe"/> that has begun.</summary>
    public long LastProbe => Volatile.Read(ref _lastProbe);

    /// <summary>The time after which the replica is not expected to answer a read any more.</summary>
    private TimeSpan ReadTimeout => 2 * settings.RequestTimeout;

    /// <summary>Returns true if the users are at least as new as the store's were when <see cref="LastProbe"/> had this value.</summary>
    public bool IsConfirmedAfter(long probe) => Volatile.Read(ref _lastConfirmedProbe) > probe || State == UsersState.Current;

    /// <summary>Records the outcome of a read of <see cref="Scope"/>.</summary>
    public void OnRead(bool isServed)
    {
        _hasLastReadFailed = !isServed;
        if (isServed)
            _hasCaughtUp = true;
    }

    /// <summary>Begins a read for the clients that send no command. A server that is not ready would not serve it.</summary>
    /// <param name="isNeeded">False to read only if the last read has failed, so that an idle server sleeps.</param>
    public void Probe(bool isNeeded)
    {
        if (State == UsersState.Current)
            _hasLastReadFailed = false;
        else if ((isNeeded || _hasLastReadFailed) && view.Status.Ready)
            _ = ReadAsync(isBrief: false);
    }

    /// <summary>Applies the rule to a request that has no client connection. Returns false if it must be refused.</summary>
    public async ValueTask<bool> AdmitAsync(bool isDiagnostic)
    {
        var step = AccessRule.Decide(State, isDiagnostic);
        if (step is AccessStep.Read or AccessStep.ReadBriefly)
        {
            var read = ReadAsync(isBrief: step == AccessStep.ReadBriefly).WaitAsync(ReadTimeout);
            await ((Task)read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var isServed = read.IsCompletedSuccessfully && await read.ConfigureAwait(false);
            step = AccessRule.Decide(isServed ? UsersState.Current : UsersState.Unavailable, isDiagnostic);
        }

        return step != AccessStep.Refuse;
    }

    private Task<bool> ReadAsync(bool isBrief)
    {
        var sink = new ProbeSink(this, Interlocked.Increment(ref _lastProbe));
        replica.Tell(new ClientRead(Scope, default, sink) { IsBrief = isBrief }, ActorRefs.NoSender);
        return sink.Task;
    }

    private sealed class ProbeSink(UsersMonitor monitor, long number)
        : TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously), IClientReadSink
    {
        public void OnReadable(KeyValueState state)
        {
            monitor.OnRead(isServed: true);
            Volatile.Write(ref monitor._lastConfirmedProbe, Math.Max(monitor._lastConfirmedProbe, number));
            TrySetResult(true);
        }

        public void OnRefused(ReplyStatus status)
        {
            monitor.OnRead(isServed: false);
            TrySetResult(false);
        }
    }
}
