using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Access;

/// <summary>Applies changes of users, and rule R36, to the clients that send no command. Used on the gateway actor's thread.</summary>
internal sealed class AccessSweeper(GatewaySettings settings, IReplicaView view, UsersMonitor usersMonitor)
{
    private UserList? _users;

    /// <summary>
    /// Null while the users are confirmed. Otherwise the last probe before the first sweep that found them unconfirmed, and the time of
    /// that sweep.
    /// </summary>
    private (long Probe, long Since)? _unconfirmed;

    public void Sweep(IEnumerable<ClientState> clients, long now)
    {
        var monitor = usersMonitor;

        // As for requests, the time behind large commands does not count (rule R27).
        var isBusy = view.Status is { HasLargeCommands: true, Ready: true };
        var unconfirmed = _unconfirmed is { } earlier && !isBusy && !monitor.IsConfirmedAfter(earlier.Probe)
            ? earlier
            : (Probe: monitor.LastProbe, Since: now);
        var users = usersMonitor.Users;
        var isOutdated = monitor.State == UsersState.Outdated;
        var needsProbe = false;
        foreach (var client in clients)
        {
            // An idle client's provisional login is checked promptly, because it would otherwise be judged by later passwords.
            if (users != _users || client.Authentication.CanBeConfirmed)
                client.Connection.Signal(ClientSignals.UsersChanged);

            var isSubscriber = (client.IsSubscriberOrMonitor || client.Tracker is not null) && !client.IsSentinel;
            if (isSubscriber && now >= Deadline.After(Math.Max(unconfirmed.Since, client.ConnectedAt), settings.RequestTimeout))
                client.Drop("it receives messages, and this server has been unable to check its permissions for request-timeout");

            // No write would wake a blocked command here. It is checked again, and fails if the server stays behind.
            if (client.Blocking.IsBlocked && isOutdated)
                client.Wake();
            needsProbe |= isSubscriber || client.Authentication.IsProvisional;
        }

        _users = users;
        _unconfirmed = needsProbe && monitor.State != UsersState.Current ? unconfirmed : null;
        monitor.Probe(needsProbe);
    }
}
