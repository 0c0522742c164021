using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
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

    /// <summary>How long to wait for the replica, which replies immediately if it is running.</summary>
    private const long TimeoutMilliseconds = 1000;

    public static readonly LocalCommand[] Commands =
    [
        Declare("SCRIPT|KILL", "Cancels the scripts on this server that are waiting for a leader."),
        Declare("FUNCTION|KILL", "Does the same as SCRIPT KILL."),
    ];

    private static LocalCommand Declare(string syntax, string summary) =>
        new("scripting", syntax, summary, CommandFlags.NoScript, Kill, isDone: HasReplicaReplied)
        {
            GetTimeout = static _ => TimeoutMilliseconds,
        };

    private static bool HasReplicaReplied(CommandContext context, RequestArguments arguments, LogIndex since)
    {
        if (context.Client.ScriptKill is null)
        {
            var kill = context.Client.ScriptKill = new ScriptKill();
            context.Gateway.KeyValue.Tell(new KillScripts(OnReply), ActorRefs.NoSender);

            void OnReply(int killed, int left)
            {
                kill.Error = killed > 0 ? "" : left > 0 ? Unkillable : NotBusy;
                context.Client.Wake();
            }
        }

        return context.Client.ScriptKill.Error is not null;
    }

    private static void Kill(CommandContext context, RequestArguments arguments)
    {
        var error = context.Client.ScriptKill?.Error ?? NotBusy;
        context.Client.ScriptKill = null;
        if (error.Length == 0)
            context.Replies.Ok();
        else
            context.Replies.Error(error);
    }
}
