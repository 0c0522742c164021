using System.Net;
using System.Net.Sockets;

namespace AkkaKv.RespClient.Tests;

public sealed class ServerRotationTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private static readonly ReadOnlyMemory<byte>[] Command = Arg.Command("STAGE", "RENEW", 7);

    /// <summary>The cases run together, because each frozen server takes the whole timeout.</summary>
    [Fact]
    public async Task Frozen_server_is_not_absent()
    {
        (bool IsListening, bool UsesTls)[] cases = [(false, false), (true, false), (true, true)];

        var areAbsent = await Task.WhenAll(cases.Select(static one => Task.Factory.StartNew(
            () => IsAbsent(one.IsListening, one.UsesTls), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));

        Assert.Equal([true, false, false], areAbsent);

        static bool IsAbsent(bool isListening, bool usesTls)
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            if (isListening)
                socket.Listen();
            var address = new ServerAddress("127.0.0.1", ((IPEndPoint)socket.LocalEndPoint!).Port)
            {
                Tls = usesTls ? new Tls() : null,
                ConnectTimeout = TimeSpan.FromSeconds(5),
            };
            using var servers = new ServerRotation([address]);
            return Assert.Throws<ServerLostException>(servers.ConnectToAny).IsAbsent;
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("-LOADING starting\r\n")]
    [InlineData("-UNCERTAIN no reply\r\n")]
    public void Idempotent_command_is_repeated_at_the_next_server(string firstReply)
    {
        using ScriptedServer first = new(firstReply), second = new(":1\r\n");
        using var servers = new ServerRotation([first.Parsed, second.Parsed]);

        Assert.Equal(1, servers.ExecuteIdempotent(Timeout, Command).Integer);
        Assert.Equal(["HELLO 3", "STAGE RENEW 7"], second.Received);
    }

    [Theory]
    [InlineData("ERR no such staging area")]
    [InlineData("CLUSTERDOWN Hash slot not served")]
    [InlineData("UNCERTAIN the change is accepted, but shard 1 has not confirmed it")]
    public void Definite_error_is_the_reply(string error)
    {
        using ScriptedServer first = new($"-{error}\r\n"), second = new(":1\r\n");
        using var servers = new ServerRotation([first.Parsed, second.Parsed]);

        Assert.Equal(error, servers.ExecuteIdempotent(Timeout, Command).Text);
        Assert.Empty(second.Received);
    }

    [Fact]
    public void Last_failure_is_reported_after_the_timeout()
    {
        using var server = new ScriptedServer("-TRYAGAIN no leader\r\n");
        using var servers = new ServerRotation([server.Parsed]);

        Assert.Equal("TRYAGAIN no leader", Assert.Throws<IOException>(() => servers.ExecuteIdempotent(TimeSpan.Zero, Command)).Message);
    }

    [Fact]
    public void Each_server_is_tried_once_including_those_that_an_attempt_adds()
    {
        ServerAddress a = new("a", 1), b = new("b", 1), c = new("c", 1);
        using var servers = new ServerRotation([a, b]);

        var succeeded = servers.TryEach(
            () =>
            {
                servers.Add(servers.Current == b ? [a, c] : []);
                throw new ServerLostException("down");
            },
            out var failures);

        Assert.False(succeeded);
        Assert.Equal("a:1 (down), b:1 (down), c:1 (down)", string.Join(", ", failures));
    }
}
