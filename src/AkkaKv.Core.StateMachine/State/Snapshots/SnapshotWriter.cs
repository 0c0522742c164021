using System.Buffers;

namespace AkkaKv.Core.State;

/// <summary>
/// Encodes a view as a snapshot (<see cref="SnapshotFormat"/>), one block at a time. The host calls <see cref="WriteNext"/> at any rate and
/// on any thread, and stores or sends the output. The writer buffers at most two blocks.
/// </summary>
/// <param name="view">The view to encode. The writer reads it to the end.</param>
/// <param name="digest">Receives the contents of the view as they are read, to be compared with what the snapshot reads back as.</param>
/// <param name="files">For a checkpoint, the data files that hold the items. They are enumerated after the metadata is written.</param>
internal sealed class SnapshotWriter(PointInTimeView view, StateDigest? digest = null, IEnumerable<DataFile>? files = null)
{
    private readonly SnapshotBlockWriter _block = new();
    private readonly IEnumerator<DataFile> _files = (files ?? []).GetEnumerator();
    private ReadOnlyMemory<Item> _items;
    private int _database;
    private int _pending;
    private int _upload;
    private int _session;
    private int _result;
    private bool _sessionBegun;
    private long _itemsWritten;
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
    public long Length => _block.Length;

    private SnapshotItemWriter Items => field ??= new SnapshotItemWriter(_block);

    /// <summary>
    /// Appends the next block, usually about 64 KiB, or the next slice of a long one to <paramref name="output"/>. Returns false if the
    /// snapshot was already complete.
    /// </summary>
    /// <exception cref="InsufficientMemoryException">The view has been abandoned, so the snapshot cannot be completed.</exception>
    public bool WriteNext(IBufferWriter<byte> output)
    {
        view.ThrowIfAbandoned();
        if (_block.HasTail)
        {
            _block.Continue(output);
            return true;
        }

        switch (_section)
        {
            case SnapshotSection.Header:
                digest?.AddMetadata(view);
                _block.WritePreamble(output);
                FillHeader();
                _block.Write(output, SnapshotBlock.Header);
                if (view.Features.Level > 1)
                {
                    _block.PutInt32(view.Features.Level);
                    _block.Write(output, SnapshotBlock.Level);
                }

                if (view.Features.HasChecksum)
                {
                    _block.PutInt64((long)view.Checksum.Value);
                    _block.Write(output, SnapshotBlock.Checksum);
                }

                foreach (var part in view.Parts)
                {
                    _block.Put(part.Encode(view.Features).Span);
                    _block.Write(output, part.Block);
                }

                _section = SnapshotSection.Staging;
                return true;
            case SnapshotSection.Staging when view.StagedBytes is var parts && _pending < parts.Length:
                _block.PutLast(parts[_pending++]);
                _block.Write(output, SnapshotBlock.Pending);
                return true;
            case SnapshotSection.Staging when view.Uploads is var uploads && _upload < uploads.Count:
                FillUpload(uploads[_upload++]);
                _block.Write(output, SnapshotBlock.Upload);
                return true;
            case SnapshotSection.Staging:
                _section = SnapshotSection.Outcomes;
                return WriteNext(output);
            case SnapshotSection.Outcomes:
                _section = SnapshotSection.Sessions;
                if (view.Outcomes is null) return WriteNext(output);
                view.Outcomes.WriteTo(_block.Payload);
                _block.Write(output, SnapshotBlock.Outcomes);
                return true;
            case SnapshotSection.Sessions when view.Sessions is var sessions && _session < sessions.Count:
                _block.Write(output, FillSession(sessions[_session]));
                return true;
            case SnapshotSection.Sessions:
                _section = SnapshotSection.Items;
                view.ReleaseSessions();
                return WriteNext(output);
            case SnapshotSection.Items when _files.MoveNext():
                WriteFile(_files.Current, output);
                return true;
            case SnapshotSection.Items when HasItems() && view.Database != _database:
                _database = view.Database;
                _block.PutByte((byte)_database);
                _block.Write(output, SnapshotBlock.Database);
                return true;
            case SnapshotSection.Items when FillItems():
                _block.Write(output, SnapshotBlock.Items);
                return true;
            case SnapshotSection.Items:
                Invariant.Holds(_itemsWritten == view.Count);
                _block.PutInt64(_itemsWritten);
                _block.PutInt64(_block.Count);
                _block.Write(output, SnapshotBlock.Footer);
                _section = SnapshotSection.Done;
                return true;
            default:
                return false;
        }
    }

    private void WriteFile(DataFile file, IBufferWriter<byte> output)
    {
        var overrides = ExpiryOverrides.Encode(file).Span;
        if (!overrides.IsEmpty)
        {
            _block.Put(overrides);
            _block.Write(output, SnapshotBlock.Expiries);
        }

        file.Encode(_block);
        _block.Write(output, SnapshotBlock.DataFile);
        digest?.AddFile(file, overrides);
        _itemsWritten += file.LiveCount;
    }

    private void FillHeader()
    {
        view.Cluster.Value.TryWriteBytes(_block.Payload.GetSpan(16), bigEndian: true, out _);
        _block.Payload.Advance(16);
        _block.PutInt64((long)view.Position.Epoch.Round);
        _block.PutByte(view.Position.Epoch.Ordinal);
        _block.PutInt64((long)view.Position.Epoch.Nonce);
        _block.PutInt64(view.Position.Index.Value);
        _block.PutInt64(view.Timestamp);
        _block.PutInt64(view.Count);
        _block.PutInt64(view.LastSessionId);
        _block.PutInt32(view.Sessions.Count);
        _block.Put(view.Registry.Encode());
    }

    private void FillUpload(Upload upload)
    {
        _block.PutByte(upload.Ordinal.Ordinal);
        _block.PutInt64(upload.Session);
        _block.PutInt64(upload.Id);
        _block.PutInt64(upload.Deadline);
        _block.PutInt32(upload.Buffer.Length);
        _block.PutLast(upload.Buffer.AsMemory(0, upload.Received));
    }

    /// <summary>Fills a block with the current session's header or its next results, and advances.</summary>
    private SnapshotBlock FillSession(SessionImage session)
    {
        var kind = _sessionBegun ? SnapshotBlock.Results : SnapshotBlock.Session;
        if (!_sessionBegun)
        {
            _sessionBegun = true;
            _block.PutInt64(session.Id);
            _block.PutByte(session.Ordinal.Ordinal);
            _block.PutInt64(session.Incarnation);
            _block.PutInt64(session.Low);
            _block.PutInt64(session.Results.Count);
        }
        else
        {
            while (_result < session.Results.Count && !_block.IsFull)
            {
                var (sequence, results) = session.Results[_result++];
                _block.PutInt64(sequence);
                _block.PutInt32(results.Length);
                _block.PutLast(results);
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

    private bool HasItems()
    {
        if (Items.HasElements || !_items.IsEmpty) return true;
        if (!view.TryNext(out _items)) return false;
        digest?.AddItems(view.Database, _items.Span);
        return true;
    }

    private bool FillItems()
    {
        while (!_block.IsFull)
        {
            if (!HasItems() || view.Database != _database) break;
            if (Items.HasElements)
            {
                Items.PutElements();
                continue;
            }

            Items.Begin(_items.Span[0]);
            _items = _items[1..];
            _itemsWritten++;
        }

        return !_block.IsEmpty;
    }
}
