namespace AkkaKv.Core.State;

/// <summary>
/// Who has the trees of a collection: readers for a moment, anybody for ever, or the writer. Nobody waits: a writer who comes second copies
/// what he changes, and a reader who does has been overtaken by a write, so his read would not count anyway.
/// </summary>
/// <param name="isPinned">True for trees that somebody else may have already.</param>
internal struct TreeOwnership(bool isPinned)
{
    private const int Pinned = 1 << 14;
    private const int Acquired = 1 << 13;

    /// <summary>These, and below them how many threads look at the trees. Two bytes are what an item has to spare.</summary>
    private short _state = (short)(isPinned ? Pinned : 0);

    /// <summary>True while somebody is between <see cref="TryEnterRead"/> and <see cref="ExitRead"/>.</summary>
    public bool HasReaders => (Volatile.Read(ref _state) & (Acquired - 1)) != 0;

    /// <summary>They do not change until <see cref="ExitRead"/>; false if the writer has them.</summary>
    public bool TryEnterRead() => TryChange(unless: Acquired, readers: 1);

    public void ExitRead() => TryChange(readers: -1);

    /// <summary>They never change; false if the writer has them.</summary>
    public bool TryPin() => TryChange(unless: Acquired, becomes: Pinned);

    /// <summary>Nobody but the writer will begin to look at them; false if they are kept.</summary>
    public bool TryAcquire() => TryChange(unless: Pinned, becomes: Acquired);

    /// <summary>The writer has changed nothing of them, and never will: readers may still be on what he made of them.</summary>
    public void ReleaseAsPinned() => TryChange(becomes: Pinned);

    /// <param name="unless">The state in which nothing changes.</param>
    /// <param name="becomes">The state that takes the place of the present one, if one does.</param>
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
