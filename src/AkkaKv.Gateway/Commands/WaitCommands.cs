using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>
/// WAIT and WAITAOF. A write is acknowledged once a majority has it on disk, so that many copies need no waiting; the leader reports the
/// progress of the other servers with every heartbeat. Both commands wait for everything that this server had applied when they arrived,
/// which includes the connection's own writes.
/// </summary>
internal static class WaitCommands
{
    private const string OutOfRange = "ERR value is out of range, must be positive";

    public static readonly LocalCommand[] Commands =
    [
        new("generic", "WAIT numreplicas timeout", "Waits until earlier writes are on disk on numreplicas other servers.",
            CommandFlags.None, Wait, isDone: static (context, arguments, since) =>
                Validate(arguments) is not null || NumberAt(arguments, 1) <= CountRemoteCopies(context, since))
        { Categories = Categories.Connection },
        new("generic", "WAITAOF numlocal numreplicas timeout",
            "Waits until earlier writes are on disk locally and on numreplicas other servers.",
            CommandFlags.None, WaitAof, isDone: static (context, arguments, since) =>
                Validate(arguments) is not null
                || (NumberAt(arguments, 1) <= CountLocalCopies(context, since)
                    && NumberAt(arguments, 2) <= CountRemoteCopies(context, since)))
        { Categories = Categories.Connection },
    ];

    private static void Wait(CommandContext context, RequestArguments arguments)
    {
        if (Validate(arguments) is { } error)
            context.Replies.Error(error);
        else
            context.Replies.Integer(CountRemoteCopies(context, context.WaitIndex));
    }

    private static void WaitAof(CommandContext context, RequestArguments arguments)
    {
        if (Validate(arguments) is { } error)
        {
            context.Replies.Error(error);
            return;
        }

        context.Replies.Array(2);
        context.Replies.Integer(CountLocalCopies(context, context.WaitIndex));
        context.Replies.Integer(CountRemoteCopies(context, context.WaitIndex));
    }

    /// <summary>Returns 1 if this server is known to have the log on disk up to an index, otherwise 0.</summary>
    private static int CountLocalCopies(CommandContext context, LogIndex index)
    {
        var status = context.View.Status;
        return status.Peers.Any(peer => peer.Id == status.Id && index <= peer.Match) ? 1 : 0;
    }

    /// <summary>Returns the number of other servers known to have the log on disk up to an index.</summary>
    private static int CountRemoteCopies(CommandContext context, LogIndex index)
    {
        var status = context.View.Status;
        var guaranteed = context.Gateway.Topology.Servers.Count(static server => server.IsVoter) / 2;
        return Math.Max(guaranteed, status.Peers.Count(peer => peer.Id != status.Id && index <= peer.Match));
    }

    private static long NumberAt(RequestArguments arguments, int index) =>
        RespNumber.TryParse(arguments[index], out var number) ? number : 0;

    private static string? Validate(RequestArguments arguments)
    {
        for (var i = 1; i < arguments.Count; i++)
        {
            if (!RespNumber.TryParse(arguments[i], out var number))
                return i + 1 == arguments.Count ? "ERR timeout is not an integer or out of range" : Errors.NotAnInteger;
            if (number < 0)
                return i + 1 == arguments.Count ? "ERR timeout is negative" : OutOfRange;
        }

        return arguments.Count == 4 && NumberAt(arguments, 1) > 1 ? OutOfRange : null;
    }
}
