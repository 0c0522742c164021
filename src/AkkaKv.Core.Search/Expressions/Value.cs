using System.Globalization;
using System.Text;

namespace AkkaKv.Core.Search.Expressions;

/// <summary>Values of different kinds are sorted in this order.</summary>
internal enum ValueKind : byte
{
    /// <summary>The document has no such property. Unlike a null, it is left out of replies.</summary>
    Missing,
    Null,
    Number,
    Text,
    List,

    /// <summary>Names and values, which alternate in <see cref="Value.Items"/>.</summary>
    Map,
}

/// <summary>The value of a property or an expression. It is immutable, and the default is <see cref="ValueKind.Missing"/>.</summary>
internal readonly struct Value
{
    /// <summary>The memory of a value in a row or a list, without its contents.</summary>
    public const int Bytes = 32;

    /// <summary>The memory of a string in a list, without its bytes.</summary>
    public const int ItemBytes = 2 * Bytes;

    /// <summary>The precision of <see cref="FormatRounded"/>.</summary>
    public const int RoundedDigits = 12;

    private const int HeaderBytes = 16;

    private readonly object? _content;

    private Value(ValueKind kind, double number, object? content) => (Kind, Number, _content) = (kind, number, content);

    public static Value Null => new(ValueKind.Null, 0, null);

    public ValueKind Kind { get; }

    /// <summary>The number; for a list or a map, the <see cref="Size"/> of its items.</summary>
    public double Number { get; }

    public byte[] Text => (byte[])_content!;

    public Value[] Items => (Value[])_content!;

    /// <summary>What replies show instead of the value, such as all matches of a JSON path; otherwise null.</summary>
    public byte[]? Shown { get; init; }

    public bool IsNull => Kind <= ValueKind.Null;

    public bool IsTrue => Kind == ValueKind.Text ? Text.Length > 0 : Number != 0;

    /// <summary>About the bytes in a reply. Lists may share items, so comparing or writing a value is charged by this.</summary>
    public long Size => HeaderBytes + (Shown?.Length ?? 0)
        + (Kind == ValueKind.Text ? Text.Length : Kind >= ValueKind.List ? (long)Number : HeaderBytes);

    public static Value Of(double number) => new(ValueKind.Number, number, null);

    public static Value Of(bool isTrue) => Of(isTrue ? 1 : 0);

    public static Value Of(byte[] text) => new(ValueKind.Text, 0, text);

    public static Value Of(ValueKind kind, Value[] items) => new(kind, SizeOf(items), items);

    public static long SizeOf(ReadOnlySpan<Value> values)
    {
        var size = 0L;
        foreach (ref readonly var value in values) size += value.Size;
        return size;
    }

    /// <summary>Orders all values, without converting any.</summary>
    public static int Compare(in Value left, in Value right)
    {
        if (left.Kind != right.Kind) return left.IsNull && right.IsNull ? 0 : (int)left.Kind - (int)right.Kind;
        if (left.Kind == ValueKind.Text) return left.Text.AsSpan().SequenceCompareTo(right.Text);
        if (left.Kind < ValueKind.List) return left.Number.CompareTo(right.Number);
        for (var i = 0; i < Math.Min(left.Items.Length, right.Items.Length); i++)
            if (Compare(left.Items[i], right.Items[i]) is not 0 and var order) return order;
        return left.Items.Length - right.Items.Length;
    }

    public static bool IsInt64(double number) => number is >= long.MinValue and < long.MaxValue && double.IsInteger(number);

    /// <summary>As in Redis, a 64-bit integer has all its digits, and any other number 12.</summary>
    public static byte[] Format(double number) => IsInt64(number)
        ? Encoding.ASCII.GetBytes(((long)number).ToString(CultureInfo.InvariantCulture))
        : FormatRounded(number);

    /// <summary>Returns 12 digits, also of an integer.</summary>
    public static byte[] FormatRounded(double number) => Encoding.ASCII.GetBytes(number switch
    {
        double.NaN => "nan",
        double.PositiveInfinity => "inf",
        double.NegativeInfinity => "-inf",
        _ => number.ToString("g12", CultureInfo.InvariantCulture),
    });
}
