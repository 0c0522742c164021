using System.Globalization;
using System.Text.RegularExpressions;
using AkkaKv.Faults.Tests.Faults;
using AkkaKv.Faults.Tests.Processes;
using Xunit.Abstractions;

namespace AkkaKv.Faults.Tests.Scenarios;

public sealed partial class DamagedServerTests(ScenarioFixture fixture, ITestOutputHelper output) : ScenarioBase(fixture, output)
{
    private const int ExitDamaged = 3;

    [Fact]
    public Task Server_refuses_damaged_data_and_recovers_from_the_others() => RunScenarioAsync(async () =>
    {
        var server = Cluster.Servers[2];
        var keys = Enumerable.Range(0, 20).Select(_ => NewKey()).ToList();
        foreach (var key in keys)
            await SetAsync(server, key, "kept");
        Assert.Equal(0, await server.StopAsync(TimeSpan.FromSeconds(30)));

        var file = FileDamage.Files(server.DataDirectory).First(name => name.EndsWith(".wal", StringComparison.Ordinal));
        FileDamage.FlipBit(file, 0.5, 0);
        server.Start();
        Assert.Equal(ExitDamaged, await server.WaitForExitAsync(TimeSpan.FromSeconds(30)));
        Assert.Contains(Path.GetFileName(file), server.Process.Errors, StringComparison.Ordinal);
        Assert.Contains("offset", server.Process.Errors, StringComparison.Ordinal);

        server.Start("--discard-damaged");
        await Cluster.WaitUntilReadyAsync();
        foreach (var key in keys)
            await AssertValueAsync(server, key, "kept");
        await SetAsync(server, keys[0], "again");
        await AssertEverywhereAsync(keys[0], "again");
    });

    /// <summary>Hazard H33: the files are valid but outdated. Only a leader that has seen later acknowledgments can detect that.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Server_detects_that_its_files_were_rolled_back(bool isOlderThanTheEpoch) => RunScenarioAsync(async () =>
    {
        const string Reason = "an older copy of its files was put back";
        await using var workload = new RegisterWorkload(Cluster.Servers.Endpoints(), NewKey(), clients: 3, seed: 11);
        ServerUnderTest? exited = null;
        for (var attempt = 0; attempt < 3 && exited is null; attempt++)
            exited = await RollBackFollowerAsync(isOlderThanTheEpoch);
        Assert.True(exited is not null, "The leader changed during every attempt.");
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
    /// <returns>
    /// The follower, which has exited; null if the leader changed in the meantime, so that the rollback was not detectable.
    /// </returns>
    private async Task<ServerUnderTest?> RollBackFollowerAsync(bool isOlderThanTheEpoch)
    {
        var leader = await Cluster.LeaderAsync();

        // While Akka.NET's membership is unsettled, the first of the followers succeeds the leader.
        var server = Cluster.Others(leader).Last();
        Assert.Equal(0, await server.StopAsync(FaultCluster.Timeout));
        using var copy = new OlderCopy(server.DataDirectory);
        await Cluster.HealAsync();
        if (isOlderThanTheEpoch)
        {
            Assert.Equal(0, await leader.StopAsync(FaultCluster.Timeout));
            await Cluster.HealAsync();
        }

        leader = await Cluster.LeaderAsync();
        if (leader == server)
            return null;

        var (epoch, last, _) = await ReadProgressAsync(leader, server);
        var known = (Epoch: epoch, Last: last, Acknowledged: 0L);
        while (known.Acknowledged <= last && known.Epoch == epoch)
        {
            await SetAsync(server, NewKey(), "acknowledged");
            known = await ReadProgressAsync(leader, server);
        }

        server.Kill();
        copy.Restore();
        server.Start();
        try
        {
            await server.WaitUntilReadyAsync(FaultCluster.Timeout);
        }
        catch (TimeoutException) when (!server.IsRunning)
        {
            Assert.Equal(ExitDamaged, await server.WaitForExitAsync(FaultCluster.Timeout));
            return server;
        }

        Assert.NotEqual(epoch, (await ReadProgressAsync(leader, server)).Epoch);
        return null;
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
}
