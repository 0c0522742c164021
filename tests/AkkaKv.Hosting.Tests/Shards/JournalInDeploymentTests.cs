using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Serialization;
using Akka.Streams;
using Akka.Streams.Dsl;
using AkkaKv.Persistence;

namespace AkkaKv.Hosting.Tests.Shards;

/// <summary>The persistence plugins on embedded servers of which only one has the journal's slot.</summary>
public sealed class JournalInDeploymentTests
{
    private const string Plugins = """
        akka.persistence {
          journal.plugin = akka.persistence.journal.akkakv
          journal.akkakv.class = "AkkaKv.Persistence.AkkaKvJournal, AkkaKv.Persistence"
          journal.akkakv { name = moving, circuit-breaker.call-timeout = 2m }
          snapshot-store.plugin = akka.persistence.snapshot-store.akkakv
          snapshot-store.akkakv.class = "AkkaKv.Persistence.AkkaKvSnapshotStore, AkkaKv.Persistence"
        }
        """;

    [Fact]
    public async Task Every_shard_writes_and_follows_the_journal_while_its_slot_moves()
    {
        await using var deployment = new EmbeddedDeployment();
        await deployment.StartAsync(2, (_, options) => options with { AkkaConfig = Plugins });
        ActorSystem[] systems = [deployment.SystemOf(0), deployment.SystemOf(1)];
        var offsets = systems.Select(system => system.ReadJournalFor<AkkaKvReadJournal>(AkkaKvReadJournal.Identifier).AllEvents(null)
            .TakeWhile(envelope => envelope.PersistenceId != "end").Select(envelope => ((Sequence)envelope.Offset).Value)
            .RunWith(Sink.Seq<long>(), system.Materializer())).ToList();
        IActorRef[] counters = [Spawn(0, "a"), Spawn(1, "b")];
        await CountAsync(counters);

        var (move, rounds) = (deployment.PlanAsync("REBALANCE"), 1);
        for (var roundsAfter = 0; roundsAfter < 2; roundsAfter += move.IsCompleted ? 1 : 0)
        {
            rounds++;
            Assert.Equal([rounds, rounds], await CountAsync(counters));
        }

        await move;

        Assert.Equal(1, (await deployment[1].ExecuteAsync("EXISTS", ["akkakv:journal:{moving}:state"])).AsInt64());
        await CountAsync(Spawn(0, "end"));
        var expected = Enumerable.Range(1, 2 * rounds).Select(offset => (long)offset);
        Assert.All(await Task.WhenAll(offsets).WaitAsync(Wait.Timeout), seen => Assert.Equal(expected, seen));
        Assert.Equal([rounds + 1, rounds + 1], await CountAsync(Spawn(1, "a"), Spawn(0, "b")));
        AssertNetworkReachesNoMoreSerializers((ExtendedActorSystem)systems[0]);

        IActorRef Spawn(int shard, string id) => systems[shard].ActorOf(Props.Create(() => new Counter(id)));
    }

    /// <summary>The servers form the cluster, and the events and snapshots have used Akka.NET's default serializers.</summary>
    private static void AssertNetworkReachesNoMoreSerializers(ExtendedActorSystem system)
    {
        var others = system.Settings.Config.GetConfig("akka.actor.serializers").AsEnumerable()
            .Where(serializer => Type.GetType(serializer.Value.GetString())!.Name is not ("RefusingSerializer" or "StoredDataSerializer"));
        Assert.Equal(EnabledSerializers.Names, others.Select(serializer => serializer.Key).Order());

        byte[] json = [.. "\"x\""u8];
        Assert.Throws<SerializationException>(() => system.Serialization.Deserialize(json, 1, ""));
        using var scope = StoredDataScope.Enter();
        Assert.Equal("x", system.Serialization.Deserialize(json, 1, ""));
        Assert.Equal(new NewtonSoftJsonSerializer(system).Identifier, system.Serialization.FindSerializerFor(new Total(1)).Identifier);
    }

    private static Task<int[]> CountAsync(params IActorRef[] counters) =>
        Task.WhenAll(counters.Select(counter => counter.Ask<int>("count", Wait.Timeout)));

    private sealed record Total(int Count);

    private sealed class Counter : ReceivePersistentActor
    {
        private int _count;

        public Counter(string id)
        {
            PersistenceId = id;
            Recover<SnapshotOffer>(offer => _count = ((Total)offer.Snapshot).Count);
            Recover<string>(_ => _count++);
            Command<SaveSnapshotSuccess>(_ => { });
            Command<string>(command => Persist(command, _ =>
            {
                if (++_count == 1)
                    SaveSnapshot(new Total(_count));
                Sender.Tell(_count);
            }));
        }

        public override string PersistenceId { get; }
    }
}
