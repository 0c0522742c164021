using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.State;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Shards;

/// <summary>
/// Increments counters in indexed hashes, and queries them at any server through a real <see cref="PartCollector"/>. Checks I21: a reply
/// has each document once, with every increment that was acknowledged or seen before the query began.
/// </summary>
internal sealed class ShardedSearchWorkload(SimulatedDeployment deployment, Prng random)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(300);

    /// <summary>Each reply has the total, and the key and the counter of each document. In dialect 1, the first finds none.</summary>
    private static readonly string[] Queries =
    [
        "FT.SEARCH docs -@n:[-2,-1]|* SORTBY n DESC RETURN 1 n LIMIT 0 99", "FT.AGGREGATE docs * LOAD 2 @__key @n",
        "FT.HYBRID docs SEARCH * VSIM @v AAAA COMBINE RRF 2 WINDOW 99 LOAD 2 @__key @n LIMIT 0 99",
    ];

    private readonly Dictionary<string, (long Least, long Most)> _counters = Enumerable.Range(0, 2 * ShardedKeys.Slots.Count)
        .ToDictionary(static number => $"doc{ShardedKeys.ScratchKeyOf(number / 2)}{number}", static _ => (0L, 0L));

    private readonly SimulatedSlotRouter _router = new(deployment, random.Fork());

    /// <summary>The number of queries that were answered from several parts.</summary>
    public int Merged { get; private set; }

    /// <summary>The number of those that took several rounds.</summary>
    public int Repeated { get; private set; }

    public void Begin()
    {
        Define();
        Write();
        for (var reader = 0; reader < 3; reader++) BeginQuery();
    }

    private static OwnedRequest Parse(string line) => new(RandomCommands.ArgumentsOf(line.Split(' ')));

    private void After(double millisecondsMax, Action action) =>
        deployment.Timeline.After(Timeline.Milliseconds(millisecondsMax * random.NextDouble()), action);

    /// <summary>Creates the index, and now and then changes it or another one.</summary>
    private void Define()
    {
        if (deployment.IsHealed && deployment.First.Data?.Indexes.Catalog.Find("docs"u8) is not null) return;
        var change = random.Next(8) switch
        {
            0 => "FT.CREATE other SCHEMA t TEXT",
            1 => "FT.DROPINDEX other",
            2 => FormattableString.Invariant($"FT.ALTER docs SCHEMA ADD f{random.Next(3)} TAG"),
            _ => "FT.CREATE docs PREFIX 1 doc SCHEMA n NUMERIC v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2",
        };
        deployment.First.Call(deployment.First.PickServer(random), Parse(change), static _ => { });
        After(200, Define);
    }

    private void Write() => After(30, () =>
    {
        if (deployment.ClientsStop) return;
        var (key, command) = (_counters.Keys.ElementAt(random.Next(_counters.Count)), new OperationWriter());
        command.Add("HINCRBY", key, "n", "1");
        _counters[key] = _counters[key] with { Most = _counters[key].Most + 1 };
        _router.Write(HashSlot.Of(Parse(key).Arguments[0]), command.Take(), null, (_, reply) =>
        {
            if (reply is { IsError: false }) Observe(key, reply.Integer);
            Write();
        });
    });

    private void Observe(string key, long value) => _counters[key] = _counters[key] with { Least = Math.Max(_counters[key].Least, value) };

    private void BeginQuery() => After(40, () =>
    {
        if (deployment.ClientsStop) return;
        var (store, command) = (deployment.Stores[random.Next(deployment.Stores.Count)], Parse(Queries[random.Next(Queries.Length)]));
        var least = _counters.ToDictionary(static one => one.Key, static one => one.Value.Least);
        var parts = deployment.Mutant.ForgetsDialect ? new PartCollector() : new PartCollector { DefaultDialect = 2 };
        Ask(new Query(store.PickServer(random), command, least, parts));
    });

    private void Ask(Query query)
    {
        var state = query.Server?.Replica?.State;
        var read = (ShardedRead)OperationTable.Find(query.Command.Arguments)!;
        if (state?.Indexes.Catalog.Find("docs"u8) is not { } index
            || !read.NeedsShards(query.Command.Arguments, state.Shard, index, caller: null))
        {
            BeginQuery();
            return;
        }

        var directory = state.Shard!.Directory;
        var (request, shards) = query.Parts.BeginRound(directory, index, query.Command.Arguments);
        var pending = shards.Count;
        query.Rounds++;
        foreach (var shard in shards)
        {
            Read(deployment.StoreOf(directory.Shards[shard]), request, reply =>
            {
                query.Parts.Add(shard, deployment.Mutant.MisreadPart(reply, directory.Slots.SlotsOf(shard)));
                if (--pending == 0) EndRound(query);
            });
        }
    }

    /// <summary>Reads a part as a gateway does. The index is opened at one instant, and read some time later.</summary>
    private void Read(SimulatedShard store, OwnedRequest request, Action<RespValue?> onReply) => After(random.Chance(0.2) ? 100 : 2, () =>
    {
        ReadSet? opened = null;
        if (store.PickServer(random) is not { IsPaused: false, Replica: { } replica } server) Finish(false);
        else if (replica.Reads.TryRead(this, (state, _) => Open(state))) Finish(true);
        else store.Read(server, ReadScope.WholeStore, default, Open, Finish);

        void Open(KeyValueState state)
        {
            opened?.Dispose();
            opened = ReadSet.Of(OperationTable.Get<FtPart>(), request.Arguments, state);
        }

        void Finish(bool hasRun) => After(5, () =>
        {
            using var readSet = opened;
            var isAnswered = hasRun && !OperationTable.Get<FtPart>().MustWaitFor(opened!.Index!);
            if (isAnswered) deployment.Mutant.InShards.BeforeQuery?.Invoke(opened!.Index!);
            onReply(isAnswered ? IndexReads.Run(request.Arguments, opened!) : null);
        });
    });

    private void EndRound(Query query)
    {
        if (query.Parts.IsComplete)
        {
            Check(query, IndexReads.Run(query.Command.Arguments, query.Parts.ToReadSet()));
            (Merged, Repeated) = (Merged + 1, Repeated + (query.Rounds > 1 ? 1 : 0));
            BeginQuery();
            return;
        }

        var now = deployment.Timeline.Now / Timeline.Milliseconds(1);
        if (query.Parts.NextRound(now, Timeout) is { } next) After(2 * (next - now), () => Ask(query));
        else if (ErrorReplies.KindOf(query.Parts.Error) == ErrorKind.Transient) BeginQuery();
        else throw new SafetyViolationException($"I21: a query fails with '{query.Parts.Error}'");
    }

    private void Check(Query query, RespValue reply)
    {
        var items = query.Command.Arguments.Is(0, "FT.HYBRID"u8) ? [reply.Items[1], reply.Items[3]] : reply.Items;
        var words = string.Join(' ', items).Split(['[', ']', ',', ' '], StringSplitOptions.RemoveEmptyEntries);
        var found = words.Skip(1).Where(static word => word is not ("n" or "__key")).Chunk(2)
            .ToLookup(static pair => pair[0], static pair => long.Parse(pair[1], CultureInfo.InvariantCulture));
        if (found.Count != items[0].Integer) throw new SafetyViolationException($"I21: a document is counted twice in {reply}");
        foreach (var (key, least) in query.Least)
        {
            var value = found[key].SingleOrDefault();
            if (value < least || value > _counters[key].Most)
                throw new SafetyViolationException($"I21: {key} had reached {least}, but a later query returns {reply}");
            Observe(key, value);
        }
    }

    /// <param name="Least">The values that the counters had when the query began.</param>
    private sealed record Query(SimulatedServer? Server, OwnedRequest Command, Dictionary<string, long> Least, PartCollector Parts)
    {
        public int Rounds { get; set; }
    }
}
