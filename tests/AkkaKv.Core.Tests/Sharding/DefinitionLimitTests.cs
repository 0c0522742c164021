using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Sharding;

/// <summary>Definitions stay so small that a full shard can receive them (rule S6).</summary>
public sealed class DefinitionLimitTests : IDisposable
{
    private const string Refused = "-" + DefinitionLimit.Error;
    private const int Half = 1_000_000;

    private static readonly string Open = UserList.Open.ToString();
    private static readonly string Padding = new('x', 10_000);

    private readonly TestDeployment _shards = new(2);

    public DefinitionLimitTests()
    {
        Limit(_shards[0], Half);
        Limit(_shards[1], Half);
    }

    public void Dispose() => _shards.Dispose();

    [Theory]
    [InlineData("library")]
    [InlineData("functions")]
    [InlineData("index")]
    public void Change_beyond_the_limit_is_refused_and_has_no_effect(string kind)
    {
        var count = 0;
        DefinitionSet before;
        string reply;
        do
        {
            before = new DefinitionSet(_shards[0].State);
            reply = Define(_shards[0], kind, count++);
        }
        while (reply[0] != '-' && count < 1000);

        Assert.Equal(Refused, reply);
        Assert.Empty(new DefinitionSet(_shards[0].State).ChangesSince(before, Features.Current));
        Converge();
        Assert.InRange(_shards[1].State.StoredBytes + DecodedBytesOf(_shards[1]), Half / 2, 3 * Half);
        _shards.Reload(0);
        Assert.Equal(Refused, Define(_shards[0], kind, count - 1));
    }

