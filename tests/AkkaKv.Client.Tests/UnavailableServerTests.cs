using System.Diagnostics;
using System.Net.Sockets;
using AkkaKv.Hosting;

namespace AkkaKv.Client.Tests;

/// <summary>Addresses at which no server executes commands.</summary>
public sealed class UnavailableServerTests
{
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(0.2);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Connection_that_breaks_during_the_TLS_handshake_is_transient(bool resets)
    {
        using var balancer = new EmptyBalancer { Resets = resets };
        await using var client = TestClient.Of($"{balancer.Address},ssl=true,password=x", ShortTimeout);

        await WaitForFailedHandshakeAsync(() => client.GetAsync("key"));
    }

    [Fact]
    public async Task Blocking_commands_share_their_attempts_to_connect()
    {
        using var balancer = new EmptyBalancer();
        await using var client = TestClient.Of(balancer.Address, ShortTimeout);
        var started = Stopwatch.GetTimestamp();

        await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => WaitForFailedHandshakeAsync(() => client.ExecuteAsync("BLPOP", ["q", 0]))));

        // The client makes four attempts a second, and StackExchange.Redis may connect several times for each.
        Assert.InRange(balancer.Accepted, 1, 16 * (1 + Stopwatch.GetElapsedTime(started).TotalSeconds));
    }

    [Theory]
    [InlineData("NOREPLICAS fewer than a majority of servers can be reached; the command was not executed")]
    [InlineData("CLUSTERDOWN Hash slot not served")]
    public async Task Script_that_a_server_has_refused_is_sent_to_the_next(string refusal)
    {
        using MockServer first = new() { Reply = $"-{refusal}" }, second = new() { Reply = $"-{refusal}" };
        await using var client = TestClient.Of($"{first.Address},{second.Address}");

        var reply = client.ExecuteAsync("EVAL", ["return 1", 1, "akkakv:lease:key"]);
        await Wait.UntilAsync(() => first.Requests > 0 && second.Requests > 0);
        second.Reply = ":1";

        Assert.Equal(1, (await reply).AsInt64());
    }

    [Fact]
    public async Task Keepalive_probes_end_a_silent_connection_after_ten_seconds()
    {
        using var server = new MockServer();
        Socket? socket = null;
        await using var client = new KeyValueClient(new KeyValueClientOptions
        {
            ConnectionString = server.Address,
            ConfigureConnection = options => options.BeforeSocketConnect = (_, _, created) => socket ??= created,
        });

        await client.ExecuteAsync("INCR", ["akkakv:lease:key"]);

        // Dropping packets requires root, so the test reads what the kernel has been told.
        Assert.NotEqual(0, socket!.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
        var probing = Option(SocketOptionName.TcpKeepAliveInterval) * Option(SocketOptionName.TcpKeepAliveRetryCount);
        Assert.Equal(10, Option(SocketOptionName.TcpKeepAliveTime) + probing);

        int Option(SocketOptionName name) => (int)socket.GetSocketOption(SocketOptionLevel.Tcp, name)!;
    }

    /// <summary>The cause is known once a handshake has failed, which may take longer than one call.</summary>
    private static Task WaitForFailedHandshakeAsync(Func<Task> call) => Wait.UntilAsync(async () =>
    {
        var failure = await Assert.ThrowsAsync<KeyValueStoreException>(call);
        Assert.True(failure.IsTransient, failure.Message);
        return failure.Message.Contains("cannot connect", StringComparison.Ordinal);
    });
}
