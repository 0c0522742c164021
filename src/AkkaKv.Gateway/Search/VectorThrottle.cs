using AkkaKv.Core.Operations;
using AkkaKv.Core.Search;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Search;

/// <summary>
/// Holds back one client's writes of vectors while this server's graph is far behind them (rule R35), so that queries stay fast. No other
/// write waits, and neither does any client of another server.
/// </summary>
internal sealed class VectorThrottle
{
    /// <summary>The longest wait of one command.</summary>
    private const int MillisecondsMax = 1000;

    private const int PollMilliseconds = 5;

    /// <summary>The time at which the current command began to wait.</summary>
    private long? _since;

    /// <summary>Returns when to ask again; null if the command, which must be valid, may proceed.</summary>
    public long? Check(GraphCache graphs, CommandSpec command, RequestArguments arguments, int database, long now)
    {
        _since = graphs.Holds(command, arguments, database) ? _since ?? now : null;
        return now - _since < MillisecondsMax ? now + PollMilliseconds : null;
    }

    public void EndCommand() => _since = null;
}
