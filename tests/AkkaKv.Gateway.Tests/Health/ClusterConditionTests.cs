using AkkaKv.Gateway.Health;

namespace AkkaKv.Gateway.Tests.Health;

public sealed class ClusterConditionTests
{
    /// <param name="servers">The state of each server. A read replica has the prefix +.</param>
    [Theory]
    [InlineData("serving serving serving", "healthy")]
    [InlineData("serving serving emptied", "degraded")]
    [InlineData("serving +silent", "degraded")]
    [InlineData("silent silent silent", "unreachable")]
    [InlineData("emptied refusing refusing", "unreachable")]
    [InlineData("empty empty empty", "not_created")]
    [InlineData("empty empty silent", "not_created")]
    [InlineData("stopped", "stopped")]
    [InlineData("blocked waiting silent", "blocked")]
    [InlineData("files_lost empty empty", "blocked")]
    [InlineData("files_lost serving serving", "degraded")]
    [InlineData("blocked serving serving", "degraded")]
    [InlineData("loading", "no_leader")]
    [InlineData("loading empty empty", "no_leader")]
    [InlineData("waiting loading silent", "no_leader")]
    [InlineData("waiting waiting emptied", "no_leader")]
    [InlineData("waiting silent silent", "no_majority")]
    [InlineData("waiting emptied silent", "no_majority")]
    [InlineData("emptied silent silent", "no_majority")]
    [InlineData("waiting silent silent +waiting +waiting", "no_majority")]
    [InlineData("waiting empty empty", "majority_lost")]
    [InlineData("emptied emptied silent", "majority_lost")]
    [InlineData("waiting emptied", "majority_lost")]
    [InlineData("emptied +waiting", "majority_lost")]
    [InlineData("emptied", "data_lost")]
    [InlineData("emptied empty empty", "data_lost")]
    public void Condition_follows_from_the_states_of_the_servers(string servers, string condition)
    {
        var facts = servers.Split(' ').Select(static (server, i) =>
            new ServerFacts($"{i + 1}", ServerFacts.Parse<ServerState>(server.TrimStart('+'))!.Value, IsVoter: server[0] != '+'));

        Assert.Equal(condition, ServerFacts.NameOf(ClusterCondition.Of([.. facts]).Kind));
    }

    [Fact]
    public void Lost_files_are_not_taken_for_full_disks()
    {
        var serving = new ServerFacts("3", ServerState.Serving) { Refusal = WriteRefusal.DisksFull };

        var condition = ClusterCondition.Of([new("1", ServerState.FilesLost), new("2", ServerState.FilesLost), serving]);

        Assert.EndsWith("has lost its files at servers 1, 2", condition.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void Full_disks_are_not_blamed_on_a_minority_that_has_lost_its_files()
    {
        var serving = new ServerFacts("2", ServerState.Serving) { Refusal = WriteRefusal.DisksFull };

        var condition = ClusterCondition.Of([new("1", ServerState.FilesLost), serving, serving with { Name = "3" }]);

        Assert.Equal(ConditionKind.DisksFull, condition.Kind);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_empty_server_is_advised_only_while_no_server_is_known_to_have_data(bool hasData)
    {
        ServerFacts[] servers =
            [new("1", ServerState.Silent), new("2", ServerState.Loading), new("3", hasData ? ServerState.Waiting : ServerState.Loading)];

        var advice = ClusterCondition.Of(servers).Advice;

        Assert.Equal(!hasData, advice.Contains("server 1 to end its bootstrap, with an empty", StringComparison.Ordinal));
    }

    [Fact]
    public void Data_is_given_up_only_if_the_servers_that_would_have_it_answer_without_it()
    {
        var states = Enum.GetValues<ServerState>();
        var clusters =
            from a in states
            from b in states
            from c in states
            select new ServerFacts[] { new("1", a), new("2", b), new("3", c) };

        Assert.All(clusters, static servers =>
        {
            var condition = ClusterCondition.Of(servers);
            var empty = servers.Count(static server => server.State is ServerState.Empty or ServerState.Emptied);
            Assert.True(empty >= condition.Kind switch { ConditionKind.DataLost => 3, ConditionKind.MajorityLost => 2, _ => 0 });
            Assert.Equal(condition.Kind == ConditionKind.Healthy, condition.Advice.Length == 0);
        });
    }
}
