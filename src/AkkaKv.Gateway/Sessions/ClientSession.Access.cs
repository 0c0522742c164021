using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// Authentication and permission checks. The user is looked up once after each receive or wait, and applies to all buffered commands.
/// Unrestricted users skip the checks.
/// </summary>
internal sealed partial class ClientSession
{
    /// <summary>The user list from which <see cref="ClientInfo.User"/> was resolved; null if the user must be looked up again.</summary>
    private UserList? _users;

    /// <summary>True while the pending replica read only waits for a change of users to be applied.</summary>
    private bool _isSyncingUsers;

    /// <summary>When the client became unauthenticated.</summary>
    private long _unauthenticatedSince;

    /// <summary>The time by which the client must authenticate.</summary>
    private long LoginDeadline =>
        Client.User is null ? _unauthenticatedSince + (long)Gateway.Settings.LoginDeadline.TotalMilliseconds : Never;

    /// <summary>The bytes of replies that may accumulate before they are sent.</summary>
    private int SendThreshold => Client.User is null ? UnauthenticatedOutputBytesMax : OutputBytesMax;

    /// <summary>Sets the authenticated user. The full request size limits apply from the next request.</summary>
    public void LogIn(User user)
    {
        Client.User = user;
        _parser.SetLimits(Gateway.Settings.RespLimits);
    }

    /// <summary>
    /// Reverts to the default user. If that user requires a password, the limits for unauthenticated clients apply again.
    /// </summary>
    public void LogOut()
    {
        if (Client.User is not null)
            _unauthenticatedSince = Loop.Now; // An unauthenticated client cannot extend its login timeout.
        Client.User = Gateway.ImplicitUser;
        if (Client.User is null)
            _parser.SetLimits(RespLimits.BeforeAuthentication);
    }

    /// <summary>Notifies the session that the users have changed. Callable from any thread; the session rechecks on its loop.</summary>
    public void NotifyUsersChanged() => Post(Signals.UsersChanged);

    /// <summary>Disconnects the client if its user was deleted, or may no longer access a channel that it subscribes to.</summary>
    private void DisconnectIfUnauthorized()
    {
        if (_phase is not (SessionPhase.Receiving or SessionPhase.Blocked or SessionPhase.Sending) || Client.User is not { } user)
            return;
        var users = Gateway.Users;
        Client.User = users.Find(user.Name);
        if (Client.User is null || Client.Subscriptions?.AreAllowed(Client.User) == false)
            End(null);
        else
            _users = users;
    }

    /// <summary>
    /// Resolves the client's user. A change of users that is in the log may already be in effect on other servers, so the session waits for
    /// it to be applied.
    /// </summary>
    /// <returns>The step to take before the current command; null if the user is resolved.</returns>
    private SessionStep? ResolveUser()
    {
        if (Gateway.View.State.AreUsersChanging && !_isSyncingUsers)
        {
            if (!_batch.IsEmpty)
                return SessionStep.Submit;
            _isSyncingUsers = true;
            _replyStart = Replies.Length;
            return SessionStep.ReadStoreOnReplica;
        }

        _isSyncingUsers = false;
        _users = Gateway.Users;
        if (Client.User is not { } user)
            return null;
        Client.User = _users.Find(user.Name);
        if (Client.User is not null)
            return null;
        Close();
        return _batch.IsEmpty ? SessionStep.Close : SessionStep.Submit;
    }

    private void InvalidateUserIfChanged()
    {
        if (!ReferenceEquals(_users, Gateway.Users) || Gateway.View.State.AreUsersChanging)
            _users = null;
    }

    /// <summary>Returns the NOAUTH or NOPERM error for a command, or null if the client may run it.</summary>
    private string? CheckPermissions(CommandSpec command, RequestArguments arguments)
    {
        if (Client.User is not { } user)
            return command.Is(CommandFlags.NoAuth) ? null : "NOAUTH Authentication required.";
        if (user.Authorize(command, arguments) is not { } denial)
            return null;
        if (_batch.IsEmpty || Client.Transaction is { IsOpen: true }) // Otherwise it is checked again after the batch.
            Gateway.Denials.Add(denial, user.Name, this);
        return denial.ToError(user.Name);
    }

    /// <summary>Returns the error that rejects a command before execution, or null if there is none.</summary>
    private string? Validate(CommandSpec command, RequestArguments arguments)
    {
        if (command == CommandTable.Unknown)
            return UnknownCommand(arguments);
        if (!command.Accepts(arguments.Count))
            return Errors.WrongNumberOfArguments(command.Name);
        if (command is LocalCommand { Subcommands.IsEmpty: false } parent && Subcommands.Validate(parent, arguments) is { } error)
            return error;
        if (command is Operation { Level: > 1 } newer && newer.Level > Gateway.View.State.Level)
            return Errors.NotYetSupported(command.Name);
        if (Client.User is not { IsUnrestricted: true } && CheckPermissions(command, arguments) is { } rejection)
            return rejection;
        if (Client.IsSubscriber && !command.Is(CommandFlags.WhileSubscribed))
        {
            return $"ERR Can't execute '{command.Name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed "
                + "in this context";
        }

        // An HTTP upload that is sent to this port by mistake also starts with PUT.
        return command == CommandTable.Put && _parser.IsInline && arguments.Count == 3 && arguments[2].StartsWith("HTTP/"u8)
            ? UnknownCommand(arguments)
            : null;
    }

    private string UnknownCommand(RequestArguments arguments)
    {
        const int ShownBytesMax = 128;

        var name = arguments[0];
        if (name.SequenceEqual("POST"u8) || name.SequenceEqual("PUT"u8) || name.SequenceEqual("Host:"u8))
            Close(); // Cross-protocol attack: a browser is sending HTTP to this port.

        var shown = new StringBuilder();
        for (var i = 1; i < arguments.Count && shown.Length < ShownBytesMax; i++)
            shown.Append('\'').Append(Truncate(arguments[i], ShownBytesMax - shown.Length)).Append("' ");
        return $"ERR unknown command '{Truncate(name, ShownBytesMax)}', with args beginning with: {shown}";
    }

    private static string Truncate(ReadOnlySpan<byte> bytes, int bytesMax) =>
        Encoding.Latin1.GetString(bytes[..Math.Min(bytes.Length, bytesMax)]);
}
