using AkkaKv.Core.Operations;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.RedisTypes.Streams;

/// <summary>
/// Limits how much one command delivers, claims and scans. An ordinary command that exhausts it runs again as a large one. A large command,
/// and any command below level 3, returns what it has so far, so that a consumer without COUNT still works off any backlog.
/// </summary>
internal struct DeliveryBudget
{
    /// <summary>The number of pending entries that an ordinary command examines in the search for idle ones, about 10 ms.</summary>
    private const int ScansMax = 100_000;

    /// <summary>The memory for delivering one entry, apart from its fields: the edit, the pending entries list and the reply.</summary>
    private const int BytesPerEntry = 512;

    /// <summary>The memory for one idle entry in a list that doubles.</summary>
    private const int BytesPerScan = 128;

    /// <summary>The memory for one entry of a bulk delivery, apart from its fields, which count twice: a reply is copied once.</summary>
    private const int BytesPerBulkEntry = 256;

    /// <summary>The number of entries of a bulk delivery that cost as much as writing one element, because they share pages.</summary>
    private const int BulkEntriesPerWrite = 2;

    /// <summary>True for a large command from level 4, which only its memory and its time limit.</summary>
    private readonly bool _isBulk;
    private readonly long _scansMax;
    private readonly bool _mayStopEarly;
    private long _entries;
    private long _bytes;

    /// <summary>What the heap has left for the entries. Unlike <see cref="_bytes"/>, it cannot be overdrawn.</summary>
    private long _heapBytes;
    private long _copiedBytes;
    private bool _hasTaken;

    /// <summary>Half of the command's memory is for the entries' bookkeeping, and a quarter for their fields.</summary>
    /// <param name="isBatched">False if the command changes pending entries one at a time, without <see cref="EditOf"/>.</param>
    public DeliveryBudget(in Execution x, bool isBatched = true)
    {
        var memory = x.Budget.MemoryLeft / 2;
        _heapBytes = x.Budget.HeapLeft / 4 * 3;
        _entries = Math.Clamp(memory / BytesPerEntry, 1, x.Budget.Scaled(Limits.DeliveriesMax));
        _scansMax = Math.Clamp(Math.Min(memory, _heapBytes / 4) / BytesPerScan, 1, x.Budget.Scaled(ScansMax));
        _bytes = x.Features.HasLargeCommands ? Math.Max(1, memory / 2) : Limits.EntryWorkBytesMax;
        _mayStopEarly = !x.Features.HasLargeCommands || x.Budget.IsLarge;
        _isBulk = isBatched && x.Budget.IsLarge && x.Features.HasConfigurableLimits;

        // An entry costs up to 2.5 times its memory in work. The rest of both budgets is for scans and for the last entry's overdraft.
        if (_isBulk) (_entries, _bytes) = (long.MaxValue, Math.Max(1, Math.Min(x.Budget.MemoryLeft / 4 * 3, x.Budget.WorkLeft / 3)));
    }

    /// <summary>The number of pending entries examined so far.</summary>
    public long Scans { get; private set; }

    /// <summary>True if the budget has refused an entry or a scan.</summary>
    public bool IsExhausted { get; private set; }

    /// <summary>Refuses a command that must run again as a large one, or has no memory for one entry. Returns true if it did.</summary>
    public readonly bool Refuses(ref CommandBudget command)
    {
        if (IsExhausted && !_mayStopEarly) command.RefuseAsTooLarge();
        else if (_heapBytes < 0 && !_hasTaken) command.RefuseForMemory();
        else return false;
        return true;
    }

    /// <summary>Returns the pages of pending entries that have been copied since the last call.</summary>
    public long TakeCopiedBytes()
    {
        var bytes = _copiedBytes;
        _copiedBytes = 0;
        return bytes + Limits.ElementWriteBytes;
    }

    /// <summary>Creates an edit for this many entries, or for as many as the budget still allows.</summary>
    public readonly PendingEdit EditOf(in StreamGroup group, long entriesMax) => new(group, Math.Min(entriesMax, _entries));

    /// <summary>Returns the number of element writes to charge for this many entries.</summary>
    /// <param name="writesPerEntry">The charge outside a bulk delivery.</param>
    public readonly long WritesOf(long entries, int writesPerEntry) => _isBulk ? entries / BulkEntriesPerWrite : entries * writesPerEntry;

    /// <summary>Charges for examining one pending entry. Returns false if the limit has been reached.</summary>
    public bool TryScan()
    {
        if (Scans == _scansMax) return Exhaust();
        Scans++;
        _copiedBytes += BytesPerScan;
        _heapBytes -= BytesPerScan;
        return true;
    }

    /// <summary>
    /// Charges for delivering one entry, which may overdraw the byte limit. Returns false if the budget is already exhausted.
    /// </summary>
    /// <param name="pagesBytes">For an entry that was not found by a scan, the <see cref="StreamValue.GroupPagesOf"/> so far.</param>
    public bool TryTake(in TreeCursor cursor, long pagesBytes = 0)
    {
        if (_entries <= 0 || _bytes <= 0) return Exhaust();
        var fields = cursor.IsFound ? cursor.Value : default;
        var bulkBytes = BytesPerBulkEntry + (CommandBudget.ReplyCopies * EntryFields.ReplyBytesMax(fields));
        _heapBytes -= bulkBytes + Math.Max(0, pagesBytes - _copiedBytes);
        if (_heapBytes < 0) return Exhaust();
        (_copiedBytes, _hasTaken) = (Math.Max(_copiedBytes, pagesBytes), true);
        _entries--;
        _bytes -= _isBulk ? bulkBytes : fields.Length;
        return true;
    }

    private bool Exhaust()
    {
        IsExhausted = true;
        return false;
    }
}
