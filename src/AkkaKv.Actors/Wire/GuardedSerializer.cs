using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Cluster.Serialization;
using Akka.Remote.Serialization;
using Akka.Serialization;

namespace AkkaKv.Actors;

/// <summary>
/// Wraps an Akka.NET serializer that servers need, and protects it against hostile input. Akka.NET deserializes nested messages until the
/// stack overflows, which ends the process. This wrapper allows only the depth that servers use: a cluster message in an actor selection
/// envelope. It also prevents Akka.NET from loading a type that the manifest names.
/// </summary>
internal abstract class GuardedSerializer : SerializerWithStringManifest
{
    private const int DepthMax = 2;

    /// <summary>The current nesting depth. A message and its nested messages are deserialized on one thread.</summary>
    [ThreadStatic]
    private static int _depth;

    private readonly Serializer _inner;

    private protected GuardedSerializer(ExtendedActorSystem system, Serializer inner)
        : base(system) => _inner = inner;

    /// <inheritdoc/>
    public override int Identifier => _inner.Identifier;

    /// <inheritdoc/>
    public override string Manifest(object o) => Serialization.ManifestFor(_inner, o);

    /// <inheritdoc/>
    public override byte[] ToBinary(object obj) => _inner.ToBinary(obj);

    /// <inheritdoc/>
    public override object FromBinary(byte[] bytes, string manifest)
    {
        if (_depth == DepthMax)
            throw new SerializationException("The message is nested too deeply.");

        _depth++;
        try
        {
            return _inner is SerializerWithStringManifest named ? named.FromBinary(bytes, manifest) : _inner.FromBinary(bytes, null!);
        }
        finally
        {
            _depth--;
        }
    }
}

/// <summary>The serializer for cluster messages.</summary>
internal sealed class GuardedClusterSerializer(ExtendedActorSystem system)
    : GuardedSerializer(system, new ClusterMessageSerializer(system));

/// <summary>The serializer for actor selection envelopes.</summary>
internal sealed class GuardedEnvelopeSerializer(ExtendedActorSystem system)
    : GuardedSerializer(system, new MessageContainerSerializer(system));

/// <summary>The serializer for byte arrays.</summary>
internal sealed class GuardedBytesSerializer(ExtendedActorSystem system)
    : GuardedSerializer(system, new ByteArraySerializer(system));
