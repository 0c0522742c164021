using AkkaKv.Resp;

namespace AkkaKv.Core.Json;

/// <summary>A parsed path. <see cref="JsonPathParser"/> describes the syntax.</summary>
/// <param name="Source">The path as the client wrote it.</param>
/// <param name="IsLegacy">True if the path does not begin with <c>$</c>. Commands then reply for one match instead of all.</param>
internal sealed record JsonPath(byte[] Source, bool IsLegacy, List<JsonStep> Steps)
{
    public static readonly JsonPath Root = new("$"u8.ToArray(), IsLegacy: false, []);

    /// <summary>The path of a command that is given none.</summary>
    public static readonly JsonPath LegacyRoot = new("."u8.ToArray(), IsLegacy: true, []);

    /// <summary>The sum of the <see cref="Pattern.Length"/> of its regular expressions.</summary>
    public long PatternLength { get; init; }

    public bool IsRoot => Steps.Count == 0;

    /// <summary>True if the path names one place, whatever the document holds.</summary>
    public bool IsStatic => Steps.TrueForAll(static step => step is { IsRecursive: false, Selectors: [JsonName or JsonIndex] });

    /// <summary>True if JSON.SET adds the last name of the path when the path matches nothing.</summary>
    public bool CanAddMember => IsStatic && Steps is [.., { Selectors: [JsonName] }];

    /// <summary>The start of the path, for an error.</summary>
    public string Text => BoundedText.Quote(Source);

    /// <summary>The <see cref="Text"/> as a path that begins with <c>$</c>.</summary>
    public string TextFromRoot => !IsLegacy ? Text : IsRoot ? "$" : Source[0] == '.' ? "$" + Text : "$." + Text;

    public JsonPath Parent => this with { Steps = Steps[..^1] };
}

/// <param name="IsRecursive">True after <c>..</c>: the selectors apply to a value and to all values inside it.</param>
internal readonly record struct JsonStep(bool IsRecursive, JsonSelector[] Selectors);

/// <summary>Chooses among the children of a value.</summary>
internal abstract record JsonSelector;

/// <param name="Quoted">The name in compact text.</param>
internal sealed record JsonName(byte[] Quoted) : JsonSelector;

internal sealed record JsonIndex(long Index) : JsonSelector;

internal sealed record JsonSlice(long Start, long End, long Step) : JsonSelector;

internal sealed record JsonWildcard : JsonSelector;

/// <summary>A condition, which selects the children that meet it.</summary>
internal abstract record JsonFilter : JsonSelector;

/// <param name="NeedsAll">True for <c>&amp;&amp;</c>, false for <c>||</c>.</param>
internal sealed record JsonJunction(bool NeedsAll, List<JsonFilter> Parts) : JsonFilter;

internal sealed record JsonNegation(JsonFilter Inner) : JsonFilter;

internal sealed record JsonExistence(JsonOperand Operand) : JsonFilter;

/// <summary>Holds if any value of the left side is in the relation to any value of the right side.</summary>
internal sealed record JsonComparison(JsonOperand Left, JsonRelation Relation, JsonOperand Right) : JsonFilter;

/// <summary>A literal, or a path from the root or from the value that the filter tests.</summary>
internal sealed record JsonOperand(byte[]? Literal, bool IsRelative = false, List<JsonStep>? Steps = null)
{
    /// <summary>The compiled form of a literal that follows <c>=~</c>.</summary>
    public Pattern? Pattern { get; init; }
}

internal enum JsonRelation
{
    Equal,
    NotEqual,
    Matches,
    LessOrEqual,
    GreaterOrEqual,
    Less,
    Greater,
}
