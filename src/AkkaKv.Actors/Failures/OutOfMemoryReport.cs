using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Actors;

/// <summary>
/// The message of a server whose heap has run out: what it was doing, and how to start it again. Writing it allocates nothing, so it uses
/// no string formatting. The figures are read without synchronization, on any thread.
/// </summary>
internal sealed class OutOfMemoryReport
{
    private readonly long _heapBytes;
    private readonly MessageBuffer _text = new();

    /// <summary>Writes messages and discards them, because the first call of a method may allocate.</summary>
    /// <param name="heapBytes">The limit of the heap; null for that of this process.</param>
    public OutOfMemoryReport(long? heapBytes = null)
    {
        _heapBytes = heapBytes ?? GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        _ = Write(null);
        _ = Advice.WriteAfterFailure(_text, new RunningStep { Index = [0] });
        Clear();
    }

    /// <summary>The progress of the snapshot that the server loads.</summary>
    public LoadProgress Loading { get; } = new();

    /// <summary>The server's shares of the heap; null before there is a server.</summary>
    public HeapTable? Heap { get; set; }

    public StepAdvice Advice { get; set; } = new(["--data", "DIR"]);

    /// <summary>
    /// Returns the heap that the data needs, with the command that is running; 0 if the data fits. Data within its logged limits fits
    /// into the heap for which they were logged, so whatever exhausts that heap might exhaust any other.
    /// </summary>
    public static long FindLargerHeap(KeyValueState state, long heapBytes)
    {
        // What a script or a transaction has added so far would go with it.
        var dataBytes = state.ResidentBytes - state.Context.Databases.UndoLog.AllocatedBytes;
        if (state.MemoryLimits?.Servers.Heap is { } logged && dataBytes <= logged.TotalBytes && heapBytes >= HeapTable.HeapBytesOf(logged))
            return 0;
        var bytes = dataBytes + (state.Running.Limits?.MemoryBytes ?? 0);
        var neededBytes = Math.Max(bytes + HeapTable.BesideDataBytesMin, bytes / 3 * 4);
        return neededBytes > heapBytes ? neededBytes : 0;
    }

    /// <summary>Returns the message as a line of UTF-8. It describes the moment of the first call. Not thread-safe.</summary>
    /// <param name="state">The replica's state; null if there is no replica.</param>
    public ReadOnlySpan<byte> Write(KeyValueState? state)
    {
        if (!_text.Written.IsEmpty) return _text.Written;
        var step = state?.Running ?? default;
        _text.Text("Out of memory: the heap limit is "u8).Size(_heapBytes).Text(". "u8);
        var neededBytes = Loading.Length > 0 ? DescribeLoading() : state is null ? 2 * _heapBytes : Describe(state, step);
        if (Heap is { } heap)
        {
            _text.Text("Clients hold "u8).Size(heap.UsedOf(HeapShare.Clients)).Text(", old versions "u8)
                .Size(heap.UsedOf(HeapShare.OldVersions)).Text(", the log "u8).Size(heap.UsedOf(HeapShare.Log)).Text(", and indexing "u8)
                .Size(heap.UsedOf(HeapShare.Indexing)).Text(". All objects take "u8).Size(GC.GetTotalMemory(forceFullCollection: false))
                .Text(". "u8);
        }

        Advise(neededBytes, step);
        return _text.Letter((byte)'\n').Written;
    }

    /// <summary>Discards the message, for a server that starts again.</summary>
    public void Clear() => _text.Clear();

    /// <param name="neededBytes">The heap that the data needs; 0 if it fits.</param>
    private void Advise(long neededBytes, in RunningStep step)
    {
        if (neededBytes > 0)
        {
            _text.Text("If the server fails like this at every start, start it once with a heap of "u8)
                .Size(Math.Max(neededBytes, 2 * _heapBytes))
                .Text(" or more, delete data, and send it BGREWRITEAOF. When it has logged that the snapshot is written, the old heap "u8)
                .Text("suffices again. See docs/troubleshoot.md#out-of-memory"u8);
            return;
        }

        _text.Text("The data fits into this heap, so start the server again without enlarging it. "u8);
        if (step.IsAvoidable) Advice.WriteAfterFailure(_text, step);
        else _text.Text("It was neither applying a client's command nor indexing a document. See docs/troubleshoot.md#out-of-memory"u8);
    }

    /// <returns>A heap in which the snapshot probably fits.</returns>
    private long DescribeLoading()
    {
        if (Loading.Keys > 0) return DescribeLoadingKeys();
        var (loaded, length) = (Loading.LoadedBytes, Loading.Length);
        var dataBytes = Math.Max(length, loaded == 0 ? 0 : (long)((double)_heapBytes * length / loaded));
        _text.Text("The snapshot at entry "u8).Number(Loading.Index.Value).Text(" was being loaded, and "u8).Size(loaded)
            .Text(" of its "u8).Size(length).Text(" were read. Its data needs about "u8).Size(dataBytes).Text(". "u8);
        return dataBytes + HeapTable.BesideDataBytesMin;
    }

    /// <returns>A heap in which the keys probably fit, beside the quarter of <c>max-memory</c> that tiering keeps for values.</returns>
    private long DescribeLoadingKeys()
    {
        var (loaded, keys) = (Loading.LoadedKeys, Loading.Keys);
        var keyBytes = loaded == 0 ? _heapBytes : (long)((double)_heapBytes * keys / loaded);
        _text.Text("The checkpoint at entry "u8).Number(Loading.Index.Value).Text(" was being loaded, and "u8).Number(loaded)
            .Text(" of its "u8).Number(keys)
            .Text(" keys were read. The keys alone, with the values that tiering keeps in memory, need about "u8).Size(keyBytes)
            .Text(". "u8);
        return (keyBytes / 3 * 4) + HeapTable.BesideDataBytesMin;
    }

    /// <returns>The result of <see cref="FindLargerHeap"/>.</returns>
    private long Describe(KeyValueState state, in RunningStep step)
    {
        if (step.Command is null)
        {
            _text.Text("Entry "u8).Number(state.AppliedIndex.Value)
                .Text(state.IsReplaying ? " had been replayed"u8 : " had been applied"u8);
            if (step.Index is { } index) _text.Text(", and a document was being indexed for the index "u8).Argument(index);
        }
        else
        {
            _text.Text("Entry "u8).Number(step.Position.Index.Value)
                .Text(state.IsReplaying ? " was being replayed"u8 : " was being applied"u8).Text(", at the command "u8);
            StepAdvice.NameCommand(_text, step);
            if (step.Limits is { } limits) _text.Text(", which may use up to "u8).Size(limits.MemoryBytes);
        }

        _text.Text(". The data takes "u8).Size(state.ResidentBytes).Text(", and the log ends at entry "u8)
            .Number(state.LastLogIndex.Value).Text(". "u8);
        var neededBytes = FindLargerHeap(state, _heapBytes);
        if (neededBytes > 0) _text.Text("That needs a heap of about "u8).Size(neededBytes).Text(". "u8);
        return neededBytes;
    }
}
