using AkkaKv.Resp;

namespace AkkaKv.RespClient.Tests;

public sealed class SlotTableTests
{
    private static readonly ServerAddress Origin = new("origin", 1) { Credentials = new("default", "secret") };

    /// <summary>Two shards, of which the first has two ranges, and the second announces no endpoint.</summary>
    private static readonly RespValue Slots = List(
        List(200, 16383, List("a", 1), List("a", 2)),
        List(100, 199, List("", 3, "id", List("hostname", "named"))),
        List(0, 99, List("a", 1), List("a", 2)));

    [Theory]
    [InlineData(true, "a:1 a:2, origin:3")]
    [InlineData(false, "a:1, origin:3")]
    public void Table_groups_ranges_by_shard_and_keeps_the_login(bool usesReplicas, string expected)
    {
        var table = SlotTable.FromSlots(List(), Origin, usesReplicas).Update(Slots, Origin).Update(RespValue.Null, Origin);

        Assert.Equal(expected, Describe(table));
        Assert.Equal([0, 0, 1, 1, 0, 0], ((int[])[0, 99, 100, 199, 200, 16383]).Select(table.ShardOf));
        Assert.All(table.Shards.SelectMany(shard => shard), server => Assert.Same(Origin.Credentials, server.Credentials));
    }

    [Fact]
    public void Host_name_replaces_the_endpoint_on_request() =>
        Assert.Equal("a:1, named:3", Describe(SlotTable.FromSlots(Slots, Origin, usesReplicas: false, prefersHostNames: true)));

    [Fact]
    public void Malformed_or_empty_replies_are_not_usable() => Assert.All(
        [
            RespValue.Null, List(), List(List()), List(List(0, 5)), List(List(0, 16384, List("a", 1))), List(List(7, 5, List("a", 1))),
            List(List(0, 5, 1)),
        ],
        reply => Assert.False(SlotTable.FromSlots(reply, Origin, usesReplicas: true).IsUsable));

    [Fact]
    public void Shards_are_listed_with_or_without_slots()
    {
        var reply = List(
            List("slots", List(0, 1, 5, 5), "nodes", List(List("endpoint", "a", "port", 1), List("endpoint", "b", "tls-port", 2))),
            List("slots", List(), "nodes", List(List("endpoint", "c", "port", 3))));

        var table = SlotTable.FromShards(reply, Origin);

        Assert.Equal("a:1 b:2, c:3", Describe(table));
        Assert.Equal([0, 1, 5], table.SlotsOf(0));
        Assert.Empty(table.SlotsOf(1));
        Assert.Empty(table.ServersOf(2));
    }

    [Theory]
    [InlineData("MOVED 7 other:2", "other:2")]
    [InlineData("MOVED 7 :2", "sender:2")]
    [InlineData("MOVED 7 ::1:2", "::1:2")]
    [InlineData("MOVED x other:2", null)]
    [InlineData("MOVED 16384 other:2", null)]
    [InlineData("MOVED 7 other", null)]
    [InlineData("ASK 7 other:2", null)]
    public void Server_of_a_redirection_inherits_the_tls_settings(string error, string? expected)
    {
        var sender = new ServerAddress("sender", 1) { Tls = new Tls() };

        var server = Redirection.Parse(error) is { } redirection ? sender.TargetOf(redirection) : null;

        Assert.Equal(expected, server?.ToString());
        Assert.Same(expected is null ? null : sender.Tls, server?.Tls);
    }

    private static string Describe(SlotTable table) => string.Join(", ", table.Shards.Select(static shard => string.Join(' ', shard)));

    private static RespValue List(params object[] items) => new(RespKind.Array, default, 0, [.. items.Select(static item => item switch
    {
        int number => new RespValue(RespKind.Integer, default, number, []),
        string text => new RespValue(RespKind.BulkString, Arg.Of(text), 0, []),
        _ => (RespValue)item,
    })]);
}
