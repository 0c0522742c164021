using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Expressions;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search;

/// <summary>Writes a parsed query in the notation of Redis's FT.EXPLAIN, from which tools draw its tree.</summary>
internal sealed class QueryExplainer(IndexDefinition definition, WorkBudget budget)
{
    /// <summary>A byte of a line is in several strings, and in the reply.</summary>
    private const int Copies = 8;
    private const int LineBytes = 64;

    // A line is charged only when it is complete, so the names, terms and keys in it are cut.
    private const int TextBytesMax = 1024;
    private const int KeysMax = 100;

    private readonly int _textFields = definition.Fields.Count(static field => field.Kind == FieldKind.Text);
    private int _depth;

    /// <summary>The lines, with one character for each byte.</summary>
    public List<string> Lines { get; } = [];

    public static string TextOf(ReadOnlySpan<byte> bytes) =>
        BoundedText.Latin1(bytes, TextBytesMax) + (bytes.Length > TextBytesMax ? "..." : "");

    public static string TextOf(TermPattern pattern) => (pattern.Kind, TextOf(pattern.Text)) switch
    {
        (PatternKind.Prefix, var text) => $"PREFIX{{{text}*}}",
        (PatternKind.Suffix, var text) => $"SUFFIX{{*{text}}}",
        (PatternKind.Infix, var text) => $"INFIX{{*{text}*}}",
        (PatternKind.Wildcard, var text) => $"WILDCARD{{{text}}}",
        (PatternKind.Fuzzy, var text) => $"FUZZY{{{text}}}",
        (_, "") => "\"\"",
        (_, var text) => text,
    };

    public static string TextOf(double number) => TextOf(Value.FormatRounded(number));

    public void Add(QueryNode filter, Nearest? nearest)
    {
        if (nearest is null)
        {
            Add(filter);
            return;
        }

        var clause = $"{{K={nearest.Count} nearest vectors to {TextOf(nearest.Distances)}}}";
        if (filter is AllNode and not OptionalNode) AddLine($"VECTOR {clause}");
        else AddBlock("VECTOR ", [filter], Add, $" => {clause}");
    }

    private static string Fixed(double number) => double.IsFinite(number) ? FormattableString.Invariant($"{number:F6}") : TextOf(number);

    private static string RelationOf(Bound bound) => bound.IsExclusive ? "<" : "<=";

    private static string TextOf(VectorDistances distances) =>
        $"`{TextOf(distances.Parameter)}` in vector index associated with field @{TextOf(distances.Field.Name)}"
        + (distances.Breadth is { } breadth ? $", EF_RUNTIME = {breadth}" : "")
        + (distances.Epsilon is { } epsilon ? $", epsilon = {TextOf(epsilon)}" : "")
        + (distances.IsExact ? ", HYBRID_POLICY = ADHOC_BF" : "")
        + (distances.Name is { } name ? $", yields distance as `{TextOf(name)}`" : "");

    private static string AttributesOf(QueryNode node)
    {
        var attributes = node.Weight is { } weight and not 1 ? $" $weight: {TextOf(weight)};" : "";
        if (node is AndNode { Proximity: var proximity } && proximity != default && proximity != Proximity.Phrase)
            attributes += $"{(proximity.Slop is { } slop ? $" $slop: {slop};" : "")} $inorder: {(proximity.IsInOrder ? "true" : "false")};";
        return attributes.Length == 0 ? "" : $" => {{{attributes} }}";
    }

    private static string TextOfLeaf(QueryNode node) => node switch
    {
        RangeNode { Low: var low, High: var high, Field.Name: var name } =>
            $"NUMERIC {{{Fixed(low.Value)} {RelationOf(low)} @{TextOf(name)} {RelationOf(high)} {Fixed(high.Value)}}}",
        GeoNode { Circle: var (center, radius, _, _), Field.Name: var name } =>
            $"GEO {TextOf(name)}:{{{Fixed(center.Longitude)},{Fixed(center.Latitude)} --> {Fixed(radius / 1000)} km}}",
        VectorRangeNode { Distances: var distances } =>
            $"VECTOR {{Vectors that are within {TextOf(distances.Radius)} distance radius from {TextOf(distances)}}}",
        MissingNode missing => $"ISMISSING{{{TextOf(missing.Field.Name)}}}",
        KeysNode { Keys: var keys } =>
            $"IDS {{{string.Concat(keys.Take(KeysMax).Select(static key => TextOf(key) + ","))}{(keys.Count > KeysMax ? "..." : "")}}}",
        AllNode => "<WILDCARD>",
        _ => "<empty>",
    };

    private void Add(QueryNode node)
    {
        var attributes = AttributesOf(node);
        switch (node)
        {
            case WordNode word:
                AddWord(word, attributes);
                break;
            case TagNode { Field: { } field }:
                AddTags(field, [node], attributes);
                break;
            case OrNode { Children: [TagNode { Field: { } field }, ..] tags }
                when tags.All(one => one is TagNode { Weight: null } tag && ReferenceEquals(tag.Field, field)):
                AddTags(field, tags, attributes);
                break;
            case OrNode { Children.Count: > 0 }:
                AddBlock("UNION ", node.Children, Add, attributes);
                break;
            case AndNode all:
                AddBlock(all.Proximity == Proximity.Phrase ? "EXACT " : "INTERSECT ", node.Children, Add, attributes);
                break;
            case NotNode or OptionalNode:
                AddBlock(node is NotNode ? "NOT" : "OPTIONAL", node.Children, Add, attributes);
                break;
            default:
                AddLine(TextOfLeaf(node) + attributes);
                break;
        }
    }

    private void AddTags(IndexField field, IReadOnlyList<QueryNode> tags, string attributes) =>
        AddBlock($"TAG:@{TextOf(field.Name)} ", tags, tag => AddLine(TextOf(((TagNode)tag).Pattern)), attributes);

    /// <summary>A plus sign stands for all words with that stem.</summary>
    private void AddWord(WordNode word, string attributes)
    {
        if (!budget.Visit(word.Fields.Count)) return;
        var scope = word.Fields.Count == _textFields ? ""
            : $"@{string.Join('|', word.Fields.Select(static field => TextOf(field.Name)).DefaultIfEmpty("NULL"))}:";
        var text = TextOf(word.Pattern);
        if (word.Pattern is not { Stemmer: { } stemmer, Text.Length: <= Stemmer.WordBytesMax } || !word.Fields.Any(definition.Stems))
        {
            AddLine(scope + text + attributes);
            return;
        }

        if (!budget.Visit(stemmer.ExtraCost)) return;
        var stem = TextOf(stemmer.StemOf(word.Pattern.Text, stackalloc byte[Stemmer.BufferBytes]));
        List<string> forms = [text, $"+{stem}(expanded)"];
        if (stem != text) forms.Add($"{stem}(expanded)");
        AddBlock($"{scope}UNION ", forms, form => AddLine(scope + form), attributes);
    }

    private void AddBlock<T>(string name, IReadOnlyList<T> children, Action<T> add, string suffix)
    {
        AddLine(name + "{");
        _depth++;
        for (var i = 0; i < children.Count && !budget.IsExhausted; i++) add(children[i]);
        _depth--;
        AddLine("}" + suffix);
    }

    private void AddLine(string text)
    {
        var length = (2 * _depth) + text.Length;
        if (budget.Allocate(LineBytes + ((long)Copies * length))) Lines.Add(text.PadLeft(length));
    }
}
