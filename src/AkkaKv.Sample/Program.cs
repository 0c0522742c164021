// Event-sourced shopping carts on Akka.Cluster.Sharding. Each instance embeds an AkkaKv server, so there is no separate database.
//
//   dotnet run --project src/AkkaKv.Sample -- hocon/cluster.conf 1        (and 2 and 3 in other terminals)
//   curl -X PUT http://127.0.0.1:8001/carts/ada/tea
//   curl http://127.0.0.1:8003/carts/ada
//   curl -N 'http://127.0.0.1:8002/events?after=0'
//
// Carts get 503 until the cluster has formed. Then kill any one instance, even with kill -9. Its carts get 503 for 10 to 15 seconds, and
// then continue on the others with every item that was confirmed. Redis clients can also connect: redis-cli -p 7001.

using System.Globalization;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Remote.Hosting;
using Akka.Streams;
using Akka.Streams.Dsl;
using AkkaKv.Coordination;
using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;
using AkkaKv.Persistence;
using AkkaKv.Sample;

const string SystemName = "sample";

// Akka.NET's defaults take most of a minute to replace a node. These times can be short, because the lease keeps a shard from starting
// while it may still run elsewhere, and the journal refuses a second writer.
const string FastFailover = """
    akka.cluster {
      split-brain-resolver { stable-after = 3s, down-all-when-unstable = off }
      down-removal-margin = 1s
      sharding.shard-failure-backoff = 1s
    }
    akka.persistence.journal.akkakv.circuit-breaker.reset-timeout = 2s
    akka.persistence.snapshot-store.akkakv.circuit-breaker.reset-timeout = 2s
    """;

if (args is not [var file, var id])
{
    Console.Error.WriteLine("Usage: AkkaKv.Sample CONFIGURATION-FILE SERVER-ID");
    return 2;
}

var options = SettingsReader.Read(file).For(int.Parse(id, CultureInfo.InvariantCulture));
var lease = new AkkaKvLeaseOptions { HeartbeatTimeout = TimeSpan.FromSeconds(8) };
var builder = WebApplication.CreateBuilder();
builder.WebHost.UseUrls($"http://{options.Self.HttpAddress}");
builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning);
builder.Services.AddAkka(SystemName, akka => akka
    .AddHocon(FastFailover, HoconAddMode.Prepend)
    .WithRemoting(options.Self.Host, options.Self.ClusterPort)
    // The split brain resolver keeps the side that acquires a lease, which is the side that has the store's majority. Counting members
    // would not do: a node that is still joining has a vote in the store, but none in the resolver.
    .WithClustering(new ClusterOptions
    {
        SeedNodes = [.. options.Servers.Select(server => $"akka.tcp://{SystemName}@{server.FormatAddress(server.ClusterPort)}")],
        SplitBrainResolver = new LeaseMajorityOption { LeaseImplementation = lease },
    })
    .WithKeyValueStore(options, onFatal: _ => Environment.ExitCode = 1)
    .WithAkkaKvLease(lease)
    .WithAkkaKvPersistence()
    .WithShardRegion<Cart>(
        "carts",
        cartId => Props.Create(() => new Cart(cartId)),
        HashCodeMessageExtractor.Create(maxNumberOfShards: 30, message => (message as ICartCommand)?.CartId),
        new ShardOptions
        {
            StateStoreMode = StateStoreMode.DData,
            LeaseImplementation = lease,
            LeaseRetryInterval = TimeSpan.FromSeconds(1),
        }));
builder.Services.AddKeyValueStore();
builder.Services.AddSingleton<ClusterFormation>().AddHostedService(services => services.GetRequiredService<ClusterFormation>());

var app = builder.Build();
app.MapHealthChecks("/healthz");
app.MapGet("/carts/{cart}", (string cart) => AskAsync(new GetItems(cart)));
app.MapPut("/carts/{cart}/{item}", (string cart, string item) => AskAsync(new AddItem(cart, item)));

// A client that passes the last offset that it has seen misses no event, and gets none twice, at whichever instance it continues.
app.MapGet("/events", async (long? after, ActorSystem system, HttpResponse response, CancellationToken disconnected) =>
{
    using var stop = CancellationTokenSource.CreateLinkedTokenSource(disconnected, app.Lifetime.ApplicationStopping);
    var events = system.ReadJournalFor<AkkaKvReadJournal>(AkkaKvReadJournal.Identifier).AllEvents(Offset.Sequence(after ?? 0));
    await response.Body.FlushAsync(stop.Token);
    var sending = events.Via(stop.Token.AsFlow<EventEnvelope>(cancelGracefully: true))
        .Select(envelope => $"{envelope.Offset} {envelope.PersistenceId} {envelope.Event}\n")
        .RunWith(Sink.ForEachAsync<string>(1, line => response.WriteAsync(line, CancellationToken.None)), system.Materializer());

    // The stream's task may never complete if the actor system terminates first, and the request would then delay the shutdown.
    if (await Task.WhenAny(sending, system.WhenTerminated) == sending)
        await sending;
});

app.Run();
return Environment.ExitCode;

async Task<IResult> AskAsync(ICartCommand command)
{
    if (!app.Services.GetRequiredService<ClusterFormation>().IsComplete)
        return Results.StatusCode(StatusCodes.Status503ServiceUnavailable);

    try
    {
        var carts = app.Services.GetRequiredService<ActorRegistry>().Get<Cart>();
        return Results.Json((await carts.Ask<CartItems>(command, TimeSpan.FromSeconds(3))).Items);
    }
    catch (Exception failure) when (failure is AskTimeoutException or MissingActorRegistryEntryException)
    {
        // The instance is starting, or the cart is moving. The item may have been added, and the client can safely ask again.
        return Results.StatusCode(StatusCodes.Status503ServiceUnavailable);
    }
}
