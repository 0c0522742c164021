namespace AkkaKv.Core.Json;

/// <summary>The error replies of the JSON commands. Client libraries match parts of them, so they keep Redis's wording.</summary>
internal static class JsonErrors
{
    public const string WrongType = "WRONGTYPE Existing key has wrong Redis type";
    public const string NoSuchKey = "ERR could not perform this operation on a key that doesn't exist";
    public const string NotAtRoot = "ERR new objects must be created at the root";
    public const string NotUtf8 = "ERR Couldn't parse as UTF-8 string";
    public const string Overflow = "ERR numeric overflow";

    public static readonly string TooDeep = $"ERR recursion limit exceeded: arrays and objects can be nested {JsonText.DepthMax} deep";

    public static string TooLarge(int bytesMax) => $"ERR the document would be larger than the {bytesMax} bytes allowed";

    public static string Missing(JsonPath path) => $"ERR Path '{path.TextFromRoot}' does not exist";

    public static string MissingOrNot(JsonPath path, JsonKind kind) => $"ERR Path '{path.Text}' does not exist or " + kind switch
    {
        JsonKind.Array => "not an array",
        JsonKind.Object => "not an object",
        JsonKind.String => "not a string",
        JsonKind.Boolean => "not a bool",
        _ => "does not contains a number",
    };

    public static string Unexpected(string expected, in JsonNode found) =>
        $"WRONGTYPE wrong type of path value - expected {expected} but found {found.TypeName}";
}
