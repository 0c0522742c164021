using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Expressions;
using AkkaKv.Resp;

namespace AkkaKv.Core.Search;

/// <summary>Formats the numbers of documents. As in Redis, 25.0 becomes 25. Unlike in Redis, no digit is rounded away.</summary>
internal static class ExactNumber
{
    /// <summary>From here on, several integers share one double.</summary>
    public const double IntegerMax = 1L << 53;

    /// <summary>A double preserves any number with this many decimal digits.</summary>
    private const int PreservedDigits = 15;

    private static readonly SearchValues<byte> PlainCharacters = SearchValues.Create("+-.0123456789"u8);

    /// <summary>Returns a 64-bit integer in full, and any other number with the fewest digits that identify it.</summary>
    public static byte[] Format(double number)
    {
        if (Value.IsInt64(number) || !double.IsFinite(number)) return Value.Format(number);
        Span<byte> text = stackalloc byte[RespDouble.CharsMax];
        return text[..RespDouble.Format(number, text)].ToArray();
    }

    /// <summary>Returns the plain form of a stored number. Any other text is returned as it is.</summary>
    public static ReadOnlyMemory<byte> Normalize(ReadOnlyMemory<byte> stored, WorkBudget budget)
    {
        var text = stored.Span;
        if (!budget.Visit((2 * Evaluation.ConversionCost) + text.Length) || !FloatText.TryParse(text, out var number)) return stored;
        if (text.Length <= PreservedDigits || text.ContainsAnyExcept(PlainCharacters)) return Format(number);
        if (number == 0) return Format(0);
        return text.Contains((byte)'.') ? stored.TrimEnd((byte)'0').TrimEnd((byte)'.') : stored;
    }
}
