using System.Net;
using System.Net.Sockets;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Commands;

/// <summary>Tests that the subcommands wait for a busy server, but not for a dead one.</summary>
public sealed class SlowServerTests
{
    private static readonly ServerAddress Quick = new("quick", 1);

    [Theory]
    [InlineData("slow")]
    [InlineData("alias")]
    public async Task Server_that_the_leader_has_lost_is_not_waited_for(string host)
    {
        var reports = await Survey(isReachable: false, new TaskCompletionSource<ServerReport>().Task).QueryAsync([Quick, new(host, 1)]);

        Assert.Equal([null, "connection timed out"], reports.Select(static report => report.Problem));
    }

    [Theory]
    [InlineData("slow")]
    [InlineData("alias")]
    public async Task Server_that_the_leader_reaches_is_waited_for(string host)
    {
        var late = new TaskCompletionSource<ServerReport>();

        var reports = Survey(isReachable: true, late.Task).QueryAsync([Quick, new(host, 1)]);

        Assert.False(reports.IsCompleted);
        late.SetResult(ServerReport.Read(new(host, 1), "server:2"));
        Assert.Equal(2, (await reports)[1].Id);
    }

    /// <summary>Both servers leave the first connection unanswered. Only the second answers later ones.</summary>
    [Fact]
    public async Task Connection_returns_to_a_busy_server_when_no_other_answers()
    {
        using TcpListener dead = new(IPAddress.Loopback, 0), busy = new(IPAddress.Loopback, 0);
        dead.Start();
        busy.Start();
        ServerAddress[] servers = [AddressOf(dead), AddressOf(busy)];
        using var connection = new FailoverConnection(servers);

        var connecting = Task.Factory.StartNew(
            connection.EnsureConnected, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        using var ignored = await busy.AcceptSocketAsync();
        using var probe = await AnswerAsync(busy);
        using var used = await AnswerAsync(busy);
        await connecting;

        Assert.Equal(servers[1], connection.Server);
    }

    private static ServerAddress AddressOf(TcpListener listener) =>
        new("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port) { ConnectTimeout = TimeSpan.FromMinutes(2) };

    private static async Task<Socket> AnswerAsync(TcpListener listener)
    {
        var socket = await listener.AcceptSocketAsync().WaitAsync(Wait.Timeout);
        await socket.SendAsync("+OK\r\n"u8.ToArray());
        return socket;
    }

    private static ServerSurvey Survey(bool isReachable, Task<ServerReport> slow)
    {
        var info = $"server:1\nready:1\nmember1:quick:1\nmember2:slow:1\npeer2:match=1,reachable={(isReachable ? 1 : 0)}";
        return new(server => server == Quick ? Task.FromResult(ServerReport.Read(server, info)) : slow, TimeSpan.Zero);
    }
}
