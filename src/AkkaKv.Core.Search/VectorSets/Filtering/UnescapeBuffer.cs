using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Search.VectorSets.Filtering;

/// <summary>
/// Holds the strings of one member's attributes without their escapes. Each is at the offset that it has in the attributes, so the memory
/// depends only on the longest attributes, however many strings and members a filter reads.
/// </summary>
internal sealed class UnescapeBuffer(WorkBudget budget)
{
    private byte[] _bytes = [];

    /// <summary>As in Redis, the escape of a code point is not decoded: only its backslash is removed.</summary>
    /// <returns>A text that is valid until other attributes are read; null if the budget is exhausted.</returns>
    public FilterValue? Unescape(ReadOnlySpan<byte> attributes, int start, int length)
    {
        if (!budget.Scan(length)) return null;
        if (_bytes.Length < attributes.Length)
        {
            // Doubling keeps the sum of the charges proportional to the longest attributes.
            var capacity = Math.Max(attributes.Length, 2L * _bytes.Length);
            if (!budget.Allocate(capacity)) return null;
            _bytes = new byte[capacity];
        }

        var escaped = attributes.Slice(start, length);
        var end = start;
        for (var i = 0; i < escaped.Length; i++)
        {
            _bytes[end++] = escaped[i] != '\\' ? escaped[i]
                : "nrtbf"u8.IndexOf(escaped[++i]) is >= 0 and var control ? "\n\r\t\b\f"u8[control]
                : escaped[i];
        }

        return new FilterValue(FilterValueKind.Text, Content: _bytes, Start: start, Length: end - start);
    }
}
