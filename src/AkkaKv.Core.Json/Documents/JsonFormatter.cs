namespace AkkaKv.Core.Json;

/// <summary>Writes values of a document as text: compact, or with the white space that JSON.GET was given.</summary>
internal ref struct JsonFormatter(JsonTree document, JsonBuffer output)
{
    private int _level;
    private bool _isEmpty;

    public ReadOnlySpan<byte> Indent { get; set; }

    public ReadOnlySpan<byte> NewLine { get; set; }

    /// <summary>What follows the colon after a name.</summary>
    public ReadOnlySpan<byte> Space { get; set; }

    public readonly bool IsCompact => Indent.IsEmpty && NewLine.IsEmpty && Space.IsEmpty;

    public void Write(in JsonNode node)
    {
        if (!node.IsSplit && (IsCompact || !node.IsContainer))
        {
            output.Add(node.Text);
            return;
        }

        var kind = node.Kind;
        Open(kind);
        foreach (var child in document.ChildrenOf(node))
        {
            BeginChild(child.Prefix);
            Write(child);
        }

        Close(kind);
    }

    /// <summary>Writes values as an array.</summary>
    public void Write(List<JsonNode> nodes)
    {
        Open(JsonKind.Array);
        for (var i = 0; i < nodes.Count && !document.Budget.IsExhausted; i++)
        {
            BeginChild(prefix: []);
            Write(nodes[i]);
        }

        Close(JsonKind.Array);
    }

    public void Open(JsonKind kind)
    {
        output.Add(kind == JsonKind.Array ? '[' : '{');
        (_level, _isEmpty) = (_level + 1, true);
    }

    /// <param name="prefix">The name of a member with its colon; empty in an array.</param>
    public void BeginChild(scoped ReadOnlySpan<byte> prefix)
    {
        if (!_isEmpty) output.Add(',');
        _isEmpty = false;
        BreakLine();
        if (!prefix.IsEmpty) output.Add(prefix).Add(Space);
    }

    public void Close(JsonKind kind)
    {
        _level--;
        if (!_isEmpty) BreakLine();
        _isEmpty = false;
        output.Add(kind == JsonKind.Array ? ']' : '}');
    }

    private readonly void BreakLine()
    {
        if (IsCompact || !document.Budget.Visit(_level)) return;
        output.Add(NewLine);
        for (var i = 0; i < _level; i++) output.Add(Indent);
    }
}
