using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>The cursor and options of SCAN, HSCAN, SSCAN and ZSCAN.</summary>
internal struct ScanOptions
{
    /// <summary>The most elements that one call visits below level 3, whatever COUNT is.</summary>
    private const int LegacyCountMax = 10_000;

    private long _count;

    public long Cursor { get; private set; }

    /// <summary>The index of the MATCH pattern; 0 if there is none.</summary>
    public int Pattern { get; private set; }

    /// <summary>The index of the TYPE argument; 0 if there is none.</summary>
    public int Type { get; private set; }

    /// <summary>True for NOVALUES or NOSCORES.</summary>
    public bool IsWithoutValues { get; private set; }

    /// <summary>The error for invalid arguments, or null.</summary>
    public string? Error { get; private set; }

    /// <param name="cursorAt">The index of the cursor; the options follow it.</param>
    /// <param name="extraOption">The command's specific option: TYPE, NOVALUES, NOSCORES or none.</param>
    /// <param name="features">The rules whose limits apply.</param>
    public static ScanOptions Read(RequestArguments arguments, int cursorAt, string extraOption, Features features)
    {
        var options = new ScanOptions { _count = 10 };
        if (!RespNumber.TryParse(arguments[cursorAt], out var cursor) || cursor < 0) options.Error = "ERR invalid cursor";
        options.Cursor = cursor;
        for (var i = cursorAt + 1; i < arguments.Count && options.Error is null;) i += options.ReadOne(arguments, i, extraOption, features);
        return options;
    }

    /// <summary>Returns the error for a pattern that is too long. From level 4 only the cost of matching limits it.</summary>
    public static string? CheckPattern(ReadOnlySpan<byte> pattern, Features features) =>
        features.HasConfigurableLimits || pattern.Length <= Glob.ShortPatternBytesMax
            ? null
            : Errors.TooLong("pattern", Glob.ShortPatternBytesMax);

    /// <summary>Returns the number of elements to visit.</summary>
    public readonly int CountIn(in Execution x) => (int)Math.Min(_count, x.Features.HasLargeCommands ? int.MaxValue : LegacyCountMax);

    /// <summary>Returns true if the name matches the pattern, or if there is no pattern.</summary>
    public readonly bool Matches(ref Execution x, scoped ReadOnlySpan<byte> name) => Pattern == 0 || x.Matches(x[Pattern], name);

    /// <summary>Reads the option at <paramref name="i"/> and returns how many arguments it takes.</summary>
    private int ReadOne(RequestArguments arguments, int i, string extraOption, Features features)
    {
        if ((extraOption == "NOVALUES" && arguments.Is(i, "NOVALUES"u8)) || (extraOption == "NOSCORES" && arguments.Is(i, "NOSCORES"u8)))
        {
            IsWithoutValues = true;
            return 1;
        }

        if (i + 1 == arguments.Count)
        {
            Error = Errors.Syntax;
        }
        else if (arguments.Is(i, "COUNT"u8))
        {
            Error = !RespNumber.TryParse(arguments[i + 1], out _count) ? Errors.NotAnInteger : _count < 1 ? Errors.Syntax : null;
        }
        else if (arguments.Is(i, "MATCH"u8))
        {
            Pattern = i + 1;
            Error = CheckPattern(arguments[i + 1], features);
        }
        else if (extraOption == "TYPE" && arguments.Is(i, "TYPE"u8))
        {
            Type = i + 1;
        }
        else
        {
            Error = Errors.Syntax;
        }

        return 2;
    }
}

internal static class Patterns
{
    /// <summary>The number of matching steps that cost as much as one element.</summary>
    private const int StepsPerElement = 8;

    /// <summary>
    /// Matches a pattern and charges its worst-case cost. It also returns false if that exceeds the budget; the reply is then discarded.
    /// </summary>
    public static bool Matches(this ref Execution x, scoped ReadOnlySpan<byte> pattern, scoped ReadOnlySpan<byte> key)
    {
        var isLong = pattern.Length > Glob.ShortPatternBytesMax;
        if (isLong && x.Budget.IsExceeded) return false;
        var star = pattern.IndexOf((byte)'*');
        var isLinear = star < 0 || star == pattern.Length - 1;
        x.Budget.ChargeElements(1 + ((isLinear ? pattern.Length : (long)pattern.Length * key.Length) / StepsPerElement));
        return !x.Budget.IsExceeded
            && (isLong ? GlobPattern.Match(pattern, key, int.MaxValue) == GlobMatch.Yes : Glob.IsMatch(pattern, key));
    }
}
