namespace AkkaKv.Core.Search;

/// <summary>
/// Decides how much of the indexing backlog an entry works off before the next one is applied (rule R34). Writes are thus no faster than
/// their indexing, but never wait for more than a few seconds. No reply depends on it. Work is in elements.
/// </summary>
internal sealed class BacklogPacer
{
    /// <summary>Writes wait for a backlog of up to this many times <see cref="IndexPace.EntryWork"/>.</summary>
    private const int AwaitedEntries = 64;

    /// <summary>The work that entries have added to a long backlog. Writes wait for that much, so that the backlog shrinks.</summary>
    private long _addedWork;

    /// <summary>True from the end of an entry that could not wait for the whole backlog until that has been worked off.</summary>
    public bool IsBacklogLong { get; private set; }

    /// <summary>True if the next entry should wait for the backlog, if there is one.</summary>
    public bool HoldsWrites => !IsBacklogLong || _addedWork > 0;

    /// <summary>Returns the most work for which the next entry waits.</summary>
    public static long WaitMax(IndexPace pace) => AwaitedEntries * pace.EntryWork;

    /// <summary>Returns the work to do at the end of an entry.</summary>
    /// <param name="isOffThread">True if the entry is applied off the replica's thread, where long work is allowed.</param>
    /// <param name="addedWork">The work that the entry has added within its allowance.</param>
    public long Plan(IndexPace pace, bool isOffThread, long addedWork)
    {
        var wanted = IsBacklogLong ? _addedWork + addedWork : long.MaxValue;
        var work = isOffThread ? Math.Clamp(wanted, pace.EntryWork, WaitMax(pace)) : pace.EntryWork;
        _addedWork = IsBacklogLong && !isOffThread ? Math.Max(0, wanted - work) : 0;
        return work;
    }

    /// <summary>Notes that an entry has left a backlog, although it was applied off the replica's thread.</summary>
    public void OnWaitExceeded() => IsBacklogLong = true;

    public void OnBacklogEnded() => (IsBacklogLong, _addedWork) = (false, 0);
}
