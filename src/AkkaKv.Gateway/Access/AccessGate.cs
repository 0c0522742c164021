using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Access;

/// <summary>
/// Applies the <see cref="AccessRule"/> to one client's commands. One check covers the input that has arrived before it, for a short
/// time. Used by the thread that owns the <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class AccessGate(
    IReplicaView view, UsersMonitor usersMonitor, ClientState client, ILoopResources loop, RequestCursor requests, ProcessorWaits waits,
    ReplicaCall call, CurrentCommand current)
{
    /// <summary>A command that has been blocked or paused for longer is checked again, as are those behind it.</summary>
    private const long ValidityMilliseconds = 500;

    /// <summary>The state of the users, as determined since the last input arrived.</summary>
    private UsersState _known;
    private long _knownAt;

    /// <summary>True if the next input is the rest of a pipeline that is being refused, and need not wait for another read.</summary>
    private bool _refusesMoreInput;

    /// <summary>True if the users are current, and the client's has been looked up in this time slice.</summary>
    private bool _isOpen;

    private bool _isReadBrief;
    private ReplyStatus _readStatus;
    private Continuation? _afterRead;

    /// <summary>The error for the command that <see cref="Delay"/> has last let pass; null if it may be executed.</summary>
    public string? Error { get; private set; }

    /// <summary>Notes that input has arrived. It may have been sent after any change of users.</summary>
    public void OnReceived()
    {
        if (!_refusesMoreInput)
            _known = UsersState.Unconfirmed;
        OnTimeSlice();
    }

    /// <summary>Notes that the client has waited, perhaps for its own change of users, which the rest of its pipeline must see.</summary>
    public void OnTimeSlice()
    {
        _isOpen = false;
        call.ForgetReadIndex();
        if (loop.Now - _knownAt > ValidityMilliseconds || (_known == UsersState.Current && view.State.AreUsersChanging))
            _known = UsersState.Unconfirmed;
    }

    /// <summary>Returns the step that must precede a command; null if the command proceeds, or gets its <see cref="Error"/>.</summary>
    public ProcessorStep? Delay(CommandSpec command, RequestArguments arguments) => _isOpen ? null : Check(command, arguments);

    /// <summary>Includes the commands that are certain to be refused: any without a login, and EXEC after an error.</summary>
    private bool IsDiagnostic(CommandSpec command) => client.IsSentinel || DiagnosticCommands.Contains(command) || client.User is null
        || (command == CommandTable.Exec && client.Transaction is { IsAborted: true });

    private ProcessorStep? Check(CommandSpec command, RequestArguments arguments)
    {
        Error = null;
        _refusesMoreInput = _known == UsersState.Unavailable && (requests.Input.WasFilled || requests.Input.UnreadBytes > requests.Bytes);
        var users = _known;
        if (users == UsersState.Unconfirmed)
        {
            users = StateFor(command, arguments);
            _knownAt = loop.Now;
        }

        if (!client.TryRefreshUser(areUsersCurrent: users == UsersState.Current))
        {
            client.Close();
            return ProcessorStep.Continue;
        }

        var step = AccessRule.Decide(users, isDiagnostic: users != UsersState.Current && IsDiagnostic(command));
        switch (step)
        {
            case AccessStep.Run:
                _known = UsersState.Current;
                _isOpen = true;
                return null;
            case AccessStep.RunProvisionally:
                client.Authentication.MarkProvisional();
                return null;
            case AccessStep.Read or AccessStep.Refuse when users != UsersState.Unconfirmed && FindRedirect(command, arguments) is { } moved:
                Error = moved;
                return null;
            case AccessStep.Refuse:
                Error = StatusErrors.For(_readStatus, view);
                return null;
            default:
                _isReadBrief = step == AccessStep.ReadBriefly;
                return waits.Synchronize(_afterRead ??= AfterRead, usersMonitor.Scope, _isReadBrief);
        }
    }

    /// <summary>Records the outcome of the read of the users. The command then starts over.</summary>
    private ProcessorStep AfterRead()
    {
        if (call.IsAbandoned || call.Status == ReplyStatus.Killed)
            return current.FailRead(call.Status);

        var isServed = call.Status == ReplyStatus.Committed;
        usersMonitor.OnRead(isServed);
        _readStatus = call.Status;
        _knownAt = loop.Now;
        _known = isServed ? UsersState.Current : _isReadBrief ? UsersState.Outdated : UsersState.Unavailable;
        if (isServed)
            call.KeepReadIndex();
        return ProcessorStep.Continue;
    }

    private UsersState StateFor(CommandSpec command, RequestArguments arguments)
    {
        // No change of users affects the embedding application.
        if (client.Authentication.IsPermanent && usersMonitor.HasCaughtUp)
            return UsersState.Current;

        // The Sentinel port must answer at once during a failover. Only its logins depend on the users.
        var state = usersMonitor.State;
        return state == UsersState.Unconfirmed && client.IsSentinel && !IsLogin(command, arguments) ? UsersState.Outdated : state;
    }

    private static bool IsLogin(CommandSpec command, RequestArguments arguments) =>
        command.Name == "auth" || (command.Name == "hello" && arguments.Count > 2);

    /// <summary>A shard that has lost its majority still sends clients to the others.</summary>
    private string? FindRedirect(CommandSpec command, RequestArguments arguments) =>
        usersMonitor.HasCaughtUp && view.State.Shard is { } shard && command.Accepts(arguments.Count)
            ? CommandRouter.Locate(command, arguments, shard, client.MayCrossSlots, out _)
            : null;
}
