using AkkaKv.Core.Access;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Access;

/// <summary>
/// The user of one client. The user is looked up once after each receive or wait, and applies to all buffered commands. Changed by the
/// thread that owns the <see cref="CommandProcessor"/>; any thread may read <see cref="User"/>.
/// </summary>
/// <param name="isOptional">True if the client may stay unauthenticated, as on the Sentinel port.</param>
internal sealed class Authentication(GatewayContext gateway, long connectedAt, bool isOptional)
{
    /// <summary>The list in which <see cref="User"/> was looked up; null if it must be looked up again.</summary>
    private UserList? _users;
    private long _unauthenticatedSince = connectedAt;
    private bool _isPermanent;

    /// <summary>The hash of the password with which the client logged in; null if it gave none.</summary>
    private string? _passwordHash;

    /// <summary>False if <see cref="User"/> was looked up before the store had the users of a deployment. It is set first.</summary>
    private bool _isOfDeployment = gateway.View.State.Shard?.HasDefinitions == true;

    /// <summary>
    /// True if <see cref="User"/> was looked up before the server had caught up, perhaps among outdated users. It is set first.
    /// </summary>
    public bool IsProvisional { get; private set; } = !gateway.CatchUp.IsComplete;

    /// <summary>The authenticated user, which determines the permissions; null before authentication.</summary>
    public User? User { get; private set; } = gateway.ImplicitUser;

    /// <summary>True if the client must authenticate before it can do anything else.</summary>
    public bool IsPending => User is null && !isOptional;

    /// <summary>The time by which the client must authenticate. Activity does not extend it.</summary>
    public long LoginDeadline => IsPending ? Deadline.After(_unauthenticatedSince, gateway.Settings.LoginDeadline) : Deadline.Never;

    /// <summary>True if <see cref="TryRefresh"/> must be called before the next command.</summary>
    public bool IsStale => _users is null;

    /// <summary>True if the user was looked up in the server's current list.</summary>
    public bool IsCurrent => ReferenceEquals(_users, gateway.Users);

    public void LogIn(User user, ReadOnlySpan<byte> password) => (User, _passwordHash) = (user, User.HashOf(password));

    /// <summary>Sets a user that is not in the server's list, so that no ACL command affects the client.</summary>
    public void LogInPermanently(User user) => (User, _isPermanent) = (user, true);

    /// <summary>Reverts to the default user, or to no user if the default user requires a password.</summary>
    public void LogOut(long now)
    {
        if (User is not null)
            _unauthenticatedSince = now; // An unauthenticated client cannot extend its login timeout.
        (User, _passwordHash) = (gateway.ImplicitUser, null);
    }

    /// <summary>Marks the user as stale if the users have changed, or a change is in the log.</summary>
    public void InvalidateIfChanged()
    {
        if ((IsProvisional && gateway.CatchUp.IsComplete) || !IsCurrent || gateway.AwaitsUserChange)
            _users = null;
    }

    /// <summary>
    /// Looks up the user's current permissions. Returns false if the user has been deleted, or if the client's login would have failed
    /// had the server been up to date, or a shard of the deployment that it has joined since.
    /// </summary>
    /// <param name="mayLogOut">
    /// True to log out, rather than refuse, a client that a starting server has admitted without a password. It may be about to send one.
    /// </param>
    public bool TryRefresh(bool mayLogOut)
    {
        var (wasOfDeployment, wasProvisional) = (_isOfDeployment, IsProvisional);
        IsProvisional = !gateway.CatchUp.IsComplete;
        _isOfDeployment = gateway.View.State.Shard?.HasDefinitions == true;
        _users = gateway.Users;
        if (_isPermanent || User is not { } user)
            return true;
        User = _users.Find(user.Name);
        var hasReceivedUsers = !wasOfDeployment && gateway.View.State.Shard is { IsFounder: false };
        if (!(hasReceivedUsers || wasProvisional) || User is not { } current || ReferenceEquals(current, user) || AcceptsLogin(current))
            return User is not null;
        (User, _unauthenticatedSince) = (null, gateway.Now);
        return mayLogOut && wasProvisional && _passwordHash is null;
    }

    private bool AcceptsLogin(User user) => user.IsOpen || (user.IsEnabled && _passwordHash is { } hash && user.Passwords.Contains(hash));
}
