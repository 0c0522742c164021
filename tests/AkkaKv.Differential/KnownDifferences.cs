using System.Globalization;

namespace AkkaKv.Differential;

/// <summary>The deliberate differences from Redis. Each has a row in docs/commands.md.</summary>
internal static class KnownDifferences
{
    private const string Syntax = "ERR syntax error";
    private const string Max = "9223372036854775807";
    private const string Min = "-9223372036854775808";
    private const double DecimalTolerance = 1e-15;

    /// <summary>Errors that Redis finds by reading the key, before it has validated all arguments.</summary>
    private static readonly string[] KeyErrors =
    [
        "WRONGTYPE", "NOGROUP", "BUSYKEY", "ERR no such key", "ERR The XGROUP subcommand requires the key", "ERR could not decode",
        "ERR Key should be of string type", "ERR The specified keys must contain",
    ];

    /// <summary>Commands that validate their arguments in another order than Redis.</summary>
    private static readonly string[] OtherValidationOrder =
    [
        "SET", "GETEX", "MSETEX", "INCREX", "INCRBYFLOAT", "BITCOUNT", "BITPOS", "LMPOP", "BLMPOP", "ZMPOP", "BZMPOP", "XADD", "RESTORE",
        "GEORADIUSBYMEMBER", "GEORADIUSBYMEMBER_RO", "ZINCRBY",
    ];

    private static readonly (string Name, Func<Difference, bool> Matches)[] Rules =
    [
        ("arguments are validated before the key is read", d => Rejects(d, "ERR") && !IsKeyError(d.Actual)
            && (d.Expected.IsError ? IsKeyError(d.Expected) : d.IsKeyMissing || IsAboutMissingGroup(d))),
        ("another of several errors is reported", d => d.Expected.IsError && d.Actual.IsError && OtherValidationOrder.Contains(d.Step.Name)
            && (d.Expected.Text == Syntax || d.Actual.Text == Syntax || Rejects(d, "ERR radius cannot be negative")
                || d.Step.Name is "BLMPOP" or "BZMPOP" or "XADD" or "INCRBYFLOAT" || HasBadBoundsAndExpiry(d))),
        ("numbers must be plain decimals", HasCNumber),
        ("there is no negative zero", d => d.Expected.ToString().Replace("-0", "0") == d.Actual.ToString().Replace("-0", "0")),
        ("infinity times zero is zero", d => d.Step.Name.StartsWith("ZINTER", StringComparison.Ordinal) && d.Step.Has("WEIGHTS")
            && d.Step.Has("0", "inf", "-inf") && Succeeds(d) && d.Expected.Items?.Count == d.Actual.Items?.Count),
        ("last digits of doubles", d => d.Step.Name is "ZSCAN" or ['G', 'E', 'O', ..]
            && AreClose(d.Expected, d.Actual, tolerance: d.IsInContents ? 1e-11 : 0)),
        ("CLAIM applies to every stream", d => d.Step.Name == "XREADGROUP" && d.Step.Has("CLAIM") && Succeeds(d)
            && d.Step.Arguments.SkipWhile(argument => argument != "STREAMS").Any(id => id is [>= '0' and <= '9', ..]) && d.Step.Has(">")),
        ("SET, MSETEX and GETEX reject some repeated options", d => d.Step.Name is "SET" or "MSETEX" or "GETEX" && d.Actual.IsError
            && HasRepeatedOption(d.Step)),
        ("a digest is validated even if it is not compared", d => Rejects(d, "ERR must be exactly 16")),
        ("more syntax is accepted", d => d.Expected.IsError && AcceptsMore(d.Step)),
        ("Redis overflows", d => !d.Expected.IsError && OverflowsInRedis(d.Step)),
        ("errors about subcommands in scripts", d => d.Step.Via is Via.Script or Via.Resp3Script && d.Expected.IsError && d.Actual.IsError
            && d.Step.Arguments[0] is "OBJECT" or "XGROUP" or "XINFO" && d.Expected.Text.EndsWith("from script", StringComparison.Ordinal)),
        ("OBJECT ENCODING is an approximation", d => d.Step.Name == "OBJECT ENCODING" && d.Expected.Type == '$' && d.Actual.Type == '$'),
        ("OBJECT FREQ and IDLETIME do not run in the log",
            d => Rejects(d, "ERR OBJECT FREQ is not allowed") || Rejects(d, "ERR OBJECT IDLETIME is not allowed")),
        ("SORT orders ties by their bytes", d => d.Step.Name is "SORT" or "SORT_RO" && Succeeds(d) && d.Step.Has("ALPHA")
            && (d.Step.Has("BY") || IsBinary($"{d.Expected}{d.Actual}"))),
        ("approximate trimming is exact", d => d.Step.Name is "XADD" or "XTRIM" && d.Step.Has("~") && Succeeds(d)),
        ("entries delivered together have one delivery time", d => d.Step.Name == "XREADGROUP" && Succeeds(d)
            && d.Step.ValuesOf("CLAIM").Contains("0")),
        ("COUNT ANY chooses other members", d => d.Step.Has("ANY") && Succeeds(d) && d.Step.ValuesOf("COUNT").Last() != "1000"),
        ("errors quote binary arguments as UTF-8", d => d.Expected.IsError && d.Step.Arguments.Any(IsBinary)
            && Rejects(d, d.Expected.Text.Split('\'', '\xff')[0])),
        ("decimal arithmetic", d => d.Step.Name is "INCRBYFLOAT" or "HINCRBYFLOAT" or "INCREX" && Succeeds(d) && !d.IsInContents
            && (d.Step.Name != "INCREX" || d.Step.Has("BYFLOAT"))
            && (AreClose(d.Expected, d.Actual, DecimalTolerance) || HasRoundedIncrement(d))),
        ("surplus arguments of XPENDING are rejected", d => d.Step.Name == "XPENDING" && d.Step.Arguments.Count > 7 && Rejects(d, Syntax)),
        ("last digits of scores and vectors", d => d.Step.Name is "VSIM" or "VEMB" && AreClose(d.Expected, d.Actual, 1e-6, floor: 10)),
        ("VSIM orders ties by name", d => d.Step is { Name: "VSIM", Arguments: [_, "vset3", ..] } && Succeeds(d)
            && d.Expected.Items?.Count == d.Actual.Items?.Count),
        ("VLINKS returns the exact neighbours", d => d.Step.Name == "VLINKS" && d.Expected.Items is not null && d.Actual.Items is [_]),
        ("vectors must be finite", d => Rejects(d, "ERR invalid vector specification: ") && d.Step.Has("inf")),
        ("VINFO counts attributes that came with CAS", d => d.Step.Has("CAS") && d.Step.Has("SETATTR") && d.Observer.Name == "VINFO"),
        ("errors name commands in lower case", d => d.Step.Name[0] == 'V' && Rejects(d, "ERR wrong number of arguments")
            && d.Expected.Text.Equals(d.Actual.Text, StringComparison.OrdinalIgnoreCase)),
        ("commands have time and memory limits", d => Rejects(d, "ERR the command needs more")),
    ];

