using System.Buffers.Binary;
using System.Formats.Cbor;
using System.Numerics;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Json;

/// <summary>Turns the CBOR in which Redis 8.8 saves a document into JSON. Arrays of numbers are typed arrays (RFC 8746).</summary>
internal readonly struct CborConverter(JsonBuffer output, WorkBudget budget, Features features)
{
    /// <summary>The cost of a data item, in visited elements.</summary>
    private const int ItemCost = 8;

    /// <summary>Redis's own tag for an array of bfloat16 numbers.</summary>
    private const ulong BrainFloatTag = 0x10000;

    /// <summary>Returns false if the bytes are not CBOR, or hold something that JSON lacks.</summary>
    public bool TryConvert(ReadOnlySpan<byte> cbor)
    {
        if (!budget.Allocate(cbor.Length)) return false;
        var reader = new CborReader(cbor.ToArray(), CborConformanceMode.Lax);
        try
        {
            return TryWrite(reader) && reader.BytesRemaining == 0;
        }
        catch (Exception exception) when (exception is CborContentException or InvalidOperationException or OverflowException)
        {
            return false;
        }
    }

    private bool TryWrite(CborReader reader)
    {
        if (!budget.Visit(ItemCost) || reader.CurrentDepth > JsonText.DepthMax) return false;
        switch (reader.PeekState())
        {
            case CborReaderState.StartArray or CborReaderState.StartMap:
                return TryWriteContainer(reader);
            case CborReaderState.Tag:
                return TryWriteNumbers((ulong)reader.ReadTag(), reader.ReadDefiniteLengthByteString().Span);
            case CborReaderState.HalfPrecisionFloat or CborReaderState.SinglePrecisionFloat or CborReaderState.DoublePrecisionFloat:
                return FloatFormat.Double.TryWrite(reader.ReadDouble(), output, budget, features);
            case CborReaderState.TextString:
                JsonString.Write(reader.ReadDefiniteLengthTextStringBytes().Span, output);
                return true;
            case CborReaderState.UnsignedInteger:
                JsonNumber.Of((Int128)reader.ReadUInt64()).Write(output);
                return true;
            case CborReaderState.NegativeInteger:
                JsonNumber.Of((Int128)reader.ReadInt64()).Write(output);
                return true;
            case CborReaderState.Boolean:
                output.Add(reader.ReadBoolean() ? "true"u8 : "false"u8);
                return true;
            default:
                reader.ReadNull();
                output.Add("null"u8);
                return true;
        }
    }

    /// <summary>A name that is no string gives invalid JSON, which the parser then rejects.</summary>
    private bool TryWriteContainer(CborReader reader)
    {
        var isMap = reader.PeekState() == CborReaderState.StartMap;
        _ = isMap ? reader.ReadStartMap() : reader.ReadStartArray();
        output.Add(isMap ? '{' : '[');
        while (reader.PeekState() is not (CborReaderState.EndMap or CborReaderState.EndArray))
        {
            output.Separate();
            if (!TryWrite(reader)) return false;
            if (!isMap) continue;
            output.Add(':');
            if (!TryWrite(reader)) return false;
        }

        if (isMap) reader.ReadEndMap();
        else reader.ReadEndArray();
        output.Add(isMap ? '}' : ']');
        return true;
    }

    private bool TryWriteNumbers(ulong tag, ReadOnlySpan<byte> numbers)
    {
        // The little-endian tags: unsigned integers, signed integers, then floats.
        var size = tag switch
        {
            64 or 72 => 1,
            69 or 77 or 84 or BrainFloatTag => 2,
            70 or 78 or 85 => 4,
            71 or 79 or 86 => 8,
            _ => 0,
        };
        if (size == 0 || numbers.Length % size != 0) return false;
        output.Add('[');
        for (; !numbers.IsEmpty; numbers = numbers[size..])
        {
            if (!budget.Visit(ItemCost)) return false;
            output.Separate();
            if (!TryWriteNumber(tag, numbers[..size])) return false;
        }

        output.Add(']');
        return true;
    }

    private bool TryWriteNumber(ulong tag, ReadOnlySpan<byte> bytes)
    {
        var (format, real) = tag switch
        {
            84 => (FloatFormat.Half, (double)BinaryPrimitives.ReadHalfLittleEndian(bytes)),
            85 => (FloatFormat.Single, BinaryPrimitives.ReadSingleLittleEndian(bytes)),
            86 => (FloatFormat.Double, BinaryPrimitives.ReadDoubleLittleEndian(bytes)),
            BrainFloatTag => (FloatFormat.Brain, BitConverter.Int32BitsToSingle(BinaryPrimitives.ReadUInt16LittleEndian(bytes) << 16)),
            _ => (null, 0),
        };

        // Redis prints fewer digits for a whole array, but its paths, filters and arithmetic see the exact number.
        if (format is not null) return (features.KeepsPackedFloats ? FloatFormat.Double : format).TryWrite(real, output, budget, features);
        JsonNumber.Of((Int128)new BigInteger(bytes, isUnsigned: tag < 72)).Write(output);
        return true;
    }
}
