using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Json;

internal enum JsonKind
{
    Null,
    Boolean,
    Number,
    String,
    Array,
    Object,
}

/// <summary>One value of a document or of a <see cref="JsonLiteral"/>, and where it is stored.</summary>
/// <param name="Bytes">The page that holds the value, or the text of the literal.</param>
/// <param name="Element">The offset of the value's element in the page.</param>
/// <param name="Entry">The offset of a member's name; <paramref name="Start"/> for other values.</param>
/// <param name="Depth">The number of containers around the value.</param>
internal readonly record struct JsonNode(byte[] Bytes, int Element, int Entry, int Start, int End, int Depth)
{
    /// <summary>The compact text, unless the value <see cref="IsSplit"/>.</summary>
    public ReadOnlySpan<byte> Text => Bytes.AsSpan(Start, End - Start);

    /// <summary>The name of a member in compact text, with its quotes.</summary>
    public ReadOnlySpan<byte> Name => Prefix[..^1];

    /// <summary>The name of a member with its colon; empty for other values.</summary>
    public ReadOnlySpan<byte> Prefix => Bytes.AsSpan(Entry, Start - Entry);

    /// <summary>The key of the element that holds the value.</summary>
    public ReadOnlySpan<byte> Key => Page.KeyAt(Bytes, Element);

    /// <summary>True for a container whose children are elements of their own, see <see cref="JsonElements"/>.</summary>
    public bool IsSplit => Bytes[Start] == JsonElements.SplitMarker;

    /// <summary>The id of a container that <see cref="IsSplit"/>.</summary>
    public uint Id => JsonElements.IdOf(Text[1..]);

    public bool IsContainer => Kind is JsonKind.Array or JsonKind.Object;

    public JsonNumber Number => JsonNumber.Parse(Text);

    public JsonKind Kind => Bytes[Start] switch
    {
        JsonElements.SplitMarker => JsonElements.IsObject(Id) ? JsonKind.Object : JsonKind.Array,
        (byte)'{' => JsonKind.Object,
        (byte)'[' => JsonKind.Array,
        (byte)'"' => JsonKind.String,
        (byte)'t' or (byte)'f' => JsonKind.Boolean,
        (byte)'n' => JsonKind.Null,
        _ => JsonKind.Number,
    };

    /// <summary>The type as JSON.TYPE names it.</summary>
    public string TypeName => Kind switch
    {
        JsonKind.Object => "object",
        JsonKind.Array => "array",
        JsonKind.String => "string",
        JsonKind.Boolean => "boolean",
        JsonKind.Null => "null",
        _ => JsonNumber.IsIntegral(Text) ? "integer" : "number",
    };

    public static JsonNode Of(byte[] text) => new(text, Element: -1, 0, 0, text.Length, Depth: 0);

    /// <summary>Returns the value of the element at a cursor.</summary>
    public static JsonNode Of(in TreeCursor cursor, int depth)
    {
        var entry = cursor.End - cursor.Value.Length;
        var start = entry + JsonElements.PrefixLength(JsonElements.IdOf(cursor.Key), cursor.Value);
        return new JsonNode(cursor.CurrentPage, cursor.Start, entry, start, cursor.End, depth);
    }
}
