using System.Net;
using System.Text;
using AkkaKv.Resp;
using AkkaKv.Verification.Load;

namespace AkkaKv.Verification.Tests;

public sealed class ClusterRoutingTests
{
    private static readonly ClientEndpoint Origin = new(1, "127.0.0.9", 1) { AuthCommand = ["AUTH", "secret"] };
    private static readonly IPEndPoint Sender = IPEndPoint.Parse("127.0.0.9:1");

    /// <summary>Two shards, of which the first has two ranges, and the second announces no host.</summary>
    private static readonly RespValue Reply = Array(
        Array(Number(200), Number(16383), Node("127.0.0.1", 1), Node("127.0.0.1", 2)),
        Array(Number(100), Number(199), Node("", 3)),
        Array(Number(0), Number(99), Node("127.0.0.1", 1), Node("127.0.0.1", 2)));

    [Theory]
    [InlineData(true, "127.0.0.1:1 127.0.0.1:2, 127.0.0.9:3")]
    [InlineData(false, "127.0.0.1:1, 127.0.0.9:3")]
    public void Table_groups_ranges_by_shard_and_keeps_the_login(bool usesReplicas, string expected)
    {
        var table = SlotTable.Parse(Reply, Origin, usesReplicas)!.Update(Reply, Origin)!;

        var shards = table.Shards.Select(shard => string.Join(' ', shard.Select(server => $"{server.Host}:{server.ClientPort}")));
        Assert.Equal(expected, string.Join(", ", shards));
        Assert.Equal([0, 0, 1, 1, 0, 0], ((int[])[0, 99, 100, 199, 200, 16383]).Select(table.ShardOf));
        Assert.All(table.Shards.SelectMany(shard => shard), server => Assert.Same(Origin.AuthCommand, server.AuthCommand));
    }

    [Fact]
    public void Malformed_or_empty_replies_are_no_table() => Assert.All(
        [
            RespValue.Null, Array(), Array(Array(Number(0), Number(5))), Array(Array(Number(0), Number(16384), Node("a", 1))),
            Array(Array(Number(7), Number(5), Node("a", 1))), Array(Array(Number(0), Number(5), Number(1))),
        ],
        reply => Assert.Null(SlotTable.Parse(reply, Origin, usesReplicas: true)));

    [Theory]
    [InlineData("-MOVED 150 127.0.0.1:2", 0, "127.0.0.1:1")]
    [InlineData("-MOVED 150 :3", 1, "127.0.0.9:3")]
    [InlineData("-MOVED 150 127.0.0.5:4", 2, "127.0.0.5:4")]
    [InlineData("-MOVED 150 ::1:4", 2, "[::1]:4")]
    public void Redirection_reassigns_one_slot(string error, int shard, string server)
    {
        var routes = new SlotRoutes(SlotTable.Parse(Reply, Origin, usesReplicas: true)!);

        Assert.Equal(shard, routes.Learn(Encoding.ASCII.GetBytes(error), Sender));
        Assert.Equal((shard, 1), (routes.ShardOf(150), routes.ShardOf(151)));
        Assert.Equal(server, routes.ServerOf(shard, client: 0).ToString());
    }

    [Theory]
    [InlineData("-ASK 1 127.0.0.1:2")]
    [InlineData("-MOVED 16384 127.0.0.1:2")]
    [InlineData("-MOVED 1 nowhere")]
    public void Other_errors_are_not_followed(string error) =>
        Assert.Null(new SlotRoutes(SlotTable.Parse(Reply, Origin, usesReplicas: true)!).Learn(Encoding.ASCII.GetBytes(error), Sender));

    [Theory]
    [InlineData("HSET h:# key value", true, "h:key:0000000004")]
    [InlineData("SET key value", true, "key:0000000042")]
    [InlineData("INCR fixed", true, "fixed")]
    [InlineData("BITOP NOT a:# b:#", true, "a:{key:0000000004}", "b:{key:0000000004}")]
    [InlineData("BITOP NOT a:# b:#", false, "a:key:0000000004", "b:key:0000000004")]
    public void Template_is_routed_by_its_key_and_tags_several_keys(string template, bool usesHashTags, params string[] keys)
    {
        var wire = new CollectionWire(new Dataset(100, 10), new CollectionCommands(template, "", 10) { UsesHashTags = usesHashTags });
        var output = new byte[wire.RequestBytesMax];

        new ReplyReader().Read(output.AsSpan(0, wire.WritePut(output, key: 42, version: 1)), out var request, out _);

        Assert.Subset(request!.Items.Select(argument => argument.Text).ToHashSet(), keys.ToHashSet());
        Assert.Equal(SlotTable.SlotOf(keys[0]), wire.SlotOf(key: 42, isPut: true));
    }

    private static RespValue Array(params RespValue[] items) => new(RespKind.Array, default, 0, items);

    private static RespValue Number(int value) => new(RespKind.Integer, default, value, []);

    private static RespValue Node(string host, int port) =>
        Array(new(RespKind.BulkString, Encoding.ASCII.GetBytes(host), 0, []), Number(port));
}
