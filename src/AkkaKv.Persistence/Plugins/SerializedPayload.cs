using Akka.Actor;
using Akka.Serialization;
using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>An event or a snapshot, as the serializer that is bound to its type has written it. The encoding is a stored format.</summary>
internal sealed record SerializedPayload(int SerializerId, string Manifest, byte[] Bytes)
{
    public static SerializedPayload Of(ExtendedActorSystem system, object payload) => Serialization.WithTransport(system, () =>
    {
        using var scope = StoredDataScope.Enter();
        var serializer = system.Serialization.FindSerializerFor(payload);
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

    public object Deserialize(ExtendedActorSystem system)
    {
        using var scope = StoredDataScope.Enter();
        return system.Serialization.Deserialize(Bytes, SerializerId, Manifest);
    }
}
