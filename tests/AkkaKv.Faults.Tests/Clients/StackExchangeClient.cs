using AkkaKv.Resp;
using StackExchange.Redis;

namespace AkkaKv.Faults.Tests.Clients;

/// <summary>Runs the commands of a workload through StackExchange.Redis, which does all routing, redirecting and reconnecting.</summary>
internal sealed class StackExchangeClient(IConnectionMultiplexer multiplexer) : ICommandClient
{
    public async Task<Outcome> ExecuteAsync(params string[] command)
    {
        var keyIndex = ClusterClient.KeyIndexOf(command);
        object[] arguments = [.. command.Select((argument, i) => i == keyIndex ? (object)(RedisKey)argument : argument).Skip(1)];
        try
        {
            return new Outcome(OutcomeKind.Done, Convert(await multiplexer.GetDatabase().ExecuteAsync(command[0], arguments)), "");
        }
        catch (RedisServerException e) when (!e.Message.StartsWith("UNCERTAIN", StringComparison.Ordinal))
        {
            return new Outcome(OutcomeKind.Refused, null, e.Message);
        }
        catch (Exception e) when (e is RedisException or TimeoutException or ObjectDisposedException)
        {
            // The library fails the queued commands of a connection that it discards with ObjectDisposedException.
            return new Outcome(OutcomeKind.Unknown, null, e.Message);
        }
    }

    /// <summary>The clients share the multiplexer, which its creator disposes.</summary>
    public void Dispose()
    {
    }

    private static RespValue Convert(RedisResult result) => result.IsNull ? RespValue.Null : result.Resp2Type switch
    {
        ResultType.Integer => new(RespKind.Integer, default, (long)result, []),
        ResultType.Array => new(RespKind.Array, default, 0, Array.ConvertAll((RedisResult[])result!, Convert)),
        _ => new(RespKind.BulkString, (byte[])result!, 0, []),
    };
}
