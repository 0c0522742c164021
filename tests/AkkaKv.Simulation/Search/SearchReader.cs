using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Search;

/// <summary>
/// A client that queries outside the log, as the gateway does. It opens the index under the lease or on the replica's thread, starts over
/// if the index is behind, and often computes the reply only after later entries have been applied. Every third query is sent twice, in a
/// read-only transaction. Each other query is followed by a hybrid one of the same instant.
/// </summary>
internal sealed class SearchReader(SimulatedCluster cluster, SearchWorkload workload, Prng random)
    : SearchClient(cluster, random), IClientReadSink
{
    private const int AttemptsMax = 20;

    private SearchQuery _query = null!;
    private LogIndex _fresh;
    private int _attempts;
    private int _queries;

    private IndexRead Search => (IndexRead)TestCommands.Find(_query.Command[0]);

    private SearchHistory History => workload.HistoryOf(_query.Schema);

    public void OnReadable(KeyValueState state) => Continue(Open(state), state);

    public void OnRefused(ReplyStatus status) => End(hasResult: false);

    protected override void Send()
    {
        _query = new SearchQuery(Random, FeatureLevel.Current);
        (_fresh, _attempts) = (History.LastChange, 0);
        _queries++;
        Read();
    }

    private IPinnedRead Open(KeyValueState state)
    {
        if (_queries % 3 != 0) return ReadSet.Of(Search, RandomCommands.ArgumentsOf(_query.Command), state);
        var commands = new OperationWriter();
        commands.Add(_query.Command);
        commands.Add(_query.Command);
        return new PinnedTransaction(commands.Written.ToArray(), state, now: 0);
    }

    private void Read()
    {
        var (replica, opened) = (Server.Replica!, (IPinnedRead?)null);
        if (replica.Reads.TryRead(this, (state, _) => opened = Open(state)))
        {
            Continue(opened!, replica.State);
            return;
        }

        opened?.Dispose();
        Server.PostToReplica(() => replica.Read(new ClientRead(ReadScope.WholeStore, default, this)));
    }

    private void Continue(IPinnedRead opened, KeyValueState state)
    {
        var index = state.AppliedIndex;
        if (index < _fresh) throw new SafetyViolationException($"stale query at {index}, {_fresh} was visible when it began: {_query}");
        if (opened is PinnedTransaction { AwaitedIndex: not null } || (opened is ReadSet alone && Search.MustWaitFor(alone.Index!)))
        {
            opened.Dispose();
            workload.Count(SearchEvent.QueryWaited);
            if (++_attempts < AttemptsMax) Later(_attempts, Read);
            else End(hasResult: false);
            return;
        }

        foreach (var key in SearchSchema.Covered.Select(Encoding.ASCII.GetBytes))
        {
            if (state.TableOf(0) is not { } table || table.FindStored(key, table.Hash(key), ItemAccess.Copy) is not { } stored) continue;
            var what = stored.ExpireAt <= state.ExpiryTime ? SearchEvent.QueryOverExpiredKey : SearchEvent.QueryOverExpiredField;
            workload.Count(what, stored.DueAt <= state.ExpiryTime);
        }

        Later(Random.Chance(0.5) ? 0 : 80 * Random.NextDouble(), () => Finish(opened, state, index));
    }

    private void Finish(IPinnedRead opened, KeyValueState state, LogIndex index)
    {
        var environment = new ReadEnvironment(int.MaxValue) { Cache = new LocalSearch(workload.Graphs.Of(Server)) };
        var hasDocuments = false;
        using (opened)
        {
            var replies = opened is PinnedTransaction transaction ? Run(transaction, environment) : [Run((ReadSet)opened, environment)];
            if (opened is PinnedTransaction && Cluster.Mutant.OpensSecondQueryLate)
            {
                using var late = ReadSet.Of(Search, RandomCommands.ArgumentsOf(_query.Command), state);
                replies = [replies[0], Run(late, environment)];
            }

            foreach (var reply in replies.Where(reply => !LacksMemory(reply)))
                hasDocuments |= History.Check(_query, reply, index) > 0;
            if (opened is ReadSet alone) CheckHybrid(alone, environment, index);
        }

        workload.Count(SearchEvent.QueryInPinnedTransaction, hasDocuments && opened is PinnedTransaction);
        workload.Count(SearchEvent.QueryOutsideLog, hasDocuments);
        workload.Count(SearchEvent.QueryOvertaken, hasDocuments && History.ChangesBetween(index, state.AppliedIndex));
        End(hasResult: true);
    }

    /// <summary>A small heap may have no room for the old versions that a query needs.</summary>
    private bool LacksMemory(RespValue reply) => Cluster.Plan.SmallHeapBytes != 0 && $"{reply}".StartsWith("-OOM the query");

    private void CheckHybrid(ReadSet opened, in ReadEnvironment environment, LogIndex index)
    {
        if (History.WithVectorsAt(index) is not { } documents) return;
        var query = new HybridQuery(_query.Schema, new Prng((ulong)(index.Value + _queries)));
        var command = Cluster.Mutant.MisreadQuery?.Invoke(query.Command) ?? query.Command;
        using var written = new ReplyWriter();
        TestCommands.Find(command[0]).ReadPinned(RandomCommands.ArgumentsOf(command), opened, written, environment);
        var reply = Parse(written);
        if (!LacksMemory(reply)) workload.Count(SearchEvent.HybridQuery, query.Check(reply, documents) > 0);
    }

    private RespValue Run(ReadSet opened, in ReadEnvironment environment)
    {
        using var reply = new ReplyWriter();
        var field = _query.IsNearest && !opened.Index!.IsReleased ? opened.Index!.Content?.Definition.FindField("vector"u8) : null;
        var graph = field is null ? null : workload.Graphs.Of(Server).Find(field);
        var version = graph?.Version;
        workload.Count(SearchEvent.QueryOfOtherGraph, version is not null && version.Tree != opened.Index!.Content![field!]);

        Cluster.Mutant.BeforeQuery?.Invoke(opened.Index!);
        var misread = version is null ? null : Cluster.Mutant.MisreadGraph?.Invoke(version, opened.Index!.Content![field!]);
        if (misread is not null) SearchMutants.VersionOf(graph!) = misread;
        var command = Cluster.Mutant.MisreadQuery?.Invoke(_query.Command) ?? _query.Command;
        Search.ReadPinned(RandomCommands.ArgumentsOf(command), opened, reply, environment);
        if (misread is not null) SearchMutants.VersionOf(graph!) = version;
        return Parse(reply);
    }

    private static IReadOnlyList<RespValue> Run(PinnedTransaction transaction, in ReadEnvironment environment)
    {
        using var reply = new ReplyWriter();
        transaction.Read(reply, environment);
        var replies = Parse(reply);
        return replies.Items.Count == 2 ? replies.Items : throw new SafetyViolationException($"a transaction of two queries got {replies}");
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
