using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.State;

/// <summary>
/// Writes a capture as a snapshot (<see cref="SnapshotFormat"/>), block by block: the host calls <see cref="WriteNext"/> at its
/// own pace and on a thread of its choice, and moves what came out to where it belongs. Memory use is a block or two.
/// </summary>
/// <param name="capture">What to write; read to the end here.</param>
public sealed class SnapshotWriter(Capture capture)
{
    private readonly ArrayBufferWriter<byte> _block = new();
    private ReadOnlyMemory<Item> _items;
    private int _database;

    /// <summary>What is so long that it ends the block: it goes to the output from where it lies.</summary>
    private ReadOnlyMemory<byte> _last;

    /// <summary>The next element of a collection that is under way.</summary>
    private Place _element;

    /// <summary>What comes behind its elements.</summary>
    private Tree _kept;
    private int _pending;
    private int _session;
    private int _result;
    private bool _sessionBegun;
    private long _itemsWritten;
    private long _blocks;
    private Stage _stage;

    private enum Stage
    {
        Header,
        Staging,
        Outcomes,
        Sessions,
        Items,
        Done,
    }

    /// <summary>Bytes written so far: the size of the snapshot once <see cref="WriteNext"/> says that it is over.</summary>
    public long Length { get; private set; }

    /// <summary>Appends the next block, usually about 64 KiB, to <paramref name="output"/>; false when the snapshot is complete.</summary>
    public bool WriteNext(IBufferWriter<byte> output)
    {
        switch (_stage)
        {
            case Stage.Header:
                WritePreamble(output);
                FillHeader();
                WriteBlock(output, SnapshotBlock.Header);
                if (capture.Level > 1)
                {
                    PutInt32(capture.Level);
                    WriteBlock(output, SnapshotBlock.Level);
                }

                if (capture.Level >= FeatureLevel.V3)
                {
                    PutInt64((long)capture.Checksum.Value);
                    WriteBlock(output, SnapshotBlock.Checksum);
                }

                if (!capture.Removals.IsEmpty)
                {
                    _block.Write(capture.Removals.Span);
                    WriteBlock(output, SnapshotBlock.Removals);
                }

                if (capture.Users is { } users)
                {
                    _block.Write(Encoding.Latin1.GetBytes(users.ToString()));
                    WriteBlock(output, SnapshotBlock.Users);
                }

                if (capture.Staging is { } staging)
                {
                    staging.WriteTo(_block);
                    WriteBlock(output, SnapshotBlock.Staging);
                }

                _stage = Stage.Staging;
                return true;
            case Stage.Staging when _pending < capture.Staging?.Area?.Pending.Count:
                PutLast(capture.Staging.Area.Pending[_pending++]);
                WriteBlock(output, SnapshotBlock.Pending);
                return true;
            case Stage.Staging:
                _stage = Stage.Outcomes;
                return WriteNext(output);
            case Stage.Outcomes:
                _stage = Stage.Sessions;
                if (capture.Outcomes is null) return WriteNext(output);
                capture.Outcomes.WriteTo(_block);
                WriteBlock(output, SnapshotBlock.Outcomes);
                return true;
            case Stage.Sessions when _session < capture.Sessions.Count:
                WriteBlock(output, FillSession());
                return true;
            case Stage.Sessions:
                _stage = Stage.Items;
                return WriteNext(output);
            case Stage.Items when HasItems() && capture.Database != _database:
                _database = capture.Database;
                PutOctet((byte)_database);
                WriteBlock(output, SnapshotBlock.Database);
                return true;
            case Stage.Items when FillItems():
                WriteBlock(output, SnapshotBlock.Items);
                return true;
            case Stage.Items:
                Invariant.Holds(_itemsWritten == capture.Count);
                PutInt64(_itemsWritten);
                PutInt64(_blocks);
                WriteBlock(output, SnapshotBlock.Footer);
                _stage = Stage.Done;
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
        capture.Cluster.Value.TryWriteBytes(_block.GetSpan(16), bigEndian: true, out _);
        _block.Advance(16);
        PutInt64((long)capture.Position.Epoch.Round);
        PutOctet(capture.Position.Epoch.Slot);
        PutInt64((long)capture.Position.Epoch.Nonce);
        PutInt64(capture.Position.Index.Value);
        PutInt64(capture.Stamp);
        PutInt64(capture.Count);
        PutInt64(capture.LastSessionId);
        PutInt32(capture.Sessions.Count);
        _block.Write(capture.Stores.Encode());
    }

    /// <summary>Fills a block with the current session, or with its next results, and moves on.</summary>
    private SnapshotBlock FillSession()
    {
        var session = capture.Sessions[_session];
        var kind = _sessionBegun ? SnapshotBlock.Results : SnapshotBlock.Session;
        if (!_sessionBegun)
        {
            _sessionBegun = true;
            PutInt64(session.Id);
            PutOctet(session.Slot.Slot);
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

    private bool HasItems() => _element.IsFound || !_items.IsEmpty || capture.TryNext(out _items);

    private bool FillItems()
    {
        while (!IsFull)
        {
            if (!HasItems() || capture.Database != _database) break;
            if (_element.IsFound)
            {
                PutElements();
                continue;
            }

            var item = _items.Span[0];
            _items = _items[1..];
            var collection = item as CollectionItem;
            _kept = collection?.Index?.Kept ?? default;
            PutOctet((byte)((int)item.Type | (_kept.IsEmpty ? 0 : SnapshotFormat.HasMore)));
            PutInt64(item.Version.Value);
            PutInt64(item.ExpireAt);
            PutInt32(item.Key.Length);
            PutInt32(collection is null ? item.Value.Length : checked((int)collection.Elements.Count));
            if (!_kept.IsEmpty) PutInt32(checked((int)_kept.Count));
            _block.Write(item.Key);
            if (item.IsLong) PutLast(item.ValueMemory);
            else _block.Write(item.Value);
            _element = collection is null ? default : collection.Elements.First;
            if (!_element.IsFound) GoToKept();
            _itemsWritten++;
        }

        return _block.WrittenCount > 0;
    }

    /// <summary>Bytes with which a record ends.</summary>
    private void PutLast(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length >= SnapshotFormat.BlockBytesTarget) _last = bytes;
        else _block.Write(bytes.Span);
    }

    /// <summary>Elements stand in a snapshot as they do in pages.</summary>
    private void PutElements()
    {
        // Pages differ between replicas, so the element with which a block is full must not depend on them.
        var rest = _element.InPage.AsSpan(_element.Start);
        var isWhole = rest.Length < SnapshotFormat.BlockBytesTarget - _block.WrittenCount;
        _block.Write(isWhole ? rest : rest[..(_element.End - _element.Start)]);
        if (!(isWhole ? _element.MoveToNextPage() : _element.MoveNext())) GoToKept();
    }

    private void GoToKept()
    {
        _element = _kept.IsEmpty ? default : _kept.First;
        _kept = default;
    }

    private void WriteBlock(IBufferWriter<byte> output, SnapshotBlock kind)
    {
        var payload = _block.WrittenSpan;
        var length = payload.Length + _last.Length;
        var head = output.GetSpan(SnapshotFormat.BlockHeadBytes);
        head[0] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(head[1..], length);
        BinaryPrimitives.WriteUInt32LittleEndian(head[5..], SnapshotFormat.Checksum(Length, head[..5]));
        output.Advance(SnapshotFormat.BlockHeadBytes);
        output.Write(payload);
        output.Write(_last.Span);
        var checksum = Crc32C.Append(SnapshotFormat.Checksum(Length, payload), _last.Span);
        BinaryPrimitives.WriteUInt32LittleEndian(output.GetSpan(sizeof(uint)), checksum);
        output.Advance(sizeof(uint));
        Length += SnapshotFormat.BlockHeadBytes + length + SnapshotFormat.BlockTailBytes;
        _blocks++;
        _block.ResetWrittenCount();
        _last = default;
    }

    private void PutOctet(byte value)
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
