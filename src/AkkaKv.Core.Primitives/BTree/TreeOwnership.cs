namespace AkkaKv.Core.State;

/// <summary>
/// Decides, without blocking, whether the writer may modify the trees of one collection in place. One atomically updated
/// value holds a count of active readers and one of three states:
/// <list type="bullet">
/// <item>Free: readers may enter. The next transition is to pinned or to acquired, whichever is requested first.</item>
/// <item>Pinned: the trees may be referenced indefinitely and never change. The writer copies what it modifies. This state is final.</item>
/// <item>
/// Acquired: the writer is replacing the item, and no reader can enter or pin. Readers that entered earlier remain counted, and
/// <see cref="Collections.TreeWriter"/> copies instead of modifying until they have exited. A rollback changes this state to pinned.
/// </item>
/// </list>
/// Turning a reader away loses nothing: the item is being replaced, so its read would fail validation against the sequence counter of
/// the state anyway.
/// </summary>
/// <param name="isPinned">True if the trees may already be referenced from elsewhere.</param>
internal struct TreeOwnership(bool isPinned)
{
    private const int Pinned = 1 << 14;
    private const int Acquired = 1 << 13;

    /// <summary>
    /// The state flags, and in the bits below them the number of active readers. An item has only two bytes of padding to spare.
    /// </summary>
    private short _state = (short)(isPinned ? Pinned : 0);

    /// <summary>True while any thread is between <see cref="TryEnterRead"/> and <see cref="ExitRead"/>.</summary>
    public bool HasReaders => (Volatile.Read(ref _state) & (Acquired - 1)) != 0;

    /// <summary>
    /// Registers a reader, for which the trees stay unchanged until <see cref="ExitRead"/>. Returns false if the writer has acquired them.
    /// </summary>
    public bool TryEnterRead() => TryChange(unless: Acquired, readers: 1);

    public void ExitRead() => TryChange(readers: -1);

    /// <summary>Makes the trees permanently immutable. Returns false if the writer has acquired them.</summary>
    public bool TryPin() => TryChange(unless: Acquired, becomes: Pinned);

    /// <summary>Acquires the trees for the writer, so that no new reader can enter. Returns false if they are pinned.</summary>
    public bool TryAcquire() => TryChange(unless: Pinned, becomes: Acquired);

    /// <summary>
    /// Makes the trees readable again after a rollback. The writer has only modified copies, or its journal has been undone, so they are
    /// intact. They become pinned because readers may still be traversing the discarded version, which shares nodes with them.
    /// </summary>
    public void ReleaseAsPinned() => TryChange(becomes: Pinned);

    /// <summary>Updates the state atomically.</summary>
    /// <param name="unless">The flag that makes the update fail.</param>
    /// <param name="becomes">The flag that replaces the current one; 0 keeps it.</param>
    /// <param name="readers">The change of the reader count.</param>
    private bool TryChange(int unless = 0, int becomes = 0, int readers = 0)
    {
        while (true)
        {
            var state = Volatile.Read(ref _state);
            if ((state & unless) != 0) return false;
            var next = (short)(becomes == 0 ? state + readers : (state & (Acquired - 1)) | becomes);
            if (next == state || Interlocked.CompareExchange(ref _state, next, state) == state) return true;
        }
    }
}
