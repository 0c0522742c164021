using System.Runtime.Serialization;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;
using Akka.Event;
using Akka.Serialization;
using AkkaKv.Actors.Tests.Clustering;
using AkkaKv.Actors.Tests.Replication;

namespace AkkaKv.Actors.Tests.Wire;

/// <summary>
/// Anyone who can reach the cluster port can use Akka.Remote's protocol. The tests send from an actor system with default settings. A
/// control system with default settings confirms that the payloads would otherwise take effect.
/// </summary>
public sealed class StrangerTests : IAsyncLifetime
{
    private const string Defaults =
        """
        akka.loglevel = WARNING
        akka.stdout-loglevel = OFF
        akka.loggers = []
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        akka.actor {
          serializers.letters = "AkkaKv.Actors.Tests.Wire.StrangerTests+LetterSerializer, AkkaKv.Actors.Tests"
          serialization-bindings."AkkaKv.Actors.Tests.Wire.StrangerTests+Letter, AkkaKv.Actors.Tests" = letters
        }
        """;

    private const string RouterPool = "Akka.Cluster.Routing.ClusterRouterPool, Akka.Cluster";

    private static int _sprung;

    private readonly ActorSystem _stranger = ActorSystem.Create("Stranger", ConfigurationFactory.ParseString(Defaults));
    private readonly ActorSystem _careless = ActorSystem.Create("Careless", ConfigurationFactory.ParseString(Defaults));

    public Task InitializeAsync() => Task.CompletedTask;

    /// <summary>
    /// Does not wait for termination, because a remote actor that the server refused to deploy never reports that it stopped.
    /// </summary>
    public Task DisposeAsync()
    {
        _ = _stranger.Terminate();
        _ = _careless.Terminate();
        return Task.CompletedTask;
    }

    [Theory]
    [InlineData("an object")]
    [InlineData("a failure")]
    [InlineData("an actor")]
    public async Task No_type_that_a_stranger_names_is_made(string what)
    {
        await using var nodes = new Nodes(1);
        var server = nodes.Start(0);
        var refusals = Refusals(server);
        _sprung = 0;

        Send(what, _careless);
        await Servers.Eventually(() => _sprung == 1, $"{what} springs the trap");
        Send(what, server);

        await NextAsync(refusals);
        Assert.Equal(1, _sprung);
    }

    /// <summary>Akka.NET recurses until the stack overflows, so 100 KB of envelopes would end the test process.</summary>
    [Theory]
    [InlineData(6, "")]
    [InlineData(5, RouterPool)]
    public async Task Messages_in_messages_are_followed_no_deeper_than_servers_go(int serializer, string manifest)
    {
        await using var nodes = new Nodes(1);
        var server = nodes.Start(0);
        var refusals = Refusals(server);
        byte[] content = [];
        for (var i = 0; i < 1000; i++)
            content = serializer == 6 ? EnvelopeOf(content) : PoolOf(content);

        Recipient(server).Tell(new Letter(serializer, manifest, content));

        Assert.Contains("nested too deeply", await NextAsync(refusals), StringComparison.Ordinal);
    }

    /// <summary>Fails if a new Akka.NET version adds a serializer, which must then be reviewed.</summary>
    [Fact]
    public async Task Servers_read_what_the_cluster_and_its_singleton_say_and_plain_bytes()
    {
        await using var nodes = new Nodes(1);
        var server = nodes.Start(0);
        ClusterSingletonManagerSettings.Create(server);

        var read = server.Settings.Config.GetConfig("akka.actor.serializers").AsEnumerable()
            .Where(serializer => !serializer.Value.GetString().Contains(nameof(RefusingSerializer), StringComparison.Ordinal))
            .Select(serializer => serializer.Key);

        Assert.Equal(["akka-cluster", "akka-containers", "akka-singleton", "bytes"], read.Order());
    }

    private void Send(string what, ActorSystem to)
    {
        if (what == "an actor")
            _stranger.ActorOf(Props.Create(() => new TrapActor()).WithDeploy(Deploy.None.WithScope(new RemoteScope(AddressOf(to)))));
        else
            Recipient(to).Tell(what == "a failure" ? new Status.Failure(new TrapException()) : new Trap());
    }

    private IActorRef Recipient(ActorSystem system) =>
        ((ExtendedActorSystem)_stranger).Provider.ResolveActorRef($"{AddressOf(system)}/user/anybody");

    private static Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;

    /// <summary>Returns the system's warnings about messages that it could not deserialize.</summary>
    private static ChannelReader<string> Refusals(ActorSystem system)
    {
        var refusals = Channel.CreateUnbounded<string>();
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Listener(refusals.Writer))), typeof(Warning));
        return refusals.Reader;
    }

    private static Task<string> NextAsync(ChannelReader<string> refusals) => refusals.ReadAsync().AsTask().WaitAsync(Servers.Patience);

    /// <summary>Wraps an envelope in another actor selection envelope with an empty path.</summary>
    private static byte[] EnvelopeOf(byte[] envelope) => Protobuf.Field(1, [.. Protobuf.Field(1, envelope), 0x10, 6]);

    /// <summary>Wraps a router pool in another. It is the only cluster message that can contain a message.</summary>
    private static byte[] PoolOf(byte[] pool) => Protobuf.Field(1, [0x08, 5, .. Protobuf.Field(2, RouterPool), .. Protobuf.Field(3, pool)]);

    /// <summary>A message in its serialized form.</summary>
    public sealed record Letter(int Serializer, string Manifest, byte[] Content);

    /// <summary>Sends a <see cref="Letter"/> under the serializer id that it specifies.</summary>
    public sealed class LetterSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
    {
        private int _identifier = 1000;

        public override int Identifier => _identifier;

        public override string Manifest(object o) => ((Letter)o).Manifest;

        public override byte[] ToBinary(object obj)
        {
            _identifier = ((Letter)obj).Serializer;
            return ((Letter)obj).Content;
        }

        public override object FromBinary(byte[] bytes, string manifest) => throw new NotSupportedException();
    }

    /// <summary>Counts its instantiations by deserialization, as the other traps do.</summary>
    public sealed class Trap
    {
        [OnDeserialized]
        internal void OnMade(StreamingContext context) => Interlocked.Increment(ref _sprung);
    }

    public sealed class TrapException : Exception
    {
        public TrapException()
        {
        }

        private TrapException(SerializationInfo info, StreamingContext context) => Interlocked.Increment(ref _sprung);
    }

    private sealed class TrapActor : ReceiveActor
    {
        public TrapActor() => Interlocked.Increment(ref _sprung);
    }

    private sealed class Listener : ReceiveActor
    {
        public Listener(ChannelWriter<string> refusals) => Receive<Warning>(warning =>
        {
            if (warning.Message.ToString() is { } text && text.Contains("Deserialization failed", StringComparison.Ordinal))
                refusals.TryWrite(text + warning.Cause);
        });
    }
}
