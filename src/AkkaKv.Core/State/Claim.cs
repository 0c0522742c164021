namespace AkkaKv.Core.State;

/// <summary>
/// Who has the trees of a collection: nobody, readers for a moment, anybody for ever, or the writer for ever. Nobody waits: a writer who
/// comes second copies what he changes, and a reader who does has been overtaken by a write, so his read would not count anyway.
/// </summary>
/// <param name="isFree">False for trees that somebody else may have already.</param>
internal struct Claim(bool isFree)
{
    private const short Free = 0;
    private const short Kept = -1;
    private const short Taken = -2;

    /// <summary>One of these, or how many threads look at them. Two bytes are what an item has to spare.</summary>
    private short _state = isFree ? Free : Kept;

    /// <summary>They do not change until <see cref="EndLook"/>; false if the writer has them.</summary>
    public bool TryLook() => TryCount(1);

    public void EndLook() => TryCount(-1);

    /// <summary>They never change; false if the writer has them.</summary>
    public bool TryKeep()
    {
        while (true)
        {
            var state = Volatile.Read(ref _state);
            if (state < Free) return state == Kept;
            Interlocked.CompareExchange(ref _state, Kept, state);
        }
    }

    /// <summary>Nobody but the writer will look at them again; false if somebody may.</summary>
    public bool TryTake() => Interlocked.CompareExchange(ref _state, Taken, Free) == Free;

    private bool TryCount(int more)
    {
        while (true)
        {
            var state = Volatile.Read(ref _state);
            if (state < Free) return state == Kept;
            if (Interlocked.CompareExchange(ref _state, (short)(state + more), state) == state) return true;
        }
    }
}
