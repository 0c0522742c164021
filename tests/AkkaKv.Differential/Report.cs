using System.Text.RegularExpressions;

namespace AkkaKv.Differential;

/// <summary>Groups differences by command and kind, and prints the shortest example of each.</summary>
internal sealed partial class Report
{
    private const int ShownCharsMax = 170;

    private readonly SortedDictionary<string, (int Count, int Seed, Difference Example)> _unlisted = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, int> _listed = new(StringComparer.Ordinal);

    public bool HasFailed => _unlisted.Count > 0;

    /// <summary>Abbreviates long runs and escapes bytes that are not printable.</summary>
    public static string Show(object value) => Unprintable().Replace(
        LongRun().Replace(value.ToString()!, run => $"{run.Value[0]}{{{run.Length}}}"), match => $"\\x{(int)match.Value[0]:x2}");

    public void Add(int seed, Difference difference)
    {
        if (KnownDifferences.Explain(difference) is { } name)
        {
            _listed[name] = _listed.GetValueOrDefault(name) + 1;
            return;
        }

        var kind = $"{difference.Step.Name} {difference.IsInContents} {KindOf(difference.Expected)} {KindOf(difference.Actual)}";
        var seen = _unlisted.GetValueOrDefault(kind, (Count: 0, Seed: seed, Example: difference));
        var isShorter = SizeOf(difference) < SizeOf(seen.Example);
        _unlisted[kind] = isShorter ? (seen.Count + 1, seed, difference) : seen with { Count = seen.Count + 1 };
    }

    public void Print(TextWriter output)
    {
        foreach (var (count, seed, example) in _unlisted.Values)
        {
            var (expected, actual) = (Show(example.Expected), Show(example.Actual));
            var start = Math.Max(0, expected.AsSpan().CommonPrefixLength(actual) - (ShownCharsMax / 2));
            var observer = example.IsInContents ? $"; then {Show(example.Observer)}" : "";
            output.WriteLine($"{Cut(Show(example.Step), 0)}{observer}  [seed {seed}, {count}x]");
            output.WriteLine($"  redis  {Cut(expected, start)}");
            output.WriteLine($"  akkakv {Cut(actual, start)}");
        }

        foreach (var (name, count) in _listed) output.WriteLine($"listed: {name} ({count}x)");
        output.WriteLine($"{_unlisted.Count} kinds of unlisted differences");
        if (HasFailed) output.WriteLine("To replay one: .ci/differential --seed N --episodes 1 --verbose");
    }

    private static string KindOf(Reply reply) => reply.IsError ? Quoted().Replace(reply.Text, "") : "value";

    private static int SizeOf(Difference difference) => Show(difference.Step).Length + Show(difference.Expected).Length;

    private static string Cut(string text, int start) =>
        (start > 0 ? "..." : "") + (text.Length - start > ShownCharsMax ? text[start..][..ShownCharsMax] + "..." : text[start..]);

    [GeneratedRegex(@"(.)\1{19,}")]
    private static partial Regex LongRun();

    [GeneratedRegex("[^ -~]")]
    private static partial Regex Unprintable();

    [GeneratedRegex(@"'[^']*'|(?<=option|argument:|pair) .*|\d+")]
    private static partial Regex Quoted();
}
