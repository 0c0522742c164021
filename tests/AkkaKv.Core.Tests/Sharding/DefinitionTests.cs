using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Sharding;

/// <summary>Users, functions and scripts in a deployment (rule S6).</summary>
[Trait("Speed", "Slow")]
public sealed class DefinitionTests : IDisposable
{
    private static readonly string Open = UserList.Open.ToString();

    private readonly TestDeployment _shards = new(3);

    public static TheoryData<string[]> Changes =>
    [
        ["ACL", "SETUSER", Open, "bob", "on", "nopass", "~app:*", "+get"],
        ["ACL", "DELUSER", Open, "alice"],
        ["ACL", "LOAD", Open],
        ["FUNCTION", "LOAD", Library("two", "g")],
        ["FUNCTION", "LOAD", "REPLACE", Library("one", "h")],
        ["FUNCTION", "DELETE", "one"],
        ["FUNCTION", "FLUSH"],
        ["SCRIPT", "FLUSH"],
        ["SCRIPT", "LIMIT", "LONG"],
    ];

    public void Dispose() => _shards.Dispose();

    [Theory]
    [MemberData(nameof(Changes))]
    public void Change_is_made_only_at_shard_0_and_reaches_all_shards(string[] change)
    {
        Define(_shards[0]);
        Converge();
        var before = Describe(1);

        Assert.StartsWith("-TRYAGAIN", _shards[1].Do(change), StringComparison.Ordinal);
        Assert.Equal(before, Describe(1));
        Assert.NotEqual('-', _shards[0].Do(change)[0]);
        Converge();

        Assert.NotEqual(before, Describe(1));
    }

    [Theory]
    [InlineData("~voil\u00C3\u00A0", "~voil\u00C3\u00A0")]
    [InlineData("~app:* %RW~*", "~*")]
    public void Users_reach_a_shard_that_is_not_upgraded_yet(string rules, string received)
    {
        _shards.Add(TestLog.AtLevel(FeatureLevel.V5));

        Assert.Equal("OK", _shards[0].Do(["ACL", "SETUSER", Open, "app", .. rules.Split(' ')]));
        _shards.RunUntil(() => _shards[1].State.Users is not null && _shards[3].State.Users is not null);

        Assert.True(_shards[1].State.Users!.IsSameAs(_shards[0].State.Users!));
        Assert.Null(new User("app").Change([received], out var expected));
        Assert.True(_shards[3].State.Users!.IsSameAs(UserList.Open.With(expected)));
    }

    [Fact]
    public void Repeated_load_and_delete_succeed_only_in_a_deployment()
    {
        var store = TestLog.AtLevel(FeatureLevel.Current);
        Define(store);
        Define(_shards[0]);
        var dump = Read(0, "FUNCTION", "DUMP")[1..^1];

        Assert.Equal("\"one\"", _shards[0].Do("FUNCTION", "LOAD", Library("one", "f")));
        Assert.Equal("OK", _shards[0].Do("FUNCTION", "RESTORE", dump));
        Assert.Equal("OK", _shards[0].Do("FUNCTION", "DELETE", "none"));
        Assert.Equal("-ERR Library 'one' already exists", _shards[0].Do("FUNCTION", "LOAD", Library("one", "g")));
        Assert.Equal("-ERR Library 'one' already exists", store.Do("FUNCTION", "LOAD", Library("one", "f")));
        Assert.Equal("-ERR Library not found", store.Do("FUNCTION", "DELETE", "none"));
    }

    [Fact]
    public void Thousands_of_scripts_and_large_libraries_reach_a_new_shard_and_are_not_sent_again()
    {
        for (var i = 0; i < 5000; i++) _shards[0].Do("SCRIPT", "LOAD", $"return {i}");
        for (var i = 0; i < 50; i++) _shards[0].Do("FUNCTION", "LOAD", Library($"l{i}", $"f{i}") + " --" + new string('x', 250_000));
        _shards.Add(TestLog.AtLevel(FeatureLevel.Current));
        Converge();
        _shards.Reload(0);
        var bytes = 0;
        _shards.Delivers = call => (bytes += TestDeployment.NameOf(call) == "offer" ? call.Request[3].Length : 0) >= 0;
        RunFor(10);

        _shards[0].Do("SCRIPT", "LOAD", "");
        Converge();
        RunFor(10);
        _shards.Calls.Clear();
        RunFor(5000);

        Assert.Equal((5001, 50), (_shards[3].State.ScriptsKept.Scripts, _shards[3].State.ScriptsKept.Functions));
        Assert.Equal("\"f49\"", _shards[3].Do("FCALL", "f49", "0"));
        Assert.InRange(bytes, 1, 100);
        Assert.Empty(_shards.Calls);
    }

