using System.Text.RegularExpressions;
using AkkaKv.Core.Operations;

namespace AkkaKv.Testing;

/// <summary>A line of <c>charges.txt</c>, which explains the notation.</summary>
/// <param name="Section">The name of the data on which it runs.</param>
internal sealed partial record ChargeCase(string Section, string Line)
{
    private static readonly ChargeCase[] Lines = [.. Read()];

    public static IEnumerable<ChargeCase> All => Lines.Where(static one => one.Line[0] != '+');

    /// <summary>True if the ordinary run includes the case.</summary>
    public bool IsEssential => Line[0] == '!';

    /// <summary>The commands of the line, each with the number of times that it is repeated.</summary>
    private IEnumerable<(int Times, string Text)> Parts => Line.TrimStart('+', '!', ' ').Split(" ; ").Select(static part =>
        Repetition().Match(part) is { Success: true } match ? (int.Parse(match.Groups[1].Value), match.Groups[2].Value) : (1, part));

    public IEnumerable<Operation> Operations => Parts.Select(static part => TestCommands.FindFor(part.Text.Split(' ')));

    public static IEnumerable<ChargeCase> SetupOf(string section) => Lines.Where(one => one.Section == section && one.Line[0] == '+');

    /// <param name="dump">Returns the DUMP payload of a key.</param>
    public List<string[]> Expand(Func<string, string> dump)
    {
        var parts = Parts.Select(static part => (part.Times, Text: Group().Replace(Run().Replace(part.Text, Join), Join))).ToList();
        return
        [
            .. from turn in Enumerable.Range(0, parts.Max(static part => part.Times))
               from part in parts
               where turn < part.Times
               select Array.ConvertAll(part.Text.Replace("%", $"{turn}").Split(' '), token =>
                   token.StartsWith("dump:", StringComparison.Ordinal) ? dump(token[5..]) : token.Replace('·', ' ').Replace('¶', '\n')),
        ];
    }

    private static string Join(Match match)
    {
        var (separator, count, text) = (match.Value[0] == '«' ? "" : " ", int.Parse(match.Groups[1].Value), match.Groups[2].Value);
        return (separator, text) is ("", [not '§' and var letter])
            ? new string(letter, count)
            : string.Join(separator, Enumerable.Range(0, count).Select(index => text.Replace("§", $"{index}")));
    }

    private static IEnumerable<ChargeCase> Read()
    {
        using var reader = new StreamReader(typeof(ChargeCase).Assembly.GetManifestResourceStream("charges.txt")!);
        var section = "";
        while (reader.ReadLine() is { } line)
        {
            if (line is ['[', .. var name, ']']) section = name;
            else if (line is not ("" or ['#', ..])) yield return new ChargeCase(section, line);
        }
    }

    [GeneratedRegex(@"^(\d+)× (.*)$")]
    private static partial Regex Repetition();

    [GeneratedRegex(@"«(\d+):(.*?)»")]
    private static partial Regex Run();

    [GeneratedRegex(@"‹(\d+):(.*?)›")]
    private static partial Regex Group();
}
