using System.Text;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Remote.Hosting;
using Akka.Serialization;

namespace AkkaKv.Hosting.Tests.Guest;

/// <summary>An Akka.NET application with its own seed nodes, roles, serializer, split brain resolver, sharding and persistence.</summary>
internal static class ShopApplication
{
    public const string SystemName = "shop";
    public const string Backend = "backend";

    /// <summary>The name of an actor that echoes. It is also an obvious name for one of the store's actors.</summary>
    public const string EchoName = "gateway";

    /// <summary>Short intervals, so that a rolling restart takes seconds.</summary>
    private const string Timings = """
        akka.cluster {
          gossip-interval = 100ms
          leader-actions-interval = 100ms
          retry-unsuccessful-join-after = 500ms
          failure-detector.acceptable-heartbeat-pause = 30s
          singleton.hand-over-retry-interval = 200ms
          singleton.min-number-of-hand-over-retries = 100
          sharding.retry-interval = 200ms
        }
        """;

    public static Address AddressOf(int port) => new("akka.tcp", SystemName, "127.0.0.1", port);

    public static void Configure(AkkaConfigurationBuilder akka, string role, int port, int seedPort, string folder)
    {
        akka.AddHocon(Timings, HoconAddMode.Prepend)
            .AddHocon(TestLogger.HoconFor($"{role}-{port}"), HoconAddMode.Prepend)
            .AddHocon($"akka.persistence.snapshot-store.local.dir = \"{folder.Replace('\\', '/')}/snapshots\"", HoconAddMode.Prepend)
            .WithCustomSerializer("orders", [typeof(ShopOrder)], system => new OrderSerializer(system))
            .WithRemoting("127.0.0.1", port)
            .WithClustering(new ClusterOptions
            {
                Roles = [role],
                SeedNodes = [AddressOf(seedPort).ToString()],
                SplitBrainResolver = new KeepOldestOption(),
            })
            .WithActors((system, _) => system.ActorOf<EchoActor>(EchoName));
        var extractor = HashCodeMessageExtractor.Create(4, message => (message as ShopOrder)?.Item);
        if (role == Backend)
            akka.WithShardRegion<ShopOrder>("orders", _ => Props.Create<EchoActor>(), extractor, new ShardOptions { Role = Backend });
        else
            akka.WithShardRegionProxy<ShopOrder>("orders", Backend, extractor);
    }

    internal sealed record ShopOrder(string Item);

    /// <summary>A message for Akka.NET's default serializer.</summary>
    internal sealed record JsonGreeting(string Text);

    /// <summary>Persists each order and saves a snapshot, and replies to any other message with the recovered snapshot.</summary>
    internal sealed class LedgerActor : ReceivePersistentActor
    {
        private List<string> _recovered = [];
        private IActorRef _client = ActorRefs.Nobody;

        public LedgerActor()
        {
            Recover<SnapshotOffer>(offer => _recovered = (List<string>)offer.Snapshot);
            Command<ShopOrder>(order => Persist(order, persisted =>
            {
                _client = Sender;
                SaveSnapshot(new List<string> { persisted.Item });
            }));
            Command<ISnapshotResponse>(response => _client.Tell(response));
            CommandAny(_ => Sender.Tell(_recovered));
        }

        public override string PersistenceId => "ledger";
    }

    private sealed class EchoActor : ReceiveActor
    {
        public EchoActor() => ReceiveAny(message => Sender.Tell(message));
    }

    private sealed class OrderSerializer(ExtendedActorSystem system) : Serializer(system)
    {
        public override int Identifier => 4711;

        public override bool IncludeManifest => false;

        public override byte[] ToBinary(object obj) => Encoding.UTF8.GetBytes(((ShopOrder)obj).Item);

        public override object FromBinary(byte[] bytes, Type type) => new ShopOrder(Encoding.UTF8.GetString(bytes));
    }
}