    /// <summary>Data commands that only one of the servers has.</summary>
    public static IReadOnlyList<string> UnsharedCommands { get; } =
        ["PUT", "DELIFEQ", "MIGRATE", "RESTORE-ASKING", "TRIMSLOTS", "PFDEBUG", "PFSELFTEST", "XNACK", "XCFGSET", "XIDMPRECORD"];

    /// <summary>Returns the name of the listed difference that explains this one, or null.</summary>
    public static string? Explain(Difference difference) => Rules.FirstOrDefault(rule => rule.Matches(difference)).Name;

    /// <summary>Removes the fields of a reply that differ deliberately, so that the others are still compared.</summary>
    public static Reply Mask(Step step, Reply reply) => step.Name switch
    {
        "XINFO STREAM" or "XINFO GROUPS" or "VINFO" => MaskInfo(reply),

        // Bytes 8 to 15 of a HyperLogLog cache its estimate.
        "GET" when reply.Text.StartsWith("HYLL", StringComparison.Ordinal) => reply with { Text = reply.Text.Remove(8, 8) },
        _ => reply,
    };

    private static Reply MaskInfo(Reply reply) => reply.Items is null ? reply : reply with
    {
        Items = [.. reply.Items.Where((_, i) => !IsMaskedField(reply[i - (i % 2)].Text)).Select(MaskInfo)],
    };

    private static bool IsMaskedField(string name) => name is "radix-tree-keys" or "radix-tree-nodes" or "lag" or "entries-read"
        or "idmp-duration" or "idmp-maxsize" or "pids-tracked" or "iids-tracked" or "iids-added" or "iids-duplicates" or "nacked-count"
        or "max-level" or "vset-uid" or "hnsw-max-node-uid";

    private static bool Succeeds(Difference difference) => !difference.Expected.IsError && !difference.Actual.IsError;