    [Fact]
    public void Libraries_are_replaced_atomically_across_a_restart()
    {
        var padding = " --" + new string('x', 200_000);
        _shards[0].Do("FUNCTION", "LOAD", Library("one", "f"));
        _shards[0].Do("FUNCTION", "LOAD", Library("two", "g"));
        Converge();
        var before = Describe(1);

        _shards[0].Do("FUNCTION", "FLUSH");
        _shards[0].Do("FUNCTION", "LOAD", Library("one", "g") + padding);
        _shards[0].Do("FUNCTION", "LOAD", Library("two", "f") + padding);
        while (_shards.Shard(1).Definitions.Version != _shards.Shard(0).Definitions.Version)
        {
            Assert.Equal(before, Describe(1));
            _shards.Reload(1);
            _shards.Step();
        }

        Converge();
        Assert.Equal("\"f\"", _shards[1].Do("FCALL", "f", "0"));
    }

    [Fact]
    public void Late_and_repeated_calls_change_nothing()
    {
        var calls = new List<ShardCall>();
        _shards.Delivers = call =>
        {
            calls.Add(call);
            return true;
        };
        _shards[1].Do("SCRIPT", "LOAD", "return 2");
        Define(_shards[0]);
        RunFor(20);
        _shards[0].Do("FUNCTION", "FLUSH");
        _shards[0].Do("SCRIPT", "FLUSH");
        Converge();
        var expected = Describe(0);

        foreach (var call in calls.Concat(Enumerable.Reverse(calls)).ToList())
        {
            _shards[call.Shard].Do([.. Enumerable.Range(0, call.Request.Arguments.Count).Select(i => TestLog.Text(call.Request[i].Span))]);
            Assert.Equal(expected, Describe(call.Shard));
        }

        Assert.Contains(calls, static call => TestDeployment.NameOf(call) == "share");
    }

    [Fact]
    public void Script_that_is_loaded_while_shard_0_is_down_works_at_once_and_is_shared_later()
    {
        _shards.Delivers = static call => call.Shard != 0;
        var id = _shards[1].Do("SCRIPT", "LOAD", "return 7")[1..^1];
        RunFor(100);
        _shards.Reload(1);
        Assert.Equal("7", _shards[1].Do("EVALSHA", id, "0"));

        _shards.Delivers = static _ => true;
        _shards.RunUntil(() => _shards[2].Do("EVALSHA", id, "0") == "7");
        Converge();

        Assert.Empty(new DefinitionSet(_shards[1].State).UnsharedScripts);
    }

    [Fact]
    public void Script_flush_also_removes_the_scripts_that_only_one_shard_has()
    {
        _shards.Delivers = static call => call.Shard != 0;
        _shards[1].Do("SCRIPT", "LOAD", "return 1");
        _shards[1].Do("EVAL", "return 2", "0");

        _shards[0].Do("SCRIPT", "FLUSH");
        Converge();

        Assert.Equal("[0, 0]", Read(1, "SCRIPT", "EXISTS", $"{ScriptId.Of("return 1"u8)}", $"{ScriptId.Of("return 2"u8)}"));
    }

    [Fact]
    public void New_shard_gets_no_slots_before_it_has_the_configured_password_of_shard_0()
    {
        var store = TestLog.AtLevel(FeatureLevel.Current);
        Define(store);
        _shards.ConfiguredUsers = UserList.WithPassword("secret");
        _shards.Reload(0);
        _shards.Add(store);
        _shards.Delivers = static call => TestDeployment.NameOf(call) != "configure";
        RunFor(1000);
        Assert.StartsWith("-ERR shard 3 does not exist, has not joined", _shards.Do<ShardMove>(0, 1, 3), StringComparison.Ordinal);

        _shards.Delivers = static _ => true;
        _shards.RunUntil(() => _shards.Shard(3).Listing.HasJoined);

        Assert.Equal(_shards.ConfiguredUsers.ToString(), store.State.Users!.ToString());
        Assert.Equal(default, store.State.ScriptsKept);
    }

    [Fact]
    public void Configuration_of_shard_0_applies_until_the_first_change_and_is_its_base()
    {
        foreach (var password in new[] { "old", "new" })
        {
            _shards.ConfiguredUsers = UserList.WithPassword(password);
            _shards.Reload(0);
            _shards.RunUntil(() => _shards[2].State.Users?.ToString() == _shards.ConfiguredUsers.ToString());
        }

        _shards[0].Do("ACL", "SETUSER", Open, "bob");
        _shards.ConfiguredUsers = null;
        _shards.Reload(0);
        Converge();

        Assert.True(_shards[2].State.Users!.Find("default")!.IsPassword("new"u8));
        Assert.NotNull(_shards[2].State.Users!.Find("bob"));
    }

