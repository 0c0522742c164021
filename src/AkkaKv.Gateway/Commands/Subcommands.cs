using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>
/// Builds and dispatches container commands. A subcommand such as <c>xgroup|create</c> is a table entry with its own arity, flags and keys.
/// Its parent gets a generated entry, which implements HELP.
/// </summary>
internal static class Subcommands
{
    /// <summary>Returns the top-level commands, including a generated container for each group of subcommands.</summary>
    public static ImmutableArray<Declaration> Gather(Declaration[] rows) =>
    [
        .. rows.Where(row => row.Parent is null),
        .. rows.Where(row => row.Parent is not null).GroupBy(row => row.Parent!).Select(ParentOf),
    ];

    public static Declaration? Find(LocalCommand parent, ReadOnlySpan<byte> word)
    {
        foreach (var row in parent.Subcommands)
        {
            if (Ascii.EqualsIgnoreCase(word, row.Name.AsSpan(parent.Name.Length + 1)))
                return row;
        }

        return null;
    }

    /// <summary>Returns the error for a request that matched a container but none of its subcommands; null for HELP.</summary>
    public static string? Objection(LocalCommand parent, RequestArguments arguments) =>
        Words.Is(arguments[1], "HELP"u8) ? null : Errors.UnknownSubcommand(arguments, parent.Name);

    private static LocalCommand ParentOf(IGrouping<string, Declaration> rows)
    {
        var name = rows.Key.ToUpperInvariant();
        var line = string.Create(CultureInfo.InvariantCulture, $"{name} subcommand [argument ...]");
        return new(rows.First().Group, line, $"A group of subcommands; see {name} HELP.", CommandFlags.None, Answer)
        {
            Subcommands = [.. rows],
        };
    }

    private static void Answer(ClientSession session, RequestArguments arguments)
    {
        var parent = (LocalCommand)CommandTable.Find(arguments[0])!;
        session.Replies.Lines([.. parent.Subcommands.SelectMany(LinesOf)]);
    }

    private static string[] LinesOf(Declaration row) =>
        [$"{row.Name.Replace('|', ' ').ToUpperInvariant()} {row.Syntax}".TrimEnd(), "    " + row.Summary];
}
