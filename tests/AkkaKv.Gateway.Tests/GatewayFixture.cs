using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Runtime.CompilerServices;
using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Tests;

/// <summary>Runs a gateway on a free port, backed by a fake replica, and owns the clients that connect to it.</summary>
internal sealed class GatewayFixture : IDisposable
{
    /// <summary>The certificates of all tests that bring none. Creating them takes longer than most tests do.</summary>
    private static readonly Lazy<(CertificateFolder Folder, ServerCertificate Server)> SharedCertificates = new(static () =>
    {
        var folder = new CertificateFolder();
        AppDomain.CurrentDomain.ProcessExit += (_, _) => folder.Dispose();
        return (folder, IssueServerCertificate(folder));
    });

    private readonly ActorSystem _system = ActorSystem.Create("gateway", TestLogger.HoconFor("gateway"));
    private readonly List<RawClient> _clients = [];
    private readonly CertificateFolder? _certificates;

    /// <param name="change">Overrides the default settings.</param>
    /// <param name="certificates">A certificate authority of the test's own, which enables TLS.</param>
    /// <param name="level">The feature level of the cluster.</param>
    /// <param name="startsAs">The mode of a server that has not caught up; null for one that is ready.</param>
    /// <param name="usesTls">Enables TLS with the shared certificates.</param>
    public GatewayFixture(
        Func<GatewaySettings, GatewaySettings>? change = null, CertificateFolder? certificates = null, int level = FeatureLevel.Current,
        StoreMode? startsAs = null, bool usesTls = false)
    {
        (Replica.Level, Replica.IsReady, Replica.Mode) = (level, startsAs is null, startsAs ?? StoreMode.Voter);
        ServerCertificate? certificate = null;
        if (certificates is not null)
            (_certificates, certificate) = (certificates, IssueServerCertificate(certificates));
        else if (usesTls)
            (_certificates, certificate) = SharedCertificates.Value;
        var settings = new GatewaySettings
        {
            Endpoint = new IPEndPoint(IPAddress.Loopback, 0),
            Servers = static () => [.. Listings(3).Select(static server => server with { AnnouncedSentinelPort = 0 })],
            Certificate = certificate,

            // Only a test that shortens one of these reaches it, however slow the machine is.
            LoginDeadline = Wait.Timeout,
            ReplicaReplyDeadline = Wait.Timeout,
        };
        settings = change?.Invoke(settings) ?? settings;
        var keyValue = _system.ActorOf(Replica.Props(), "key-value");

        // The replica raises its feature level as it starts. A command before that would be told to try again.
        keyValue.Ask<ActorIdentity>(new Identify(null), RawClient.Timeout).GetAwaiter().GetResult();
        Gateway = _system.ActorOf(TcpGatewayActor.Props(settings, Replica, keyValue), "gateway");
        var bound = Gateway.Ask<GatewayMessage>(new GatewayMessage.GetBound(), RawClient.Timeout).GetAwaiter().GetResult();
        Endpoint = Assert.IsType<GatewayMessage.Bound>(bound).Endpoint;
        Context = settings.Statistics.Gateway!;
    }

    /// <summary>Returns voters with the ids 1 to <paramref name="count"/>.</summary>
    public static ImmutableArray<ServerListing> Listings(int count) =>
    [
        .. Enumerable.Range(1, count)
            .Select(id => new ServerListing(id, $"127.0.0.1:700{id}", $"kv{id}", 6379, 26379) { Ordinal = new ReplicaId((byte)(id - 1)) }),
    ];

    public FakeReplica Replica { get; } = new();

    public IActorRef Gateway { get; }

    public IPEndPoint Endpoint { get; }

    public GatewayContext Context { get; }

    /// <summary>Returns the TLS options for a client, or null for plain TCP.</summary>
    public SslClientAuthenticationOptions? Tls() => _certificates?.ClientOptions();

    /// <param name="endpoint">One of the gateway's endpoints; null for the client port.</param>
    public RawClient Connect(IPEndPoint? endpoint = null)
    {
        var client = new RawClient(endpoint ?? Endpoint, Tls());
        _clients.Add(client);
        return client;
    }

    /// <summary>Advances the <see cref="TestClock"/> of the settings, and returns once the gateway has checked its deadlines.</summary>
    public void Advance(TimeSpan time)
    {
        Assert.IsType<TestClock>(Context.Settings.Time).Advance(time);
        Sweep();
    }

    /// <summary>Advances the clock in steps until a condition holds. The gateway may begin a wait after any step.</summary>
    public void AdvanceUntil(TimeSpan step, Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        Assert.True(
            SpinWait.SpinUntil(
                () =>
                {
                    Advance(step);
                    return condition();
                },
                RawClient.Timeout),
            $"Timed out waiting until: {what}");

    /// <summary>Returns once the gateway has done its periodic work.</summary>
    public void Sweep()
    {
        Gateway.Tell(new TcpGatewayActor.SweepTick(), ActorRefs.NoSender);
        Gateway.Ask<GatewayMessage>(new GatewayMessage.GetBound(), RawClient.Timeout).GetAwaiter().GetResult();
    }

    /// <summary>Sends a blocking command and returns once the client is blocked.</summary>
    public RawClient SendAndBlock(string command, RawClient? client = null)
    {
        client ??= Connect();
        using var other = new RawClient(Endpoint, Tls());
        var waiting = BlockedClientCount(other);
        client.Send(command + "\r\n");
        if (!SpinWait.SpinUntil(() => BlockedClientCount(other) > waiting, RawClient.Timeout))
            Assert.Fail($"The command did not block, and replied {client.Read()}");
        return client;
    }

    /// <summary>Asserts that a leader at this feature level would accept every request that the gateway has submitted.</summary>
    public void AssertLogIsValidAt(int level)
    {
        lock (Replica.Entries)
            Assert.All(Replica.Entries.Skip(1), entry => Assert.True(RequestCodec.Validate(entry.Payload.Span, new(), Features.At(level))));
    }

    /// <summary>Returns the number of blocked clients that INFO reports.</summary>
    public static int BlockedClientCount(RawClient client) => int.Parse(
        client.Request("INFO", "clients").Text.Split("blocked_clients:")[1].Split('\r')[0], CultureInfo.InvariantCulture);

    public void Dispose()
    {
        Replica.Gate.Set();
        Replica.StoreGate.Set();
        _clients.ForEach(client => client.Dispose());
        _system.Terminate().Wait(RawClient.Timeout);
    }

    private static ServerCertificate IssueServerCertificate(CertificateFolder folder)
    {
        var (certificate, key) = folder.Write("server");
        return new ServerCertificate(certificate, key, folder.AuthorityFile);
    }
}
