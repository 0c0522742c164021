using AkkaKv.Core;
using AkkaKv.Storage.FileSystem;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Storage.Recovery;

/// <summary>Reads a segment's batches in order, and distinguishes a torn tail from damage.</summary>
internal sealed class SegmentScanner
{
    private readonly FileWindow _window;
    private readonly string _path;
    private readonly uint _seed;
    private readonly long _number;

    /// <param name="number">The expected segment number, or null to derive it from the first batch.</param>
    public SegmentScanner(IFile file, string path, StoreId storage, long? number = null)
    {
        _window = new FileWindow(file);
        _path = path;
        _number = number ?? BatchHeader.PeekSegment(_window.GetSpan(0, LogFormat.BatchHeaderBytes));
        _seed = LogFormat.Seed(storage, _number);
    }

    public long Number => _number;

    /// <summary>The offset of the next batch to read.</summary>
    public long Offset { get; private set; }

    /// <summary>The highest durable address in the headers read so far. Never after <see cref="Offset"/>.</summary>
    public LogAddress Durable { get; private set; }

    public long Length => _window.Length;

    public uint Seed => _seed;

    /// <summary>The batches of this segment before this offset are known to have been synced.</summary>
    public long DurableOffset => Durable.Segment == _number ? Durable.Offset : 0;

    /// <summary>Reads the first batch. Returns false if it is missing or incomplete.</summary>
    public bool TryReadFirst(out ReadOnlyMemory<byte> payload) => TryReadBatch(0, out payload, out _, out _);

    /// <summary>True if the file contains only zeros from <see cref="Offset"/> on.</summary>
    public bool IsZeroFromHere => _window.FirstNonZero(Offset) == Length;

    /// <summary>
    /// Returns the offset of the first non-zero byte at or after <paramref name="offset"/>, or the file's length if there is none.
    /// </summary>
    public long FirstNonZero(long offset) => _window.FirstNonZero(offset);

    /// <summary>
    /// Reads the next batch, which must have the given sequence number and chain value. The payload is valid until the next call.
    /// </summary>
    /// <param name="checksum">The header's checksum, which is the next batch's chain value.</param>
    /// <returns>False if no complete batch starts at <see cref="Offset"/>.</returns>
    /// <exception cref="DamagedDataException">The batch is not the successor of the previous one.</exception>
    public bool TryNext(long sequence, uint chain, out ReadOnlyMemory<byte> payload, out BatchHeader header, out uint checksum)
    {
        var isComplete = TryReadBatch(Offset, out payload, out header, out checksum);
        if (header == default) return false;
        if (header.Durable > Durable) Durable = header.Durable;
        if (header.Sequence != sequence || header.Chain != chain)
            throw Damage(Offset, "the batch does not follow the previous one");
        if (!isComplete) return false;

        Offset += header.Bytes;
        return true;
    }

    /// <summary>
    /// Reads the next header without checking its order. Used for the oldest segment, whose predecessors have been deleted.
    /// </summary>
    public bool TryPeek(out BatchHeader header) => TryReadHeader(Offset, out header, out _);

    /// <summary>
    /// Throws if a later header shows that the batch at <see cref="Offset"/> was once durable. Call it after <see cref="TryNext"/> has
    /// returned false.
    /// </summary>
    public void ThrowIfDurableAfterEnd()
    {
        var end = new LogAddress(_number, Offset);
        var offset = _window.FirstNonZero(Offset) / LogFormat.BlockBytes * LogFormat.BlockBytes;
        while (offset < Length)
        {
            if (TryReadHeader(offset, out var header, out _) && header.Durable > end)
            {
                var isContinued = offset == Offset && header.Durable.Segment > _number;
                throw Damage(Offset, isContinued ? "the log continues in a later segment, which is missing" : "a durable batch is corrupt");
            }

            offset = _window.FirstNonZero(offset + LogFormat.BlockBytes) / LogFormat.BlockBytes * LogFormat.BlockBytes;
        }
    }

    /// <summary>True if the block at <see cref="Offset"/> is all zeros or holds a durability marker.</summary>
    public bool EndsCleanly =>
        _window.GetSpan(Offset, LogFormat.BlockBytes).IndexOfAnyExcept((byte)0) < 0
        || (TryReadHeader(Offset, out var header, out _) && header.Records == 0);

    public DamagedDataException Damage(long offset, string reason) => new(_path, offset, reason);

    /// <summary>Reads a batch. Returns false for an invalid header, a durability marker or a payload checksum mismatch.</summary>
    private bool TryReadBatch(long offset, out ReadOnlyMemory<byte> payload, out BatchHeader header, out uint checksum)
    {
        payload = default;
        if (!TryReadHeader(offset, out header, out checksum) || header.Records == 0) return false;
        if (header.Bytes > Length - offset) throw Damage(Length, "the file is truncated");

        var bytes = _window.GetMemory(offset + LogFormat.BatchHeaderBytes, header.PayloadLength);
        if (Crc32C.Compute(bytes.Span) != header.PayloadChecksum) return false;
        payload = bytes;
        return true;
    }

    private bool TryReadHeader(long offset, out BatchHeader header, out uint checksum) =>
        BatchHeader.TryRead(
            LogFormat.Seed(_seed, offset), _window.GetSpan(offset, LogFormat.BatchHeaderBytes), out header, out checksum);
}
