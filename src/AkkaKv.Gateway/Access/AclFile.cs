using System.Collections.Immutable;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using AkkaKv.Core.Access;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Access;

/// <summary>
/// A users file as an editor saves it. <see cref="UserList.Read(string, out UserList)"/> is part of the replicated state machine and cannot
/// change, so the file is first converted to the format that it expects.
/// </summary>
/// <param name="Text">The file in that parser's format: one character per byte, with the file's line numbers.</param>
/// <param name="Warnings">The lines that may not mean what their author intended, each with the cause but without its text.</param>
internal sealed partial record AclFile(string Text, ImmutableArray<string> Warnings)
{
    /// <summary>Matches the end of a token whose last UTF-8 byte is white space in Latin-1, as that of à or Å is.</summary>
    private const string TrimmedEnd = @"[\xC2-\xF4][\x80-\xBF]{0,2}[\x85\xA0](?= |$)";

    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">The file cannot be read.</exception>
    public static AclFile Read(string file)
    {
        // Without a byte order mark, the bytes are used unchanged, as in Redis. With one, the text becomes UTF-8, which clients send.
        var (text, encoding) = BoundedText.Read(File.OpenRead(file), Encoding.Latin1);
        if (!encoding.Equals(Encoding.Latin1))
            text = BoundedText.Latin1(Encoding.UTF8.GetBytes(text), BoundedText.BytesMax);
        return Of(text);
    }

    /// <summary>
    /// Writes users as a file that gives them the same permissions. Returns the reason why there is no such file, or null.
    /// </summary>
    public static string? Format(UserList users, out string text)
    {
        text = "";
        var lines = new StringBuilder();
        foreach (var user in users.Users.Select(static user => user.WithoutRedundantKeys()))
        {
            if (UserList.Read(Of(user.ToString()).Text, out var read) is not null || !read.IsSameAs(UserList.Open.With(user)))
            {
                return $"an ACL file cannot describe the user '{BoundedText.Quote(Encoding.Latin1.GetBytes(user.Name))}', because "
                    + "its name or a rule contains white space, ends in a parenthesis, or ends in the byte 0x85 or 0xA0";
            }

            lines.Append(user).Append('\n');
        }

        text = lines.ToString();
        return text.Length > UserList.TextBytesMax ? $"the users take more than the {UserList.TextBytesMax} bytes of an ACL file" : null;
    }

    private static AclFile Of(string text)
    {
        var lines = text.Replace('\t', ' ').Split(["\r\n", "\n", "\r"], StringSplitOptions.None);
        var warnings = lines.Select(static (line, i) => FindDoubt(line) is { } doubt ? $"line {i + 1}: {doubt}" : null).OfType<string>();
        if (string.IsNullOrWhiteSpace(text))
            warnings = ["the file is empty, so every client has all permissions without a password"];
        return new AclFile(string.Join('\n', lines.Select(HashTrimmedPasswords)), [.. warnings]);
    }

    private static string HashTrimmedPasswords(string line) =>
        TrimmedPassword().Replace(line, static rule => User.WithoutPassword(rule.Value));

    private static string? FindDoubt(string line) =>
        line.AsSpan().TrimStart().StartsWith('#') ? null
        : !Utf8.IsValid(Encoding.Latin1.GetBytes(line)) ? "the line is not valid UTF-8, which most clients send; save the file as UTF-8"
        : QuotedPassword().IsMatch(line) ? "the quotes are part of the password; an ACL file has no quoting"
        : VariablePassword().IsMatch(line) ? "a variable is not replaced in an ACL file, so its name is the password"
        : TrimmedToken().IsMatch(HashTrimmedPasswords(line)) ? "a name or pattern ends in a character such as à, which loses its last byte"
        : null;

    [GeneratedRegex("(?<= )[<>][^ ]*" + TrimmedEnd)]
    private static partial Regex TrimmedPassword();

    [GeneratedRegex(TrimmedEnd)]
    private static partial Regex TrimmedToken();

    [GeneratedRegex(""" >(["'])[^ ]*\1( |$)""")]
    private static partial Regex QuotedPassword();

    [GeneratedRegex(@" >\$(\{\??\w+\}|[A-Z_][A-Z0-9_]*)( |$)")]
    private static partial Regex VariablePassword();
}
