using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using AkkaKv.Core;
using AkkaKv.Core.State;

namespace AkkaKv.Transfer;

/// <summary>
/// Consecutive committed entries of one store, as one file of a <see cref="LogArchive"/>. Numbers are little-endian.
/// <code>
/// "AKKV-LOG", version u32
/// checksum u32       CRC-32C of the rest of the file
/// length i32         of the body
/// body               compressed with Brotli:
///   cluster id       16 bytes, big-endian
///   until i64        see SegmentName.Until
///   checksums i32    followed by that many of: index i64, checksum u64 of the servers' state after that entry
///   entries          in the format of EntryCodec
/// </code>
/// </summary>
internal sealed class ArchiveSegment(ClusterId cluster)
{
    private const int Version = 1;
    private const int VersionOffset = 8, ChecksumOffset = 12, LengthOffset = 16, HeaderBytes = 20;
    private const int UntilOffset = 16, CountOffset = 24, BodyHeaderBytes = 28, SampleBytes = 16;

    /// <summary>The archiver shares the servers' cores, and higher qualities take several times as long.</summary>
    private const int Quality = 1, WindowBits = 22;

    private readonly List<Entry> _entries = [];
    private readonly Dictionary<LogIndex, StateChecksum> _checksums = [];

    public IReadOnlyList<Entry> Entries => _entries;

    public IReadOnlyDictionary<LogIndex, StateChecksum> Checksums => _checksums;

    public int EntryBytes { get; private set; }

    /// <inheritdoc cref="SegmentName.Until"/>
    public long Until { get; private set; }

    /// <summary>Only for a segment that has entries.</summary>
    public SegmentName Name => new(_entries[0].Index, _entries[^1].Index, Until);

    private static ReadOnlySpan<byte> Magic => "AKKV-LOG"u8;

    /// <exception cref="InvalidDataException">The file is damaged, or belongs to another store.</exception>
    public static ArchiveSegment Decode(ReadOnlySpan<byte> file, ClusterId cluster)
    {
        if (file.Length < HeaderBytes || !file.StartsWith(Magic)
            || BinaryPrimitives.ReadUInt32LittleEndian(file[ChecksumOffset..]) != Crc32C.Compute(file[LengthOffset..]))
        {
            throw new InvalidDataException("its checksum is wrong");
        }

        if (BinaryPrimitives.ReadInt32LittleEndian(file[VersionOffset..]) != Version)
            throw new InvalidDataException("its format is unknown, and may be that of a later release");
        var body = new byte[Math.Clamp(BinaryPrimitives.ReadInt32LittleEndian(file[LengthOffset..]), BodyHeaderBytes, Array.MaxLength)];
        if (!BrotliDecoder.TryDecompress(file[HeaderBytes..], body, out var length) || length != body.Length)
            throw new InvalidDataException("it cannot be decompressed");
        if (new Guid(body.AsSpan(0, UntilOffset), bigEndian: true) != cluster.Value)
            throw new InvalidDataException("it belongs to another store");

        var count = BinaryPrimitives.ReadInt32LittleEndian(body.AsSpan(CountOffset));
        if (count < 0 || count >= (length - BodyHeaderBytes) / SampleBytes)
            throw new InvalidDataException("it has no entries");
        var segment = new ArchiveSegment(cluster);
        segment.Add(body.AsMemory(BodyHeaderBytes + (count * SampleBytes)));
        segment.Until = BinaryPrimitives.ReadInt64LittleEndian(body.AsSpan(UntilOffset));
        for (var samples = body.AsSpan(BodyHeaderBytes, count * SampleBytes); !samples.IsEmpty; samples = samples[SampleBytes..])
        {
            segment._checksums[new LogIndex(BinaryPrimitives.ReadInt64LittleEndian(samples))] =
                new StateChecksum(BinaryPrimitives.ReadUInt64LittleEndian(samples[sizeof(long)..]));
        }

        return segment;
    }

    /// <summary>Appends at least one encoded entry, keeps their memory, and returns the position of the last.</summary>
    /// <exception cref="InvalidDataException">They are malformed, or not consecutive.</exception>
    public LogPosition Add(ReadOnlyMemory<byte> entries)
    {
        while (!entries.IsEmpty)
        {
            if (EntryCodec.TryRead(entries, int.MaxValue, out var entry, out var length) != OperationStatus.Done
                || (_entries is [.., var last] && entry!.Index != last.Index.Next))
            {
                throw new InvalidDataException("its entries are malformed");
            }

            _entries.Add(entry!);
            EntryBytes += length;
            Until = Math.Max(Until, entry!.Timestamp - 1); // The next entry may have the same timestamp.
            entries = entries[length..];
        }

        return _entries[^1].Position;
    }

    /// <summary>Records that the log had no acknowledged write after the last entry at a time.</summary>
    /// <param name="checksum">That of the state after the last entry, if it is known.</param>
    public void Confirm(long time, StateChecksum? checksum)
    {
        Until = Math.Max(Until, time);
        if (_entries is [.., var last] && checksum is { } value)
            _checksums[last.Index] = value;
    }

    public byte[] Encode()
    {
        var length = BodyHeaderBytes + (_checksums.Count * SampleBytes) + EntryBytes;
        var body = ArrayPool<byte>.Shared.Rent(length);
        cluster.Value.TryWriteBytes(body, bigEndian: true, out _);
        BinaryPrimitives.WriteInt64LittleEndian(body.AsSpan(UntilOffset), Until);
        BinaryPrimitives.WriteInt32LittleEndian(body.AsSpan(CountOffset), _checksums.Count);
        var rest = body.AsSpan(BodyHeaderBytes);
        foreach (var (index, checksum) in _checksums)
        {
            BinaryPrimitives.WriteInt64LittleEndian(rest, index.Value);
            BinaryPrimitives.WriteUInt64LittleEndian(rest[sizeof(long)..], checksum.Value);
            rest = rest[SampleBytes..];
        }

        foreach (var entry in _entries)
            rest = rest[EntryCodec.Write(entry, rest)..];
        var file = ArrayPool<byte>.Shared.Rent(HeaderBytes + BrotliEncoder.GetMaxCompressedLength(length));
        Invariant.Holds(BrotliEncoder.TryCompress(body.AsSpan(0, length), file.AsSpan(HeaderBytes), out var written, Quality, WindowBits));
        Magic.CopyTo(file);
        BinaryPrimitives.WriteInt32LittleEndian(file.AsSpan(VersionOffset), Version);
        BinaryPrimitives.WriteInt32LittleEndian(file.AsSpan(LengthOffset), length);
        var result = file[..(HeaderBytes + written)];
        BinaryPrimitives.WriteUInt32LittleEndian(result.AsSpan(ChecksumOffset), Crc32C.Compute(result.AsSpan(LengthOffset)));
        ArrayPool<byte>.Shared.Return(body);
        ArrayPool<byte>.Shared.Return(file);
        return result;
    }
}
