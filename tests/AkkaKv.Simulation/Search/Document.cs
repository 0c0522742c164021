using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json.Nodes;
using AkkaKv.Resp;

namespace AkkaKv.Simulation.Search;

/// <summary>A hash or a JSON document as HGETALL or JSON.GET shows it. It shares no code with the indexes.</summary>
/// <param name="Content">The JSON text, or the fields in the form of <see cref="ContentOf"/>.</param>
internal sealed record Document(string Content, string[] Tags, int? Number, string[] Words, string? GermanNote, float[]? Vector)
{
    /// <summary>Returns null if the key is absent or has another type.</summary>
    public static Document? Of(RespValue reply) => reply switch
    {
        { Kind: RespKind.BulkString } => OfJson(Encoding.Latin1.GetString(reply.Bytes.Span)),
        { Items.Count: > 0 } => OfHash(FieldsOf(reply)),
        _ => null,
    };

    public static Dictionary<string, string> FieldsOf(RespValue pairs) =>
        pairs.Items.Chunk(2).ToDictionary(static pair => pair[0].Text, static pair => Encoding.Latin1.GetString(pair[1].Bytes.Span));

    public static string ContentOf(Dictionary<string, string> fields) =>
        string.Join(' ', fields.Select(static field => $"{field.Key}={field.Value}").Order(StringComparer.Ordinal));

    /// <summary>Returns a vector as a hash or a query has it, with one character for each byte.</summary>
    public static string BlobOf(float[] vector) => Encoding.Latin1.GetString(MemoryMarshal.AsBytes(vector.AsSpan()));

    private static Document OfHash(Dictionary<string, string> fields) => new(
        ContentOf(fields),
        fields.GetValueOrDefault("tags")?.Split(',') ?? [],
        fields.TryGetValue("number", out var number) ? int.Parse(number, CultureInfo.InvariantCulture) : null,
        fields.GetValueOrDefault("text")?.Split(' ') ?? [],
        fields.GetValueOrDefault("language") == "german" ? fields.GetValueOrDefault("note") : null,
        fields.TryGetValue("vector", out var blob) ? MemoryMarshal.Cast<byte, float>(Encoding.Latin1.GetBytes(blob)).ToArray() : null);

    private static Document OfJson(string text)
    {
        var root = JsonNode.Parse(text)!;
        return new(
            text,
            [.. root["tags"]?.AsArray().GetValues<string>() ?? []],
            (int?)root["number"],
            ((string?)root["text"])?.Split(' ') ?? [],
            (string?)root["language"] == "german" ? (string?)root["note"] : null,
            root["vector"]?.AsArray().GetValues<float>().ToArray());
    }
}
