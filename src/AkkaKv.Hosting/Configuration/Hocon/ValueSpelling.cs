using System.Text.RegularExpressions;

namespace AkkaKv.Hosting.Configuration;

/// <summary>
/// Finds values that HOCON reads otherwise than their author probably meant. A value with only one sensible reading is corrected; any
/// other keeps HOCON's reading and gets a warning.
/// </summary>
internal static partial class ValueSpelling
{
    /// <exception cref="ConfigurationProblemException">The value has an invalid escape sequence.</exception>
    public static void Review(HoconAssignment assignment, ConfigurationWarnings warnings)
    {
        if (assignment.Parts.Count == 0)
            return;

        var isPath = assignment.Path.EndsWith("-file", StringComparison.Ordinal)
            || assignment.Path.EndsWith("-directory", StringComparison.Ordinal);
        if (isPath && IsGarbledPathInUse(assignment))
        {
            warnings.Add(assignment, "a backslash or the file's encoding garbles this path; it is used because it exists, so rename it");
            return;
        }

        foreach (var part in assignment.Parts)
            Correct(part, isPath, assignment, warnings);
        if (FindDoubt(assignment) is { } doubt)
            warnings.Add(assignment, doubt);
    }

    /// <summary>An earlier release may have stored data under the garbled name. The corrected path would lead to an empty store.</summary>
    private static bool IsGarbledPathInUse(HoconAssignment assignment) =>
        assignment.Parts.Exists(static part => part.Text != part.Windows1252Text || HasLiteralBackslashes(part))
        && assignment.Parts.TrueForAll(static part => part.Value is not null)
        && Path.Exists(ValueOf(assignment));

    private static void Correct(HoconToken part, bool isPath, HoconAssignment assignment, ConfigurationWarnings warnings)
    {
        if (part.Text != part.Windows1252Text)
        {
            part.Text = part.Windows1252Text;
            warnings.Add(assignment, "the value is not valid UTF-8, and is read as Windows-1252; save the file as UTF-8");
        }

        if (isPath && HasLiteralBackslashes(part))
            part.Text = HoconToken.Quote(part.Text[1..^1]);
        if (part.Value is null)
            throw part.Line.Problem($@"{assignment.Path}: invalid escape sequence; write \\ for a backslash");
    }

    /// <summary>No path has control characters, so in <c>"D:\redis\backup"</c> the backslashes are separators.</summary>
    private static bool HasLiteralBackslashes(HoconToken part) =>
        part.Kind == HoconTokenKind.Quoted && part.Text.Contains('\\') && (part.Value?.Any(char.IsControl) ?? true);

    private static string? FindDoubt(HoconAssignment assignment)
    {
        var (parts, value) = (assignment.Parts, ValueOf(assignment));
        var quoted = parts.Where(static part => part.Kind == HoconTokenKind.Quoted).Select(static part => part.Value!).ToList();
        return value switch
        {
            _ when assignment.TouchesComment =>
                "# and // start a comment, which cuts the value short; put the value in double quotes, or a space before the comment",
            ['\'' or '‘' or '“' or '„', ..] when parts[0].Kind == HoconTokenKind.Word =>
                "single and typographic quotes are part of the value; use straight double quotes",
            [.., ';'] when parts[^1].Kind == HoconTokenKind.Word =>
                "the final semicolon is part of the value; remove it, or put it in double quotes",
            _ when quoted.Exists(VariableReference().IsMatch) =>
                "a variable in quotes is not replaced; write ${NAME} without quotes, or use triple quotes if the text is meant literally",
            _ when quoted.Exists(static text => text.Any(char.IsControl)) =>
                @"the value has a control character; write \\ for a backslash",
            _ when value.AsSpan().Trim().Length < value.Length => "the white space around the value is removed, even in quotes",
            _ when parts.Count > 1 && quoted.Count > 0 && !assignment.Substitutions.Any() =>
                "double quotes inside the value are removed; quote the whole value, and write \\\" for each of them",
            _ => null,
        };
    }

    private static string ValueOf(HoconAssignment assignment) => string.Concat(assignment.Parts.Select(static part => part.Value));

    /// <summary>Matches the notations of HOCON, Kubernetes, a Unix shell and Windows.</summary>
    [GeneratedRegex(@"\$\{\??\w[^}]*\}|\$\(\w+\)|^\$[A-Z_][A-Z0-9_]*(/|$)|^%\w+%")]
    private static partial Regex VariableReference();
}
