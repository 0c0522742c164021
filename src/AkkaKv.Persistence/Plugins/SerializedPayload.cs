using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;

namespace AkkaKv.Persistence;

/// <summary>An event or a snapshot, as the serializer that is bound to its type has written it. The encoding is a stored format.</summary>
internal sealed record SerializedPayload(int SerializerId, string Manifest, byte[] Bytes)
{
    /// <summary>What AkkaKv.Hosting puts in the place of Akka.NET's serializers if the servers form the cluster.</summary>
    private const string DisabledSerializer = "AkkaKv.Actors.RefusingSerializer";

    public static SerializedPayload Of(ExtendedActorSystem system, object payload) => Serialization.WithTransport(system, () =>
    {
        var serializer = system.Serialization.FindSerializerFor(payload);
        if (serializer.GetType().FullName == DisabledSerializer)
        {
            throw new SerializationException(
                $"{payload.GetType()} has no serializer: an embedded server disables Akka.NET's own unless the application forms the "
                + "cluster. Call WithRemoting and WithClustering with seed nodes, or bind a serializer to the type.");
        }

        return new SerializedPayload(
            serializer.Identifier, Serialization.ManifestFor(serializer, payload) ?? "", serializer.ToBinary(payload));
    });

    /// <summary>Reads a payload that extends to the end of the input.</summary>
    public static SerializedPayload Read(BinaryReader reader) =>
        new(reader.ReadInt32(), reader.ReadString(), reader.ReadBytes((int)(reader.BaseStream.Length - reader.BaseStream.Position)));

    public void Write(BinaryWriter writer)
    {
        writer.Write(SerializerId);
        writer.Write(Manifest);
        writer.Write(Bytes);
    }

    public object Deserialize(ExtendedActorSystem system) => system.Serialization.Deserialize(Bytes, SerializerId, Manifest);
}
