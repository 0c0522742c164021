using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Tests.Sharding;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Search;

/// <summary>Three shards, and a store without shards that gets the same commands.</summary>
internal sealed class SearchDeployment : IDisposable
{
    private long _lastWrite;

    public TestDeployment Shards { get; } = new(3, MoveLimits.Default with { Keys = 10, IndexDivisor = 1 });

    public SearchStore Single { get; } = new();

    public SearchStore this[int shard] => new(Shards[shard]);

    /// <summary>Changes the indexes, and waits until all shards have the change.</summary>
    public void Define(string line)
    {
        Assert.Equal(("OK", "OK"), (Single.Do(line), this[0].Do(line)));
        Converge();
    }

    public void Converge() => Shards.RunUntil(() => Shards.Shard(0).Directory.Members.All(
        shard => Shards.Shard(shard).Definitions.Version == Shards.Shard(0).Definitions.Version));

    public void Move(string slots, int shard) => Assert.Equal("OK", Shards.Do<ShardMove>(0, slots, shard));

    /// <summary>Gives shard 1 the slots up to 8000, and waits until it serves them.</summary>
    public void Split()
    {
        Move("0-8000", 1);
        Shards.RunUntil(() => Shards.Shard(0).Directory.Slots.SlotsOf(1).Count == 8001 && Shards.Shard(1).Served.Count == 8001);
    }

    /// <summary>Writes a key at a higher index than all earlier writes, so that equal documents are in the same order.</summary>
    public void Write(string line)
    {
        var slot = HashSlot.Of(TestLog.Bytes(SearchStore.Split(line)[1]));
        var owner = Enumerable.Range(0, 3).Single(shard => Shards.Shard(shard).AccessTo(slot) == SlotAccess.Served);
        while (Shards[owner].State.AppliedIndex.Value < _lastWrite) Shards.Do<ShardVersion>(owner);
        Assert.Equal(Single.Do(line), this[owner].Do(line));
        _lastWrite = Shards[owner].State.AppliedIndex.Value;
    }

    /// <summary>Begins a round at a server of shard 0.</summary>
    public (OwnedRequest Request, List<int> Shards) BeginRound(PartCollector parts, string line)
    {
        var (state, command) = (Shards[0].State, Parse(line));
        return parts.BeginRound(state.Shard!.Directory, state.Indexes.Catalog.Find(command.Arguments[1])!, command.Arguments);
    }

    /// <summary>Executes a read at a shard, once that has brought its indexes up to date.</summary>
    public RespValue Ask(int shard, OwnedRequest request)
    {
        while (Shards[shard].State.Indexes.Step(mayBuild: true, isOffThread: true))
        {
        }

        var arguments = request.Arguments;
        return IndexReads.Run(arguments, ReadSet.Of(OperationTable.Find(arguments)!, arguments, Shards[shard].State));
    }

    /// <summary>Executes a read in one round. Returns its reply, or the error of that round.</summary>
    public string Read(string line, bool isResp3 = false, int dialect = 1)
    {
        var parts = new PartCollector { DefaultDialect = dialect };
        var (request, shards) = BeginRound(parts, line);
        shards.ForEach(shard => parts.Add(shard, Ask(shard, request)));
        return parts.IsComplete ? Merge(parts, line, isResp3) : "-" + parts.Error;
    }

    public string ReadSingle(string line, bool isResp3 = false)
    {
        var request = Parse(line).Arguments;
        Single.Settle();
        return IndexReads.Run(request, ReadSet.Of(OperationTable.Find(request)!, request, Single.Log.State), isResp3).ToString();
    }

    public static string Merge(PartCollector parts, string line, bool isResp3 = false) =>
        IndexReads.Run(Parse(line).Arguments, parts.ToReadSet(), isResp3).ToString();

    public void Dispose() => Shards.Dispose();

    private static OwnedRequest Parse(string line) => new(RandomCommands.ArgumentsOf(SearchStore.Split(line)));
}
