using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace AkkaKv.Actors;

/// <summary>
/// Replaces, in <c>hocon/akka.conf</c>, the Akka.NET serializers that servers do not need. Those would let anyone who can reach the cluster
/// port instantiate arbitrary types.
/// </summary>
internal sealed class RefusingSerializer : SerializerWithStringManifest
{
    /// <param name="system">The actor system that creates the serializer.</param>
    public RefusingSerializer(ExtendedActorSystem system)
        : base(system)
    {
    }

    /// <param name="system">The actor system that creates the serializer.</param>
    /// <param name="settings">The replaced serializer's settings, which are ignored.</param>
    public RefusingSerializer(ExtendedActorSystem system, Config settings)
        : this(system) => _ = settings;

    /// <summary>
    /// No other serializer's id, so that an application can enable one of the replaced serializers. The ids of the others stay
    /// unregistered, so Akka.NET rejects them.
    /// </summary>
    public override int Identifier => int.MinValue;

    /// <inheritdoc/>
    public override string Manifest(object o) => throw Refusal(o);

    /// <inheritdoc/>
    public override byte[] ToBinary(object obj) => throw Refusal(obj);

    /// <inheritdoc/>
    public override object FromBinary(byte[] bytes, string manifest) =>
        throw new SerializationException("This serializer is disabled between AkkaKv servers.");

    private static SerializationException Refusal(object message) => new($"{message.GetType()} may not be sent between servers.");
}
