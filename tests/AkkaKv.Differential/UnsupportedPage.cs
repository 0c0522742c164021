namespace AkkaKv.Differential;

/// <summary>
/// Keeps the tables of docs/reference/unsupported.md equal to the commands that Redis and Valkey list and AkkaKv does not. The names are
/// generated. Their grouping into rows, and the reason of each row, are written by hand in the page.
/// </summary>
internal static class UnsupportedPage
{
    private const string Page = "docs/reference/unsupported.md";
    private const int HeaderLines = 2;

    /// <summary>AkkaKv accepts ASKING in cluster mode, but does not list it.</summary>
    private static readonly string[] Unlisted = ["ASKING"];

    /// <summary>Returns what is wrong with the page.</summary>
    /// <param name="valkey">Null to leave Valkey's table unchecked.</param>
    /// <param name="rewrites">True to correct the names in the page, instead of reporting them.</param>
    public static List<string> Check(Connection akkaKv, Connection redis, Connection? valkey, bool rewrites)
    {
        var path = Path.Combine(Checkout.Root, Page);
        var before = File.ReadAllLines(path);
        var page = before.ToList();
        HashSet<string> ours = [.. CommandsOf(akkaKv), .. Unlisted];
        var ofRedis = MissingFrom(ours, redis);
        var unexplained = UpdateTable(page, "redis", ofRedis);
        if (valkey is not null) unexplained.AddRange(UpdateTable(page, "valkey", [.. MissingFrom(ours, valkey).Except(ofRedis)]));

        var problems = unexplained.ConvertAll(static names => $"{Page} needs a reason or an alternative for {names}");
        if (rewrites)
            File.WriteAllText(path, string.Join('\n', page) + "\n");
        else if (!page.SequenceEqual(before))
            problems.Add($"{Page} is outdated. Rewrite it with: .ci/differential --record --episodes 0 --redis PATH --valkey PATH");
        return problems;
    }

    /// <summary>Leaves out the commands of loaded modules, whose names contain a dot. The page lists those by hand.</summary>
    private static IEnumerable<string> CommandsOf(Connection server) => server.Send("COMMAND", "LIST").Items!
        .Select(static name => name.Text.Replace('|', ' ').ToUpperInvariant())
        .Where(static name => !name.Contains('.', StringComparison.Ordinal));

    /// <summary>A missing command stands for all its subcommands.</summary>
    private static List<string> MissingFrom(HashSet<string> ours, Connection other) =>
    [
        .. CommandsOf(other).Except(ours).Where(name => name.Split(' ') is not [var parent, _] || ours.Contains(parent))
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>Drops the names that are not missing, and adds a row for the new ones. Returns the names that have no reason.</summary>
    private static List<string> UpdateTable(List<string> page, string marker, List<string> missing)
    {
        var (begin, end) = (page.IndexOf($"<!-- {marker} -->"), page.IndexOf($"<!-- /{marker} -->"));
        var firstRow = begin + 1 + HeaderLines;
        if (begin < 0 || end < firstRow) throw new IOException($"{Page} lacks a table between <!-- {marker} --> and <!-- /{marker} -->.");

        var rows = page[firstRow..end].Select(static line => line.Split('|', StringSplitOptions.TrimEntries))
            .Select(static cells => (Names: cells[1], Reason: cells[2])).ToList();
        var quoted = missing.ConvertAll(static name => $"`{name}`");
        var added = quoted.Except(rows.SelectMany(static row => row.Names.Split(", ")));
        var updated = rows.Select(row => row with { Names = string.Join(", ", quoted.Intersect(row.Names.Split(", "))) })
            .Append((Names: string.Join(", ", added), Reason: "")).Where(static row => row.Names != "").ToList();

        page.RemoveRange(firstRow, end - firstRow);
        page.InsertRange(firstRow, updated.Select(static row => $"| {row.Names} | {row.Reason} |"));
        return [.. updated.Where(static row => row.Reason == "").Select(static row => row.Names)];
    }
}
