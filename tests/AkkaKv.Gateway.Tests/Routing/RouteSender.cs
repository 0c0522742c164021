using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Routing;

/// <summary>The ways to send a request. They combine.</summary>
[Flags]
public enum Sent
{
    Alone = 0,
    Pipelined = 1 << 0,
    AfterWrite = 1 << 1,
    InMulti = 1 << 2,
    InScript = 1 << 3,
    InReadOnlyScript = 1 << 4,
    AsRestrictedUser = 1 << 5,
    WithoutLease = 1 << 6,
    AfterLongRead = 1 << 7,
}

/// <summary>Wraps the requests of a <see cref="RouteScenario"/> so that they take a given route.</summary>
internal static class RouteSender
{
    /// <summary>A write that changes nothing. It makes what follows in a pipeline or transaction go through the log.</summary>
    private static readonly string[] Write = ["DEL", "no such key"];

    /// <summary>A read that exceeds the inline budget without any data, so that its transaction is pinned.</summary>
    public static readonly string[] LongRead = ["FT.SEARCH", "no such index", new('x', ReadSet.InlineBytesMax / 8)];

    /// <summary>Returns the requests that a route sends before the one under test.</summary>
    public static string[][] Preceding(Sent route) =>
        route.HasFlag(Sent.AfterWrite) ? [Write] : route.HasFlag(Sent.AfterLongRead) ? [LongRead] : [];

    /// <summary>Sends a request by as much of a route as its command allows, and returns the replies that belong to the command.</summary>
    public static List<RespValue> Send(ProcessorClient client, RouteStep step, Sent route)
    {
        if (step.Command is not { } command || client.State.IsSubscriber || client.State.Transaction is not null)
            return client.Execute(step.Request);

        var mayBeLogged = (route & (Sent.InScript | Sent.InReadOnlyScript)) != 0 || route.HasFlag(Sent.InMulti | Sent.AfterWrite);
        if (mayBeLogged && command is SearchCommand { RunsInLog: false })
            return client.Execute(step.Request);

        // As in Redis, scripts have their own error for a wrong number of arguments.
        var request = step.Request;
        if (command is Operation && !command.Is(CommandFlags.NoScript)
            && !step.Replies[0].Text.StartsWith("ERR wrong number of arguments", StringComparison.Ordinal))
        {
            if (route.HasFlag(Sent.InScript) || (route.HasFlag(Sent.InReadOnlyScript) && command.Is(CommandFlags.ReadOnly)))
                request = [route.HasFlag(Sent.InScript) ? "EVAL" : "EVAL_RO", "return redis.pcall(unpack(ARGV))", "0", .. request];
        }

        var before = Preceding(route);
        if (!route.HasFlag(Sent.InMulti) || command.Is(CommandFlags.NoMulti | CommandFlags.Immediate))
            return client.Execute([.. before, request])[before.Length..];

        // An invalid command gets its error instead of QUEUED. SUBSCRIBE sends all confirmations but the first after the reply of EXEC.
        var replies = client.Execute([["MULTI"], .. before, request, ["EXEC"]])[(1 + before.Length)..];
        return replies[0].IsError ? [replies[0]]
            : replies[1].Kind != RespKind.Array ? [replies[1]]
            : [.. replies[1].Items.Skip(before.Length), .. replies[2..]];
    }
}
