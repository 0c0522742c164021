namespace AkkaKv.Core.Operations.VectorSets.Filtering;

internal enum FilterValueKind : byte
{
    Null,
    Number,
    Text,

    /// <summary>A list in the expression.</summary>
    List,

    /// <summary>An array in the attributes, whose text is read again when it is searched.</summary>
    Array,
}

/// <summary>A value in a filter. It refers to the attributes by position, so that testing a member allocates nothing.</summary>
/// <param name="Content">The bytes of a text or the items of a list; null for a text or an array that is a part of the attributes.</param>
internal readonly record struct FilterValue(FilterValueKind Kind, double Number = 0, object? Content = null, int Start = 0, int Length = 0)
{
    public bool IsTrue => Kind switch
    {
        FilterValueKind.Null or FilterValueKind.Number => Number != 0,
        FilterValueKind.Text => Length > 0,
        _ => true,
    };

    public static FilterValue Of(double number) => new(FilterValueKind.Number, number);

    public static FilterValue Of(bool isTrue) => Of(isTrue ? 1 : 0);

    public static FilterValue Of(byte[] text, int length) => new(FilterValueKind.Text, Content: text, Length: length);

    /// <summary>Returns the bytes of a text.</summary>
    public ReadOnlySpan<byte> TextIn(ReadOnlySpan<byte> attributes) => (Content is byte[] own ? own : attributes).Slice(Start, Length);
}
