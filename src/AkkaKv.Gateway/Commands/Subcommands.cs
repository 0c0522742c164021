using System.Collections.Immutable;
using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands.Introspection;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>
/// Builds and dispatches container commands. A subcommand such as <c>xgroup|create</c> is a table entry with its own arity, flags and keys.
/// Its parent gets a generated entry, which implements HELP.
/// </summary>
internal static class Subcommands
{
    /// <summary>Returns the top-level commands, including a generated container for each group of subcommands.</summary>
    public static ImmutableArray<CommandSpec> Group(CommandSpec[] commands) =>
    [
        .. commands.Where(command => command.Parent is null),
        .. commands.Where(command => command.Parent is not null).GroupBy(command => command.Parent!).Select(ParentOf),
    ];

    /// <summary>Returns the subcommand that a request names, or the command itself if there is none.</summary>
    public static CommandSpec? Resolve(CommandSpec? command, RequestArguments arguments) =>
        command is LocalCommand { Subcommands.IsEmpty: false } parent && arguments.Count > 1
            ? Find(parent, parent.Subcommands, arguments[1]) ?? parent
            : command;

    public static CommandSpec? Find(CommandSpec parent, ImmutableArray<CommandSpec> subcommands, ReadOnlySpan<byte> name)
    {
        foreach (var command in subcommands)
        {
            if (Ascii.EqualsIgnoreCase(name, command.Name.AsSpan(parent.Name.Length + 1)))
                return command;
        }

        return null;
    }

    /// <summary>Returns the error for a request that matched a container but none of its subcommands; null for HELP.</summary>
    public static string? Validate(LocalCommand parent, RequestArguments arguments) =>
        arguments.Is(1, "HELP"u8) ? null : Errors.UnknownSubcommand(arguments, parent.Name);

    /// <summary>Returns the lines of a command's HELP: the syntax and summary of each subcommand.</summary>
    public static string[] HelpFor(CommandSpec parent) => HelpFor(parent, CommandCatalog.SubcommandsOf(parent));

    /// <inheritdoc cref="HelpFor(CommandSpec)"/>
    public static string[] HelpFor(CommandSpec parent, ImmutableArray<CommandSpec> subcommands) =>
    [
        $"{parent.Name.ToUpperInvariant()} <subcommand> [<argument> ...], where <subcommand> is one of:",
        .. subcommands.SelectMany(LinesOf),
    ];

    private static LocalCommand ParentOf(IGrouping<string, CommandSpec> commands)
    {
        var name = commands.Key.ToUpperInvariant();
        var syntax = $"{name} subcommand [argument ...]";
        return new(commands.First().Group, syntax, $"A group of subcommands; see {name} HELP.", CommandFlags.None, WriteHelp)
        {
            Subcommands = [.. commands],
        };
    }

    private static void WriteHelp(CommandContext context, RequestArguments arguments) =>
        context.Replies.Lines(HelpFor(CommandTable.Find(arguments[0])!));

    private static string[] LinesOf(CommandSpec command) =>
        [$"{command.Name.Replace('|', ' ').ToUpperInvariant()} {command.Syntax}".TrimEnd(), "    " + command.Summary];
}
