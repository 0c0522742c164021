namespace AkkaKv.Hosting.Configuration;

/// <summary>
/// Finds the assignments among the tokens of a file. Akka.NET's parser continues on the next line if a value or its <c>=</c> is missing,
/// and so would give one setting the value of the next. For AkkaKv's own settings, this class rejects or repairs those cases.
/// </summary>
internal sealed class HoconOutline
{
    private readonly List<HoconToken> _tokens;
    private readonly List<HoconAssignment> _assignments = [];
    private int _next;

    private HoconOutline(List<HoconToken> tokens) => _tokens = tokens;

    /// <summary>The kind of the next token; the end of the file closes the root object.</summary>
    private HoconTokenKind NextKind => KindAt(_next);

    /// <summary>Returns all assignments. The brackets must match, which <see cref="HoconLexer"/> ensures.</summary>
    /// <exception cref="ConfigurationProblemException">A setting is malformed.</exception>
    public static List<HoconAssignment> Read(List<HoconToken> tokens)
    {
        var outline = new HoconOutline(tokens);
        outline.ReadObject("");
        return outline._assignments;
    }

    private void ReadObject(string path)
    {
        for (SkipTrivia(); NextKind != HoconTokenKind.ObjectEnd; SkipTrivia())
        {
            if (NextKind is HoconTokenKind.Word or HoconTokenKind.Quoted)
                ReadMember(path);
            else
                ReadPart(path);
        }

        _next++;
    }

    private void ReadList(string path)
    {
        var index = 0;
        for (SkipTrivia(); NextKind != HoconTokenKind.ListEnd; SkipTrivia())
            ReadValue($"{path}[{index++}]", _next, isBlock: false);
        _next++;
    }

    private void ReadMember(string parent)
    {
        var start = _next;
        _next = EndOfKey(start);
        var key = string.Concat(_tokens[start.._next].Select(static token => token.Value)).Trim();
        var path = parent.Length == 0 ? key : $"{parent}.{key}";
        var isAkkaSetting = HoconAssignment.IsWithin(path, "akka");

        // Akka.NET's parser ignores the brackets in `servers[] = ...`.
        if (NextKind == HoconTokenKind.ListStart && KindAt(_next + 1) == HoconTokenKind.ListEnd)
            _next += 2;
        SkipTrivia();
        var isBlock = NextKind == HoconTokenKind.ObjectStart;
        if (NextKind == HoconTokenKind.Separator)
        {
            var separator = _tokens[_next++];
            var valueStart = _next;
            SkipTrivia();
            if (!isAkkaSetting && IsValueMissing(separator))
            {
                separator.Text = "= null";
                _next = valueStart;
            }
        }
        else if (!isBlock && !isAkkaSetting)
        {
            // The text is not repeated, because it may be part of a password.
            throw _tokens[start].Line.Problem("expected name = value; a value with a comma or other punctuation needs double quotes");
        }

        ReadValue(path, start, isBlock);
        if (!isAkkaSetting && NextKind == HoconTokenKind.Separator && KindAt(_next - 1) is HoconTokenKind.Word or HoconTokenKind.Space)
            throw _tokens[_next].Line.Problem($"'{_tokens[_next].Text}' in a value is allowed only in a quoted string");
    }

    private bool IsValueMissing(HoconToken separator) => NextKind switch
    {
        HoconTokenKind.ObjectEnd or HoconTokenKind.Comma => true,
        HoconTokenKind.Word or HoconTokenKind.Quoted =>
            _tokens[_next].Line != separator.Line && KindAt(EndOfKey(_next)) is HoconTokenKind.Separator or HoconTokenKind.ObjectStart,
        _ => false,
    };

    /// <param name="path">The value's path.</param>
    /// <param name="start">The index of the assignment's first token.</param>
    /// <param name="isBlock">Whether the value is a section whose braces follow its key without a separator.</param>
    private void ReadValue(string path, int start, bool isBlock)
    {
        var parts = new List<HoconToken>();
        while (NextKind is HoconTokenKind.Word or HoconTokenKind.Quoted or HoconTokenKind.Verbatim or HoconTokenKind.Substitution
            or HoconTokenKind.Space or HoconTokenKind.ObjectStart or HoconTokenKind.ListStart)
        {
            // In `a { } b { }`, the next member follows on the same line.
            if (isBlock && NextKind is HoconTokenKind.Word or HoconTokenKind.Quoted)
                break;
            if (ReadPart(path) is { } part)
                parts.Add(part);
        }

        var touchesComment = NextKind == HoconTokenKind.Comment && KindAt(_next - 1) == HoconTokenKind.Word;

        // A line break means the same as a comma, which Akka.NET's parser rejects after a section.
        if (NextKind == HoconTokenKind.Comma)
            _tokens[_next++].Text = isBlock ? "\n" : ",";
        var length = parts.FindLastIndex(static part => !part.IsTrivia) + 1;
        _assignments.Add(new HoconAssignment(path, _tokens[start.._next], parts[..length], touchesComment));
    }

    /// <summary>Consumes one token and returns it, or a whole object or list and returns null.</summary>
    private HoconToken? ReadPart(string path)
    {
        var token = _tokens[_next++];
        if (token.Kind == HoconTokenKind.ObjectStart)
            ReadObject(path);
        else if (token.Kind == HoconTokenKind.ListStart)
            ReadList(path);
        else
            return token;
        return null;
    }

    private int EndOfKey(int index)
    {
        while (KindAt(index) is HoconTokenKind.Word or HoconTokenKind.Quoted or HoconTokenKind.Space)
            index++;
        return index;
    }

    private void SkipTrivia()
    {
        while (_next < _tokens.Count && _tokens[_next].IsTrivia)
            _next++;
    }

    private HoconTokenKind KindAt(int index) => index < _tokens.Count ? _tokens[index].Kind : HoconTokenKind.ObjectEnd;
}
