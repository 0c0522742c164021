using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.RedisTypes.Strings;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Legacy;

/// <summary>
/// Refuses, below level 6 and with the released errors, the spellings that level 6 adds: repeated options of SET, MSETEX and GETEX, and
/// the forms of numbers and stream ids that Redis inherits from C. The commands' own parsers know only the newest syntax.
/// </summary>
internal sealed class LegacySpelling : ILegacySpelling
{
    public string? Check(Operation operation, Features features, RequestArguments arguments) => operation switch
    {
        SetOperation when FirstRepeatOfSet(arguments) > 0 => Errors.Syntax,
        MSetEx when RespNumber.TryParse(arguments[1], out var pairs) && pairs > 0 && pairs < arguments.Count / 2
            && SetOptions.Read(arguments, 2 + (2 * (int)pairs), operation.Name, isSingleKey: false).FirstRepeat > 0 => Errors.Syntax,
        GetEx when arguments.Count > (arguments.Count > 2 && arguments.Is(2, "PERSIST"u8) ? 3 : 4) =>
            operation.CheckAsCorrected(arguments.Slice(0, 4)) ?? Errors.Syntax,
        { Group: "sorted-set" or "geo" } => CheckNumbers(operation, features, arguments, IsNewFloat),
        { Group: "stream" } => CheckNumbers(operation, features, arguments, IsNewId),
        _ => null,
    };

    /// <summary>The released parser of SET stops at a repeated option.</summary>
    public RequestArguments ToAuthorize(Operation operation, RequestArguments arguments) =>
        operation is SetOperation && FirstRepeatOfSet(arguments) is > 0 and var end ? arguments.Slice(0, end) : arguments;

    private static int FirstRepeatOfSet(RequestArguments arguments) => SetOptions.Read(arguments, 3, "set", isSingleKey: true).FirstRepeat;

    /// <summary>
    /// Checks a copy in which every new spelling is made invalid. That needs no knowledge of the command's syntax: a key or a member stays
    /// valid with another character at its end, and a number gets the error that it always had.
    /// </summary>
    private static string? CheckNumbers(
        Operation operation, Features features, RequestArguments arguments, Func<ReadOnlySpan<byte>, bool> isNew)
    {
        var first = 1;
        while (first < arguments.Count && !isNew(arguments[first])) first++;
        if (first == arguments.Count) return null;

        var copy = new OwnedArguments();
        for (var i = 0; i < arguments.Count; i++) copy.Add(i >= first && isNew(arguments[i]) ? [.. arguments[i], (byte)'?'] : arguments[i]);
        var error = operation.CheckAt(features, copy.Arguments);

        // XCLAIM quotes the first argument that is neither an id nor an option.
        for (var i = first; i < arguments.Count && error?.EndsWith("?'", StringComparison.Ordinal) == true; i++)
        {
            if (isNew(arguments[i]) && error.EndsWith(BoundedText.Unbounded(arguments[i], "'", "?'"), StringComparison.Ordinal))
                return error.Remove(error.Length - 2, 1);
        }

        return error;
    }

    private static bool IsNewFloat(ReadOnlySpan<byte> text)
    {
        if (text.StartsWith((byte)'(')) text = text[1..];
        return FloatText.TryParseBound(text, out _) && !FloatText.TryParseDecimal(text, out _);
    }

    private static bool IsNewId(ReadOnlySpan<byte> text)
    {
        if (text.StartsWith((byte)'(')) text = text[1..];
        if (text.EndsWith("-*"u8)) text = text[..^2];

        // In a valid id, only a plus and whitespace come before the dash in ASCII. A second dash is a sign.
        return StreamId.TryParse(text, 0, out _) && (text.ContainsAnyInRange((byte)0, (byte)'+') || text.Count((byte)'-') > 1);
    }
}
