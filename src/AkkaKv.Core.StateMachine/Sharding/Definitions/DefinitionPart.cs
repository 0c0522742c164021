using System.Buffers;
using AkkaKv.Core.Access;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Sharding;

/// <summary>The meaning of a <see cref="DefinitionPart"/>. The numbers are stored in logs and snapshots.</summary>
internal enum DefinitionKind : byte
{
    /// <summary>A SHA-1 and its source.</summary>
    Script = 0,

    ScriptRemoval = 1,

    /// <summary>A name and its <see cref="LibraryRecord"/>. The receiver does not run the library, so it cannot fail to load it.</summary>
    Library = 2,

    LibraryRemoval = 3,

    /// <summary>All users as a <see cref="UserArgument"/>; empty if each server uses its configuration.</summary>
    Users = 4,

    /// <summary>The value is empty for the short limit.</summary>
    ScriptLimit = 5,

    /// <summary>A name and the result of <see cref="IDerivedDefinitions.ToShared"/>. From feature level 6.</summary>
    Index = 6,
    IndexRemoval = 7,
}

/// <summary>
/// One fact about a version of the definitions. It is encoded as a key, which is the kind followed by the name, and a value. Each is
/// preceded by its length as a varint.
/// </summary>
internal readonly record struct DefinitionPart(DefinitionKind Kind, ReadOnlyMemory<byte> Name, ReadOnlyMemory<byte> Value = default)
{
    public byte[] Key => [(byte)Kind, .. Name.Span];

    private bool IsValidAt(Features features) => Kind switch
    {
        DefinitionKind.Script => ItemValidator.IsScript(Name.Span, Value.Span, features),
        DefinitionKind.Library => ItemValidator.IsLibrary(Name.Span, Value.Span),
        DefinitionKind.Users => UserArgument.DecodeUntrimmed(Value.Span, features) is not null,
        DefinitionKind.Index => features.StagesIndexes && ModuleTable.Definitions.Accepts(Name.Span, Value.Span, features),
        DefinitionKind.IndexRemoval => features.StagesIndexes,
        _ => Enum.IsDefined(Kind),
    };

    public static DefinitionPart Of(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) =>
        new((DefinitionKind)key.Span[0], key[1..], value);

    /// <summary>Encodes parts in chunks of at most <paramref name="chunkBytes"/>, except that a longer part is a chunk by itself.</summary>
    public static IEnumerable<byte[]> Encode(IEnumerable<DefinitionPart> parts, int chunkBytes)
    {
        var chunk = new ArrayBufferWriter<byte>();
        foreach (var part in parts)
        {
            var key = part.Key;
            if (chunk.WrittenCount > 0 && chunk.WrittenCount + key.Length + part.Value.Length + (2 * Varint.BytesMax) > chunkBytes)
            {
                yield return chunk.WrittenSpan.ToArray();
                chunk.ResetWrittenCount();
            }

            Write(chunk, key);
            Write(chunk, part.Value.Span);
        }

        if (chunk.WrittenCount > 0) yield return chunk.WrittenSpan.ToArray();
    }

    /// <summary>Returns the parts of a chunk; null if any of them is malformed.</summary>
    public static List<DefinitionPart>? Decode(ReadOnlySpan<byte> chunk, Features features)
    {
        var parts = new List<DefinitionPart>();
        while (!chunk.IsEmpty)
        {
            if (!Varint.TryReadBytes(ref chunk, out var key) || key.IsEmpty || !Varint.TryReadBytes(ref chunk, out var value)) return null;
            parts.Add(Of(key.ToArray(), value.ToArray()));
        }

        return parts.TrueForAll(part => part.IsValidAt(features)) ? parts : null;
    }

    private static void Write(ArrayBufferWriter<byte> chunk, ReadOnlySpan<byte> bytes)
    {
        chunk.WriteVarint(bytes.Length);
        chunk.Write(bytes);
    }
}
