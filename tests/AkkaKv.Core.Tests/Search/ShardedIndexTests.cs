using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Tests.Sharding;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Search;

/// <summary>The definitions of indexes in a deployment (rule S6).</summary>
public sealed class ShardedIndexTests : IDisposable
{
    private const string Create = "FT.CREATE i PREFIX 1 k SCHEMA n NUMERIC";

    private readonly SearchDeployment _store = new();

    public ShardedIndexTests()
    {
        _store.Define(Create);
        _store.Define("FT.ALIASADD a i");
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public void Pinned_transaction_is_refused_an_unknown_index_like_a_logged_one()
    {
        _store.Move("5", 1);
        _store.Shards.Settle();
        var commands = new OperationWriter();
        commands.Add("FT.SEARCH", "unknown", "*");
        using var transaction = new PinnedTransaction(commands.Written.ToArray(), _store[0].Log.State, now: 0);
        using var reply = new ReplyWriter();

        transaction.Read(reply, new ReadEnvironment(int.MaxValue));

        var error = _store[0].Do("FT.SEARCH unknown *");
        Assert.StartsWith("-ERR a script or transaction cannot read an index", error, StringComparison.Ordinal);
        Assert.Equal($"[{error}]", TestLog.ResultsText(reply.Written.Span));
    }

    [Theory]
    [InlineData("FT.CREATE other SCHEMA t TEXT")]
    [InlineData("FT.ALTER a SCHEMA ADD t TEXT")]
    [InlineData("FT.ALIASADD b i")]
    [InlineData("FT.ALIASDEL a")]
    [InlineData("FT.DROPINDEX i")]
    public void Change_is_made_only_at_shard_0_outside_scripts_and_reaches_all_shards(string change)
    {
        var before = Describe(1);
        Assert.StartsWith("-TRYAGAIN", _store[1].Do(change), StringComparison.Ordinal);
        var script = _store[0].Do($"EVAL `return redis.call(unpack(ARGV))` 0 {change}");
        Assert.StartsWith("-ERR a change of indexes applies to all shards", script, StringComparison.Ordinal);

        _store.Define(change);

        Assert.NotEqual(before, Describe(0));
        Assert.All([Describe(1), Describe(2)], other => Assert.Equal(Describe(0), other));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Unchanged_index_keeps_its_contents_and_its_numbers(bool hasNewLeader)
    {
        _store[1].Settle();
        var before = Listed(1, "i");
        Assert.InRange(before.Ceiling, 1, long.MaxValue);
        if (hasNewLeader) _store.Shards.Reload(0);

        _store.Define("FT.CREATE other SCHEMA t TEXT");

        Assert.Equal((before.Index, before.Ceiling), (Listed(1, "i").Index, Listed(1, "i").Ceiling));
    }

    [Fact]
    public void Each_shard_builds_a_new_index_from_its_own_log()
    {
        _store.Move("0-16383", 1);
        _store.Shards.Settle();
        _store.Write($"HSET large t {new string('x', 100_000)}");

        _store.Define("FT.CREATE other SCHEMA t TEXT");

        Assert.Equal(LogIndex.Zero, Listed(0, "other").BuildingSince);
        Assert.InRange(Listed(1, "other").BuildingSince.Value, 1, _store.Shards[1].State.AppliedIndex.Value);
    }

    [Fact]
    public void New_shard_gets_the_indexes_in_place_of_its_own()
    {
        _store.Shards.Add(new SearchStore("FT.CREATE own SCHEMA t TEXT", "FT.CREATE i SCHEMA t TEXT").Log);
        Assert.StartsWith("-TRYAGAIN this shard has not received", _store[3].Read("FT.SEARCH own *"), StringComparison.Ordinal);

        _store.Converge();

        Assert.Equal(Describe(0), Describe(3));
    }

    [Fact]
    public void Store_keeps_its_indexes_when_it_becomes_shard_0()
    {
        using var shards = new TestDeployment(0);
        shards.Add(new SearchStore(Create).Log);
        shards.Add(new SearchStore().Log);

        shards.RunUntil(() => shards.Shard(1).HasDefinitions);

        Assert.Equal("[i]", new SearchStore(shards[1]).Read("FT._LIST"));
    }

    [Fact]
    public void Shard_joins_only_once_it_can_hold_the_indexes()
    {
        var (old, steps) = (TestLog.AtLevel(FeatureLevel.V5), 0);
        _store.Shards.Add(old);
        _store.Shards.RunUntil(() => ++steps == 500);
        Assert.False(old.State.Shard!.HasDefinitions);

        old.RaiseTo(FeatureLevel.Current);
        _store.Converge();

        Assert.Equal(Describe(0), Describe(3));
    }

    [Theory]
    [InlineData(0, "FLUSHALL", "[1, k2]")]
    [InlineData(1, "FLUSHDB", "[1, k1]")]
    public void Flush_of_a_shard_removes_its_documents_and_no_index(int shard, string flush, string found)
    {
        _store.Move("0-8191", 1);
        _store.Shards.Settle();
        _store.Write("HSET k1 n 1");
        _store.Write("HSET k2 n 2");

        Assert.Equal("OK", _store[shard].Do(flush));

        Assert.Equal(found, _store.Read("FT.SEARCH a * NOCONTENT"));
    }

    [Fact]
    public void Documents_are_dropped_only_if_shard_0_has_all()
    {
        _store.Write("HSET k1 n 1");
        _store.Move("5", 1);
        _store.Shards.Settle();
        Assert.StartsWith("-ERR DD cannot delete", _store[0].Do("FT.DROPINDEX i DD"), StringComparison.Ordinal);
        Assert.Equal("[1]", _store.Read("FT.SEARCH i * LIMIT 0 0"));

        _store.Move("5", 0);
        _store.Shards.Settle();
        _store.Define("FT.DROPINDEX i DD");

        Assert.Empty(_store.Shards.Contents());
    }

    [Theory]
    [InlineData("~other*", "-NOPERM")]
    [InlineData("~k*", "OK")]
    public void Shard_0_checks_the_permissions_of_a_forwarded_change(string keys, string reply)
    {
        Assert.Null(new User("app").Change(["on", "+@all", keys], out var user));
        var request = DefinitionChanges.AsUser(OperationTable.Get<FtDropIndex>(), RandomCommands.ArgumentsOf(["FT.DROPINDEX", "a"]), user);

        var result = _store.Shards[0].Run(writer => writer.Write(OperationTable.Find(request.Arguments)!, request.Arguments, 1024));

        Assert.StartsWith(reply, result, StringComparison.Ordinal);
    }

    [Fact]
    public void Malformed_definition_is_refused()
    {
        var part = new DefinitionPart(DefinitionKind.Index, "i"u8.ToArray(), IndexEntry.OfIndex("x"u8, default, IndexEntry.NoCeiling));

        Assert.Equal("-" + ShardOffer.Invalid, _store.Shards.Do<ShardOffer>(1, 1L << 50, DefinitionPart.Encode([part], 99).Single()));
    }

    private ListedIndex Listed(int shard, string name) => _store.Shards[shard].State.Indexes.Catalog.Find(TestLog.Bytes(name))!;

    private string Describe(int shard) => Convert.ToHexString(
        DefinitionPart.Encode(new DefinitionSet(_store.Shards[shard].State).ChangesSince(null, Features.Current), int.MaxValue).Single());
}
