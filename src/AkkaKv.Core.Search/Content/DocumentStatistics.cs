using System.Buffers;
using System.Buffers.Binary;

namespace AkkaKv.Core.Search;

/// <summary>The number of words in a field of a document, and how often the most frequent one occurs.</summary>
internal readonly record struct WordCount(int Total, int Most);

/// <summary>
/// The part of a <see cref="DocumentRecord"/> from which scores follow: the document's own score if the index has a SCORE_FIELD, and the
/// <see cref="WordCount"/> of each TEXT field.
/// </summary>
internal ref struct DocumentStatistics(IndexDefinition definition, ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> _counts = definition.ScoreField is null ? bytes : bytes[sizeof(double)..];

    public double Score { get; } = definition.ScoreField is null ? definition.Score : BinaryPrimitives.ReadDoubleLittleEndian(bytes);

    /// <param name="counts">The counts of all fields, by their ordinals.</param>
    public static void Write(IBufferWriter<byte> output, IndexDefinition definition, double score, ReadOnlySpan<WordCount> counts)
    {
        if (definition.ScoreField is not null)
        {
            BinaryPrimitives.WriteDoubleLittleEndian(output.GetSpan(sizeof(double)), score);
            output.Advance(sizeof(double));
        }

        for (var i = 0; i < counts.Length; i++)
        {
            if (definition.Fields[i].Kind != FieldKind.Text) continue;
            output.WriteVarint(counts[i].Total);
            output.WriteVarint(counts[i].Most);
        }
    }

    /// <summary>Returns the count of the next TEXT field.</summary>
    public WordCount TakeCount()
    {
        Invariant.Holds(Varint.TryRead(ref _counts, out var total) & Varint.TryRead(ref _counts, out var most));
        return new WordCount((int)total, (int)most);
    }
}
