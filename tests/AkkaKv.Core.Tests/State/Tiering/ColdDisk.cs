using System.Buffers;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Tests.State;

/// <summary>Data files in memory, into which a <see cref="TestLog"/> drops every value after each entry (rule R38).</summary>
internal sealed class ColdDisk : IDataFiles, IValueReaders
{
    private readonly Dictionary<DataFileId, byte[]> _files = [];
    private uint _written;
    private bool _isLoading;
    private bool _isOnReplicaThread;

    public ColdDisk() => Values = new ValueStore(this, this, cacheBytesMax: 0) { SeparatesShortValues = true };

    public ValueStore Values { get; }

    /// <summary>The number of reads for which another thread than a reader has waited.</summary>
    public int BlockingReads { get; private set; }

    /// <summary>The resident memory after the last entry, before its values were dropped.</summary>
    public long ResidentAfterEntry { get; private set; }

    /// <summary>True while every read returns wrong bytes.</summary>
    public bool IsBroken { get; set; }

    public Action? OnRead { get; set; }

    /// <summary>Applies an entry as a replica does, after it has loaded the named values.</summary>
    public void Apply(KeyValueState state, Entry entry, IResultSink sink)
    {
        if (state.Residency is null) DropAll(state);
        var loaded = new LoadedValues(Values);
        var isComplete = new NamedValues(state.Operations).Collect(entry, state, loaded, long.MaxValue) && !state.Derived.ReadsValues;
        if (loaded.IsIncomplete) loaded.Load(isForLog: true, static () => { });
        (Values.ForEntry, _isOnReplicaThread) = (loaded, isComplete && !IsBroken);
        state.Apply(entry, sink);
        (Values.ForEntry, _isOnReplicaThread) = (null, false);
        ResidentAfterEntry = state.ResidentBytes;
        DropAll(state);
    }

    public bool TryRetain(DataFileId id, bool isForReader) => _files.ContainsKey(id);

    public void Release(DataFileId id, bool isForReader)
    {
        // No file is deleted.
    }

    public void MarkDamaged(DataFileId id) => Assert.True(IsBroken);

    public bool IsDamaged(DataFileId id) => false;

    public void Read(DataFileId id, long offset, Span<byte> destination, bool isRetry)
    {
        Assert.False(_isOnReplicaThread, "An entry reads a value that it has not named");
        OnRead?.Invoke();
        if (!_isLoading) BlockingReads++;
        _files[id].AsSpan((int)offset, destination.Length).CopyTo(destination);
        if (IsBroken) destination[0] ^= 1;
    }

    public void Start(Action work, bool isForLog)
    {
        var wasLoading = _isLoading;
        _isLoading = true;
        work();
        _isLoading = wasLoading;
    }

    public void WriteCheckpoint(KeyValueState state)
    {
        var limits = new CleaningLimits(FileBytesMax: 1 << 20, CopiedBytesMax: 0, IsSpaceLow: false);
        var (view, tables) = state.OpenCheckpoint(new CleaningPlan(state, limits, static _ => true));
        using (view) tables.ForEach(table => Write(table, state.AppliedIndex));
        Values.OnCheckpointWritten();
    }

    public void DropAll(KeyValueState state)
    {
        state.Residency ??= new Residency(state, Values);
        WriteCheckpoint(state);
        for (var steps = 0; state.Residency.Step(bytesMax: 0); steps++) Assert.InRange(steps, 0, 100_000);
    }

    private void Write(TableCapture table, LogIndex index)
    {
        for (var items = new List<Item>(); !table.IsClosed;)
        {
            if (!table.TryTake(items)) continue;
            var (output, id) = (new ArrayBufferWriter<byte>(), new DataFileId(index, ++_written));
            var encoder = new DataFileEncoder(table.Database, output, Values);
            for (; items.Count > 0; table.TryTake(items)) items.ForEach(encoder.Add);
            var keysOffset = encoder.Complete();
            table.EndFile(id, output.WrittenCount, keysOffset, encoder);
            _files[id] = output.WrittenSpan.ToArray();
        }

        table.End(isDurable: true);
    }
}
