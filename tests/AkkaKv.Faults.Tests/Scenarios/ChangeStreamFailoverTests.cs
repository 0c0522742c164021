using AkkaKv.Faults.Tests.Processes;
using AkkaKv.Resp;
using Xunit.Abstractions;

namespace AkkaKv.Faults.Tests.Scenarios;

[Collection(ClusterGroup.Name)]
public sealed class ChangeStreamFailoverTests(ScenarioFixture fixture, ITestOutputHelper output) : ScenarioBase(fixture, output)
{
    /// <summary>The elements in the change stream must equal the list: none missing, duplicated or reordered.</summary>
    [Fact]
    public Task Change_stream_reader_sees_each_change_once_when_its_server_is_killed() => RunScenarioAsync(async () =>
    {
        var list = NewKey();
        using var stop = new CancellationTokenSource();
        var leader = await Cluster.LeaderAsync();
        var received = new List<string>();
        var consumer = ConsumeAsync(list, leader, await EndOfChangesAsync(leader), received);
        var writers = Cluster.Servers.Select(server => PushAsync(server, list, stop.Token)).ToList();
        await UntilAsync(received, 200);
        leader.Kill();
        await UntilAsync(received, received.Count + 200);
        await stop.CancelAsync();
        await Task.WhenAll(writers);
        await Cluster.HealAsync();

        using var reader = Connect(leader);
        Assert.True((await reader.ExecuteAsync("RPUSH", list, "end")).IsDone);
        await consumer;
        var elements = (await reader.ExecuteAsync("LRANGE", list, "0", "-1")).Reply!.Items.Select(element => element.Text);
        Assert.Equal(elements, received);
    });

    private static async Task<string> EndOfChangesAsync(ServerUnderTest server)
    {
        using var client = Connect(server);
        return (await client.ExecuteAsync("XINFO", "STREAM", "akkakv:changes")).Reply!.Items[1].Text;
    }

    private async Task ConsumeAsync(string list, ServerUnderTest first, string after, List<string> received)
    {
        var server = first;
        while (received is not [.., "end"])
        {
            using var client = Connect(server);
            while (received is not [.., "end"])
            {
                var outcome = await client.ExecuteAsync("XREAD", "BLOCK", "1000", "STREAMS", "akkakv:changes", after);
                if (!outcome.IsDone)
                    break;
                if (outcome.Reply!.IsNull)
                    continue;
                foreach (var change in outcome.Reply.Items[0].Items[1].Items)
                {
                    after = change.Items[0].Text;
                    if (ElementOf(change.Items[1].Items, list) is { } element)
                        lock (received) received.Add(element);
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

    private static async Task PushAsync(ServerUnderTest server, string list, CancellationToken stop)
    {
        using var client = Connect(server);
        for (var i = 0; !stop.IsCancellationRequested; i++)
        {
            var outcome = await client.ExecuteAsync("RPUSH", list, $"{server.Id}.{i}");
            if (!outcome.IsDone)
                await Task.Delay(20, CancellationToken.None);
        }
    }

    private static Task UntilAsync(List<string> received, int count) =>
        Wait.UntilAsync(() => received.Count >= count, timeout: FaultCluster.Timeout);
}
