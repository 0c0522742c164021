using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>
/// The part of a session that knows who the client is and what he may do. That is looked up whenever input came or something was waited
/// for, and then holds for all that is there: nobody pays for it who may do everything.
/// </summary>
internal sealed partial class ClientSession
{
    /// <summary>The users as of which <see cref="ClientInfo.User"/> is right; null when that must be looked at anew.</summary>
    private UserList? _users;

    /// <summary>It asks its replica only to learn what the log says of users.</summary>
    private bool _asksForUsers;

    /// <summary>When it began to be nobody who is known.</summary>
    private long _strangeSince;

    /// <summary>Until then it must have said who it is.</summary>
    private long LoginLimit => Client.User is null ? _strangeSince + (long)Gateway.Settings.LoginDeadline.TotalMilliseconds : Never;

    /// <summary>Bytes of replies that may gather before they are sent.</summary>
    private int OutputRoom => Client.User is null ? StrangersOutputBytesMax : OutputBytesMax;

    /// <summary>The full limits hold from the next request on.</summary>
    public void LogIn(User user)
    {
        Client.User = user;
        _parser.Use(Gateway.Settings.RespLimits);
    }

    /// <summary>It is who everybody is at first. If that is nobody, it is trusted with as little as a new connection.</summary>
    public void LogOut()
    {
        if (Client.User is not null)
            _strangeSince = Loop.Now; // An unauthenticated client cannot extend its login timeout.
        Client.User = Gateway.FirstUser;
        if (Client.User is null)
            _parser.Use(RespLimits.BeforeAuthentication);
    }

    /// <summary>Who need not say who he is may have to now. Callable from any thread: the session looks when it has its turn.</summary>
    public void LookAtUsers() => Post(Signals.Users);

    /// <summary>Whoever was removed, or listens to what he may no longer hear, is hung up on.</summary>
    private void LeaveIfUnwanted()
    {
        if (_phase is not (Phase.Receiving or Phase.Waiting or Phase.Sending) || Client.User is not { } user)
            return;
        var users = Gateway.Users;
        Client.User = users.Find(user.Name);
        if (Client.User is null || Client.Subscriptions?.AreAllowed(Client.User) == false)
            End(null);
        else
            _users = users;
    }

    /// <summary>A change of users that is in the log may hold at other servers already: then it must be waited for.</summary>
    /// <returns>What to do before the current command; null when everything is known.</returns>
    private Step? FindUser()
    {
        if (Gateway.View.State.AreUsersChanging && !_asksForUsers)
        {
            if (!_run.IsEmpty)
                return Step.Submit;
            _asksForUsers = true;
            _mark = Replies.Length;
            return Step.AskStore;
        }

        _asksForUsers = false;
        _users = Gateway.Users;
        if (Client.User is not { } user)
            return null;
        Client.User = _users.Find(user.Name);
        if (Client.User is not null)
            return null;
        Close();
        return _run.IsEmpty ? Step.Close : Step.Submit;
    }

    private void ForgetUsers()
    {
        if (!ReferenceEquals(_users, Gateway.Users) || Gateway.View.State.AreUsersChanging)
            _users = null;
    }

    /// <summary>Why the client may not say this; null when he may.</summary>
    private string? ObjectionToUser(Declaration command, RequestArguments arguments)
    {
        if (Client.User is not { } user)
            return command.Is(CommandFlags.NoAuth) ? null : "NOAUTH Authentication required.";
        if (user.Refusal(command, arguments) is not { } denial)
            return null;
        if (_run.IsEmpty || Client.Transaction is { IsOpen: true }) // Else it waits for the writes before it, and comes once more.
            Gateway.Denials.Add(denial, user.Name, this);
        return denial.ToError(user.Name);
    }

    /// <summary>Why the command cannot be tried at all; null when it can.</summary>
    private string? Objection(Declaration command, RequestArguments arguments)
    {
        if (command == CommandTable.Unknown)
            return UnknownCommand(arguments);
        if (!command.Accepts(arguments.Count))
            return Errors.WrongNumberOfArguments(command.Name);
        if (command is LocalCommand { Subcommands.IsEmpty: false } parent && Subcommands.Objection(parent, arguments) is { } error)
            return error;
        if (command is Operation { Level: > 1 } newer && newer.Level > Gateway.View.State.Level)
            return Errors.NotYet(command.Name);
        if (Client.User is not { MayDoAll: true } && ObjectionToUser(command, arguments) is { } refusal)
            return refusal;
        if (Client.IsSubscriber && !command.Is(CommandFlags.WhileSubscribed))
        {
            return $"ERR Can't execute '{command.Name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed "
                + "in this context";
        }

        // Who uploads a file to this port by mistake says PUT, too.
        return command == CommandTable.Put && _parser.IsInline && arguments.Count == 3 && arguments[2].StartsWith("HTTP/"u8)
            ? UnknownCommand(arguments)
            : null;
    }

    private string UnknownCommand(RequestArguments arguments)
    {
        const int ShownBytesMax = 128;

        var name = arguments[0];
        if (name.SequenceEqual("POST"u8) || name.SequenceEqual("PUT"u8) || name.SequenceEqual("Host:"u8))
            Close(); // A browser was tricked into talking to this port. It must not get any further.

        var shown = new StringBuilder();
        for (var i = 1; i < arguments.Count && shown.Length < ShownBytesMax; i++)
            shown.Append('\'').Append(Shown(arguments[i], ShownBytesMax - shown.Length)).Append("' ");
        return $"ERR unknown command '{Shown(name, ShownBytesMax)}', with args beginning with: {shown}";
    }

    private static string Shown(ReadOnlySpan<byte> bytes, int bytesMax) =>
        Encoding.Latin1.GetString(bytes[..Math.Min(bytes.Length, bytesMax)]);
}
