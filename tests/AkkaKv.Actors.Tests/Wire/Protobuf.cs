using System.Text;

namespace AkkaKv.Actors.Tests.Wire;

/// <summary>The minimum of the protobuf format that is needed to build Akka.NET messages by hand.</summary>
internal static class Protobuf
{
    /// <summary>Encodes a length-delimited field: tag, length, content.</summary>
    public static byte[] Field(int number, byte[] content)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write((byte)(number << 3 | 2));
        writer.Write7BitEncodedInt(content.Length);
        writer.Write(content);
        return bytes.ToArray();
    }

    public static byte[] Field(int number, string text) => Field(number, Encoding.UTF8.GetBytes(text));
}
