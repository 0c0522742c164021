using System.Text.RegularExpressions;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Tests.Operations.Costs;

/// <summary>The ways in which a store, and the commands on it, are extreme. Two of them find a cost that is a product of sizes.</summary>
[Flags]
public enum Extreme
{
    /// <summary>A few members, values and JSON strings are long, and differ only at their end.</summary>
    LongElements = 1,

    /// <summary>The names of keys, groups and indexes are long.</summary>
    LongNames = 2,

    /// <summary>One argument of each command is a long run of digits or of invalid UTF-8.</summary>
    LongArgument = 4,

    ManyElements = 8,

    /// <summary>Many keys and fields have expired together, and have not been removed yet.</summary>
    ManyExpired = 16,

    /// <summary>The user has many rules, and key patterns that backtrack.</summary>
    ManyRules = 32,

    /// <summary>The last one or two arguments of each command are repeated many times, unless they are long.</summary>
    ManyArguments = 64,
}

/// <summary>Draws the commands of a group of <c>commands.txt</c>, distorted as given. Any size gets the same commands.</summary>
/// <param name="Size">The length of what is long. The number of what is many is in proportion.</param>
internal sealed partial record ExtremeData(CommandGroup Group, Extreme Extreme, int Size)
{
    public const string User = "restricted";

    private const int BytesPerElement = 128;

    /// <summary>The long elements of one command. It may have hundreds of others.</summary>
    private const int LongElementsMax = 4;

    private const int ElementsPerArgument = 16;

    private int Count => Size / BytesPerElement;

    public bool Is(Extreme any) => (Extreme & any) != 0;

    /// <summary>Returns the commands that create the data. Some fail, as random commands do.</summary>
    public IEnumerable<string[]> Setup()
    {
        var random = new Random(1);
        foreach (var template in Group.Setup) yield return Draw(template, random, isSetup: true);
        var further = Extreme switch
        {
            _ when Is(Extreme.ManyElements) => Growth(random),
            Extreme.ManyExpired => Growth(random).Concat(Group.Name is "generic" or "search" or "other" ? ExpiringKeys() : []),
            Extreme.ManyRules => [["ACL", "SETUSER", "", User, "+@all", .. Enumerable.Range(0, Count / 64).SelectMany(RulesOf), "~?*"]],
            _ => [],
        };
        foreach (var command in further) yield return command;

        static string[] RulesOf(int number) => [$"-get|{number}", $"~*?*?*?*{number}!"];
    }

    public string[] Draw(ArgumentTemplate template, int seed)
    {
        var random = new Random(seed);
        var command = Draw(template, random, isSetup: false);

        // Every other command names only the first key of a type, which the setup has filled, so that sets have members in common.
        if (seed % 2 == 0) command = Array.ConvertAll(command, static word => Name().IsMatch(word) ? word[..^1] + "1" : word);
        if (Is(Extreme.ManyArguments)) command = Lengthen(command, period: 1 + (seed / 2 % 2));
        if (Is(Extreme.LongArgument) && command.Length > 1)
            command[random.Next(1, Math.Min(command.Length, 12))] = new string(random.Pick(['1', '\xFF', '*']), Size);
        return command;
    }

    private string[] Lengthen(string[] command, int period)
    {
        if (command.Length <= period || command[^period..].Any(static word => word.Length > BytesPerElement)) return command;
        return [.. command, .. Enumerable.Repeat(command[^period..], Count / ElementsPerArgument).SelectMany(static words => words)];
    }

    private string[] Draw(ArgumentTemplate template, Random random, bool isSetup)
    {
        var longElements = 0;
        var command = template.Generate(random, (pool, value) => pool switch
        {
            "member" or "value" when Is(Extreme.LongElements) && (isSetup || random.Next(3) == 0) && longElements++ < LongElementsMax =>
                new string('x', Size) + value,
            "document" when Is(Extreme.LongElements) => DocumentOf($"\"{new string('x', Size)}\"", 1),
            "document" when Is(Extreme.ManyElements) && isSetup => DocumentOf("7", Count),
            _ => value,
        });
        var prefix = new string('n', Is(Extreme.LongNames) ? Size / 40 : 0);
        return [.. command.Select((word, i) => i > 0 && Name().IsMatch(word) ? prefix + word : word)];
    }

    /// <summary>Repeats the group's commands that add to one key, each time with a new member.</summary>
    private IEnumerable<string[]> Growth(Random random)
    {
        var members = 0;
        var growing = Group.Commands.FindAll(template => Adds([.. template.Generate(random, Change)]));
        for (var (i, start) = (0, members); growing.Count > 0 && i < Count && members - start < 4 * Count; i++)
            yield return [.. growing[i % growing.Count].Generate(random, Change)];

        string Change(string pool, string value) => pool switch
        {
            "member" => $"m{members++}",
            "new-id" => "*",
            "trim" => value switch { "MINID" => "MAXLEN", _ when char.IsAsciiDigit(value[^1]) => $"{int.MaxValue}", _ => value },
            _ => value,
        };

        static bool Adds(string[] command) => command.Any(static word => word is ['m', >= '0' and <= '9', ..])
            && RandomCommands.Find(command) is { Keys.Last: 1 } operation && operation.Is(CommandFlags.DenyOutOfMemory);
    }

    private IEnumerable<string[]> ExpiringKeys() =>
        Enumerable.Range(0, Count).Select(static string[] (i) => ["SET", $"e{i}", "v", "EX", "9"]);

    private static string DocumentOf(string element, int count)
    {
        var members = Enumerable.Range(0, count).Select(i => $"\"m{i}\":{element}");
        var array = string.Join(',', Enumerable.Repeat(element, count));
        return $$"""{"a":[{{array}},1],"b":{"a":1,{{string.Join(',', members)}}},"c":{{element}}}""";
    }

    [GeneratedRegex(@"^(?!x)[a-z]+\d$")]
    private static partial Regex Name();
}
