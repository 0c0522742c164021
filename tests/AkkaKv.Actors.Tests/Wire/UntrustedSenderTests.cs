using System.Runtime.Serialization;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;
using Akka.Event;
using Akka.Serialization;
using AkkaKv.Actors.Tests.Clustering;

namespace AkkaKv.Actors.Tests.Wire;

/// <summary>
/// Anyone who can reach the cluster port can use Akka.Remote's protocol. The tests send from an actor system with default settings. A
/// control system with default settings confirms that the payloads would otherwise take effect.
/// </summary>
public sealed class UntrustedSenderTests : IAsyncLifetime
{
    private const string Defaults =
        """
        akka.loglevel = WARNING
        akka.stdout-loglevel = OFF
        akka.loggers = []
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        akka.actor {
          serializers.raw = "AkkaKv.Actors.Tests.Wire.UntrustedSenderTests+RawMessageSerializer, AkkaKv.Actors.Tests"
          serialization-bindings."AkkaKv.Actors.Tests.Wire.UntrustedSenderTests+RawMessage, AkkaKv.Actors.Tests" = raw
        }
        """;

    private const string RouterPool = "Akka.Cluster.Routing.ClusterRouterPool, Akka.Cluster";

    private static int _instantiations;

    private readonly ActorSystem _untrusted = ActorSystem.Create("Untrusted", ConfigurationFactory.ParseString(Defaults));
    private readonly ActorSystem _control = ActorSystem.Create("Control", ConfigurationFactory.ParseString(Defaults));

    public Task InitializeAsync() => Task.CompletedTask;

    /// <summary>
    /// Does not wait for termination, because a remote actor that the server refused to deploy never reports that it stopped.
    /// </summary>
    public Task DisposeAsync()
    {
        _ = _untrusted.Terminate();
        _ = _control.Terminate();
        return Task.CompletedTask;
    }

    [Theory]
    [InlineData("an object")]
    [InlineData("a failure")]
    [InlineData("an actor")]
    public async Task Types_named_by_a_remote_sender_are_not_instantiated(string what)
    {
        await using var nodes = new BareCluster(1);
        var server = nodes.StartSeeded(0);
        var refusals = Refusals(server);
        _instantiations = 0;

        Send(what, _control);
        await Wait.UntilAsync(() => _instantiations == 1, $"{what} springs the trap");
        Send(what, server);

        await NextAsync(refusals);
        Assert.Equal(1, _instantiations);
    }

    /// <summary>Akka.NET recurses until the stack overflows, so 100 KB of envelopes would end the test process.</summary>
    [Theory]
    [InlineData(6, "")]
    [InlineData(5, RouterPool)]
    public async Task Deeply_nested_message_is_rejected(int serializer, string manifest)
    {
        await using var nodes = new BareCluster(1);
        var server = nodes.StartSeeded(0);
        var refusals = Refusals(server);
        byte[] content = [];
        for (var i = 0; i < 1000; i++)
            content = serializer == 6 ? EnvelopeOf(content) : PoolOf(content);

        Recipient(server).Tell(new RawMessage(serializer, manifest, content));

        Assert.Contains("nested too deeply", await NextAsync(refusals), StringComparison.Ordinal);
    }

    /// <summary>Fails if a new Akka.NET version adds a serializer, which must then be reviewed.</summary>
    [Fact]
    public async Task Only_cluster_singleton_and_byte_array_serializers_are_enabled()
    {
        await using var nodes = new BareCluster(1);
        var server = nodes.StartSeeded(0);
        ClusterSingletonManagerSettings.Create(server);

        var read = server.Settings.Config.GetConfig("akka.actor.serializers").AsEnumerable()
            .Where(serializer => !serializer.Value.GetString().Contains(nameof(RefusingSerializer), StringComparison.Ordinal))
            .Select(serializer => serializer.Key);

        Assert.Equal(EnabledSerializers.Names, read.Order());
    }

    private void Send(string what, ActorSystem to)
    {
        if (what == "an actor")
            _untrusted.ActorOf(Props.Create(() => new TrapActor()).WithDeploy(Deploy.None.WithScope(new RemoteScope(AddressOf(to)))));
        else
            Recipient(to).Tell(what == "a failure" ? new Status.Failure(new TrapException()) : new Trap());
    }

    private IActorRef Recipient(ActorSystem system) =>
        ((ExtendedActorSystem)_untrusted).Provider.ResolveActorRef($"{AddressOf(system)}/user/anybody");

    private static Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;

    /// <summary>Returns the system's warnings about messages that it could not deserialize.</summary>
    private static ChannelReader<string> Refusals(ActorSystem system)
    {
        var refusals = Channel.CreateUnbounded<string>();
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Listener(refusals.Writer))), typeof(Warning));
        return refusals.Reader;
    }

    private static Task<string> NextAsync(ChannelReader<string> refusals) =>
        refusals.ReadAsync().AsTask().WaitAsync(Wait.Timeout);

    /// <summary>Wraps an envelope in another actor selection envelope with an empty path.</summary>
    private static byte[] EnvelopeOf(byte[] envelope) => Protobuf.Field(1, [.. Protobuf.Field(1, envelope), 0x10, 6]);

    /// <summary>Wraps a router pool in another. It is the only cluster message that can contain a message.</summary>
    private static byte[] PoolOf(byte[] pool) => Protobuf.Field(1, [0x08, 5, .. Protobuf.Field(2, RouterPool), .. Protobuf.Field(3, pool)]);

    /// <summary>A message in its serialized form.</summary>
    public sealed record RawMessage(int Serializer, string Manifest, byte[] Content);

    /// <summary>Sends a <see cref="RawMessage"/> under the serializer id that it specifies.</summary>
    public sealed class RawMessageSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
    {
        private int _identifier = 1000;

        public override int Identifier => _identifier;

        public override string Manifest(object o) => ((RawMessage)o).Manifest;

        public override byte[] ToBinary(object obj)
        {
            _identifier = ((RawMessage)obj).Serializer;
            return ((RawMessage)obj).Content;
        }

        public override object FromBinary(byte[] bytes, string manifest) => throw new NotSupportedException();
    }

    /// <summary>Counts its instantiations by deserialization, as the other traps do.</summary>
    public sealed class Trap
    {
        [OnDeserialized]
        internal void OnMade(StreamingContext context) => Interlocked.Increment(ref _instantiations);
    }

    public sealed class TrapException : Exception
    {
        public TrapException()
        {
        }

        private TrapException(SerializationInfo info, StreamingContext context) => Interlocked.Increment(ref _instantiations);
    }

    private sealed class TrapActor : ReceiveActor
    {
        public TrapActor() => Interlocked.Increment(ref _instantiations);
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
