using System.Buffers.Binary;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Search.Suggestions;

/// <summary>
/// A suggestion dictionary. Each element has a <see cref="SuggestionKey"/>. Its value is the weight as a little-endian float, followed by
/// the payload. The weight is the score that FT.SUGADD was given, from which a query computes the score of a completion.
/// </summary>
internal readonly record struct SuggestionsValue(Tree Elements) : ICollectionValue<SuggestionsValue>
{
    public static ItemType Type => ItemType.Suggestions;

    public bool IsEmpty => Elements.IsEmpty;

    public ICollectionIndex? Index => null;

    public static SuggestionsValue Of(Tree elements, ICollectionIndex? index, long timestamp) => new(elements);

    public static float WeightIn(ReadOnlySpan<byte> value) => BinaryPrimitives.ReadSingleLittleEndian(value);

    /// <summary>Returns the payload, which is empty if there is none.</summary>
    public static ReadOnlySpan<byte> PayloadIn(ReadOnlySpan<byte> value) => value[sizeof(float)..];

    public static byte[] Encode(float weight, ReadOnlySpan<byte> payload)
    {
        var value = new byte[sizeof(float) + payload.Length];
        BinaryPrimitives.WriteSingleLittleEndian(value, weight);
        payload.CopyTo(value.AsSpan(sizeof(float)));
        return value;
    }
}
