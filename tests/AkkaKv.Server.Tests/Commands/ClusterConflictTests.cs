using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Commands;

public sealed class ClusterConflictTests
{
    /// <param name="servers">Each is ADDRESS=CLUSTER, optionally with /DEPLOYMENT/SHARD, and with +MEMBER for an address it lists.</param>
    /// <remarks>The servers of the cluster <c>?</c> have restarted, and do not know yet whether they are a shard.</remarks>
    /// <param name="named">The addresses that the finding names.</param>
    [Theory]
    [InlineData("a=1 b=1 c=1", "")]
    [InlineData("a=1+b b=", "")]
    [InlineData("a=1 b=2 c=2", "a b c")]
    [InlineData("a=1/d/0 b=2/d/1 c=3/d/2", "")]
    [InlineData("a=1/d/0 b=2 c=2/d/1", "")]
    [InlineData("a=1/d/0 b=2/d/1 c=3/d/1", "b c")]
    [InlineData("a=1/d/0 b=2/d/1+c c=3/d/2", "b c")]
    [InlineData("a=1/d/0 b=2/d/1+c c=3", "b c")]
    [InlineData("a=1/d/0 b=2", "a b")]
    [InlineData("a=1/d/0 b=?", "")]
    [InlineData("a=1 b=?", "a b")]
    [InlineData("a=1/d/0+b b=?", "a b")]
    [InlineData("a=1/d/0 b=2/e/1", "a b")]
    public void Stores_conflict_unless_they_are_different_shards_at_different_addresses(string servers, string named)
    {
        var sightings = servers.Split(' ').Select(Parse).ToList();

        var message = ClusterConflict.Find(sightings)?.Cause ?? "";

        var found = sightings.Where(server => message.Contains(server.Address, StringComparison.Ordinal));
        Assert.Equal(named, string.Join(' ', found.Select(static server => server.Address[0])));
    }

    private static ClusterSighting Parse(string text)
    {
        var (parts, members) = (text.Split('+')[0].Split('=', '/'), text.Split('+')[1..]);
        return new($"{parts[0]}:1", parts[1], IsReady: true)
        {
            Shard = parts is [_, _, var deployment, var shard] ? (deployment, shard[0] - '0') : null,
            KnowsShard = parts[1] != "?",
            Members = [.. members.Select(static member => $"{member}:1")],
        };
    }
}
