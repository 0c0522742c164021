using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Replies;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Sessions;

/// <summary>
/// Holds back a client's commands until the server has caught up for the first time. Before that, its feature level, users and settings
/// may be arbitrarily old, and a command would be validated and encoded under them. Used by the thread that owns the
/// <see cref="CommandProcessor"/>.
/// </summary>
internal sealed class CatchUpGate(GatewayContext gateway)
{
    /// <summary>
    /// The error of the last failed wait, or null. It also applies to the commands that had arrived by then, which would otherwise each
    /// wait for a request timeout.
    /// </summary>
    public string? Error { get; private set; }

    /// <summary>Returns true if the command must wait until the replica can serve a read.</summary>
    public bool Holds(CommandSpec command, RequestArguments arguments) => !gateway.HasCaughtUp && DependsOnState(command, arguments);

    /// <summary>Records the outcome of the read.</summary>
    public void OnRead(ReplyStatus status)
    {
        if (status == ReplyStatus.Committed)
            gateway.HasCaughtUp = true;
        else
            Error = StatusErrors.For(status, gateway.View);
    }

    public void OnReceived() => Error = null;

    /// <summary>The other commands stay available, because operators need them most on a server that cannot catch up.</summary>
    private static bool DependsOnState(CommandSpec command, RequestArguments arguments) => command switch
    {
        Operation => true,
        LocalCommand { Compose: not null } => command.Name != "config|set" || ConfigCommands.SetsReplicatedState(arguments),
        _ => command == CommandTable.Watch || command.Name == "acl|save",
    };
}
