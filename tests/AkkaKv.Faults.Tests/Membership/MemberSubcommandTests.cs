using AkkaKv.Faults.Tests.Processes;

namespace AkkaKv.Faults.Tests.Membership;

/// <summary>Tests a read replica and the <c>member</c> subcommands with real servers.</summary>
public sealed class MemberSubcommandTests
{
    [HeavyFact]
    public async Task Read_replica_serves_and_is_promoted_and_demoted_and_the_tools_follow_it()
    {
        using var cluster = new ProcessCluster(2, Patience.Leader, new() { Configured = 1 });
        string[] servers = ["--servers", cluster[1].Address];
        string[] add = ["member", "add", "2", .. cluster[2].AddressOptions, "--read-replica", .. servers];
        cluster[1].Start();
        await cluster[1].WaitUntilReadyAsync(FaultCluster.Timeout);

        Assert.Contains($"serve --join {servers[1]} --server 2", await Subcommand.RunAsync([.. add, "--no-wait"]));
        cluster[2].Join = servers[1];
        cluster[2].Start();
        Assert.Contains("Voters: 1. Read replicas: 2.", await Subcommand.RunAsync(add));
        await cluster[2].WaitUntilReadyAsync(FaultCluster.Timeout);
        Assert.Matches("read replica .* via leader", await Subcommand.RunAsync(["status", .. servers]));
        Assert.Contains("Linearizable", await Subcommand.RunAsync(["verify", "--seconds", "1", "--clients", "2", .. servers]));

        // A server that has joined needs no list of servers. The exit code of doctor also depends on the machine that runs the test.
        var config = cluster.At("joined.conf");
        await File.WriteAllTextAsync(config, "akkakv.max-clients = 100");
        Assert.Contains(
            $"{cluster[2].Address} serves reads and writes",
            await Subcommand.RunAsync(["doctor", "--config", config, "--data", cluster[2].DataDirectory, .. servers], exitCode: null));

        Assert.Matches(@"Voters: 1, 2\.\s+Warning: 2 voters", await Subcommand.RunAsync(["member", "add", "2", .. servers]));
        await Subcommand.RunAsync(add);
        cluster[2].Kill();
        Assert.Contains("needs 1 to 7 voters", await Subcommand.RunAsync(["member", "remove", "1", .. servers], exitCode: 1));
        await Subcommand.RunAsync(["member", "remove", "2", .. servers]);
        Assert.Matches(@"^id .*\n1 +voter, leader .*$", await Subcommand.RunAsync([.. servers, "member", "list"]));
    }
}
