using System.Text;

namespace AkkaKv.Simulation.Search;

/// <summary>One of the two indexes of the search workload. Both cover the same keys, whose type decides which index has them.</summary>
internal sealed record SearchSchema(string Name, bool IsJson)
{
    private const string Prefix = "doc:";

    public static IReadOnlyList<SearchSchema> All { get; } = [new("hashes", IsJson: false), new("json", IsJson: true)];

    /// <summary>The keys that the indexes cover.</summary>
    public static string[] Covered { get; } = [.. Enumerable.Range(0, 12).Select(static i => $"{Prefix}{i}")];

    /// <summary>All keys of documents. Those at even positions are mostly hashes.</summary>
    public static string[] Keys { get; } = [.. Covered, "other:0", "other:1"];

    public static string[] Tags { get; } = ["red", "green", "blue"];

    /// <summary>Those with the same first four letters have the same stem.</summary>
    public static string[] Words { get; } = ["north", "normal", "normally", "souths", "southing", "west"];

    /// <summary>UTF-8, with one character for each byte. All but the last have a word whose stem is "kind", but only in German.</summary>
    public static string[] Notes { get; } =
        [.. "„Kinder“ den\u00A0Kindern… kinderlos".Split(' ').Select(note => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(note)))];

    public string[] Alter => ["FT.ALTER", Name, "SCHEMA", "ADD", .. Vector];

    private string[] Vector => Field("vector", $"VECTOR {(IsJson ? "SVS-VAMANA" : "HNSW")} 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2");

    public string[] Create(bool hasVector) =>
    [
        "FT.CREATE", Name, "ON", IsJson ? "JSON" : "HASH", "PREFIX", "1", Prefix, "LANGUAGE_FIELD", IsJson ? "$.language" : "language",
        "SCHEMA", .. Field("note", "TEXT"),
        .. Field("tags", "TAG"), .. Field("number", hasVector ? "NUMERIC" : "NUMERIC SORTABLE"), .. Field("text", "TEXT"),
        .. hasVector ? Vector : [],
    ];

    /// <summary>Returns the command that reads a document without the index.</summary>
    public string[] Read(string key) => [IsJson ? "JSON.GET" : "HGETALL", key];

    private string[] Field(string name, string type) =>
        (IsJson ? $"$.{name}{(name == "tags" ? "[*]" : "")} AS {name} {type}" : $"{name} {type}").Split(' ');
}
