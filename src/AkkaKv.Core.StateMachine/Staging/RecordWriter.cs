using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Staging;

/// <summary>Encodes items and commands as the records that fill a staging area (<see cref="RecordFormat"/>).</summary>
/// <param name="emit">Receives each record, and one with a long value in pieces. The bytes are valid during the call.</param>
/// <param name="fragmentElements">The number of elements at which a fragment is closed.</param>
internal sealed class RecordWriter(RecordWriter.Sink emit, int fragmentElements = 1024)
{
    /// <summary>The size at which a fragment is closed, and above which a value is emitted in pieces instead of being copied.</summary>
    private const int FragmentBytes = 64 * 1024;

    private readonly ArrayBufferWriter<byte> _record = new();
    private readonly OperationWriter _command = new();

    /// <summary>The pieces of the current record that have not been emitted. They refer to the item.</summary>
    private readonly Queue<ReadOnlyMemory<byte>> _pieces = new();

    /// <summary>The work of the current record, which its last piece reports.</summary>
    private long _work;

    /// <summary>The next element of the collection that is being written, and the auxiliary elements that follow its own.</summary>
    private (TreeCursor Next, Tree Auxiliary) _open;

    /// <summary>The patch that is being written, at its next edit.</summary>
    private (ItemHeader Header, IEnumerator<PatchEdit> Edits)? _patch;

    /// <param name="work">An estimate of what the record costs to apply, in the units of <see cref="EntryBudget"/>.</param>
    public delegate void Sink(ReadOnlySpan<byte> record, long work);

    /// <summary>The features of a level that the receiving store has reached.</summary>
    public Features Features { get; init; } = Features.Current;

    /// <summary>True until <see cref="WriteFragment"/> has written all of the item or patch that was begun last.</summary>
    public bool HasFragments => _pieces.Count > 0 || _open.Next.IsFound || _open.Auxiliary.Count > 0 || _patch is not null;

    /// <summary>Writes a key of any size. It replaces an earlier key of the same name.</summary>
    public void Write(int database, Item item)
    {
        if (database == Databases.SystemDatabase && StagedScripts.TryWrite(item, this)) return;
        WriteHeader(database, item);
        while (HasFragments) WriteFragment();
    }

    /// <summary>Writes a short string, or begins another item, which must not change until its last fragment is written.</summary>
    public void WriteHeader(int database, Item item)
    {
        var collection = item as CollectionItem;
        var (elements, auxiliary) = (collection?.Elements ?? default, collection?.Index?.AuxiliaryElements ?? default);
        Begin(RecordKind.Item);
        new ItemHeader(database, DataTypeTable.Of(item), Math.Max(1, item.ExpireAt), elements.Count, auxiliary.Count, item.Key.ToArray())
            .WriteTo(_record);
        if (collection is not null)
        {
            var needsHashed = !Features.OrdersSmallCollections && DataTypeTable.Of(collection).SequencedMax > 0;
            _open = ((needsHashed ? new NameMap(elements).ToHashed() : elements).First, auxiliary);
            return;
        }

        Put(item.ValueMemory);
        End(elements: 0);
    }

    /// <summary>Begins a patch that turns a staged key into this item, see <see cref="ItemDiff"/>. It needs feature level 6.</summary>
    public void BeginPatch(int database, Item item, IEnumerable<PatchEdit> edits)
    {
        var header = new ItemHeader(database, DataTypeTable.Of(item), Math.Max(1, item.ExpireAt), 0, 0, item.Key.ToArray());
        _patch = (header, edits.GetEnumerator());
        Invariant.Holds(_patch.Value.Edits.MoveNext());
    }

    public void WriteFragment()
    {
        if (_pieces.TryDequeue(out var piece))
        {
            Emit(piece.Span);
            return;
        }

        if (_patch is var (header, edits))
        {
            WriteEdits(header, edits);
            return;
        }

        if (!_open.Next.IsFound) _open = (_open.Auxiliary.First, default);
        if (_record.WrittenCount == 0) Begin(RecordKind.Elements);
        ref var cursor = ref _open.Next;
        var count = 0;
        do
        {
            PutElement(cursor.KeyMemory, cursor.ValueMemory);
            cursor.MoveNext();
        }
        while (++count < fragmentElements && cursor.IsFound && _record.WrittenCount < FragmentBytes && _pieces.Count == 0);

        if (!cursor.IsFound) cursor = default; // It would keep the collection in memory.

        End(count);
    }

    /// <summary>Writes a command that is executed in the staged databases.</summary>
    public void Write(int database, Operation operation, RequestArguments arguments)
    {
        _command.Reset();
        _command.Write(operation, arguments, Limits.UploadedValueBytesMax, database);
        Begin(RecordKind.Command);
        _record.Write(_command.Written);
        End(elements: arguments.Count - 1);
    }

    /// <summary>Writes a <see cref="RecordKind.Library"/> or an <see cref="RecordKind.Index"/> in its stored form.</summary>
    public void WriteDefinition(RecordKind kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> definition)
    {
        Begin(kind);
        _record.WriteVarint(name.Length);
        _record.Write(name);
        _record.Write(definition);
        End(elements: 1);
    }

    private void WriteEdits(ItemHeader header, IEnumerator<PatchEdit> edits)
    {
        Begin(RecordKind.Patch);
        header.WriteTo(_record);
        var (count, end) = (0, _record.WrittenCount + FragmentBytes);
        do
        {
            edits.Current.WriteHeadTo(_record);
            PutElement(edits.Current.Key, edits.Current.Value);
            if (!edits.MoveNext()) _patch = null;
        }
        while (++count < fragmentElements && _patch is not null && _record.WrittenCount < end && _pieces.Count == 0);

        End(count);
    }

    private void Begin(RecordKind kind) => _record.Write<byte>([0, 0, 0, 0, (byte)kind]);

    private void PutElement(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value)
    {
        _record.WriteVarint(key.Length);
        _record.WriteVarint(value.Length);
        Put(key);
        Put(value);
    }

    private void Put(ReadOnlyMemory<byte> bytes)
    {
        if (_pieces.Count == 0 && bytes.Length <= FragmentBytes)
        {
            _record.Write(bytes.Span);
            return;
        }

        for (var at = 0; at < bytes.Length; at += FragmentBytes)
            _pieces.Enqueue(bytes.Slice(at, Math.Min(FragmentBytes, bytes.Length - at)));
    }

    private void Emit(ReadOnlySpan<byte> bytes) => emit(bytes, _pieces.Count == 0 ? _work : 0);

    private void End(int elements)
    {
        var record = MemoryMarshal.AsMemory(_record.WrittenMemory).Span;
        long length = record.Length;
        foreach (var piece in _pieces) length += piece.Length;
        BinaryPrimitives.WriteUInt32LittleEndian(record, (uint)(length - RecordFormat.LengthBytes));
        _work = RecordFormat.RecordCost + length + ((long)elements * Limits.ElementWriteBytes);
        Emit(record);
        _record.ResetWrittenCount();
    }
}
