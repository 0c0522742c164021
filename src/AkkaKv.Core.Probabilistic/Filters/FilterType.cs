using AkkaKv.Core.Access;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Probabilistic.Filters;

/// <summary>
/// A Bloom or cuckoo filter: a chain of sub-filters. SCANDUMP and LOADCHUNK see their bytes as one sequence. The iterator of the header is
/// 1, and that of a piece is 1 more than the offset of its end.
/// </summary>
internal abstract class FilterType(ItemType code, string name, string group, Categories category)
    : SparseType(code, name, Version, group, category)
{
    public const long HeaderIterator = 1;

    /// <summary>The most sub-filters of a value that is loaded. Every lookup visits all of them.</summary>
    public const int FiltersMax = 1024;

    /// <summary>The most items for which a new filter can be sized, as in Redis.</summary>
    public const long CapacityMax = 1 << 30;

    public const int ExpansionMax = 32768;

    protected const int Version = 4;

    /// <summary>The length of a piece in an export, a multiple of the size of a chunk.</summary>
    private const int ExportedBytesMax = 256 * 1024;

    /// <summary>The name of the type's LOADCHUNK command.</summary>
    protected abstract ReadOnlySpan<byte> LoadCommand { get; }

    /// <summary>Decodes a header that is not trusted. Returns null if it is invalid.</summary>
    public abstract IFilterHeader? Parse(ReadOnlySpan<byte> header);

    public abstract IFilterHeader HeaderOf(SparseValue value);

    /// <summary>Pieces that hold only zeroes are left out.</summary>
    public sealed override void Export(Item item, long now, CommandWriter commands)
    {
        var value = new SparseValue(((CollectionItem)item).Elements);
        var header = HeaderOf(value);
        commands.Add(LoadCommand).Add(item.Key).Add(HeaderIterator).Add(header.Encode()).End();
        var (buffer, iterator) = (new byte[Math.Min(ExportedBytesMax, header.Bytes)], HeaderIterator);
        for (var filter = 0; filter < header.Filters; filter++)
        {
            var region = header.RegionOf(filter);
            for (var index = 0L; value.TrySeek(region, ref index, out _); index += ExportedBytesMax / SparseValue.ChunkBytes)
            {
                var offset = index * SparseValue.ChunkBytes;
                var piece = buffer.AsSpan(0, (int)Math.Min(buffer.Length, region.Length - offset));
                piece.Clear();
                value.CopyTo(region, offset, piece);
                commands.Add(LoadCommand).Add(item.Key).Add(iterator + offset + piece.Length).Add(piece).End();
            }

            iterator += region.Length;
        }
    }

    protected sealed override long? SizeOf(ReadOnlySpan<byte> header) => Parse(header)?.Bytes;
}
