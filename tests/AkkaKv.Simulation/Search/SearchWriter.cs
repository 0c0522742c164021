using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Search;

/// <summary>
/// A client that changes documents and indexes. Its scripts and transactions write, query, and then read every document by its key, so that
/// their own reply shows what the query should have returned. Some of them are rolled back at their end.
/// </summary>
internal sealed class SearchWriter(SimulatedCluster cluster, SearchWorkload workload, Prng random)
    : SearchClient(cluster, random), IClientReplySink
{
    /// <summary>Runs the commands in ARGV, each of which follows its number of words, and returns their replies.</summary>
    private const string Interpreter = """
        local replies, at = {}, 1
        while at <= #ARGV do
          replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, at + ARGV[at]))
          at = at + ARGV[at] + 1
        end

        """;

    /// <summary>Exceeds the memory limit, also as a large command.</summary>
    private const string Failure = "return ('x'):rep(2 ^ 26)";

    private readonly SearchWrites _writes = new(random);
    private ReadOnlyMemory<byte> _request;
    private Action<RespValue>? _check;

    public void OnReply(ClientReply reply)
    {
        var results = reply.Results.Span;
        if (reply.Status == ReplyStatus.Committed && (results.IsEmpty || results.SequenceEqual(ScriptOnAnyKeys.Mark)))
        {
            // The entry's budget ran out, or a script used undeclared keys and was rolled back.
            _request = new OperationReader(Upgrades.Next).RemainderOf(_request, 0, results, new UndeclaredKeyScripts());
            Submit();
            return;
        }

        if (results.StartsWith("-OOM "u8) && Cluster.Plan is { MemoryBytesMax: > 0 } or { SmallHeapBytes: > 0 })
        {
            End(false);
            return;
        }

        if (reply.Status == ReplyStatus.Committed && _check is not null)
        {
            using var resp2 = new ReplyWriter();
            ReplyTranscoder.Copy(ref results, resp2);
            _check(Parse(resp2));
        }

        End(reply.Status == ReplyStatus.Committed);
    }

    protected override void Send()
    {
        var request = new OperationWriter();
        var level = Server.Replica!.State.Level;
        _check = null;
        if (Random.Chance(0.7)) request.Add(_writes.Next());
        else WriteAtomic(request, new SearchQuery(Random, level), isScript: Random.Chance(0.5), fails: Random.Chance(0.25));
        _request = request.Take();
        Submit();
    }

    private void WriteAtomic(OperationWriter request, SearchQuery query, bool isScript, bool fails)
    {
        List<string[]> commands = [.. Enumerable.Range(0, Random.Next(5)).Select(_ => _writes.Next())];

        // While it exists, this value makes an unfinished build too long for a query in the log.
        var isHuge = Random.Chance(0.05);
        if (isHuge) commands.Add(["SETRANGE", SearchWrites.Ballast, $"{Limits.CommandElementsMax / 4}", "."]);
        if (isHuge) commands.Add(["FT.DROPINDEX", query.Schema.Name]);
        var creates = isHuge || Random.Chance(0.4);
        if (creates) commands.Add(query.Schema.Create(hasVector: Random.Chance(0.5)));
        var queryAt = commands.Count;
        commands.AddRange([query.Command, .. SearchSchema.Covered.Select(query.Schema.Read)]);
        if (isHuge) commands.Add(["DEL", SearchWrites.Ballast]);
        if (Random.Chance(0.3)) commands.Add(_writes.Next());
        if (isScript)
        {
            request.Add(
            [
                "EVAL", Interpreter + (fails ? Failure : "return replies"), $"{SearchSchema.Covered.Length}", .. SearchSchema.Covered,
                .. commands.SelectMany(static command => command.Prepend($"{command.Length}")),
            ]);
        }
        else
        {
            var queue = new OperationWriter();
            foreach (var command in commands) queue.Add(command);
            if (fails) queue.Add("EVAL", Failure, "0");
            Transaction.Begin(request, queue, watched: 0);
        }

        _check = reply =>
        {
            // A small budget has a small allowance, so the debt can exceed the time of a command.
            var error = reply.IsError ? reply.Text : null;
            if (error is LargeCommandBudget.TimeError or LargeCommandBudget.QueryError && Cluster.Plan.Budget != EntryBudget.Default)
                return;

            // A small heap leaves little memory to a command.
            if (error is LargeCommandBudget.QueryError && Cluster.Plan.SmallHeapBytes > 0) return;
            if (reply.IsError != fails) throw new SafetyViolationException($"the request with {query} replied {reply}");
            if (!fails && creates && !reply.Items[queryAt - 1].IsError && SearchQuery.IsNoIndex(reply.Items[queryAt]))
                throw new SafetyViolationException($"R34: {query} did not find the index that its request had created");
            if (fails) workload.Count(SearchEvent.Rollback);
            else workload.Count(isScript ? SearchEvent.QueryInScript : SearchEvent.QueryInTransaction, Check(query, reply, queryAt) > 0);
        };
    }

    /// <summary>Returns the number of documents that the query found. The checksums show that all replicas refuse the same ones.</summary>
    private int Check(SearchQuery query, RespValue replies, int queryAt)
    {
        var reply = replies.Items[queryAt];
        workload.Count(SearchEvent.QueryInLogRefused, SearchQuery.IsBuilding(reply));
        var isTooLarge = reply.IsError && reply.Text.StartsWith("OOM the index", StringComparison.Ordinal);
        workload.Count(SearchEvent.QueryInLogTooLarge, isTooLarge);
        if (isTooLarge && Cluster.Plan.SmallHeapBytes > 0) return 0;
        if (SearchQuery.IsBuilding(reply) || SearchQuery.IsNoIndex(reply) || (query.IsNearest && SearchQuery.IsNoVector(reply))) return 0;
        var documents = new Dictionary<string, Document>();
        foreach (var (key, read) in SearchSchema.Covered.Zip(replies.Items.Skip(queryAt + 1)))
            if (Document.Of(read) is { } document) documents[key] = document;
        return query.Check(reply, documents, "in the log");
    }

    private void Submit()
    {
        var (replica, request) = (Server.Replica!, new ClientRequest(_request, 1, this));
        Server.PostToReplica(() => replica.Submit(request));
    }
}
