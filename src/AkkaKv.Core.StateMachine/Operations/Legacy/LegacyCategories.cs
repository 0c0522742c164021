using AkkaKv.Core.Access;

namespace AkkaKv.Core.Operations.Legacy;

/// <summary>Keeps the ACL categories that level 6 added from servers that do not know them.</summary>
internal static class LegacyCategories
{
    private const Categories Added =
        Categories.Json | Categories.Bloom | Categories.Cuckoo | Categories.Cms | Categories.TopK | Categories.TDigest | Categories.Search;

    /// <summary>Returns a rule of ACL SETUSER with these categories misspelled, so that it fails as it does on an older server.</summary>
    public static string Hide(string rule) =>
        string.Join(' ', rule.Split(' ').Select(static word => IsAdded(word.Trim('(', ')')) ? word.Replace("@", "@-") : word));

    /// <summary>Returns a user with the same permissions, whose rules name the commands of these categories instead.</summary>
    public static User Expand(User user) => user.WithCommands(static rule => !IsAdded(rule.Text)
        ? [rule]
        : CommandsOf(rule).Select(name => CommandRule.Parse(rule.Text[0] + name)!));

    /// <summary>FT.CURSOR and FT.CONFIG are commands of the gateway, and the only ones in these categories.</summary>
    private static IEnumerable<string> CommandsOf(CommandRule rule) => OperationTable.All
        .Where(command => rule.Matches(command, arguments: default)).Select(static command => command.Name)
        .Concat((rule.Categories & (Categories.Search | Categories.Read)) != 0 ? ["ft.cursor"] : [])
        .Concat((rule.Categories & Categories.Search) != 0 ? ["ft.config"] : []);

    private static bool IsAdded(string rule) =>
        rule is ['+' or '-', '@', ..] && CommandRule.Parse(rule) is { AppliesToAll: false } parsed && (parsed.Categories & Added) != 0;
}