    private static bool Rejects(Difference difference, string prefix) =>
        difference.Actual.IsError && difference.Actual.Text.StartsWith(prefix, StringComparison.Ordinal);

    private static bool IsKeyError(Reply error) => KeyErrors.Any(prefix => error.Text.StartsWith(prefix, StringComparison.Ordinal));

    private static bool IsAboutMissingGroup(Difference d) => d.Step.Name is "XACK" or "XACKDEL" && Rejects(d, "ERR Invalid stream ID");

    /// <summary>True if Redis rejects the bounds of INCREX, and AkkaKv its expiry.</summary>
    private static bool HasBadBoundsAndExpiry(Difference d) => d.Expected.Text.Split(' ') is ["ERR", "LBOUND" or "UBOUND", ..]
        && (Rejects(d, "ERR invalid expire time") || Rejects(d, "ERR value is not an integer"));

    /// <summary>Redis derives the increment that INCREX reports from the rounded sum, so its error is relative to that sum.</summary>
    private static bool HasRoundedIncrement(Difference d) => d.Expected.Items is [var sum, var expected]
        && d.Actual.Items is [var actualSum, var actual] && AreClose(sum, actualSum, DecimalTolerance)
        && Math.Abs(NumberOf(expected) - NumberOf(actual)) <= DecimalTolerance * Math.Abs(NumberOf(sum));

    private static double NumberOf(Reply reply) =>
        double.TryParse(reply.Text, CultureInfo.InvariantCulture, out var number) ? number : double.NaN;

    /// <summary>True if AkkaKv rejects a number in a notation that only C's conversion functions accept.</summary>
    private static bool HasCNumber(Difference d) => d.Actual.IsError && d.Actual.Text switch
    {
        "ERR timeout is not a float or out of range" => d.Step.Has("inf", "1e400"),
        "ERR invalid cursor" => d.Step.Has("", "01", "+1", " 1", "-0", "-1"),
        var error => error.Contains("float", StringComparison.Ordinal) && d.Step.Name.Contains("INCR", StringComparison.Ordinal)
            ? d.Step.Has("0x10", "1e400")
            : error.StartsWith("ERR invalid longitude", StringComparison.Ordinal) && d.Step.Has("inf"),
    };

    private static bool OverflowsInRedis(Step step) => step.Name switch
    {
        "LSET" or "BITFIELD" or "RESTORE" => step.Has(Max, Min, "-" + Max, "2147483648", "-2147483649", "4294967297"),
        "XREADGROUP" => step.Has($"{ulong.MaxValue}-{ulong.MaxValue}"),
        "VSIM" => step.Has("99999999999999999999"),
        ['G', 'E', 'O', ..] => step.ValuesOf("COUNT").Any(count => count is Max or "4294967297"),
        _ => false,
    };

    private static bool IsBinary(string text) => text.AsSpan().ContainsAny('\0', '\xff');

    private static bool HasRepeatedOption(Step step)
    {
        var options = step.Arguments.Select(argument => argument.ToUpperInvariant()).ToList();
        return options.Count(option => option is "NX" or "XX" or ['I', 'F', ..]) > 1
            || options.Count(option => option is "EX" or "PX" or "EXAT" or "PXAT" or "KEEPTTL" or "PERSIST") > 1;
    }

    private static bool AcceptsMore(Step step) => step.Name switch
    {
        "BITCOUNT" => step.Arguments.Count == 3,
        "XGROUP CREATE" => step.Arguments.Count > 8,
        "VSIM" => step.ValuesOf("FILTER").Any(filter => filter.Contains("null)", StringComparison.Ordinal)),
        "RESTORE" => step.Has("IDLETIME") && step.Has("FREQ"),
        _ => false,
    };

    /// <param name="floor">The tolerance is relative to the expected number, or to this one if it is larger.</param>
    private static bool AreClose(Reply expected, Reply actual, double tolerance, double floor = 0)
    {
        if (expected.Items is { } items)
        {
            return items.Count == actual.Items?.Count
                && items.Index().All(item => AreClose(item.Item, actual[item.Index], tolerance, floor));
        }

        return expected == actual
            || (expected.Type == actual.Type && double.TryParse(expected.Text, CultureInfo.InvariantCulture, out var left)
                && double.TryParse(actual.Text, CultureInfo.InvariantCulture, out var right)
                && Math.Abs(left - right) <= tolerance * Math.Max(floor, Math.Abs(left)));
    }
}
