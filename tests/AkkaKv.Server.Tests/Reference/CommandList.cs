using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands.Introspection;
using AkkaKv.Gateway.Sentinel;

namespace AkkaKv.Server.Tests.Reference;

/// <summary>Lists the commands that COMMAND describes, and those of the Sentinel port, with a table for each group.</summary>
internal static class CommandList
{
    public static IEnumerable<string> Write()
    {
        var groups = CommandCatalog.All.Concat(SentinelCommands.Commands).Where(IsListed).GroupBy(static command => command.Group)
            .OrderBy(static group => group.Key, StringComparer.Ordinal).ToList();
        return
        [
            .. groups.Select(static group => $"- [{group.Key}](#{group.Key})"),
            .. groups.SelectMany(WriteGroup),
        ];
    }

    /// <summary>Omits HELP, and a container such as XGROUP that does nothing without a subcommand.</summary>
    private static bool IsListed(CommandSpec command) =>
        !command.Name.EndsWith("|help", StringComparison.Ordinal) && (CommandCatalog.SubcommandsOf(command).IsEmpty || command.Accepts(1));

    private static IEnumerable<string> WriteGroup(IGrouping<string, CommandSpec> group) =>
    [
        "", $"## {group.Key}", "",
        .. Markdown.Table(["Command", "Summary", "ACL categories", "Since"], group.OrderBy(NameOf, StringComparer.Ordinal).Select(RowOf)),
    ];

    private static string[] RowOf(CommandSpec command) =>
    [
        Markdown.Code($"{NameOf(command)} {command.Syntax}".TrimEnd()), Markdown.Escape(command.Summary),
        SentinelCommands.Commands.Contains(command) ? "" : Markdown.Code(CategoriesOf(command)),
        command is Operation operation ? ReleaseOf(operation.Level) : "",
    ];

    private static string NameOf(CommandSpec command) => command.Name.Replace('|', ' ').ToUpperInvariant();

    private static IEnumerable<string> CategoriesOf(CommandSpec command) =>
        from category in Enum.GetValues<Categories>()
        where category is not (Categories.None or Categories.All) && command.Categories.HasFlag(category)
        select $"@{category.ToString().ToLowerInvariant()}";

    private static string ReleaseOf(int level) => level switch
    {
        FeatureLevel.Initial => "",
        FeatureLevel.V2 => "0.1.0",
        <= FeatureLevel.V5 => "0.2.0",
        FeatureLevel.V6 => "0.3.0",
        FeatureLevel.V7 => "0.4.0",
        FeatureLevel.V8 => "0.5.0",
        _ => throw new InvalidOperationException($"Name the release of feature level {level} in {nameof(CommandList)}."),
    };
}
