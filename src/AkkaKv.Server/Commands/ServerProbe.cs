using System.Diagnostics;
using AkkaKv.RespClient;

namespace AkkaKv.Server.Commands;

/// <summary>What a connection without a login finds out about a server.</summary>
/// <param name="RoundTrip">The shortest time in which the server has answered this machine.</param>
/// <param name="NeedsLogin">Whether it has asked for a password.</param>
internal sealed record ServerProbe(ServerAddress Server, TimeSpan RoundTrip, bool NeedsLogin)
{
    /// <summary>The shortest of several times excludes those in which a busy server has let the request wait.</summary>
    private const int Samples = 5;

    /// <summary>Returns null if the server does not answer.</summary>
    public static ServerProbe? Run(ServerAddress server)
    {
        try
        {
            using var connection = new FailoverConnection([server with { Credentials = null }]);
            var needsLogin = connection.Execute("PING") is { IsError: true } reply
                && reply.Text.StartsWith("NOAUTH", StringComparison.Ordinal);
            var roundTrip = Enumerable.Range(0, Samples).Min(_ =>
            {
                var started = Stopwatch.GetTimestamp();
                connection.Execute("PING");
                return Stopwatch.GetElapsedTime(started);
            });
            return new(server, roundTrip, needsLogin);
        }
        catch (ServerLostException)
        {
            return null;
        }
    }
}
