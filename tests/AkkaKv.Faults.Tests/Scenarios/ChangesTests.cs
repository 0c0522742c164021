using AkkaKv.Faults.Tests.Processes;
using AkkaKv.Resp;
using Xunit.Abstractions;

namespace AkkaKv.Faults.Tests.Scenarios;

public sealed class ChangesTests(ClusterFixture fixture, ITestOutputHelper output) : ScenarioBase(fixture, output)
{
    /// <summary>The elements in the change stream must equal the list: none missing, duplicated or reordered.</summary>
    [Fact]
    public Task Who_follows_the_changes_misses_none_and_gets_none_twice_when_his_server_dies() => PlayAsync(async () =>
    {
        var list = NewKey();
        using var stop = new CancellationTokenSource();
        var leader = await Cluster.LeaderAsync();
        var followed = new List<string>();
        var follower = FollowAsync(list, leader, await EndOfChangesAsync(leader), followed);
        var writers = Cluster.Servers.Select(server => PushAsync(server, list, stop.Token)).ToList();
        await UntilAsync(followed, 200);
        leader.Kill();
        await UntilAsync(followed, followed.Count + 200);
        await stop.CancelAsync();
        await Task.WhenAll(writers);
        await Cluster.HealAsync();

        using var reader = Connect(leader);
        Assert.True((await reader.AskAsync("RPUSH", list, "end")).IsDone);
        await follower;
        var elements = (await reader.AskAsync("LRANGE", list, "0", "-1")).Reply!.Items.Select(element => element.Text);
        Assert.Equal(elements, followed);
    });

    private static async Task<string> EndOfChangesAsync(ServerProcess server)
    {
        using var client = Connect(server);
        return (await client.AskAsync("XINFO", "STREAM", "akkakv:changes")).Reply!.Items[1].Text;
    }

    private async Task FollowAsync(string list, ServerProcess first, string after, List<string> followed)
    {
        var server = first;
        while (followed is not [.., "end"])
        {
            using var client = Connect(server);
            while (followed is not [.., "end"])
            {
                var outcome = await client.AskAsync("XREAD", "BLOCK", "1000", "STREAMS", "akkakv:changes", after);
                if (!outcome.IsDone)
                    break;
                if (outcome.Reply!.IsNull)
                    continue;
                foreach (var change in outcome.Reply.Items[0].Items[1].Items)
                {
                    after = change.Items[0].Text;
                    if (ElementOf(change.Items[1].Items, list) is { } element)
                        lock (followed) followed.Add(element);
                }
            }

            server = Cluster.Others(server).First();
            await Task.Delay(20);
        }
    }

    private static string? ElementOf(IReadOnlyList<RespValue> fields, string list)
    {
        var values = fields.Chunk(2).ToDictionary(pair => pair[0].Text, pair => pair[1].Text);
        return values.GetValueOrDefault("key") == list ? values["request"].Split("\r\n")[^2] : null;
    }

    private static async Task PushAsync(ServerProcess server, string list, CancellationToken stop)
    {
        using var client = Connect(server);
        for (var i = 0; !stop.IsCancellationRequested; i++)
        {
            var outcome = await client.AskAsync("RPUSH", list, $"{server.Id}.{i}");
            if (!outcome.IsDone)
                await Task.Delay(20, CancellationToken.None);
        }
    }

    private static async Task UntilAsync(List<string> followed, int count)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (true)
        {
            lock (followed)
            {
                if (followed.Count >= count)
                    return;
            }

            await Task.Delay(10, limit.Token);
        }
    }
}
