using System.Buffers.Binary;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Probabilistic;

/// <summary>
/// A header and any number of byte arrays in one tree: the value of a filter or a sketch. An array is stored in chunks, and a chunk of
/// zeroes is left out. Keys are 64-bit numbers, see <see cref="Region.KeyOf"/>.
/// </summary>
/// <remarks>
/// The header determines the arrays and their lengths. Elements are validated one by one, so a chunk need not agree with it: bytes that
/// are missing count as zeroes, and those beyond the end of an array are ignored.
/// </remarks>
internal readonly record struct SparseValue(Tree Elements)
{
    /// <summary>A chunk has about 80 bytes of overhead. Larger ones would slow the writes that must copy them for a snapshot.</summary>
    public const int ChunkBytes = 2048;

    public const ulong HeaderKey = 0;

    /// <summary>The header; empty if it is missing.</summary>
    public ReadOnlySpan<byte> Header => Get(HeaderKey);

    /// <summary>Returns the value of an element; empty if it is missing.</summary>
    public ReadOnlySpan<byte> Get(ulong key) => TryGet(key, out var value) ? value : default;

    public bool TryGet(ulong key, out ReadOnlySpan<byte> value) => Elements.TryGet(Encode(key, stackalloc byte[sizeof(ulong)]), out value);

    /// <summary>Gets the first stored chunk of a region at or after an index. Returns false if there is none.</summary>
    public bool TrySeek(Region region, ref long index, out ReadOnlySpan<byte> chunk)
    {
        chunk = default;
        var cursor = Find(region.KeyOf(index));
        if (!cursor.IsFound && !cursor.MoveNext()) return false;
        var key = Child.OrderOf(cursor.Key);
        if (key >= region.KeyOf(region.Chunks)) return false;
        index = (uint)key;
        chunk = cursor.Value[..Math.Min(cursor.Value.Length, region.LengthOf(index))];
        return true;
    }

    /// <summary>Copies the bytes of a region from an offset to a span of zeroes.</summary>
    public void CopyTo(Region region, long offset, Span<byte> target)
    {
        for (var index = offset / ChunkBytes; TrySeek(region, ref index, out var chunk); index++)
        {
            var start = (index * ChunkBytes) - offset;
            if (start >= target.Length) return;
            chunk = chunk[(int)Math.Clamp(-start, 0, chunk.Length)..];
            var rest = target[(int)Math.Max(0, start)..];
            chunk[..Math.Min(chunk.Length, rest.Length)].CopyTo(rest);
        }
    }

    /// <summary>Writes a key to a buffer of eight bytes, and returns that.</summary>
    public static ReadOnlySpan<byte> Encode(ulong key, Span<byte> buffer)
    {
        BinaryPrimitives.WriteUInt64BigEndian(buffer, key);
        return buffer;
    }

    /// <summary>Returns the cursor at which an element is or would be.</summary>
    public TreeCursor Find(ulong key) => Elements.Find(Encode(key, stackalloc byte[sizeof(ulong)]));
}
