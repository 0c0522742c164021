using System.Globalization;
using System.Text.RegularExpressions;
using AkkaKv.Faults.Tests.Faults;
using AkkaKv.Faults.Tests.Processes;
using Xunit.Abstractions;

namespace AkkaKv.Faults.Tests.Scenarios;

/// <summary>A new leader cannot detect a rollback, so these servers keep their leader through pauses.</summary>
public sealed partial class RolledBackFilesTests(RolledBackFilesTests.Fixture fixture, ITestOutputHelper output)
    : ScenarioBase(fixture, output), IClassFixture<RolledBackFilesTests.Fixture>
{
    /// <summary>Hazard H33: the files are valid but outdated. Only a leader that has seen later acknowledgments can detect that.</summary>
    [HeavyTheory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Server_detects_that_its_files_were_rolled_back(bool isOlderThanTheEpoch) => RunScenarioAsync(async () =>
    {
        const string Reason = "an older copy of its files was put back";
        await using var workload = new RegisterWorkload(Cluster.Servers.Endpoints(), NewKey(), clients: 3, seed: 11);
        var exited = await RollBackFollowerAsync(isOlderThanTheEpoch);
        Assert.Contains(Reason, exited.Process.Errors, StringComparison.Ordinal);
        Assert.Contains(exited.DataDirectory, exited.Process.Errors, StringComparison.Ordinal);

        // The server records the failure, so it exits with the same error on restart, without contacting the leader.
        exited.Start();
        Assert.Equal(ExitDamaged, await exited.WaitForExitAsync(FaultCluster.Timeout));
        Assert.Contains(Reason, exited.Process.Errors, StringComparison.Ordinal);

        exited.Start("--discard-damaged");
        await Cluster.WaitUntilReadyAsync();
        var quarantined = Assert.Single(Directory.GetDirectories(exited.DataDirectory, "damaged-*"));
        Assert.NotEqual(IdentityIn(quarantined), IdentityIn(exited.DataDirectory));
        await AssertLinearizableAsync(workload);
        var key = NewKey();
        await SetAsync(exited, key, "after");
        await AssertEverywhereAsync(key, "after");
    });

    /// <summary>Rolls back a follower's files after the leader has seen it acknowledge more than the copy contains.</summary>
    /// <returns>The follower, which has exited.</returns>
    private async Task<ServerUnderTest> RollBackFollowerAsync(bool isOlderThanTheEpoch)
    {
        var leader = await Cluster.SettledLeaderAsync();
        var server = Cluster.Others(leader).Last();
        await server.StopCleanlyAsync();
        using var copy = new OlderCopy(server.DataDirectory);
        await Cluster.HealAsync();
        if (isOlderThanTheEpoch)
        {
            // The restarted follower is the youngest member, so the singleton moves to the other one.
            await (await Cluster.SettledLeaderAsync()).StopCleanlyAsync();
            await Cluster.HealAsync();
        }

        leader = await Cluster.SettledLeaderAsync();
        Assert.NotSame(server, leader);
        var (epoch, last, _) = await ReadProgressAsync(leader, server);
        await Wait.UntilAsync(
            async () =>
            {
                await SetAsync(server, NewKey(), "acknowledged");
                return (await ReadProgressAsync(leader, server)).Acknowledged > last;
            },
            "the leader sees a later acknowledgement");

        server.Kill();
        copy.Restore();
        server.Start();
        await Wait.UntilAsync(async () => !server.IsRunning || await server.IsReadyAsync(), interval: Wait.HttpInterval);
        if (server.IsRunning)
            Assert.Fail($"No rollback is noticed. The epoch was {epoch}, and is {(await ReadProgressAsync(leader, server)).Epoch}.");
        Assert.Equal(ExitDamaged, await server.WaitForExitAsync());
        return server;
    }

    /// <summary>
    /// Returns the epoch, the last log index of <paramref name="leader"/>, and its match index for <paramref name="other"/>.
    /// </summary>
    private static async Task<(string Epoch, long Last, long Acknowledged)> ReadProgressAsync(ServerUnderTest leader, ServerUnderTest other)
    {
        using var client = Connect(leader);
        var outcome = await client.ExecuteAsync("INFO", "akkakv");
        Assert.True(outcome.IsDone, $"INFO at server {leader.Id}: {outcome}");
        var fields = InfoField().Matches(outcome.Reply!.Text).ToDictionary(match => match.Groups[1].Value, match => match.Groups[2].Value);
        return (fields["epoch"], Number("last_log_index"), Number($"peer{other.Id}"));

        long Number(string name) => long.Parse(fields[name], CultureInfo.InvariantCulture);
    }

    private static string IdentityIn(string directory) => File.ReadAllText(Path.Combine(directory, "identity"));

    [GeneratedRegex(@"^(\w+):(?:match=)?([^,\r\n]*)", RegexOptions.Multiline)]
    private static partial Regex InfoField();

    public sealed class Fixture : ScenarioFixture
    {
        protected override string Settings => Patience.Leader;
    }
}
