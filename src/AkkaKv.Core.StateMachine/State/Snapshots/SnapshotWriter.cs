using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// Encodes a view as a snapshot (<see cref="SnapshotFormat"/>), one block at a time. The host calls <see cref="WriteNext"/> at any rate and
/// on any thread, and stores or sends the output. The writer buffers at most two blocks.
/// </summary>
/// <param name="view">The view to encode. The writer reads it to the end.</param>
/// <param name="digest">Receives the contents of the view as they are read, to be compared with what the snapshot reads back as.</param>
internal sealed class SnapshotWriter(PointInTimeView view, StateDigest? digest = null)
{
    /// <summary>The most bytes of a large value that one call writes, so that the output never buffers the whole value.</summary>
    private const int SliceBytes = 1024 * 1024;

    private readonly ArrayBufferWriter<byte> _block = new();
    private ReadOnlyMemory<Item> _items;
    private int _database;

    /// <summary>
    /// A large value that ends the current block. It is written directly to the output, without being copied into the block.
    /// </summary>
    private ReadOnlyMemory<byte> _last;

    /// <summary>The checksum of what has been written of the current block's payload.</summary>
    private uint _checksum;

    /// <summary>The next element of the collection that is being written.</summary>
    private TreeCursor _element;

    /// <summary>The auxiliary elements that follow the elements of the current collection.</summary>
    private Tree _auxiliary;
    private int _pending;
    private int _upload;
    private int _session;
    private int _result;
    private bool _sessionBegun;
    private long _itemsWritten;
    private long _blocks;
    private SnapshotSection _section;

    private enum SnapshotSection
    {
        Header,
        Staging,
        Outcomes,
        Sessions,
        Items,
        Done,
    }

    /// <summary>The number of bytes written so far; the size of the snapshot once <see cref="WriteNext"/> has returned false.</summary>
    public long Length { get; private set; }

    /// <summary>
    /// Appends the next block, usually about 64 KiB, or the next slice of a long one to <paramref name="output"/>. Returns false if the
    /// snapshot was already complete.
    /// </summary>
    /// <exception cref="InsufficientMemoryException">The view has been abandoned, so the snapshot cannot be completed.</exception>
    public bool WriteNext(IBufferWriter<byte> output)
    {
        view.ThrowIfAbandoned();
        if (!_last.IsEmpty)
        {
            ContinueBlock(output);
            return true;
        }

        switch (_section)
        {
            case SnapshotSection.Header:
                digest?.AddMetadata(view);
                WritePreamble(output);
                FillHeader();
                WriteBlock(output, SnapshotBlock.Header);
                if (view.Features.Level > 1)
                {
                    PutInt32(view.Features.Level);
                    WriteBlock(output, SnapshotBlock.Level);
                }

                if (view.Features.HasChecksum)
                {
                    PutInt64((long)view.Checksum.Value);
                    WriteBlock(output, SnapshotBlock.Checksum);
                }

                foreach (var part in view.Parts)
                {
                    _block.Write(part.Encode(view.Features).Span);
                    WriteBlock(output, part.Block);
                }

                _section = SnapshotSection.Staging;
                return true;
            case SnapshotSection.Staging when _pending < view.StagedBytes.Length:
                PutLast(view.StagedBytes[_pending++]);
                WriteBlock(output, SnapshotBlock.Pending);
                return true;
            case SnapshotSection.Staging when _upload < view.Uploads.Count:
                FillUpload(view.Uploads[_upload++]);
                WriteBlock(output, SnapshotBlock.Upload);
                return true;
            case SnapshotSection.Staging:
                _section = SnapshotSection.Outcomes;
                return WriteNext(output);
            case SnapshotSection.Outcomes:
                _section = SnapshotSection.Sessions;
                if (view.Outcomes is null) return WriteNext(output);
                view.Outcomes.WriteTo(_block);
                WriteBlock(output, SnapshotBlock.Outcomes);
                return true;
            case SnapshotSection.Sessions when _session < view.Sessions.Count:
                WriteBlock(output, FillSession());
                return true;
            case SnapshotSection.Sessions:
                _section = SnapshotSection.Items;
                view.ReleaseSessions();
                return WriteNext(output);
            case SnapshotSection.Items when HasItems() && view.Database != _database:
                _database = view.Database;
                PutByte((byte)_database);
                WriteBlock(output, SnapshotBlock.Database);
                return true;
            case SnapshotSection.Items when FillItems():
                WriteBlock(output, SnapshotBlock.Items);
                return true;
            case SnapshotSection.Items:
                Invariant.Holds(_itemsWritten == view.Count);
                PutInt64(_itemsWritten);
                PutInt64(_blocks);
                WriteBlock(output, SnapshotBlock.Footer);
                _section = SnapshotSection.Done;
                return true;
            default:
                return false;
        }
    }

