using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Probabilistic;

/// <summary>Changes a <see cref="SparseValue"/> in place, for one command.</summary>
/// <remarks>
/// One item changes a few bytes in each of many chunks. Copying these for a rollback would make a transaction several times slower, so
/// the writer journals the old bytes instead. It then adds and removes elements by path copying, which leaves the old tree its shape.
/// </remarks>
/// <param name="value">The value to change.</param>
/// <param name="writer">The writer that is set to the value's item.</param>
/// <param name="isJournaled">True if a rollback may need the old value, see <see cref="RollbackMethod.Journaled"/>.</param>
internal sealed class SparseWriter(SparseValue value, TreeWriter writer, bool isJournaled)
{
    /// <summary>The memory of a writer and its empty journal, which the undo log keeps.</summary>
    public const int OwnBytes = 256;

    /// <summary>The memory of a journal entry without its bytes, with the spare capacity of the list.</summary>
    private const int EntryBytes = 72;

    private readonly Stack<(Memory<byte> Target, byte[] Old)>? _journal = isJournaled ? new() : null;

    public SparseValue Value { get; private set; } = value;

    /// <summary>The memory of the journal, which is the same on all replicas.</summary>
    public long JournalBytes { get; private set; }

    private TreeWriter? Reshaper => _journal is null ? writer : null;

    /// <summary>Gives an element a length, and returns it for <see cref="Overwrite"/> until the next call. It gains only zeroes.</summary>
    public Memory<byte> Open(ulong key, int length)
    {
        var cursor = Value.Find(key);
        if (!cursor.IsFound || cursor.Value.Length != length)
        {
            var resized = length <= SparseValue.ChunkBytes ? stackalloc byte[length] : new byte[length];
            resized.Clear();
            if (cursor.IsFound) cursor.Value[..Math.Min(cursor.Value.Length, length)].CopyTo(resized);
            Value = new(Value.Elements.Put(SparseValue.Encode(key, stackalloc byte[sizeof(ulong)]), resized, Reshaper));
            cursor = Value.Find(key);
        }

        Value = new(writer.Edit(ref cursor, out var element));
        return element;
    }

    /// <summary>Writes bytes at the start of a part of the element that was opened last.</summary>
    public void Overwrite(Memory<byte> target, ReadOnlySpan<byte> bytes)
    {
        if (_journal is not null)
        {
            _journal.Push((target, target[..bytes.Length].ToArray()));
            JournalBytes += EntryBytes + bytes.Length;
        }

        bytes.CopyTo(target.Span);
    }

    /// <summary>Removes an element. An absent one is ignored.</summary>
    public void Remove(ulong key) => Value = new(Value.Elements.Remove(SparseValue.Encode(key, stackalloc byte[sizeof(ulong)]), Reshaper));

    /// <summary>Writes the old bytes back. The tree that the writer was given then has its old content.</summary>
    public void RollBack()
    {
        Invariant.Holds(_journal is not null);
        while (_journal.TryPop(out var entry)) entry.Old.CopyTo(entry.Target);
    }
}
