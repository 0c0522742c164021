namespace AkkaKv.Server.Tests.Reference;

internal static class Markdown
{
    /// <summary>Returns the lines of a table. A bar ends a cell even inside backticks, so it is escaped.</summary>
    public static IEnumerable<string> Table(string[] header, IEnumerable<string[]> rows) =>
        [Row(header), string.Concat(header.Select(static _ => "|---")) + "|", .. rows.Select(Row)];

    /// <summary>Formats each name as code, and separates them by commas.</summary>
    public static string Code(params IEnumerable<string> names) => string.Join(", ", names.Select(static name => $"`{name}`"));

    /// <summary>Keeps a placeholder in angle brackets from being taken for an HTML tag.</summary>
    public static string Escape(string text) => text.Replace("<", "&lt;", StringComparison.Ordinal);

    private static string Row(string[] cells) =>
        string.Concat(cells.Select(static cell => $"| {cell.Replace("|", "\\|", StringComparison.Ordinal)}".TrimEnd() + " ")) + "|";
}
