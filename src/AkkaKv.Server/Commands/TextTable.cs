using System.Text;

namespace AkkaKv.Server.Commands;

/// <summary>Formats rows as aligned text. The first row is the header. Numeric columns, except the first, are right-aligned.</summary>
internal sealed class TextTable(IReadOnlyList<string[]> rows)
{
    private const string Gap = "  ";

    public override string ToString()
    {
        var text = new StringBuilder();
        foreach (var row in rows)
            text.Append(string.Join(Gap, row.Select(Align)).TrimEnd()).Append('\n');
        return text.ToString();
    }

    private string Align(string cell, int column) => IsNumber(column) ? cell.PadLeft(WidthOf(column)) : cell.PadRight(WidthOf(column));

    private int WidthOf(int column) => rows.Max(row => column < row.Length ? row[column].Length : 0);

    private bool IsNumber(int column) => column > 0 && rows.Skip(1).Any(row => column < row.Length)
        && rows.Skip(1).All(row => column >= row.Length || IsNumber(row[column]));

    /// <summary>An address may begin with a digit too, but has a colon.</summary>
    private static bool IsNumber(string cell) =>
        cell.FirstOrDefault('0') is (>= '0' and <= '9') or '-' or '+' or '?' && !cell.Contains(':', StringComparison.Ordinal);
}
