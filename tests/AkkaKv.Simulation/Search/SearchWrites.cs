namespace AkkaKv.Simulation.Search;

/// <summary>Draws the commands that change documents and indexes. Some fail, because they do not consider the data.</summary>
internal sealed class SearchWrites(Prng random)
{
    /// <summary>A string that makes the database too large for an index to count as built at once.</summary>
    public const string Ballast = "ballast";

    /// <summary>Makes a hash too large for a record, and splits a JSON document. Such values change in place.</summary>
    private static readonly string Padding = new('.', 4_500);

    private static readonly string[] Fields = ["tags", "number", "text", "vector", "note", "language"];

    private string Lifetime => $"{1 + random.Next(random.Chance(0.7) ? 30 : 500)}";

    public string[] Next()
    {
        var (position, schema) = (random.Next(SearchSchema.Keys.Length), Pick(SearchSchema.All));
        var (key, isJson, field) = (SearchSchema.Keys[position], position % 2 == 1, Pick(Fields));
        var other = random.Chance(0.9) ? SearchSchema.Keys[(position + (2 * random.Next(7))) % SearchSchema.Keys.Length] : AnyKey();
        return random.Next(200) switch
        {
            < 60 => isJson ? WholeJson(key) : WholeHash(key),
            < 90 => isJson ? ["JSON.SET", key, $"$.{field}", JsonValueOf(field)] : ["HSET", key, field, HashValueOf(field)],
            < 98 => isJson ? ["JSON.NUMINCRBY", key, "$.number", "3"] : ["HINCRBY", key, "number", "3"],
            < 106 => isJson ? ["JSON.DEL", key, $"$.{field}"] : ["HDEL", key, field],
            < 126 => isJson ? ["JSON.ARRAPPEND", key, "$.tags", $"\"{Pick(SearchSchema.Tags)}\""] : ExpireFields(key, field),
            < 142 => ["PEXPIRE", key, Lifetime],
            < 144 => ["PERSIST", key],
            < 152 => ["DEL", key],
            < 160 => ["RENAME", key, other],
            < 164 => ["COPY", key, other, "REPLACE"],
            < 166 => ["SET", key, "string", "PX", Lifetime],
            < 168 => ["MOVE", key, "1"],
            < 180 => schema.Create(hasVector: random.Chance(0.5)),
            < 187 => schema.Alter,
            < 189 => ["FT.DROPINDEX", schema.Name],
            < 190 => ["FT.DROPINDEX", schema.Name, "DD"],
            < 193 => ["SWAPDB", "0", "1"],
            < 197 => ["SETRANGE", Ballast, "70000", "."],
            < 199 => ["DEL", Ballast],
            _ => random.Chance(0.5) ? ["FLUSHDB"] : ["FLUSHALL"],
        };
    }

    private T Pick<T>(IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];

    private string AnyKey() => Pick(SearchSchema.Keys);

    private string[] ExpireFields(string key, string field) =>
        random.Chance(0.8) ? ["HPEXPIRE", key, Lifetime, "FIELDS", "1", field] : ["HPEXPIRE", key, Lifetime, "FIELDS", "6", .. Fields];

    private string[] WholeHash(string key) =>
    [
        "HSET", key, .. Fields.SelectMany(field => new[] { field, HashValueOf(field) }),
        .. random.Chance(0.1) ? ["padding", Padding] : Array.Empty<string>(),
    ];

    private string[] WholeJson(string key)
    {
        var members = string.Join(',', Fields.Select(field => $"\"{field}\":{JsonValueOf(field)}"));
        return ["JSON.SET", key, "$", random.Chance(0.15) ? $"{{{members},\"padding\":\"{Padding}\"}}" : $"{{{members}}}"];
    }

    private string HashValueOf(string field) => field switch
    {
        "tags" => $"{Pick(SearchSchema.Tags)},{Pick(SearchSchema.Tags)}",
        "number" => $"{random.Next(20)}",
        "text" => $"{Pick(SearchSchema.Words)} {Pick(SearchSchema.Words)}",
        "note" => Pick(SearchSchema.Notes),
        "language" => Pick(["german", "english"]),
        _ => Document.BlobOf([random.Next(8), random.Next(8)]),
    };

    private string JsonValueOf(string field) => field switch
    {
        "tags" => $"[\"{Pick(SearchSchema.Tags)}\"]",
        "number" => HashValueOf(field),
        "text" or "note" or "language" => $"\"{HashValueOf(field)}\"",
        _ => $"[{random.Next(8)},{random.Next(8)}]",
    };
}