    private void WritePreamble(IBufferWriter<byte> output)
    {
        output.Write(SnapshotFormat.Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(output.GetSpan(sizeof(uint)), SnapshotFormat.Version);
        output.Advance(sizeof(uint));
        Length += SnapshotFormat.PreambleBytes;
    }

    private void FillHeader()
    {
        view.Cluster.Value.TryWriteBytes(_block.GetSpan(16), bigEndian: true, out _);
        _block.Advance(16);
        PutInt64((long)view.Position.Epoch.Round);
        PutByte(view.Position.Epoch.Ordinal);
        PutInt64((long)view.Position.Epoch.Nonce);
        PutInt64(view.Position.Index.Value);
        PutInt64(view.Timestamp);
        PutInt64(view.Count);
        PutInt64(view.LastSessionId);
        PutInt32(view.Sessions.Count);
        _block.Write(view.Registry.Encode());
    }

    private void FillUpload(Upload upload)
    {
        PutByte(upload.Ordinal.Ordinal);
        PutInt64(upload.Session);
        PutInt64(upload.Id);
        PutInt64(upload.Deadline);
        PutInt32(upload.Buffer.Length);
        PutLast(upload.Buffer.AsMemory(0, upload.Received));
    }

    /// <summary>Fills a block with the current session's header or its next results, and advances.</summary>
    private SnapshotBlock FillSession()
    {
        var session = view.Sessions[_session];
        var kind = _sessionBegun ? SnapshotBlock.Results : SnapshotBlock.Session;
        if (!_sessionBegun)
        {
            _sessionBegun = true;
            PutInt64(session.Id);
            PutByte(session.Ordinal.Ordinal);
            PutInt64(session.Incarnation);
            PutInt64(session.Low);
            PutInt64(session.Results.Count);
        }
        else
        {
            while (_result < session.Results.Count && !IsFull)
            {
                var (sequence, results) = session.Results[_result++];
                PutInt64(sequence);
                PutInt32(results.Length);
                PutLast(results);
            }
        }

        if (_result == session.Results.Count)
        {
            _session++;
            _result = 0;
            _sessionBegun = false;
        }

        return kind;
    }

    private bool IsFull => _block.WrittenCount + _last.Length >= SnapshotFormat.BlockBytesTarget;

    private bool HasItems()
    {
        if (_element.IsFound || !_items.IsEmpty) return true;
        if (!view.TryNext(out _items)) return false;
        digest?.AddItems(view.Database, _items.Span);
        return true;
    }

    private bool FillItems()
    {
        while (!IsFull)
        {
            if (!HasItems() || view.Database != _database) break;
            if (_element.IsFound)
            {
                PutElements();
                continue;
            }

            var item = _items.Span[0];
            _items = _items[1..];
            var collection = item as CollectionItem;
            _auxiliary = collection?.Index?.AuxiliaryElements ?? default;
            PutByte((byte)((int)item.Type | (_auxiliary.IsEmpty ? 0 : SnapshotFormat.HasAuxiliary)));
            PutInt64(item.Version.Value);
            PutInt64(item.ExpireAt);
            PutInt32(item.Key.Length);
            PutInt32(collection is null ? item.Value.Length : checked((int)collection.Elements.Count));
            if (!_auxiliary.IsEmpty) PutInt32(checked((int)_auxiliary.Count));
            _block.Write(item.Key);
            if (item.IsLong) PutLast(item.ValueMemory);
            else _block.Write(item.Value);
            _element = collection is null ? default : collection.Elements.First;
            if (!_element.IsFound) MoveToAuxiliary();
            _itemsWritten++;
        }

        return _block.WrittenCount + _last.Length > 0;
    }

    /// <summary>Writes the final bytes of a record. Large ones bypass the block buffer.</summary>
    private void PutLast(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length >= SnapshotFormat.BlockBytesTarget) _last = bytes;
        else _block.Write(bytes.Span);
    }

    /// <summary>Copies the next elements, which have the same encoding in a snapshot as in a page.</summary>
    private void PutElements()
    {
        // Page boundaries differ between replicas, so they must not affect which element ends a block.
        var rest = _element.CurrentPage.AsSpan(_element.Start);
        var fitsInBlock = rest.Length < SnapshotFormat.BlockBytesTarget - _block.WrittenCount;
        if (fitsInBlock) _block.Write(rest);
        else if (_element.End - _element.Start <= SliceBytes) _block.Write(rest[..(_element.End - _element.Start)]);
        else PutLast(_element.CurrentPage.AsMemory(_element.Start.._element.End));
        if (!(fitsInBlock ? _element.MoveToNextPage() : _element.MoveNext())) MoveToAuxiliary();
    }

    private void MoveToAuxiliary()
    {
        _element = _auxiliary.IsEmpty ? default : _auxiliary.First;
        _auxiliary = default;
    }

    private void WriteBlock(IBufferWriter<byte> output, SnapshotBlock kind)
    {
        var payload = _block.WrittenSpan;
        var length = payload.Length + _last.Length;
        var header = output.GetSpan(SnapshotFormat.BlockHeaderBytes);
        header[0] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(header[1..], length);
        BinaryPrimitives.WriteUInt32LittleEndian(header[5..], SnapshotFormat.Checksum(Length, header[..5]));
        output.Advance(SnapshotFormat.BlockHeaderBytes);
        output.Write(payload);
        _checksum = SnapshotFormat.Checksum(Length, payload);
        Length += SnapshotFormat.BlockHeaderBytes + payload.Length;
        _blocks++;
        _block.ResetWrittenCount();
        ContinueBlock(output);
    }

    /// <summary>Writes the next slice of <see cref="_last"/>, and the block's checksum after the final one.</summary>
    private void ContinueBlock(IBufferWriter<byte> output)
    {
        var slice = _last.Span[..Math.Min(_last.Length, SliceBytes)];
        output.Write(slice);
        _checksum = Crc32C.Append(_checksum, slice);
        Length += slice.Length;
        _last = slice.Length < _last.Length ? _last[slice.Length..] : default;
        if (!_last.IsEmpty) return;
        BinaryPrimitives.WriteUInt32LittleEndian(output.GetSpan(sizeof(uint)), _checksum);
        output.Advance(sizeof(uint));
        Length += SnapshotFormat.BlockTrailerBytes;
    }

    private void PutByte(byte value)
    {
        _block.GetSpan(1)[0] = value;
        _block.Advance(1);
    }

    private void PutInt32(int value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(_block.GetSpan(sizeof(int)), value);
        _block.Advance(sizeof(int));
    }

    private void PutInt64(long value)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_block.GetSpan(sizeof(long)), value);
        _block.Advance(sizeof(long));
    }
}
