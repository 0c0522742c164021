using System.Buffers;
using System.Text;
using AkkaKv.Core.Json;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search.Expressions;

/// <summary>The functions of strings. Lengths and offsets are in bytes.</summary>
internal static class TextFunctions
{
    public static readonly Function[] All =
    [
        new("lower", "v", 2, static (arguments, evaluation) => ChangeCase(arguments[0], isUpper: false, evaluation)),
        new("upper", "v", 2, static (arguments, evaluation) => ChangeCase(arguments[0], isUpper: true, evaluation)),
        new("strlen", "s", 0, static (arguments, _) => Value.Of(arguments[0].Text.Length)),
        new("startswith", "ss", 0, StartsWith),
        new("contains", "ss", 0, CountOccurrences),
        new("substr", "svv", 1, Substring),
        new("format", "s", 4, Format) { ArgumentsMax = int.MaxValue },
        new("split", "sss", 4, Split) { ArgumentsMin = 1 },
    ];

    private static Value ChangeCase(in Value value, bool isUpper, Evaluation evaluation)
    {
        if (value.Kind != ValueKind.Text || !evaluation.Budget.Visit(value.Text.Length)) return Value.Null;
        using var changed = new JsonBuffer(evaluation.Budget);
        Span<byte> encoded = stackalloc byte[4];
        for (int at = 0, taken; at < value.Text.Length && !evaluation.IsStopped; at += taken)
        {
            var isLetter = Rune.DecodeFromUtf8(value.Text.AsSpan(at), out var letter, out taken) == OperationStatus.Done;
            var isCapital = LetterCase.ToLower(letter.Value) != letter.Value;
            var other = letter.Value == 'ß' ? letter : new Rune(LetterCase.ToOther(letter.Value)); // Unicode gives it no simple capital.
            changed.Add(isLetter && isCapital != isUpper ? encoded[..other.EncodeToUtf8(encoded)] : value.Text.AsSpan(at, taken));
        }

        return evaluation.NewText(changed.Written);
    }

    private static Value StartsWith(ReadOnlySpan<Value> arguments, Evaluation evaluation) =>
        Value.Of(evaluation.Budget.Compare(arguments[1].Size) && arguments[0].Text.AsSpan().StartsWith(arguments[1].Text));

    private static Value CountOccurrences(ReadOnlySpan<Value> arguments, Evaluation evaluation)
    {
        var text = arguments[0].Text;
        var part = arguments[1].Text;
        var count = 0;
        if (part.Length == 0) return Value.Of(text.Length + 1);
        if (!evaluation.Budget.Compare((long)text.Length * part.Length)) return default;
        for (var at = 0; text.AsSpan(at).IndexOf(part) is >= 0 and var offset && evaluation.Budget.Visit(1); at += offset + 1) count++;
        return Value.Of(count);
    }

    /// <summary>A negative offset counts from the end. As in Redis, a negative count leaves out that many bytes at the end.</summary>
    private static Value Substring(ReadOnlySpan<Value> arguments, Evaluation evaluation)
    {
        var text = arguments[0].Text;
        if (evaluation.NumberOf(arguments[1]) is not { } offset || evaluation.NumberOf(arguments[2]) is not { } count)
            return evaluation.Fail("Invalid type for an argument in function 'substr': the offset and the count must be numbers");
        (offset, count) = (Math.Truncate(offset), Math.Truncate(count));
        var start = offset < 0 ? text.Length + offset : offset;
        var end = count < 0 ? text.Length + count : Math.Min(start + count, text.Length);
        return evaluation.NewText(start >= 0 && start < end ? text.AsSpan((int)start..(int)end) : []);
    }

    private static Value Format(ReadOnlySpan<Value> arguments, Evaluation evaluation)
    {
        using var text = new JsonBuffer(evaluation.Budget);
        var format = arguments[0].Text.AsSpan();
        for (var next = 1; format.IndexOf((byte)'%') is >= 0 and var at; format = format[(at + 2)..])
        {
            if (!evaluation.Budget.Visit(Evaluation.ConversionCost)) return default;
            text.Add(format[..at]);
            if (format[at..].StartsWith("%%"u8)) text.Add('%');
            else if (!format[at..].StartsWith("%s"u8)) return evaluation.Fail("Unknown format specifier in 'format': use %s or %%");
            else if (next == arguments.Length) return evaluation.Fail("Not enough arguments for format");
            else text.Add(TextOf(arguments[next++]));
        }

        return evaluation.NewText(text.Add(format).Written);
    }

    private static ReadOnlySpan<byte> TextOf(in Value value) =>
        value.Kind == ValueKind.Text ? value.Text : value.Kind == ValueKind.Number ? Value.Format(value.Number) : "(null)"u8;

    private static Value Split(ReadOnlySpan<Value> arguments, Evaluation evaluation)
    {
        var (text, parts) = (arguments[0].Text, new List<Value>());
        var separators = arguments.Length > 1 ? arguments[1].Text : ","u8;
        var stripped = arguments.Length > 2 ? arguments[2].Text : " "u8;
        if (!evaluation.Budget.Scan(text.Length * (1L + separators.Length + stripped.Length))) return default;
        for (int start = 0, length; start < text.Length && evaluation.Budget.Visit(1); start += length + 1)
        {
            length = text.AsSpan(start).IndexOfAny(separators) is >= 0 and var end ? end : text.Length - start;
            var part = text.AsSpan(start, length).Trim(stripped);
            if (!part.IsEmpty && evaluation.Budget.Allocate(2 * Value.Bytes)) parts.Add(evaluation.NewText(part));
        }

        return evaluation.NewList([.. parts]);
    }
}
