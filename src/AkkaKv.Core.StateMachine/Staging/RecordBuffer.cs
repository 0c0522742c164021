using System.Buffers.Binary;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Staging;

/// <summary>
/// Reassembles records that span several chunks. It holds the parts separately until the record is complete, so the declared length of a
/// record allocates nothing, and a snapshot can share the parts.
/// </summary>
internal sealed class RecordBuffer
{
    private readonly List<byte[]> _parts = [];
    private int _length;

    public bool IsEmpty => _length == 0;

    /// <summary>The memory of the parts. May be read from any thread.</summary>
    public long MemoryBytes { get; private set; }

    /// <summary>Returns the reason why the copies of a staged value cannot be made; otherwise null.</summary>
    public static string? CheckMemory(long length, long neededBytes, long freeBytes) =>
        length > Limits.EntryBytesTarget && neededBytes > freeBytes
            ? $"a value of {length} bytes needs more memory than the servers have left beside their data; give them a larger heap"
            : null;

    /// <summary>Consumes the bytes of the next record from the front of a chunk, or the whole chunk if the record continues.</summary>
    /// <param name="freeBytes">See <see cref="MemoryAllowance.StagedCopyBytes"/>.</param>
    /// <param name="record">The kind and body of the record; empty if it is not complete.</param>
    /// <returns>The reason why the record is invalid; otherwise null.</returns>
    public string? Take(scoped ref ReadOnlySpan<byte> chunk, Features features, long freeBytes, out ReadOnlySpan<byte> record)
    {
        record = default;
        Span<byte> prefix = stackalloc byte[RecordFormat.LengthBytes];
        if (CopyTo(prefix, chunk) < prefix.Length) return Hold(ref chunk);

        var length = BinaryPrimitives.ReadUInt32LittleEndian(prefix);
        if (length == 0 || length > RecordFormat.RecordBytesMaxAt(features)) return $"a record of {length} bytes is empty or too long";
        var missing = prefix.Length + (int)length - _length;
        Invariant.Holds(missing > 0);

        // The parts are joined, and building a collection or running a command takes another copy. The free memory falls by at least half
        // of what is still to arrive, so most records that cannot fit are refused at their start.
        var neededBytes = (Math.Max(0, missing - chunk.Length) / 2) + (length * (MayBeString(chunk) ? 1L : 2L));
        if (CheckMemory(length, neededBytes, freeBytes) is { } problem) return problem;
        if (missing > chunk.Length) return Hold(ref chunk);

        record = (IsEmpty ? chunk[..missing] : Join(chunk[..missing]))[prefix.Length..];
        chunk = chunk[missing..];
        return null;
    }

    /// <summary>Returns true if a chunk completes a record that is too long to be joined and applied on the replication thread.</summary>
    public bool CompletesLongRecord(int chunkBytes) => _length >= Limits.ValueBytesMax && IsCompletedBy(chunkBytes);

    /// <summary>Returns true if a chunk completes a command, or the kind of the incomplete record has not arrived.</summary>
    public bool MayCompleteCommand(int chunkBytes)
    {
        Span<byte> head = stackalloc byte[RecordFormat.LengthBytes + 1];
        return !IsEmpty && (CopyTo(head, default) < head.Length || (head[^1] == (byte)RecordKind.Command && IsCompletedBy(chunkBytes)));
    }

    /// <summary>Adds the next part of an incomplete record.</summary>
    public void Add(byte[] part)
    {
        _parts.Add(part);
        _length += part.Length;
        MemoryBytes += HeapSize.OfBytes(part.Length);
    }

    public byte[][] ToArray() => [.. _parts];

    /// <summary>Returns true if this array is the first part. All parts of a record are dropped together.</summary>
    public bool BeginsWith(byte[] part) => _parts is [var first, ..] && first == part;

    private bool IsCompletedBy(int chunkBytes)
    {
        Span<byte> prefix = stackalloc byte[RecordFormat.LengthBytes];
        CopyTo(prefix, default);
        return prefix.Length + (long)BinaryPrimitives.ReadUInt32LittleEndian(prefix) <= (long)_length + chunkBytes;
    }

    private bool MayBeString(scoped ReadOnlySpan<byte> chunk)
    {
        Span<byte> head = stackalloc byte[RecordFormat.LengthBytes + 3];
        return CopyTo(head, chunk) < head.Length
            || head is [.., (byte)RecordKind.Item, <= Databases.SystemDatabase, (byte)ItemType.String];
    }

    private string? Hold(scoped ref ReadOnlySpan<byte> chunk)
    {
        Add(chunk.ToArray());
        chunk = default;
        return null;
    }

    private byte[] Join(ReadOnlySpan<byte> last)
    {
        var record = GC.AllocateUninitializedArray<byte>(_length + last.Length);
        Invariant.Holds(CopyTo(record, last) == record.Length);
        _parts.Clear();
        (_length, MemoryBytes) = (0, 0);
        return record;
    }

    /// <summary>Copies as much of the parts and of <paramref name="next"/> as fits, and returns the number of bytes.</summary>
    private int CopyTo(scoped Span<byte> target, scoped ReadOnlySpan<byte> next)
    {
        var copied = 0;
        for (var i = 0; i <= _parts.Count && copied < target.Length; i++)
        {
            var part = i < _parts.Count ? _parts[i] : next;
            var length = Math.Min(part.Length, target.Length - copied);
            part[..length].CopyTo(target[copied..]);
            copied += length;
        }

        return copied;
    }
}
