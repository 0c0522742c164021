using System.Buffers.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State;
using AkkaKv.Storage.Snapshots;

namespace AkkaKv.Actors;

/// <summary>
/// The message of a server whose heap has run out: what it was doing, and how to start it again. Writing it allocates nothing, so it uses
/// no string formatting. The figures are read without synchronization, on any thread.
/// </summary>
internal sealed class OutOfMemoryReport
{
    private readonly long _heapBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
    private readonly byte[] _text = new byte[1024];

    /// <summary>The name that clients know for a script in an envelope. A literal would be allocated on its first use.</summary>
    private readonly string _scriptCommands = "EVAL/FCALL";

    private int _length;

    /// <summary>Writes a message and discards it, because the first call of a method may allocate.</summary>
    public OutOfMemoryReport()
    {
        _ = Write(null);
        Clear();
    }

    /// <summary>The progress of the snapshot that the server loads.</summary>
    public LoadProgress Loading { get; } = new();

    /// <summary>The server's shares of the heap; null before there is a server.</summary>
    public HeapTable? Heap { get; set; }

    /// <summary>Returns the message as a line of ASCII. It describes the moment of the first call. Not thread-safe.</summary>
    /// <param name="state">The replica's state; null if there is no replica.</param>
    public ReadOnlySpan<byte> Write(KeyValueState? state)
    {
        if (_length > 0) return _text.AsSpan(0, _length);
        Text("Out of memory: the heap limit is "u8).Size(_heapBytes).Text(". "u8);
        var neededBytes = Loading.Length > 0 ? DescribeLoading() : state is null ? 0 : Describe(state);
        if (Heap is { } heap)
        {
            Text("Clients hold "u8).Size(heap.UsedOf(HeapShare.Clients)).Text(", old versions "u8).Size(heap.UsedOf(HeapShare.OldVersions))
                .Text(", the log "u8).Size(heap.UsedOf(HeapShare.Log)).Text(", and indexing "u8).Size(heap.UsedOf(HeapShare.Indexing))
                .Text(". All objects take "u8).Size(GC.GetTotalMemory(forceFullCollection: false)).Text(". "u8);
        }

        Text("If the server fails like this at every start, start it once with a heap of "u8).Size(Math.Max(neededBytes, 2 * _heapBytes))
            .Text(" or more, delete data, and send it BGREWRITEAOF. When it has logged that the snapshot is written, the old heap "u8)
            .Text("suffices again. See docs/troubleshoot.md#out-of-memory\n"u8);
        return _text.AsSpan(0, _length);
    }

    /// <summary>Discards the message, for a server that starts again.</summary>
    public void Clear() => _length = 0;

    /// <returns>A heap in which the snapshot probably fits.</returns>
    private long DescribeLoading()
    {
        if (Loading.Keys > 0) return DescribeLoadingKeys();
        var (loaded, length) = (Loading.LoadedBytes, Loading.Length);
        var dataBytes = Math.Max(length, loaded == 0 ? 0 : (long)((double)_heapBytes * length / loaded));
        Text("The snapshot at entry "u8).Number(Loading.Index.Value).Text(" was being loaded, and "u8).Size(loaded).Text(" of its "u8)
            .Size(length).Text(" were read. Its data needs about "u8).Size(dataBytes).Text(". "u8);
        return dataBytes + HeapTable.BesideDataBytesMin;
    }

    /// <returns>A heap in which the keys probably fit, beside the quarter of <c>max-memory</c> that tiering keeps for values.</returns>
    private long DescribeLoadingKeys()
    {
        var (loaded, keys) = (Loading.LoadedKeys, Loading.Keys);
        var keyBytes = loaded == 0 ? _heapBytes : (long)((double)_heapBytes * keys / loaded);
        Text("The checkpoint at entry "u8).Number(Loading.Index.Value).Text(" was being loaded, and "u8).Number(loaded).Text(" of its "u8)
            .Number(keys).Text(" keys were read. The keys alone, with the values that tiering keeps in memory, need about "u8)
            .Size(keyBytes).Text(". "u8);
        return (keyBytes / 3 * 4) + HeapTable.BesideDataBytesMin;
    }

    /// <returns>A heap in which the current entry can be applied.</returns>
    private long Describe(KeyValueState state)
    {
        var (applied, dataBytes, (command, limits)) = (state.AppliedIndex.Value, state.ResidentBytes, state.Running);
        var commandBytes = command is null ? 0 : limits?.MemoryBytes ?? 0;
        if (command is null)
        {
            Text("Entry "u8).Number(applied).Text(state.IsReplaying ? " had been replayed"u8 : " had been applied"u8);
        }
        else
        {
            Text("Entry "u8).Number(applied + 1).Text(state.IsReplaying ? " was being replayed"u8 : " was being applied"u8)
                .Text(", at the command "u8);
            var name = command is ScriptEnvelope ? _scriptCommands : command.Name;
            foreach (var letter in name) _text[_length++] = (byte)(letter is >= 'a' and <= 'z' ? letter - 'a' + 'A' : letter);
            if (commandBytes > 0) Text(", which may use up to "u8).Size(commandBytes);
        }

        Text(". The data takes "u8).Size(dataBytes).Text(", and the log ends at entry "u8).Number(state.LastLogIndex.Value).Text(". "u8);
        var neededBytes = dataBytes + commandBytes + HeapTable.BesideDataBytesMin;
        if (neededBytes > _heapBytes) Text("That needs a heap of about "u8).Size(neededBytes).Text(". "u8);
        return neededBytes;
    }

    private OutOfMemoryReport Text(ReadOnlySpan<byte> text)
    {
        text.CopyTo(_text.AsSpan(_length));
        _length += text.Length;
        return this;
    }

    private OutOfMemoryReport Number(long number)
    {
        _ = Utf8Formatter.TryFormat(number, _text.AsSpan(_length), out var written);
        _length += written;
        return this;
    }

    private OutOfMemoryReport Size(long bytes) => Number((bytes + (1 << 20) - 1) >> 20).Text(" MiB"u8);
}
