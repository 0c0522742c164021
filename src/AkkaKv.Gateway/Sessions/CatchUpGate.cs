using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.PubSub;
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
    public bool Holds(CommandSpec command, RequestArguments arguments) =>
        !gateway.CatchUp.IsComplete && (DependsOnState(command, arguments) || (IsPrivileged(command) && gateway.CatchUp.AwaitsUsers));

    /// <summary>Records the outcome of the read.</summary>
    public void OnRead(ReplyStatus status)
    {
        if (status == ReplyStatus.Committed)
            gateway.CatchUp.Complete();
        else
            Error = StatusErrors.For(status, gateway.View);
    }

    public void OnReceived() => Error = null;

    /// <summary>The other commands stay available, because operators need them most on a server that cannot catch up.</summary>
    private static bool DependsOnState(CommandSpec command, RequestArguments arguments) =>
        command is not LocalCommand local || (local.NeedsCatchUp?.Invoke(arguments) ?? local.Compose is not null);

    /// <summary>
    /// Subscribing is not privileged, because clients that subscribe again after a restart do not retry an error. The subscriber's messages
    /// wait instead.
    /// </summary>
    private static bool IsPrivileged(CommandSpec command) =>
        (command.Is(CommandFlags.Admin) && command is not LocalCommand { ServesStartup: true }) || PubSubCommands.IsPublish(command);
}
