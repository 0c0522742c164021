using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Access;

/// <summary>
/// The user of one client. The user is looked up once after each receive or wait, and applies to all buffered commands. Changed by the
/// thread that owns the <see cref="CommandProcessor"/>; any thread may read <see cref="User"/>.
/// </summary>
internal sealed class Authentication
{
    private readonly GatewaySettings _settings;
    private readonly IReplicaView _view;
    private readonly UsersMonitor _monitor;
    private readonly bool _isOptional;

    /// <summary>The list in which <see cref="User"/> was looked up; null if it must be looked up again.</summary>
    private UserList? _users;
    private long _unauthenticatedSince;
    private bool _hasLoggedOut;

    /// <summary>The hash of the password with which the client logged in; null if it gave none.</summary>
    private string? _passwordHash;

    /// <summary>False if <see cref="User"/> was looked up before the store had the users of a deployment. It is set first.</summary>
    private bool _isOfDeployment;

    /// <summary>True if the login itself is provisional. As in Redis, any other login outlasts a change of its password.</summary>
    private bool _isLoginProvisional;

    /// <summary>The <see cref="UsersMonitor.LastProbe"/> before the last <see cref="MarkProvisional"/>.</summary>
    private long _probe;

    /// <param name="isOptional">True if the client may stay unauthenticated, as on the Sentinel port.</param>
    public Authentication(GatewaySettings settings, IReplicaView view, UsersMonitor monitor, long connectedAt, bool isOptional)
    {
        _settings = settings;
        _view = view;
        _monitor = monitor;
        _isOptional = isOptional;
        _unauthenticatedSince = connectedAt;
        _isOfDeployment = view.State.Shard?.HasDefinitions == true;
        if (monitor.State != UsersState.Current)
            MarkProvisional();
        SetLogin(monitor.ImplicitUser, passwordHash: null);
    }

    /// <summary>True from a connect or a command under users that may be outdated, until the client is checked again (rule R36).</summary>
    public bool IsProvisional { get; private set; }

    /// <summary>True if the client is provisional, and the users have been found current since.</summary>
    public bool CanBeConfirmed => IsProvisional && _monitor.IsConfirmedAfter(_probe);

    /// <summary>The authenticated user, which determines the permissions; null before authentication.</summary>
    public User? User { get; private set; }

    /// <summary>True if the client has a user, or had one before a RESET. Any other client gets only small buffers.</summary>
    public bool IsKnown => User is not null || _hasLoggedOut;

    /// <summary>True after <see cref="LogInPermanently"/>.</summary>
    public bool IsPermanent { get; private set; }

    /// <summary>True if the client must authenticate before it can do anything else.</summary>
    public bool IsPending => User is null && !_isOptional;

    /// <summary>The time by which the client must authenticate. Activity does not extend it.</summary>
    public long LoginDeadline => IsPending ? Deadline.After(_unauthenticatedSince, _settings.LoginDeadline) : Deadline.Never;

    /// <summary>True if the user was looked up in the server's current list.</summary>
    public bool IsCurrent => ReferenceEquals(_users, _monitor.Users);

    /// <summary>Returns the user as the server's list has it now, without changing the client. Callable from any thread.</summary>
    public User? FindLatestUser() => User is { } user && !IsPermanent ? _monitor.Users.Find(user.Name) : User;

    public void MarkProvisional()
    {
        _probe = _monitor.LastProbe;
        IsProvisional = !IsPermanent;
    }

    public void LogIn(User user, ReadOnlySpan<byte> password) => SetLogin(user, User.HashOf(password));

    /// <summary>Sets a user that is not in the server's list, so that no ACL command affects the client.</summary>
    public void LogInPermanently(User user)
    {
        User = user;
        IsPermanent = true;
        IsProvisional = false;
    }

    /// <summary>Reverts to the default user, or to no user if the default user requires a password.</summary>
    public void LogOut(long now)
    {
        if (User is not null)
            (_unauthenticatedSince, _hasLoggedOut) = (now, true); // An unauthenticated client cannot extend its login timeout.
        SetLogin(_monitor.ImplicitUser, passwordHash: null);
    }

    /// <summary>
    /// Looks up the user's current permissions. Returns false if the user has been deleted, or if the client's login would have failed
    /// had the server been up to date, or a shard of the deployment that it has joined since.
    /// </summary>
    /// <param name="areUsersCurrent">True if the client is no longer provisional after this check.</param>
    /// <param name="mayLogOut">
    /// True to log out, rather than refuse, a provisional client that was admitted without a password. It may be about to send one.
    /// </param>
    public bool TryRefresh(bool areUsersCurrent, bool mayLogOut)
    {
        var wasOfDeployment = _isOfDeployment;
        var wasProvisional = _isLoginProvisional;
        if (areUsersCurrent)
            IsProvisional = _isLoginProvisional = false;
        _isOfDeployment = _view.State.Shard?.HasDefinitions == true;
        _users = _monitor.Users;
        if (IsPermanent)
            return true;
        if (User is not { } user)
        {
            User = wasProvisional ? _monitor.ImplicitUser : null; // The password may have been removed before the client connected.
            return true;
        }

        User = _users.Find(user.Name);
        var hasReceivedUsers = !wasOfDeployment && _view.State.Shard is { IsFounder: false };
        if (!(hasReceivedUsers || wasProvisional) || User is not { } current || ReferenceEquals(current, user) || AcceptsLogin(current))
            return User is not null;
        User = null;
        _unauthenticatedSince = _settings.Now;
        return mayLogOut && wasProvisional && _passwordHash is null;
    }

    private void SetLogin(User? user, string? passwordHash)
    {
        User = user;
        _passwordHash = passwordHash;
        _isLoginProvisional = IsProvisional;
    }

    private bool AcceptsLogin(User user) => user.IsOpen || (user.IsEnabled && _passwordHash is { } hash && user.Passwords.Contains(hash));
}
