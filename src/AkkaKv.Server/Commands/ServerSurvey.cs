using System.Collections.Immutable;
using AkkaKv.RespClient;

namespace AkkaKv.Server.Commands;

/// <summary>
/// Queries servers in parallel. A slow one gets its whole <c>--connect-timeout</c>, unless the reports so far show that its leader has lost
/// it too. So a busy server is not called unreachable, and a dead one does not delay the report on the others.
/// </summary>
/// <param name="query">Returns the report of one server.</param>
/// <param name="shortTimeout">The time that every server gets.</param>
internal sealed class ServerSurvey(Func<ServerAddress, Task<ServerReport>> query, TimeSpan shortTimeout)
{
    private readonly List<ServerReport> _answers = [];

    public ServerSurvey()
        : this(ServerReport.QueryAsync, ServerRotation.ShortConnectTimeout)
    {
    }

    /// <summary>Returns one report for each address.</summary>
    public async Task<ServerReport[]> QueryAsync(ImmutableArray<ServerAddress> servers)
    {
        var queries = servers.Select(query).ToList();
        await Task.WhenAny(Task.WhenAll(queries), Task.Delay(shortTimeout)).ConfigureAwait(false);
        var reports = new ServerReport?[servers.Length];
        while (true)
        {
            foreach (var i in Pending().Where(i => queries[i].IsCompleted))
            {
                reports[i] = await queries[i].ConfigureAwait(false);
                _answers.Add(reports[i]!);
            }

            if (Pending().Where(i => !IsLost(servers[i])).ToList() is [])
                return [.. servers.Select((server, i) => reports[i] ?? ServerReport.Failed(server, ServerRotation.TimedOut))];
            await Task.WhenAny(Pending().Select(i => queries[i])).ConfigureAwait(false);
        }

        IEnumerable<int> Pending() => Enumerable.Range(0, servers.Length).Where(i => reports[i] is null);
    }

    /// <summary>An address that no member has may be an alias of any member that has not answered.</summary>
    private bool IsLost(ServerAddress server)
    {
        if (_answers.FindLast(static report => report.IsReady) is not { } witness)
            return false;
        var silent = witness.Members.Where(member => !_answers.Exists(report => report.Id == member.Id));
        var candidates = witness.Members.Where(member => member.Address == server).ToList() is [_, ..] listed ? listed : [.. silent];
        return candidates.Count > 0 && candidates.TrueForAll(member => witness.PeerOf(member.Id) is { IsReachable: false });
    }
}
