using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Scripting;

/// <summary>
/// SCRIPT KILL and FUNCTION KILL. A running script executes on all servers, for about 50 ms at most, and cannot be stopped. Only scripts
/// that are still waiting for a leader can be canceled.
/// </summary>
internal static class ScriptCommands
{
    private const string NotBusy = "NOTBUSY No scripts in execution right now.";
    private const string Unkillable = "UNKILLABLE the script is already being replicated and cannot be stopped; it will finish shortly";

    public static readonly LocalCommand[] Commands =
    [
        Declare("SCRIPT|KILL", "Cancels the scripts on this server that are waiting for a leader."),
        Declare("FUNCTION|KILL", "Does the same as SCRIPT KILL."),
    ];

    private static LocalCommand Declare(string syntax, string summary) =>
        ReplicaVerdict.Declare("scripting", syntax, summary, CommandFlags.NoScript, Kill, timeoutError: NotBusy);

    private static void Kill(GatewayContext gateway, RequestArguments arguments, Action<string?> done) => gateway.KeyValue.Tell(
        new KillScripts((killed, left) => done(killed > 0 ? null : left > 0 ? Unkillable : NotBusy)), ActorRefs.NoSender);
}
