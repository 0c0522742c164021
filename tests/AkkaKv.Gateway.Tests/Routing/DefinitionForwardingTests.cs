using System.Collections.Concurrent;
using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Gateway.Shards;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Routing;

/// <summary>What the clients of shard 1 see when they change users, functions and scripts. The test plays shards 0 and 2.</summary>
public sealed class DefinitionForwardingTests : IShardLinks, IDisposable
{
    private const int Version = 5;

    private readonly GatewayFixture _fixture;
    private readonly ConcurrentQueue<string> _changes = new();
    private volatile int _downShard = -1;
    private volatile int _silentShard = -1;
    private volatile bool _losesChanges;

    public DefinitionForwardingTests()
    {
        _fixture = new GatewayFixture(settings => settings with { ShardLinks = this, RequestTimeout = TimeSpan.FromSeconds(2) });
        _fixture.Submit<ShardJoin>(1, ShardEncoder.Encode(TestShards.Directory(3).With(1, TestShards.Listing(1))));
    }

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Changes_go_to_shard_0_after_the_usual_checks_and_without_plaintext_passwords()
    {
        Define("user default on nopass ~* &* +@all\nuser limited on nopass +@read\n");
        var client = _fixture.Connect();

        client.Send("CONFIG SET requirepass secret\r\nFUNCTION FLUSH now\r\nSCRIPT LIMIT\r\nFUNCTION FLUSH\r\n"
            + "AUTH limited x\r\nSCRIPT FLUSH\r\n");

        string[] expected = ["OK", "-ERR FUNCTION FLUSH only", "short", "OK", "OK", "-NOPERM"];
        Assert.All(expected, reply => Assert.StartsWith(reply, client.Read().ToString(), StringComparison.Ordinal));
        Assert.Equal([$"acl|setuser #{User.HashOf("secret"u8)}", "function|flush FLUSH"], _changes);
    }

    [Theory]
    [InlineData(0, false, "-NOREPLICAS shard 0", 0)]
    [InlineData(-1, true, "-UNCERTAIN", 1)]
    [InlineData(2, false, "-UNCERTAIN the change is accepted, but shard 2", 1)]
    public void Error_states_whether_the_change_was_made(int downShard, bool losesChanges, string error, int changes)
    {
        Define();
        (_downShard, _losesChanges) = (downShard, losesChanges);

        Assert.StartsWith(error, _fixture.Connect().Do("ACL", "DELUSER", "app"), StringComparison.Ordinal);
        Assert.Equal(changes, _changes.Count);
    }

    [Fact]
    public void Shard_that_never_answers_delays_a_change_only_until_the_timeout()
    {
        Define();
        _silentShard = 2;

        var reply = _fixture.Connect().Do("ACL", "DELUSER", "app");

        Assert.StartsWith($"-{DefinitionCoordinator.AcceptedPrefix}, but shard 2", reply, StringComparison.Ordinal);
    }

    [Fact]
    public void Script_load_bypasses_shard_0_while_that_is_down()
    {
        Define();
        _downShard = 0;
        var (client, id) = (_fixture.Connect(), ScriptId.Of("return(1)"u8));

        client.Send($"SCRIPT LOAD return(1)\r\nEVALSHA {id} 0\r\n");

        client.Expect($"$40\r\n{id}\r\n:1\r\n");
        _downShard = -1;
        Assert.True(SpinWait.SpinUntil(() => client.Do("SCRIPT", "LOAD", "return(1)") == $"{id}" && !_changes.IsEmpty, RawClient.Timeout));
    }

    [Fact]
    public void Full_shard_keeps_a_loaded_script_to_itself()
    {
        Define();
        var (client, id) = (_fixture.Connect(), ScriptId.Of("return(1)"u8));
        _fixture.Replica.MemoryBytesMax = 1;

        client.Run($"SCRIPT LOAD return(1) => {id}", $"EVALSHA {id} 0 => 1");

        Assert.Empty(_changes);
    }

    [Fact]
    public void Transaction_may_only_load_scripts()
    {
        Define();
        var client = _fixture.Connect();

        client.Run("MULTI => OK", "SCRIPT LOAD return(1) => QUEUED");
        Assert.Equal($"[{ScriptId.Of("return(1)"u8)}]", client.Do("EXEC"));
        client.Run("MULTI => OK");
        Assert.Equal("-" + ForwardedChange.InTransactionError, client.Do("ACL", "SETUSER", "app"));
        Assert.StartsWith("-EXECABORT", client.Do("EXEC"), StringComparison.Ordinal);
        Assert.Empty(_changes);
    }

    [Fact]
    public void Client_of_an_open_store_gains_no_access_when_that_joins_a_deployment_with_a_password()
    {
        var client = _fixture.Connect();
        Assert.StartsWith("-TRYAGAIN", client.Do("ACL", "SETUSER", "app", "on", "nopass"), StringComparison.Ordinal);

        Define(UserList.WithPassword("secret").ToString());

        Assert.Equal("", client.ReadToEnd());
        Assert.Empty(_changes);
    }

    [Fact]
    public void Client_of_an_open_store_gains_no_access_when_that_replaces_shard_0()
    {
        using var successor = new GatewayFixture(settings => settings with { ShardLinks = this });
        var client = successor.Connect();
        Assert.Equal("PONG", client.Do("PING"));
        Assert.Equal("OK", successor.Submit<ShardTakeOver>(0, ShardEncoder.Encode(TestShards.Directory(3)), Version));

        Define(successor, UserList.WithPassword("secret").ToString());

        Assert.Equal("", client.ReadToEnd());
    }

    void IShardLinks.Call(int shard, OwnedRequest request, Action<RespValue?> onReply)
    {
        var operation = OperationTable.Find(request.Arguments)!;
        if (shard == _silentShard) return;
        if (shard == _downShard)
        {
            onReply(null);
        }
        else if (operation is ShardOperation)
        {
            onReply(operation is ShardVersion ? Number(Version) : new(RespKind.Array, default, 0, [Number(Version), Number(1), Number(2)]));
        }
        else
        {
            _changes.Enqueue($"{operation.Name} {Encoding.ASCII.GetString(request[request.Arguments.Count - 1].Span)}");
            onReply(_losesChanges ? null : new RespValue(RespKind.SimpleString, "OK"u8.ToArray(), 0, []));
        }

        static RespValue Number(long value) => new(RespKind.Integer, default, value, []);
    }

    void IShardLinks.Query(int shard, OwnedRequest request, Action<RespValue?> onReply) => throw new NotSupportedException();

    void IShardLinks.Publish(IReadOnlyList<ReadOnlyMemory<byte>> batches) => throw new NotSupportedException();

    private void Define(string users = "") => Define(_fixture, users);

    private static void Define(GatewayFixture fixture, string users)
    {
        var part = new DefinitionPart(DefinitionKind.Users, default, Encoding.Latin1.GetBytes(users));
        fixture.Submit<ShardOffer>(Version, DefinitionPart.Encode([part], int.MaxValue).Single());
        Assert.Equal("OK", fixture.Submit<ShardDefine>(Version, 0, 1));
    }
}
