using System.Buffers.Binary;

namespace AkkaKv.Core.State;

/// <summary>
/// Finds the data files that a snapshot refers to, and where the snapshot ends, without decoding the state. The bytes may arrive in chunks
/// of any size. Whatever is not a manifest has no data files here, and <see cref="SnapshotReader"/> says if it is valid.
/// </summary>
internal sealed class ManifestScanner
{
    private byte[] _buffer = [];
    private Part _part = Part.Preamble;
    private long _partBytes = SnapshotFormat.PreambleBytes;
    private long _received;
    private long _blockOffset = SnapshotFormat.PreambleBytes;
    private SnapshotBlock _kind;
    private uint _checksum;

    private enum Part
    {
        Preamble,
        Header,
        Payload,
        Trailer,
        End,
    }

    public List<DataFile> Files { get; } = [];

    /// <summary>True once <see cref="Files"/> is final. If there are any, the bytes that were taken are the whole snapshot.</summary>
    public bool IsComplete => _part == Part.End;

    /// <summary>Takes bytes until it <see cref="IsComplete"/>, and returns how many.</summary>
    /// <exception cref="SnapshotDamagedException">The description of a data file is corrupt.</exception>
    public int Take(ReadOnlySpan<byte> bytes)
    {
        var taken = 0;
        while (taken < bytes.Length && !IsComplete)
        {
            var count = (int)Math.Min(bytes.Length - taken, _partBytes - _received);
            var fits = _partBytes <= DataFile.EncodedBytesMax;
            if (fits && _buffer.Length < _partBytes) _buffer = new byte[_partBytes];
            if (fits) bytes.Slice(taken, count).CopyTo(_buffer.AsSpan((int)_received));
            taken += count;
            _received += count;
            if (_received < _partBytes) break;
            (_part, _partBytes) = After(fits ? _buffer.AsSpan(0, (int)_partBytes) : []);
            _received = 0;
        }

        return taken;
    }

    private (Part Next, long Bytes) After(ReadOnlySpan<byte> content)
    {
        switch (_part)
        {
            case Part.Trailer when _kind == SnapshotBlock.DataFile && BinaryPrimitives.ReadUInt32LittleEndian(content) != _checksum:
                throw new SnapshotDamagedException(_blockOffset, "a block does not match its checksum");
            case Part.Preamble when content.StartsWith(SnapshotFormat.Magic):
            case Part.Trailer when _kind != SnapshotBlock.Footer:
                return (Part.Header, SnapshotFormat.BlockHeaderBytes);
            case Part.Header when (_kind = (SnapshotBlock)content[0]) != SnapshotBlock.Items:
                return (Part.Payload, BinaryPrimitives.ReadUInt32LittleEndian(content[1..]));
            case Part.Payload:
                if (_kind == SnapshotBlock.DataFile && DataFile.TryDecode(content, out var file)) Files.Add(file);
                _checksum = SnapshotFormat.Checksum(_blockOffset, content);
                _blockOffset += SnapshotFormat.BlockHeaderBytes + _partBytes + SnapshotFormat.BlockTrailerBytes;
                return (Part.Trailer, SnapshotFormat.BlockTrailerBytes);
            default:
                return (Part.End, 0);
        }
    }
}