    [Fact]
    public void Restore_replaces_the_definitions_only_at_shard_0()
    {
        Define(_shards[0]);
        Converge();
        var (before, users) = (Describe(1), UserList.WithPassword("restored").ToString());

        Restore(_shards[1]);
        Assert.Equal(before, Describe(1));
        Restore(_shards[0]);
        Converge();

        Assert.Equal((users, default), (_shards[1].State.Users!.ToString(), _shards[1].State.ScriptsKept));

        void Restore(TestLog shard)
        {
            shard.Do("STAGE", "BEGIN", "1", "REPLACE");
            Assert.Equal("0", shard.Do("STAGE", "COMMIT", "1", "0", "0", "USERS", users));
        }
    }

    [Fact]
    public void Shard_0_overrides_a_version_that_it_has_lost_in_a_recovery()
    {
        var lost = _shards.Shard(0).Definitions.Version + 1;
        var users = new DefinitionPart(DefinitionKind.Users, default, TestLog.Bytes(UserList.WithPassword("lost").ToString()));
        _shards.Do<ShardOffer>(1, lost, DefinitionPart.Encode([users], 1024).Single());
        Assert.Equal("OK", _shards.Do<ShardDefine>(1, lost, 0, 1));

        _shards.Do<ShardDescribe>(0, ShardEncoder.Encode(TestShards.Listing(9)));
        Converge();

        Assert.Null(_shards[1].State.Users);
    }

    [Fact]
    public void Damaged_parts_are_rejected_or_applied_without_an_exception()
    {
        Define(_shards[0]);
        var chunk = Encode(shard: 0);
        var replies = new HashSet<string>();
        for (var (i, version) = (0, 2); i < chunk.Length; i++)
        {
            foreach (var damaged in new byte[][] { chunk[..i], [.. chunk[..i], (byte)(chunk[i] ^ 0x41), .. chunk[(i + 1)..]] })
            {
                replies.Add(_shards.Do<ShardOffer>(1, ++version, damaged));
                Assert.Equal("OK", _shards.Do<ShardDefine>(1, version, 0, 1));
                Assert.NotEqual('-', Read(1, "FUNCTION", "LIST")[0]);
            }
        }

        Assert.Equivalent(new[] { "OK", "-ERR invalid definitions" }, replies, strict: true);
    }

    private static string Library(string name, string function) =>
        $"#!lua name={name}\nredis.register_function('{function}', function() return '{function}' end)";

    private static void Define(TestLog log)
    {
        Assert.Equal("OK", log.Do("ACL", "SETUSER", Open, "alice", "on", "#" + User.HashOf("a"u8), "~*", "+@read"));
        Assert.Equal("\"one\"", log.Do("FUNCTION", "LOAD", Library("one", "f")));
        Assert.Equal($"\"{ScriptId.Of("return 1"u8)}\"", log.Do("SCRIPT", "LOAD", "return 1"));
    }

    private string Read(int shard, string name, params string[] arguments)
    {
        var request = new OwnedRequest(name, [.. arguments.Select(TestLog.Bytes)]).Arguments;
        var operation = OperationTable.Find(request)!;
        using var readSet = ReadSet.Of(operation, request, _shards[shard].State);
        using var reply = new ReplyWriter { IsResp3 = true };
        operation.Read(request, readSet, reply, new ReadEnvironment(1_000_000));
        return TestLog.ResultsText(reply.Written.Span);
    }

    private string Describe(int shard) => string.Join(
        '\n', _shards[shard].State.Users, _shards[shard].State.ScriptsKept, _shards[shard].Do("SCRIPT", "LIMIT"),
        Read(shard, "FUNCTION", "LIST"), Read(shard, "SCRIPT", "EXISTS", $"{ScriptId.Of("return 1"u8)}"),
        Crc32C.Compute(Encode(shard)));

    private byte[] Encode(int shard) =>
        DefinitionPart.Encode(new DefinitionSet(_shards[shard].State).ChangesSince(null, Features.Current), int.MaxValue).Single();

    private void RunFor(int milliseconds) => _shards.RunUntil(() => milliseconds-- == 0);

    /// <summary>Waits until all shards report the version of shard 0, and asserts that they have its definitions.</summary>
    private void Converge()
    {
        var all = _shards.Shard(0).Directory.Members.ToList();
        _shards.RunUntil(() => all.TrueForAll(shard => _shards.Shard(shard).Definitions.Version == _shards.Shard(0).Definitions.Version));
        Assert.Single(all.Select(Describe).Distinct());
    }
}
