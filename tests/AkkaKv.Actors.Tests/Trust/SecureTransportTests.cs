using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using AkkaKv.Polling;
using AkkaKv.TestSupport;

namespace AkkaKv.Actors.Tests.Trust;

/// <summary>Akka.Remote over mutual TLS.</summary>
public sealed class SecureTransportTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly CertificateFolder _certificates = new();
    private readonly int[] _ports = FreePorts.Take(2);
    private readonly List<ActorSystem> _systems = [];

    public void Dispose()
    {
        Assert.True(Task.WaitAll([.. _systems.Select(system => system.Terminate())], Patience));
        _certificates.Dispose();
    }

    [Fact]
    public async Task Messages_arrive_and_are_answered()
    {
        var (speaker, _) = (Start(0), Start(1));
        for (var i = 0; i < 10; i++)
            Assert.Equal($"{i}", await AskAsync(speaker, $"{i}"));
        Assert.Equal(100_000, (await AskAsync(speaker, new string('x', 100_000)))!.Length);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Who_is_not_trusted_gets_nothing_and_ends_nobody(bool isSpeakerExpired, bool isListenerExpired)
    {
        var (speaker, listener) = (Start(0, isSpeakerExpired), Start(1, isListenerExpired));
        Assert.Null(await AskAsync(speaker, "hello", TimeSpan.FromSeconds(1)));
        Assert.False(speaker.WhenTerminated.IsCompleted);
        Assert.False(listener.WhenTerminated.IsCompleted);
    }

    /// <summary>Simulates a server that dies or freezes during the TLS handshake.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_server_that_hangs_up_or_says_nothing_while_it_is_greeted_does_no_harm(bool hangsUp)
    {
        var speaker = Start(0);
        using (var listener = new TcpListener(IPAddress.Loopback, _ports[1]))
        {
            listener.Start();
            var asking = AskAsync(speaker, "hello", TimeSpan.FromSeconds(1));
            using var accepted = await listener.AcceptSocketAsync().WaitAsync(Patience);
            if (hangsUp)
                accepted.Dispose();
            Assert.Null(await asking);
        }

        Start(1);
        var deadline = Environment.TickCount64 + (long)Patience.TotalMilliseconds;
        while (await AskAsync(speaker, "again", TimeSpan.FromMilliseconds(200)) is null)
            Assert.InRange(Environment.TickCount64, 0, deadline);
    }

    [Fact]
    public async Task Strangers_who_say_nothing_keep_no_server_out()
    {
        var (speaker, _) = (Start(0), Start(1));
        var strangers = new List<TcpClient>();
        for (var i = 0; i < 200; i++)
            strangers.Add(new TcpClient("127.0.0.1", _ports[1]));
        Assert.Equal("hello", await AskAsync(speaker, "hello"));
        strangers.ForEach(static stranger => stranger.Dispose());
    }

    private async Task<string?> AskAsync(ActorSystem speaker, string text, TimeSpan? patience = null)
    {
        try
        {
            return await speaker.ActorSelection($"akka.tcp://test@127.0.0.1:{_ports[1]}/user/echo").Ask<string>(text, patience ?? Patience);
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
        var trust = new PeerCertificate(new ServerCertificate(certificate, key, _certificates.AuthorityFile), ["127.0.0.1"]);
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
