using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Resp;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands.Shards;
using AkkaKv.Transfer;

namespace AkkaKv.Server.Tests.Commands.Shards;

public sealed class ClusterFactsTests : IDisposable
{
    private readonly ScriptedServer _server = new() { ReplyEncoding = Encoding.Latin1 };

    public void Dispose() => _server.Dispose();

    [Fact]
    public void Store_that_changes_its_leader_is_read_again()
    {
        _server.Add(Report(isReady: false), Report(isReady: true), "*2\r\n+name\r\n+value\r\n");
        using var store = new ShardClient([_server.Parsed]);

        var facts = ClusterFacts.Read(store);

        Assert.True(facts.Report.IsReady);
        Assert.Equal("value", facts.Settings["name"]);
    }

    [Fact]
    public void Read_that_requires_a_ready_store_outlasts_a_change_of_leader()
    {
        _server.Add(Report(isReady: false), Report(isReady: true));
        using var store = new ShardClient([_server.Parsed]);

        Assert.True(store.ReadReady().IsReady);
    }

    [Fact]
    public void Frozen_server_does_not_multiply_the_wait_for_a_store_that_stays_unready()
    {
        _server.Add([.. Enumerable.Repeat(Report(isReady: false), 20)]);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var frozen = new ServerAddress("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port) { ConnectTimeout = TimeSpan.FromSeconds(1) };
        using var store = new ShardClient([_server.Parsed, frozen]);

        Assert.False(ClusterFacts.Read(store).Report.IsReady);

        Assert.InRange(_server.Received.Count(static command => command == "SHARD STATE"), 2, 3);
    }

    private static string Report(bool isReady)
    {
        using var reply = new ReplyWriter(1024);
        (TestViews.Ready(0, state: null) with { IsReady = isReady }).Write(reply);
        return Encoding.Latin1.GetString(reply.Written.Span);
    }
}
