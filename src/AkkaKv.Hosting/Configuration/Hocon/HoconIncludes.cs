using System.Text.RegularExpressions;

namespace AkkaKv.Hosting.Configuration;

/// <summary>
/// Replaces each <c>include</c> statement with the tokens of its file. The path is relative to the including file. As HOCON specifies, a
/// missing file is an error only for <c>include required("file")</c>.
/// </summary>
internal sealed partial class HoconIncludes(ConfigurationWarnings warnings)
{
    /// <summary>The longest chain of includes. A longer one is taken for a cycle, which paths with links would hide.</summary>
    private const int DepthMax = 20;

    /// <summary>Returns the tokens of a file and of all that it includes.</summary>
    /// <exception cref="ConfigurationProblemException">A file is unreadable or not valid HOCON.</exception>
    public List<HoconToken> Expand(ConfigurationText source, int depth = 0)
    {
        RedisConfiguration.RejectFile(source);
        var tokens = HoconLexer.Split(source);
        var expanded = new List<HoconToken>();
        var startsMember = true;
        for (var i = 0; i < tokens.Count; i++)
        {
            var token = tokens[i];
            if (startsMember && token is { Kind: HoconTokenKind.Word, Text: "include" } && StatementAt(tokens, i) is { } statement)
            {
                expanded.AddRange(Include(statement, depth));
                i += statement.Count - 1;
                if (tokens.ElementAtOrDefault(i + 1)?.Kind == HoconTokenKind.Comma)
                    i++;
                continue;
            }

            expanded.Add(token);
            if (token.Kind != HoconTokenKind.Space)
                startsMember = token.Kind is HoconTokenKind.LineEnd or HoconTokenKind.Comma or HoconTokenKind.ObjectStart;
        }

        return HoconLexer.RequireMatchingBrackets(expanded);
    }

    /// <summary>Returns the tokens of the statement, or null if <c>include</c> is an ordinary key or value here.</summary>
    private static List<HoconToken>? StatementAt(List<HoconToken> tokens, int start)
    {
        List<HoconToken> statement = [.. tokens.Skip(start).TakeWhile(static token =>
            token.Kind is HoconTokenKind.Word or HoconTokenKind.Space or HoconTokenKind.Quoted or HoconTokenKind.Verbatim)];
        return statement.Count(static token => !token.IsTrivia) > 1 ? statement : null;
    }

    private List<HoconToken> Include(List<HoconToken> statement, int depth)
    {
        var line = statement[0].Line;
        var form = Statement().Match(string.Concat(statement.Select(static token => token.Windows1252Text)));
        if (!form.Success)
            throw line.Problem("invalid include (use include \"file\" or include required(\"file\"))");
        if (depth == DepthMax)
            throw line.Problem($"includes are nested more than {DepthMax} deep; does a file include itself?");

        // A backslash in a path is never an escape sequence, unless it is doubled.
        var path = form.Groups["path"].Value.Replace(@"\\", @"\", StringComparison.Ordinal);
        var file = Path.Combine(Path.GetDirectoryName(line.File) ?? "", path);
        if (!Path.HasExtension(file) && !File.Exists(file))
            file += ".conf";
        try
        {
            return [.. WithoutRootBraces(Expand(ConfigurationText.Read(file), depth + 1)), new(HoconTokenKind.LineEnd, "\n", line)];
        }
        catch (ConfigurationProblemException e) when (e.InnerException is FileNotFoundException or DirectoryNotFoundException)
        {
            if (form.Groups["required"].Success)
                throw line.Problem($"the included file {file} does not exist");
            warnings.Add(line, $"the included file {file} does not exist, and is ignored");
            return [];
        }
    }

    private static List<HoconToken> WithoutRootBraces(List<HoconToken> tokens)
    {
        var (first, last) = (tokens.FindIndex(static token => !token.IsTrivia), tokens.FindLastIndex(static token => !token.IsTrivia));
        return first >= 0 && tokens[first].Kind == HoconTokenKind.ObjectStart ? tokens[(first + 1)..last] : tokens;
    }

    [GeneratedRegex("""^include\s*(?<required>required\(\s*)?(file\(\s*)?"+(?<path>[^"]+)"+[\s)]*$""")]
    private static partial Regex Statement();
}
