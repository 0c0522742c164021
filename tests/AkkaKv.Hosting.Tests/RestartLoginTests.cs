using System.Net.Sockets;

namespace AkkaKv.Hosting.Tests;

public sealed class RestartLoginTests
{
    [Fact]
    public async Task Store_that_a_command_has_secured_serves_no_anonymous_client_during_a_restart()
    {
        await using var servers = new EmbeddedServers();
        var options = EmbeddedServers.OptionsFor(servers.Folder.Root);
        await servers.StartAsync(options, number: 1);
        await servers[1].ExecuteAsync("EVAL", ["for i = 1, 20000 do redis.call('SET', i, 'private') end", 0]);
        await servers[1].ExecuteAsync("CONFIG", ["SET", "requirepass", "secret"]);
        await servers.StopAsync(1);

        var port = options.Servers[0].ClientPort;
        var replies = Task.Factory.StartNew(
            () => AskUntilLoginIsRequired(port), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await servers.StartAsync(options, number: 1);

        Assert.All(await replies.WaitAsync(Wait.Timeout), static reply => Assert.StartsWith("-LOADING ", reply, StringComparison.Ordinal));
    }

    /// <summary>Connects as early as possible, and keeps each connection until the server closes it.</summary>
    private static List<string> AskUntilLoginIsRequired(int port)
    {
        var replies = new List<string>();
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        while (true)
        {
            timeout.Token.ThrowIfCancellationRequested();
            try
            {
                using var client = new RawClient(port);
                while (!timeout.IsCancellationRequested)
                {
                    var reply = client.Do(replies.Count % 2 == 0 ? ["ACL", "LIST"] : ["GET", "1"]);
                    if (reply.StartsWith("-NOAUTH ", StringComparison.Ordinal))
                        return replies;
                    replies.Add(reply);
                    if (!reply.StartsWith('-'))
                        return replies;
                }
            }
            catch (Exception closed) when (closed is SocketException or IOException)
            {
                Thread.Sleep(1);
            }
        }
    }
}
