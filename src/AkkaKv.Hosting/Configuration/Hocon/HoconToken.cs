using System.Text.RegularExpressions;

namespace AkkaKv.Hosting.Configuration;

/// <summary>The lexical elements of HOCON.</summary>
internal enum HoconTokenKind
{
    Space,
    LineEnd,
    Comment,

    /// <summary>Unquoted text.</summary>
    Word,

    /// <summary>A string in double quotes, with escape sequences.</summary>
    Quoted,

    /// <summary>A string in triple quotes, without escape sequences.</summary>
    Verbatim,

    /// <summary><c>${name}</c> or <c>${?name}</c>.</summary>
    Substitution,

    /// <summary>The <c>=</c> or <c>:</c> after a key.</summary>
    Separator,
    Comma,
    ObjectStart,
    ObjectEnd,
    ListStart,
    ListEnd,
}

/// <summary>A line of a configuration file.</summary>
internal readonly record struct ConfigurationLine(string File, int Number)
{
    public ConfigurationProblemException Problem(string problem) => new($"{this}: {problem}");

    public override string ToString() => $"{File}: line {Number}";
}

/// <summary>A token of a configuration file, with the line that it comes from.</summary>
internal sealed partial class HoconToken(HoconTokenKind kind, string text, ConfigurationLine line)
{
    public HoconTokenKind Kind => kind;

    public ConfigurationLine Line => line;

    /// <summary>The text that Akka.NET's parser receives: initially that of the file, later a correction or a variable's value.</summary>
    public string Text { get; set; } = text;

    /// <summary>The text of the file in the reading of <see cref="ConfigurationText.Windows1252Text"/>.</summary>
    public string Windows1252Text { get; init; } = text;

    public bool IsTrivia => kind is HoconTokenKind.Space or HoconTokenKind.LineEnd or HoconTokenKind.Comment;

    /// <summary>The string that <see cref="Text"/> stands for; null if it has an invalid escape sequence.</summary>
    public string? Value => kind switch
    {
        HoconTokenKind.Quoted => ValidEscapes().IsMatch(Text) ? Regex.Unescape(Text[1..^1]) : null,
        HoconTokenKind.Verbatim => Text[3..^3],
        _ => Text,
    };

    /// <summary>Returns the quoted string that stands for <paramref name="value"/>.</summary>
    public static string Quote(string value) =>
        $"\"{value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    [GeneratedRegex("""^(?>[^\\]+|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4})*$""")]
    private static partial Regex ValidEscapes();
}
