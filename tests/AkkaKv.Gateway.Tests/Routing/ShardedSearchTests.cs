using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Shards;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Routing;

/// <summary>What the clients of shard 0 see of queries (rule S8). The test plays shard 1, which has one slot and no documents.</summary>
public sealed class ShardedSearchTests : IShardLinks, IDisposable
{
    private const string Search = "FT.SEARCH i * NOCONTENT SORTBY n";
    private const string Moving = "-TRYAGAIN slots of shard ";

    private readonly GatewayFixture _fixture;
    private readonly MovingSlot _slot;
    private readonly RawClient _client;
    private volatile bool _servesSlot;
    private volatile bool _isDown;
    private volatile Task _gate = Task.CompletedTask;
    private int _queries;

    /// <summary>The number of the only request that waits for the gate; null if all to shard 1 do.</summary>
    private int? _gatedQuery;

    public ShardedSearchTests()
    {
        _fixture = new GatewayFixture(settings => settings with { ShardLinks = this, RequestTimeout = TimeSpan.FromMilliseconds(20) });
        (_slot, _client) = (new MovingSlot(_fixture), _fixture.Connect());
        _client.Run("FT.CREATE i SCHEMA n NUMERIC => OK", "HSET b n 1 => 1", "HSET {a}old n 2 => 1");
    }

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Query_counts_a_slot_only_at_the_shard_that_serves_it()
    {
        _slot.Export();
        Assert.Equal(("[2, b, {a}old]", 0), (Do(Search), _queries));
        _slot.Freeze();
        Assert.StartsWith(Moving + "0", Do(Search), StringComparison.Ordinal);
        _slot.Release();
        Assert.StartsWith(Moving + "1", Do(Search), StringComparison.Ordinal);
        _servesSlot = true;
        Assert.Equal("[1, b]", Do(Search));

        _slot.Finish();
        _slot.Purge();
        _slot.Seal("HSET {a}new n 3");
        Assert.Equal("[1, b]", Do(Search));
        _slot.Own();
        Assert.Equal("[2, b, {a}new]", Do(Search));
    }

    [Fact]
    public void Queries_keep_their_place_in_a_pipeline_and_open_cursors_here()
    {
        SendAway();

        _client.Send($"HSET c n 3\r\n{Search}\r\nDEL b\r\nFT.AGGREGATE i * LOAD 1 n WITHCURSOR COUNT 1\r\n");

        Assert.All(["1", "[2, b, c]", "1"], expected => Assert.Equal(expected, _client.Read().ToString()));
        var page = _client.Read().Items;
        Assert.Equal(("[1, [n, 3]]", "[[0], 0]"), (page[0].ToString(), Do($"FT.CURSOR READ i {page[1]}")));
        Assert.Equal(0, _fixture.Context.Search.Parts.Add(0));
    }

    [Fact]
    public void Query_never_answers_without_a_shard()
    {
        SendAway();
        _isDown = true;

        Assert.All([Search, "FT.INFO i"], line => Assert.StartsWith("-TRYAGAIN shard 1 cannot be", Do(line), StringComparison.Ordinal));
        Assert.Equal(("[i]", "-No such index other: no such index"), (Do("FT._LIST"), Do("FT.SEARCH other *")));
    }

    [Fact]
    public void Query_fails_while_the_parts_of_others_fill_the_memory()
    {
        SendAway();
        _fixture.Context.Search.Parts.Add(_fixture.Context.Search.Parts.BytesMax);

        Assert.StartsWith("-TRYAGAIN the results of other queries", Do(Search), StringComparison.Ordinal);
    }

