using System.Text;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Routing;

public sealed class CommandRouterTests
{
    /// <summary>In a request, <c>MANY</c> stands for 100 arguments.</summary>
    [Theory]
    [InlineData("PING", "None", "Local Inline")]
    [InlineData("PING", "HasPendingWrites", "Local Inline")]
    [InlineData("CLIENT LIST", "Slow", "Local ThreadPool")]
    [InlineData("LATENCY HISTOGRAM", "None", "Local ThreadPool")]
    [InlineData("SUBSCRIBE MANY", "None", "Local ThreadPool")]
    [InlineData("WAIT 1 0", "None", "LocalAfterWait Inline")]
    [InlineData("DEBUG SLEEP MANY", "None", "LocalAfterWait Inline")]
    [InlineData("GET k", "None", "KeyRead Inline")]
    [InlineData("GET k", "RestrictedUser, ObservesReads", "KeyRead Inline")]
    [InlineData("GET k", "HasPendingWrites", "KeyRead Log")]
    [InlineData("GET k", "HasPendingWrites, ObservesReads", "KeyRead Inline")]
    [InlineData("HGETALL k", "HasPendingWrites", "KeyRead Inline")]
    [InlineData("HGETALL k", "Escalated", "KeyRead ThreadPool")]
    [InlineData("HMGET k MANY", "None", "KeyRead ThreadPool")]
    [InlineData("MGET k", "HasPendingWrites", "KeyRead Log")]
    [InlineData("MGET a b", "HasPendingWrites", "StoreRead Inline")]
    [InlineData("MGET a b", "Escalated", "StoreRead ThreadPool")]
    [InlineData("MGET MANY", "None", "StoreRead ThreadPool")]
    [InlineData("DBSIZE", "None", "StoreRead Inline")]
    [InlineData("XRANGE akkakv:changes - +", "None", "ChangeLogRead ThreadPool")]
    [InlineData("SET k v", "None", "Write Log")]
    [InlineData("DEL MANY", "HasPendingWrites", "Write Log")]
    [InlineData("GETEX k", "None", "KeyRead Inline")]
    [InlineData("GETEX k PERSIST", "None", "Write Log")]
    [InlineData("EVAL script 0", "None", "Write Log")]
    [InlineData("EVAL_RO script 1 k", "None", "StoreRead Inline")]
    [InlineData("EVAL_RO script 0 MANY", "None", "StoreRead ThreadPool")]
    [InlineData("EVAL_RO script 0", "Escalated", "StoreRead Log")]
    [InlineData("EVAL_RO script 0", "RestrictedUser", "StoreRead Log")]
    [InlineData("BLPOP k 0", "None", "Blocking Inline")]
    [InlineData("BLPOP k 0", "Blocked", "Blocking Inline")]
    [InlineData("BLPOP k 0", "Blocked, Attempt", "Write Log")]
    [InlineData("BLPOP k soon", "None", "Write Log")]
    [InlineData("XREAD STREAMS k 0", "None", "KeyRead Inline")]
    [InlineData("XREAD BLOCK 0 STREAMS k $", "None", "Blocking Inline")]
    [InlineData("XREAD BLOCK 0 STREAMS a b 0 0", "Blocked, Attempt, Escalated", "StoreRead ThreadPool")]
    [InlineData("XREAD BLOCK 0 STREAMS akkakv:changes 0", "Blocked, Attempt", "ChangeLogRead ThreadPool")]
    [InlineData("WATCH k", "None", "Watch Inline")]
    [InlineData("WATCH MANY", "None", "Watch ThreadPool")]
    [InlineData("MULTI", "HasPendingWrites", "Multi Inline")]
    [InlineData("EXEC", "None", "Local Inline")]
    [InlineData("GET k", "InTransaction", "Queued Inline")]
    [InlineData("BLPOP k 0", "InTransaction", "Queued Inline")]
    [InlineData("SCRIPT LOAD return", "ChangesDeployment", "Forwarded Inline")]
    [InlineData("SCRIPT LOAD return", "ChangesDeployment, FullShard", "Write Log")]
    [InlineData("SCRIPT FLUSH", "ChangesDeployment, FullShard", "Forwarded Inline")]
    [InlineData("PING", "InTransaction", "Queued Inline")]
    [InlineData("PUBLISH channel message", "InTransaction, Slow", "Queued ThreadPool")]
    [InlineData("LATENCY HISTOGRAM", "InTransaction", "Queued ThreadPool")]
    [InlineData("MULTI", "InTransaction", "NotQueueable Inline")]
    [InlineData("WATCH k", "InTransaction", "NotQueueable Inline")]
    [InlineData("DISCARD", "InTransaction", "Local Inline")]
    [InlineData("EXEC", "InTransaction", "Exec Log")]
    [InlineData("EXEC", "InTransaction, Slow", "Exec Log")]
    [InlineData("EXEC", "InTransaction, TransactionOnlyReads", "Exec Inline")]
    [InlineData("EXEC", "InTransaction, TransactionOnlyReads, Slow", "Exec ThreadPool")]
    [InlineData("EXEC", "InTransaction, TransactionOnlyReads, Escalated", "Exec ThreadPool")]
    [InlineData("EXEC", "InTransaction, TransactionOnlyReads, Large", "Exec Log")]
    public void Route_follows_from_the_request_and_the_client_state(string request, string client, string expected)
    {
        var line = Encoding.ASCII.GetBytes(request.Replace("MANY", string.Join(' ', Enumerable.Range(0, 100))) + "\r\n");
        var parser = new RequestParser(new RespLimits(BulkBytesMax: int.MaxValue, RequestBytesMax: int.MaxValue));
        Assert.Equal(RequestStatus.Complete, parser.Read(line, out _));
        var arguments = parser.Arguments(line);

        var route = CommandRouter.Choose(CommandTable.Find(arguments)!, arguments, Enum.Parse<RoutingFlags>(client));

        Assert.Equal(expected, $"{route.Kind} {route.Tier}");
    }
}
