using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using AkkaKv.Hosting;

namespace AkkaKv.Persistence;

/// <summary>The data of an event in its stream entry. The encoding is a stored format.</summary>
/// <param name="Timestamp">The time of the write, in ticks of UTC.</param>
/// <param name="Writer">The id of the actor's incarnation.</param>
/// <param name="Manifest">The manifest from the event adapter.</param>
internal sealed record EventRecord(long Timestamp, string Writer, string Manifest, string[] Tags, SerializedPayload Payload)
{
    public static EventRecord Of(ExtendedActorSystem system, IPersistentRepresentation persistent)
    {
        var (payload, tags) = persistent.Payload is Tagged tagged
            ? (tagged.Payload, tagged.Tags.Order(StringComparer.Ordinal).ToArray())
            : (persistent.Payload, []);
        if (payload is null)
            throw new ArgumentException("An event adapter has returned null, which Akka.NET cannot replay.");
        var timestamp = persistent.Timestamp > 0 ? persistent.Timestamp : DateTime.UtcNow.Ticks;
        return new(timestamp, persistent.WriterGuid ?? "", persistent.Manifest ?? "", tags, SerializedPayload.Of(system, payload));
    }

    public static EventRecord Decode(byte[] data)
    {
        using var reader = new BinaryReader(new MemoryStream(data));
        var (timestamp, writer, manifest) = (reader.ReadInt64(), reader.ReadString(), reader.ReadString());
        var tags = new string[reader.Read7BitEncodedInt()];
        for (var i = 0; i < tags.Length; i++)
            tags[i] = reader.ReadString();
        return new(timestamp, writer, manifest, tags, SerializedPayload.Read(reader));
    }

    public byte[] Encode()
    {
        using var data = new MemoryStream();
        using var writer = new BinaryWriter(data, CommandArgument.Utf8);
        writer.Write(Timestamp);
        writer.Write(Writer);
        writer.Write(Manifest);
        writer.Write7BitEncodedInt(Tags.Length);
        foreach (var tag in Tags)
            writer.Write(tag);
        Payload.Write(writer);
        return data.ToArray();
    }
}

/// <summary>An event that has been read from the journal, and is still serialized.</summary>
/// <param name="IndexId">The id of the event's index entries, whose number is its offset.</param>
internal sealed record StoredEvent(string PersistenceId, long SequenceNr, EntryId IndexId, EventRecord Record)
{
    public static StoredEvent Of(string persistenceId, StreamEntry entry) =>
        new(persistenceId, entry.Id.Number, entry.Id with { Number = entry[0].AsInt64() }, EventRecord.Decode(entry[1].AsBytes()!));
}
