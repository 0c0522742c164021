using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using AkkaKv.Polling;

namespace AkkaKv.Actors.Tests.Security;

/// <summary>Akka.Remote over mutual TLS.</summary>
public sealed class SecureTransportTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly CertificateFolder _certificates = new();
    private readonly int[] _ports = FreePorts.Take(2);
    private readonly List<ActorSystem> _systems = [];

    public void Dispose()
    {
        Assert.True(Task.WaitAll([.. _systems.Select(system => system.Terminate())], Timeout));
        _certificates.Dispose();
    }

    [Fact]
    public async Task Requests_and_replies_are_delivered()
    {
        var (sender, _) = (Start(0), Start(1));
        for (var i = 0; i < 10; i++)
            Assert.Equal($"{i}", await AskAsync(sender, $"{i}"));
        Assert.Equal(100_000, (await AskAsync(sender, new string('x', 100_000)))!.Length);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Expired_certificate_blocks_messages_without_terminating_either_system(bool isSenderExpired, bool isListenerExpired)
    {
        var (sender, listener) = (Start(0, isSenderExpired), Start(1, isListenerExpired));
        Assert.Null(await AskAsync(sender, "hello", TimeSpan.FromSeconds(1)));
        Assert.False(sender.WhenTerminated.IsCompleted);
        Assert.False(listener.WhenTerminated.IsCompleted);
    }

    /// <summary>Simulates a server that dies or freezes during the TLS handshake.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Transport_recovers_when_a_peer_disconnects_or_stalls_during_the_handshake(bool disconnects)
    {
        var sender = Start(0);
        using (var listener = new TcpListener(IPAddress.Loopback, _ports[1]))
        {
            listener.Start();
            var asking = AskAsync(sender, "hello", TimeSpan.FromSeconds(1));
            using var accepted = await listener.AcceptSocketAsync().WaitAsync(Timeout);
            if (disconnects)
                accepted.Dispose();
            Assert.Null(await asking);
        }

        Start(1);
        var deadline = Environment.TickCount64 + (long)Timeout.TotalMilliseconds;
        while (await AskAsync(sender, "again", TimeSpan.FromMilliseconds(200)) is null)
            Assert.InRange(Environment.TickCount64, 0, deadline);
    }

    [Fact]
    public async Task Silent_connections_do_not_lock_a_server_out()
    {
        var (sender, _) = (Start(0), Start(1));
        var clients = new List<TcpClient>();
        for (var i = 0; i < 200; i++)
            clients.Add(new TcpClient("127.0.0.1", _ports[1]));
        Assert.Equal("hello", await AskAsync(sender, "hello"));
        clients.ForEach(static client => client.Dispose());
    }

    private async Task<string?> AskAsync(ActorSystem sender, string text, TimeSpan? timeout = null)
    {
        try
        {
            return await sender.ActorSelection($"akka.tcp://test@127.0.0.1:{_ports[1]}/user/echo").Ask<string>(text, timeout ?? Timeout);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private ActorSystem Start(int number, bool isExpired = false)
    {
        var (certificate, key) = _certificates.Write($"{number}", isExpired: isExpired);
        var config = ConfigurationFactory.ParseString($$"""
            akka {
              loglevel = OFF
              stdout-loglevel = OFF
              actor.provider = remote
              remote {
                enabled-transports = ["akka.remote.secure"]
                retry-gate-closed-for = 100ms
                secure {
                  transport-class = "AkkaKv.Actors.SecureTransport, AkkaKv.Actors"
                  hostname = "127.0.0.1"
                  port = {{_ports[number]}}
                }
              }
            }
            """);
        var trust = new PeerCertificate(new ServerCertificate(certificate, key, _certificates.AuthorityFile), LoopbackPeers.Of(1));
        var system = ActorSystem.Create("test", ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), trust));
        _systems.Add(system);
        system.ActorOf(Props.Create(() => new Echo()), "echo");
        return system;
    }

    private sealed class Echo : ReceiveActor
    {
        public Echo() => ReceiveAny(message => Sender.Tell(message));
    }
}
