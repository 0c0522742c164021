using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>
/// The SHA-1 of a script's source, by which clients call it. Collisions can be constructed, so it is used to find scripts and never to
/// prove that they are equal.
/// </summary>
internal readonly record struct ScriptId(UInt128 Prefix, uint Suffix)
{
    public const int Length = 20;

    [SuppressMessage("Security", "CA5350", Justification = "It is the name that clients use.")]
    public static ScriptId Of(ReadOnlySpan<byte> source)
    {
        Span<byte> hash = stackalloc byte[Length];
        SHA1.HashData(source, hash);
        return FromBytes(hash);
    }

    /// <summary>Parses 40 hexadecimal digits in either case.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out ScriptId id)
    {
        Span<byte> hash = stackalloc byte[Length];
        var isValid = text.Length == 2 * Length;
        for (var i = 0; i < Length && isValid; i++)
        {
            var (high, low) = (Digit(text[2 * i]), Digit(text[(2 * i) + 1]));
            isValid = (high | low) <= 0xF;
            hash[i] = (byte)((high << 4) | low);
        }

        id = isValid ? FromBytes(hash) : default;
        return isValid;
    }

    /// <summary>Copies the 20 bytes of the hash.</summary>
    public void CopyTo(Span<byte> target)
    {
        BinaryPrimitives.WriteUInt128BigEndian(target, Prefix);
        BinaryPrimitives.WriteUInt32BigEndian(target[16..], Suffix);
    }

    /// <summary>Returns 40 hexadecimal digits.</summary>
    public override string ToString()
    {
        Span<byte> hash = stackalloc byte[Length];
        CopyTo(hash);
        return BoundedText.Hex(hash);
    }

    public static ScriptId FromBytes(ReadOnlySpan<byte> hash) =>
        new(BinaryPrimitives.ReadUInt128BigEndian(hash), BinaryPrimitives.ReadUInt32BigEndian(hash[16..]));

    private static int Digit(byte character) => character switch
    {
        >= (byte)'0' and <= (byte)'9' => character - '0',
        >= (byte)'a' and <= (byte)'f' => character - 'a' + 10,
        >= (byte)'A' and <= (byte)'F' => character - 'A' + 10,
        _ => 0x10,
    };
}
