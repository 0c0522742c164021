using System.Buffers;

namespace AkkaKv.Core.Replication;

/// <summary>
/// Committed entries that are retained for lagging replicas, encoded into pooled blocks. As objects they would live for seconds, and the
/// garbage collector would copy each of them more than once while the server is paused.
/// </summary>
internal sealed class EntryTail
{
    private const int BlockBytes = 32 * 1024;

    /// <summary>The most free blocks that are pooled: enough for a 1 MiB entry.</summary>
    private const int SparesMax = 32;

    /// <summary>Larger payloads are retained without copying. A smaller one may fill only half of its pooled buffer.</summary>
    private const int CopiedBytesMax = Limits.EntryBytesTarget;

    private readonly NumberedRing<Location> _locations = new();
    private readonly NumberedRing<byte[]> _blocks = new();
    private readonly Stack<byte[]> _spares = new();

    /// <summary>The offset of the next entry, counted from the start of block 0.</summary>
    private long _end;

    /// <summary>Returns the entry at an index. Unless it is large, it is decoded into a new object.</summary>
    public Entry this[LogIndex index]
    {
        get
        {
            var location = _locations[index.Value];
            if (location.Large is { } entry) return entry;
            var bytes = new byte[location.Length];
            Copy(location.Offset, bytes);
            Invariant.Holds(EntryCodec.TryRead(bytes.AsMemory(), Limits.EntryBytesMax, out entry, out _) == OperationStatus.Done);
            return entry!;
        }
    }

    public LogPosition PositionOf(LogIndex index)
    {
        var location = _locations[index.Value];
        if (location.Large is { } entry) return entry.Position;
        Span<byte> header = stackalloc byte[EntryCodec.HeaderBytes];
        Copy(location.Offset, header);
        return EntryCodec.ReadPosition(header);
    }

    public int LengthOf(LogIndex index) => _locations[index.Value].Length;

    public void Add(Entry entry)
    {
        Invariant.Holds(entry.Index == new LogIndex(_locations.Next));
        var isLarge = entry.Payload.Length > CopiedBytesMax;
        _locations.Add(new Location(_end, entry.EncodedLength, isLarge ? entry : null));
        if (isLarge)
        {
            PooledBuffer.Retain(entry.Payload);
            return;
        }
        Span<byte> header = stackalloc byte[EntryCodec.HeaderBytes];
        EntryCodec.WriteHeader(entry, header);
        Append(header);
        Append(entry.Payload.Span);
    }

    /// <summary>Removes the oldest entry.</summary>
    public void DropFirst()
    {
        if (_locations.TakeFirst().Large is { } entry) PooledBuffer.Release(entry.Payload);
        var begin = _locations.Count == 0 ? _end : _locations[_locations.First].Offset;
        while (_blocks.Count > 0 && (_blocks.First + 1) * BlockBytes <= begin)
        {
            var block = _blocks.TakeFirst();
            if (_spares.Count < SparesMax) _spares.Push(block);
        }
    }

    /// <summary>Removes all entries. The next entry has the index <paramref name="next"/>.</summary>
    public void Restart(LogIndex next)
    {
        while (_locations.Count > 0) DropFirst();
        _locations.Restart(next.Value);
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (_end == _blocks.Next * BlockBytes) _blocks.Add(_spares.TryPop(out var spare) ? spare : new byte[BlockBytes]);
            var free = BlockOf(_end);
            var length = Math.Min(free.Length, bytes.Length);
            bytes[..length].CopyTo(free);
            bytes = bytes[length..];
            _end += length;
        }
    }

    private void Copy(long offset, Span<byte> target)
    {
        while (!target.IsEmpty)
        {
            var source = BlockOf(offset);
            var length = Math.Min(source.Length, target.Length);
            source[..length].CopyTo(target);
            target = target[length..];
            offset += length;
        }
    }

    /// <summary>Returns the rest of the block that contains an offset.</summary>
    private Span<byte> BlockOf(long offset) => _blocks[offset / BlockBytes].AsSpan((int)(offset % BlockBytes));

    /// <summary>An entry's bytes in the blocks or, if it is large, the entry itself.</summary>
    private readonly record struct Location(long Offset, int Length, Entry? Large);
}
