using System.Net;
using System.Text;
using AkkaKv.Resp;
using AkkaKv.RespClient;
using AkkaKv.Verification.Load;

namespace AkkaKv.Verification.Tests;

public sealed class ClusterRoutingTests
{
    private static readonly ServerAddress Origin = new("127.0.0.9", 1);
    private static readonly IPEndPoint Sender = IPEndPoint.Parse("127.0.0.9:1");

    /// <summary>Two shards, of which the first has two ranges, and the second announces no host.</summary>
    private static readonly RespValue Reply = Array(
        Array(Number(200), Number(16383), Node("127.0.0.1", 1), Node("127.0.0.1", 2)),
        Array(Number(100), Number(199), Node("", 3)),
        Array(Number(0), Number(99), Node("127.0.0.1", 1), Node("127.0.0.1", 2)));

    [Theory]
    [InlineData("-MOVED 150 127.0.0.1:2", 0, "127.0.0.1:1")]
    [InlineData("-MOVED 150 :3", 1, "127.0.0.9:3")]
    [InlineData("-MOVED 150 127.0.0.5:4", 2, "127.0.0.5:4")]
    [InlineData("-MOVED 150 ::1:4", 2, "[::1]:4")]
    public void Redirection_reassigns_one_slot(string error, int shard, string server)
    {
        var routes = new SlotRoutes(SlotTable.FromSlots(Reply, Origin, usesReplicas: true));

        Assert.Equal(shard, routes.Learn(Encoding.ASCII.GetBytes(error), Sender));
        Assert.Equal((shard, 1), (routes.ShardOf(150), routes.ShardOf(151)));
        Assert.Equal(server, routes.ServerOf(shard, client: 0).ToString());
    }

    [Theory]
    [InlineData("-ASK 1 127.0.0.1:2")]
    [InlineData("-MOVED 16384 127.0.0.1:2")]
    [InlineData("-MOVED 1 nowhere")]
    public void Other_errors_are_not_followed(string error) =>
        Assert.Null(new SlotRoutes(SlotTable.FromSlots(Reply, Origin, usesReplicas: true)).Learn(Encoding.ASCII.GetBytes(error), Sender));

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
        Assert.Equal(ClusterClient.SlotOf(keys[0]), wire.SlotOf(key: 42, isPut: true));
    }

    private static RespValue Array(params RespValue[] items) => new(RespKind.Array, default, 0, items);

    private static RespValue Number(int value) => new(RespKind.Integer, default, value, []);

    private static RespValue Node(string host, int port) =>
        Array(new(RespKind.BulkString, Encoding.ASCII.GetBytes(host), 0, []), Number(port));
}