    [Theory]
    [InlineData("FT.CREATE i# PREFIX 1 none: SCHEMA", "f# TAG")]
    [InlineData("FT.CREATE i# ON JSON PREFIX 1 none: SCHEMA", "$.a.b.c.d.e.f.g.h.i.j.k.l.m.n AS f# TAG")]
    [InlineData("FT.ALTER base# SCHEMA ADD", "f# TAG")]
    public void Index_counts_with_what_it_takes_when_it_is_decoded(string command, string field)
    {
        var schema = string.Join(' ', Enumerable.Range(0, 100).Select(i => field.Replace("#", $"{i}")));
        for (var i = 0; i < 100; i++) Assert.Equal("OK", _shards[0].Do("FT.CREATE", $"base{i}", "SCHEMA", "tag", "TAG"));

        var replies = Enumerable.Range(0, 100).Select(i => _shards[0].Do($"{command.Replace("#", $"{i}")} {schema}".Split(' ')));

        Assert.Equal(["OK", Refused], replies.Distinct());
        Converge();
        Assert.InRange(DecodedBytesOf(_shards[1]), Half / 2, Half);
    }

    [Fact]
    public void Indexes_of_one_entry_count_as_those_of_earlier_ones()
    {
        var apart = _shards[0].Copy();
        var fitting = Enumerable.Range(0, 30).Count(i => Define(apart, "index", i) == "OK");
        for (var i = 0; i < fitting - 2; i++) Define(_shards[0], "index", i);

        _shards[0].Run(writer => Enumerable.Range(fitting - 2, 3).ToList().ForEach(i => writer.Add(CommandFor("index", i))));

        Assert.EndsWith(Refused, _shards[0].LastResults, StringComparison.Ordinal);
        Assert.Equal(fitting, _shards[0].State.Indexes.Catalog.All.Count);
    }

    [Fact]
    public void Index_of_a_restricted_user_is_limited_too()
    {
        Assert.Null(new User("app").Change(["on", "+@all", "~x*"], out var user));

        var replies = Enumerable.Range(0, 30)
            .Select(i => DefinitionChanges.AsUser(OperationTable.Get<FtCreate>(), RandomCommands.ArgumentsOf(CommandFor("index", i)), user))
            .Select(request => _shards[0].Run(writer => writer.Write(OperationTable.Find(request.Arguments)!, request.Arguments, Half)));

        Assert.Equal(["OK", Refused], replies.Distinct());
    }

    [Fact]
    public void Deployment_beyond_the_limit_can_be_secured_and_emptied()
    {
        Limit(_shards[0], 100 * Half);
        for (var i = 0; i < 500; i++)
        {
            Define(_shards[0], "library", i);
            Define(_shards[0], "index", i);
            _shards[0].Do("SCRIPT", "LOAD", $"return {i} --{Padding}");
        }

        Limit(_shards[0], Half, dataBytes: _shards[0].State.StoredBytes);

        Assert.Equal("OK", _shards[0].Do("ACL", "SETUSER", Open, "app", "on", "nopass"));
        string[] removals = ["FT.DROPINDEX i0", "FUNCTION DELETE l0", "FUNCTION FLUSH", "SCRIPT FLUSH"];
        Assert.All(removals, removal => Assert.Equal("OK", _shards[0].Do(removal.Split(' '))));
        Converge();
        Assert.Equal(0, _shards[1].State.ScriptsKept.MemoryBytes);
    }

    [Theory]
    [InlineData(0, Half)]
    [InlineData(1, Half)]
    [InlineData(1, 100 * Half)]
    public void Scripts_beyond_the_limit_stay_in_their_shard_and_block_no_other_change(int shard, int ownHalf)
    {
        Limit(_shards[shard], ownHalf);
        for (var i = 0; i < 300; i++)
        {
            var source = $"return {i} --{Padding}";
            Assert.Equal($"\"{ScriptId.Of(TestLog.Bytes(source))}\"", _shards[shard].Do("SCRIPT", "LOAD", source));
            Assert.Equal($"{i}", _shards[shard].Do("EVALSHA", $"{ScriptId.Of(TestLog.Bytes(source))}", "0"));
            _shards.Step();
        }

        Assert.Equal("\"l0\"", Define(_shards[0], "library", 0));
        Converge();

        Assert.InRange(_shards[1 - shard].State.ScriptsKept.MemoryBytes, Half * 9 / 10, Half * 11 / 10);
    }

    [Theory]
    [InlineData(FeatureLevel.Current, false)]
    [InlineData(FeatureLevel.V7, true)]
    public void Store_without_shards_or_below_level_8_has_no_such_limit(int level, bool isShard)
    {
        var store = TestLog.AtLevel(level);
        using var deployment = new TestDeployment(0);
        if (isShard) deployment.Add(store);
        Limit(store, Half);

        Assert.All(Enumerable.Range(0, 200), i => Assert.Equal($"\"l{i}\"", Define(store, "library", i)));
    }

    [Theory]
    [InlineData("script", 80)]
    [InlineData("library", 80)]
    [InlineData("fields", 23)]
    public void Restore_beyond_the_limit_is_refused_before_the_commit_and_has_no_effect(string kind, int fitting)
    {
        Assert.Equal("0", _shards[0].Do(Stage(kind, fitting, "REPLACE").Commit));
        var before = new DefinitionSet(_shards[0].State);

        AssertRefused(Stage(kind, 2 * fitting, "REPLACE"), DefinitionLimit.TransferError);
        AssertRefused(Stage(kind, fitting), DefinitionLimit.MergeError);

        Assert.Empty(new DefinitionSet(_shards[0].State).ChangesSince(before, Features.Current));
        Converge();

        void AssertRefused(TestRestore restore, string error) =>
            Assert.All([restore.Begin, restore.Commit], command => Assert.Equal("-" + error, _shards[0].Do(command)));
    }

    [Fact]
    public void Refusal_of_a_restore_decodes_no_indexes_beyond_the_limit()
    {
        var (few, many) = (AllocatedByRefusalOf(50), AllocatedByRefusalOf(200));

        Assert.InRange(many, 0, few * 3 / 2);

        long AllocatedByRefusalOf(int indexes)
        {
            var begin = Stage("fields", indexes, "REPLACE").Begin;
            var before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Equal("-" + DefinitionLimit.TransferError, _shards[0].Do(begin));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Theory]
    [InlineData("library", 10_000)]
    [InlineData("fields", 101_500)]
    [InlineData("index", 1000)]
    public void Backup_of_a_deployment_at_both_limits_is_accepted_by_a_new_one(string kind, int scriptBytes)
    {
        for (var i = 0; Define(_shards[0], kind, i) != Refused; i++) Assert.InRange(i, 0, 1000);
        for (var i = 0; i <= Half / (scriptBytes + 40); i++)
            _shards[0].Do("SCRIPT", "LOAD", $"return {i} --{new string('x', scriptBytes)}");
        Assert.InRange(_shards[0].State.FindTable(SystemTables.LoadedScripts)!.MemoryBytes, Half * 98 / 100, 2 * Half);
        using var fresh = new TestDeployment(2);
        Limit(fresh[0], Half);

        Assert.Equal("0", fresh[0].Do(new TestRestore(1, [], TestRestore.RecordsOf(_shards[0].State)).StageIn(fresh[0]).Commit));
    }

    [Fact]
    public void Deployment_beyond_the_limit_accepts_a_restore_that_does_not_grow_it()
    {
        Limit(_shards[0], 100 * Half);
        Assert.Equal("0", _shards[0].Do(Stage("script", 500, "REPLACE").Commit));
        Limit(_shards[0], Half);

        Assert.Equal("0", _shards[0].Do(Stage("script", 0).Commit));
        Assert.Equal("0", _shards[0].Do(Stage("script", 500, "REPLACE").Commit));
        Assert.Equal("-" + DefinitionLimit.TransferError, _shards[0].Do(Stage("script", 510, "REPLACE").Commit));
    }

    [Fact]
    public void Store_beyond_the_limit_founds_no_deployment_until_it_is_emptied()
    {
        var store = TestLog.AtLevel(FeatureLevel.Current);
        Limit(store, Half);
        for (var i = 0; i < 150; i++) Define(store, "script", i);
        string[] create = ["SHARD", "CREATE", TestLog.Text(ShardEncoder.Encode(TestShards.Listing(0)))];

        Assert.Equal("-" + DefinitionLimit.TransferError, store.Do(create));
        Assert.Null(store.State.Shard);

        store.Do("SCRIPT", "FLUSH");
        Assert.Equal("OK", store.Do(create));
    }

    private static long DecodedBytesOf(TestLog log) =>
        log.State.Indexes.Catalog.All.Sum(static listed => listed.Index.Definition.HeapBytes);

    private static void Limit(TestLog log, long half, long dataBytes = 100 * Half)
    {
        var servers = new ServerLimits(0, 0, 0, new HeapLimit(dataBytes, CommandBytes: 2 * half));
        log.RunInternal(writer => SetMemoryLimits.Write(writer, new MemoryLimits(servers, EvictionPolicy.NoEviction, 0, 0, 0)));
    }

    private static string Define(TestLog log, string kind, int i) => log.Do(CommandFor(kind, i));

    /// <summary>The table of functions repeats the library's name for each, so "functions" takes far more memory than its source.</summary>
    private static string[] CommandFor(string kind, int i) => kind switch
    {
        "library" => ["FUNCTION", "LOAD", $"#!lua name=l{i}\nredis.register_function('f{i}', function() end) --{Padding}"],
        "script" => ["SCRIPT", "LOAD", $"return {i} --{Padding}"],
        "fields" => ["FT.CREATE", $"i{i}", "SCHEMA", .. Enumerable.Range(0, 100).SelectMany(static field => new[] { $"f{field}", "TAG" })],
        "functions" =>
        [
            "FUNCTION", "LOAD",
            $"#!lua name=l{i}{Padding[..190]}\nfor n = 1, 200 do redis.register_function('f{i}_' .. n, function() end) end",
        ],
        _ => ["FT.CREATE", $"i{i}", "PREFIX", "1", Padding, "SCHEMA", "tag", "TAG"],
    };

    /// <summary>Stages the backup of a store without shards at shard 0.</summary>
    private TestRestore Stage(string kind, int count, params string[] mode)
    {
        var source = TestLog.AtLevel(FeatureLevel.Current);
        for (var i = 0; i < count; i++) Define(source, kind, i);
        return new TestRestore(_shards[0].State.AppliedIndex.Value, mode, TestRestore.RecordsOf(source.State)).StageIn(_shards[0]);
    }

    private void Converge() => _shards.RunUntil(() => _shards.Shard(0).Definitions.Version == _shards.Shard(1).Definitions.Version);
}
