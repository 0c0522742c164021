using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>Sends a request to the local replica.</summary>
/// <param name="done">Receives the error to reply with, or null for OK. Any thread may call it.</param>
internal delegate void VerdictRequest(GatewayContext gateway, RequestArguments arguments, Action<string?> done);

/// <summary>The outcome of a command that the local replica accepts or refuses at once, without the log.</summary>
internal sealed class ReplicaVerdict
{
    /// <summary>How long to wait for the replica, which replies immediately if it is running.</summary>
    private const long TimeoutMilliseconds = 1000;

    private string? _error;
    private volatile bool _hasArrived;

    /// <summary>Returns a command that sends a request, waits for the verdict, and replies with OK or the error.</summary>
    public static LocalCommand Declare(
        string group, string syntax, string summary, CommandFlags flags, VerdictRequest request, string timeoutError) =>
        new(group, syntax, summary, flags, (context, _) => Reply(context, timeoutError),
            isDone: (context, arguments, _) => (context.Client.Verdict ??= Send(context, arguments, request))._hasArrived)
        {
            GetTimeout = static _ => TimeoutMilliseconds,
        };

    private static ReplicaVerdict Send(CommandContext context, RequestArguments arguments, VerdictRequest request)
    {
        var verdict = new ReplicaVerdict();
        request(context.Gateway, arguments, error =>
        {
            verdict._error = error;
            verdict._hasArrived = true;
            context.Client.Wake();
        });
        return verdict;
    }

    private static void Reply(CommandContext context, string timeoutError)
    {
        context.ReplyOkOrError(context.Client.Verdict is { _hasArrived: true } verdict ? verdict._error : timeoutError);
        context.Client.Verdict = null;
    }
}
