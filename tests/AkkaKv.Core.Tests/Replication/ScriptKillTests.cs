namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests that a script which has not been sent to a leader can be cancelled, and is then never executed.</summary>
public sealed class ScriptKillTests
{
    [Fact]
    public void Only_unsent_scripts_are_killed()
    {
        var cluster = TestCluster.Running();
        Assert.Equal((0, 0), Kill());
        cluster.Servers[0].Kill(); // This server is the leader.
        cluster.Run(2_000);
        var write = cluster.Put(2, "a", "1");
        var script = cluster.Submit(2, static writer => writer.Add("EVAL", "return redis.call('append', KEYS[1], 'x')", "1", "a"));
        Assert.Equal((1, 0), Kill());
        Assert.Equal(ReplyStatus.Killed, script.Status);
        Assert.Null(write.Status);

        cluster.Servers[0].Start();
        cluster.Servers[1].Lead();
        cluster.Run(2_000);
        Assert.Equal(ReplyStatus.Committed, write.Status);
        Assert.Equal("1", cluster.LocalGet(2, "a"));

        script = cluster.Submit(2, static writer => writer.Add("EVAL", "return redis.call('append', KEYS[1], 'x')", "1", "a"));
        cluster.Servers[2].Replica!.Flush(); // Sends the script.
        Assert.Equal((0, 1), Kill());
        cluster.Run(1_000);
        Assert.Equal(ReplyStatus.Committed, script.Status);
        Assert.Equal("1x", cluster.LocalGet(2, "a"));

        (int, int) Kill()
        {
            (int, int) answer = default;
            cluster.Servers[2].Replica!.Kill(new KillScripts((killed, left) => answer = (killed, left)));
            return answer;
        }
    }
}