    [Fact]
    public void Large_query_without_room_queues_and_small_ones_pass_it()
    {
        SendAway();
        _client.Do("HSET", "b", "text", new string('x', 100_000));
        _fixture.Context.Search.Parts.Add(_fixture.Context.Search.Parts.BytesMax / 2);
        var gate = new TaskCompletionSource();
        var (other, small) = (_fixture.Connect(), _fixture.Connect());

        // The first query keeps the permit while shard 1 delays its second round.
        (_gatedQuery, _gate) = (4, gate.Task);
        _client.Send("FT.SEARCH i *\r\n");
        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref _queries) == 4, RawClient.Timeout));
        other.Send("FT.SEARCH i *\r\n");
        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref _queries) >= 6, RawClient.Timeout));
        Assert.Equal(("[1, b]", 8), (small.Do(Search.Split(' ')), _queries));
        gate.SetResult();

        Assert.All([_client, other], static client => Assert.Equal("b", client.Read().Items[1].Text));
        Assert.Equal(10, _queries);
    }

    [Fact]
    public void Client_that_leaves_holds_no_parts()
    {
        SendAway();
        var gate = new TaskCompletionSource();
        _gate = gate.Task;
        _client.Send(Search + "\r\n");
        Assert.True(SpinWait.SpinUntil(() => _fixture.Context.Search.Parts.Add(0) > 0, RawClient.Timeout));

        Assert.Equal("1", _fixture.Connect().Do("CLIENT", "KILL", "TYPE", "NORMAL"));

        Assert.True(SpinWait.SpinUntil(() => _fixture.Context.Search.Parts.Add(0) == 0, RawClient.Timeout));
        gate.SetResult();
        Assert.Equal(0, _fixture.Context.Search.Parts.Add(0));
    }

    [Fact]
    public void User_without_access_to_the_documents_asks_no_shard()
    {
        _client.Run("ACL SETUSER app on nopass +@all ~b* => OK");
        SendAway();
        _client.Run("AUTH app x => OK");

        Assert.StartsWith("-NOPERM", Do(Search), StringComparison.Ordinal);
        Assert.StartsWith("-ERR unknown command", Do("FT._PART i x 0-16383 FULL FT.SEARCH i *"), StringComparison.Ordinal);
        Assert.Equal(0, _queries);
    }

    [Fact]
    public void Transaction_neither_queries_nor_changes_the_indexes_of_several_shards()
    {
        SendAway();

        _client.Run("MULTI => OK", $"{Search} => QUEUED");
        Assert.StartsWith("[-ERR a script or transaction cannot read an index", Do("EXEC"), StringComparison.Ordinal);
        _client.Run("MULTI => OK");
        Assert.Equal("-" + ForwardedChange.InTransactionError, Do("FT.DROPINDEX i"));
    }

    void IShardLinks.Query(int shard, OwnedRequest request, Action<RespValue?> onReply)
    {
        var number = Interlocked.Increment(ref _queries);
        var gate = number == (_gatedQuery ?? number) ? _gate : Task.CompletedTask;
        if (shard == 0)
            _ = Task.Run(() => onReply(ExecuteInProcess(request)));
        else
            _ = gate.ContinueWith(_ => onReply(_isDown ? null : EmptyPart()), TaskContinuationOptions.ExecuteSynchronously);
    }

    void IShardLinks.Call(int shard, OwnedRequest request, Action<RespValue?> onReply) => onReply(null);

    void IShardLinks.Publish(IReadOnlyList<ReadOnlyMemory<byte>> batches) => throw new NotSupportedException();

    private string Do(string line) => _client.Do(line.Split(' '));

    private void SendAway()
    {
        _slot.SendAway();
        _servesSlot = true;
    }

    private RespValue ExecuteInProcess(OwnedRequest request)
    {
        using var client = new ProcessorClient(_fixture.Context);
        string[] arguments = [.. Enumerable.Range(0, request.Arguments.Count).Select(i => Encoding.Latin1.GetString(request[i].Span))];
        return client.Execute(arguments)[0];
    }

    /// <summary>For both a search and an aggregation, an empty result is two zeros.</summary>
    private RespValue EmptyPart()
    {
        var part = new PartWriter(WorkBudget.Unlimited());
        part.Add(Encoding.ASCII.GetBytes(_servesSlot ? $"{MovingSlot.Slot}" : ""));
        return new RespValue(RespKind.BulkString, (byte[])[.. part.Written, 0, 0], 0, []);
    }
}
