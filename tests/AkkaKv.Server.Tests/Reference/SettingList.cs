using System.Text.RegularExpressions;

namespace AkkaKv.Server.Tests.Reference;

/// <summary>
/// Turns the reference configuration into one section for each comment and the settings below it. The hosting tests check that file against
/// the options and their defaults.
/// </summary>
internal static partial class SettingList
{
    public static IEnumerable<string> Write(string[] referenceFile)
    {
        var lines = referenceFile.SkipWhile(static line => line != "akkakv {").Skip(1).SkipLast(1).Select(static line => line.Trim());
        return string.Join('\n', lines).Split("\n\n").SelectMany(static block => WriteSection(block.Split('\n')));
    }

    private static IEnumerable<string> WriteSection(string[] block)
    {
        var assignments = block.Where(static line => !line.StartsWith('#')).ToList();
        var section = assignments[0].EndsWith('{') ? assignments[0].TrimEnd(' ', '{') : null;
        var settings = assignments.Select(static line => line.Split(" = ", 2)).Where(static parts => parts.Length == 2)
            .Select(parts => (Name: section is null ? parts[0] : $"{section}.{parts[0]}", Default: parts[1])).ToList();
        return
        [
            "", $"### {section ?? string.Join(", ", settings.Select(static setting => setting.Name))}", "",
            settings is [var only]
                ? $"Default: {Markdown.Code(only.Default)}"
                : $"Defaults: {Markdown.Code(settings.Select(static setting => $"{setting.Name} = {setting.Default}"))}",
            "", .. WriteComment(block.Where(static line => line.StartsWith('#')).Select(static line => line[2..])),
        ];
    }

    /// <summary>A line that begins a sentence with a key or value and a colon, such as "off: ", begins a list item.</summary>
    private static IEnumerable<string> WriteComment(IEnumerable<string> comment)
    {
        var (previous, isInList) = ("", false);
        foreach (var line in comment)
        {
            var text = ManualPage().Replace(Markdown.Escape(line), "[$0](../$1)");
            if ((previous == "" || previous.EndsWith('.')) && Label().Match(text) is { Success: true } label)
            {
                if (previous != "" && !isInList) yield return "";
                yield return $"- {Markdown.Code(label.Value.Split(", "))}{text[label.Length..]}";
                isInList = true;
            }
            else
            {
                yield return isInList ? $"  {text}" : text;
            }

            previous = line;
        }
    }

    [GeneratedRegex("^[a-z-]+(, [a-z-]+)*( = [a-z]+)?(?=: )")]
    private static partial Regex Label();

    [GeneratedRegex(@"docs/([\w-]+\.md)")]
    private static partial Regex ManualPage();
}
