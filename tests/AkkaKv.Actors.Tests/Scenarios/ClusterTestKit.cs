using System.Collections.Immutable;
using System.Net;
using System.Text;
using Akka.Actor;
using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Gateway;
using Server = AkkaKv.Actors.Tests.Clustering.InProcessCluster.Server;

namespace AkkaKv.Actors.Tests.Scenarios;

/// <summary>
/// Starts three servers for each test, and sends their replies to the test actor. Expectations wait for up to a minute, so that a loaded
/// machine slows a test down without failing it.
/// </summary>
public abstract class ClusterTestKit() : Akka.TestKit.Xunit2.TestKit("akka.test.single-expect-default = 60s"), IAsyncLifetime
{
    private readonly List<RawClient> _clients = [];
    private InProcessCluster _cluster = null!;

    private protected static WriteResult Ok { get; } = new("+OK\r\n");

    private protected ImmutableArray<Server> Servers => _cluster.All;

    /// <summary>The server that hosts the singleton when the test starts.</summary>
    private protected Server Leader { get; private set; } = null!;

    private protected Server[] Followers => [.. Servers.Where(server => server != Leader)];

    public async Task InitializeAsync()
    {
        _cluster = await InProcessCluster.StartedAsync(3);
        Leader = await FindSingletonAsync();

        // A server's first write opens its session with a log entry of its own. Do that now, so that each test's write is one entry.
        await Task.WhenAll(Servers.Select(server => server.PutAsync("warm-up", "")));
    }

    public async Task DisposeAsync()
    {
        var failures = Servers.Select(server => server.Fatal).ToList();
        _clients.ForEach(client => client.Dispose());
        await _cluster.DisposeAsync();
        Assert.All(failures, Assert.Null);
    }

    /// <summary>Creates a write. The test actor receives a <see cref="WriteResult"/>, or the status of a failure.</summary>
    private protected ClientRequest Put(string key, string value)
    {
        var writer = new OperationWriter();
        writer.Set(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));
        return new ClientRequest(writer.Written.ToArray(), writer.Count, new ReplyRelay(TestActor, key));
    }

    /// <summary>Creates a read. The test actor receives a <see cref="Value"/>, or the status of a failure.</summary>
    private protected ClientRead Get(string key) => new(ReadScope.Key, Encoding.UTF8.GetBytes(key), new ReplyRelay(TestActor, key));

    /// <summary>Waits until the servers agree on a leader, and checks that the singleton runs on its server.</summary>
    private protected async Task<Server> FindSingletonAsync()
    {
        var server = await _cluster.LeaderAsync();
        await server.System.ActorSelection($"/user/{ActorPaths.LeaderName}/{ActorPaths.LeaderName}").ResolveOne(Wait.Timeout);
        return server;
    }

    private protected SingletonInterceptor InterceptSingleton() => new(Leader, Servers.Length, CreateTestProbe());

    private protected Task RestartAsync(Server server)
    {
        server.Start();
        return Wait.UntilAsync(() => server.View.Status.Ready);
    }

    /// <summary>Starts a <see cref="TcpGatewayActor"/> on a free loopback port, and returns its endpoint.</summary>
    private protected async Task<IPEndPoint> StartGatewayAsync(Server server)
    {
        var settings = new GatewaySettings { Endpoint = new IPEndPoint(IPAddress.Loopback, 0), RequestTimeout = Wait.Timeout };
        var gateway = server.System.ActorOf(TcpGatewayActor.Props(settings, server.View, server.KeyValue), "gateway");
        gateway.Tell(new GatewayMessage.GetBound(), TestActor);
        return (await ExpectMsgAsync<GatewayMessage.Bound>()).Endpoint;
    }

    private protected RawClient Connect(IPEndPoint gateway)
    {
        _clients.Add(new RawClient(gateway, timeout: Wait.Timeout));
        return _clients[^1];
    }

    /// <summary>The RESP reply to a committed write.</summary>
    private protected sealed record WriteResult(string Reply);

    /// <summary>The result of a read; null if the key does not exist.</summary>
    private protected sealed record Value(string? Text);

    private sealed class ReplyRelay(IActorRef client, string key) : IClientReplySink, IClientReadSink
    {
        public void OnReply(ClientReply reply) => client.Tell(
            reply.Status == ReplyStatus.Committed ? new WriteResult(Encoding.UTF8.GetString(reply.Results.Span)) : reply.Status);

        public void OnReadable(KeyValueState state) =>
            client.Tell(new Value(state.Find(Encoding.UTF8.GetBytes(key)) is { } item ? Encoding.UTF8.GetString(item.Value) : null));

        public void OnRefused(ReplyStatus status) => client.Tell(status);
    }
}
