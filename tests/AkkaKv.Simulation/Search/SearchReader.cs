using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Search;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Search;

/// <summary>
/// A client that queries outside the log, as the gateway does. It opens the index under the lease or on the replica's thread, starts over
/// if the index is behind, and often computes the reply only after later entries have been applied.
/// </summary>
internal sealed class SearchReader(SimulatedCluster cluster, SearchWorkload workload, Prng random)
    : SearchClient(cluster, random), IClientReadSink
{
    private const int AttemptsMax = 20;

    private SearchQuery _query = null!;
    private LogIndex _fresh;
    private int _attempts;

    private IndexRead Search => (IndexRead)TestCommands.Find(_query.Command[0]);

    private SearchHistory History => workload.HistoryOf(_query.Schema);

    public void OnReadable(KeyValueState state) => Continue(Open(state), state);

    public void OnRefused(ReplyStatus status) => End(hasResult: false);

    protected override void Send()
    {
        _query = new SearchQuery(Random);
        (_fresh, _attempts) = (History.LastChange, 0);
        Read();
    }

    private ReadSet Open(KeyValueState state) => ReadSet.Of(Search, RandomCommands.ArgumentsOf(_query.Command), state);

    private void Read()
    {
        var (replica, opened) = (Server.Replica!, (ReadSet?)null);
        if (replica.Reads.TryRead(this, (state, _) => opened = Open(state)))
        {
            Continue(opened!, replica.State);
            return;
        }

        opened?.Dispose();
        Server.PostToReplica(() => replica.Read(new ClientRead(ReadScope.WholeStore, default, this)));
    }

    private void Continue(ReadSet opened, KeyValueState state)
    {
        var index = state.AppliedIndex;
        if (index < _fresh) throw new SafetyViolationException($"stale query at {index}, {_fresh} was visible when it began: {_query}");
        if (Search.MustWaitFor(opened.Index!))
        {
            opened.Dispose();
            workload.Count(SearchEvent.QueryWaited);
            if (++_attempts < AttemptsMax) Later(_attempts, Read);
            else End(hasResult: false);
            return;
        }

        foreach (var key in SearchSchema.Covered.Select(Encoding.ASCII.GetBytes))
        {
            if (state.TableOf(0) is not { } table || table.Find(key, table.Hash(key), ItemAccess.Copy) is not { } stored) continue;
            var what = stored.ExpireAt <= state.ExpiryTime ? SearchEvent.QueryOverExpiredKey : SearchEvent.QueryOverExpiredField;
            workload.Count(what, stored.DueAt <= state.ExpiryTime);
        }

        Later(Random.Chance(0.5) ? 0 : 80 * Random.NextDouble(), () => Finish(opened, state, index));
    }

    private void Finish(ReadSet opened, KeyValueState state, LogIndex index)
    {
        using var reply = new ReplyWriter();
        var environment = new ReadEnvironment(int.MaxValue) { Graphs = workload.Graphs.Of(Server) };
        var field = _query.IsNearest ? opened.Index!.Content?.Definition.FindField("vector"u8) : null;
        var graph = field is null ? null : environment.Graphs.Find(field)?.Version;
        workload.Count(SearchEvent.QueryOfOtherGraph, graph is not null && graph.Tree != opened.Index!.Content![field!]);
        using (opened) Search.TryReadPinned(RandomCommands.ArgumentsOf(_query.Command), opened, reply, environment);
        var hasDocuments = History.Check(_query, Parse(reply), index) > 0;
        workload.Count(SearchEvent.QueryOutsideLog, hasDocuments);
        workload.Count(SearchEvent.QueryOvertaken, hasDocuments && History.ChangesBetween(index, state.AppliedIndex));
        End(hasResult: true);
    }

    /// <summary>Continues the request after a time, unless its server has died by then.</summary>
    private void Later(double milliseconds, Action next)
    {
        var (server, generation) = (Server, Server.Generation);
        Cluster.Timeline.After(Timeline.Milliseconds(milliseconds), () =>
        {
            if (server.Generation == generation) next();
        });
    }
}
