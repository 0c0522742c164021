namespace AkkaKv.Core.State;

/// <summary>What a slow read or a slot move keeps of the keys that it has looked up.</summary>
internal sealed class SlowRead : OldVersionReader
{
    private readonly BlockHold? _hold;
    private readonly Lock _filesGate = new();
    private DataFileHold? _files;

    /// <summary>The tables whose records are held. After a flush, the read keeps all of such a table alive.</summary>
    private volatile KeyTable[] _tables;
    private long _flushedBytes;

    /// <summary>Begins to count.</summary>
    /// <param name="tables">The tables of the records that must not change; empty if the read has copies.</param>
    public SlowRead(KeyValueState state, KeyTable[] tables)
    {
        (_tables, _hold) = (tables, tables.Length > 0 ? state.HoldRecords() : null);
        state.NewReaders.Enqueue(this);
    }

    public bool HoldsRecords => _hold is not null;

    public HeldItems Items { get; } = new();

    public override long RetainedBytes => Items.Bytes + (_hold?.RetainedBytes ?? 0) + Volatile.Read(ref _flushedBytes);

    public override bool KeepsFiles => Volatile.Read(ref _files) is not null;

    /// <summary>Keeps a cold value readable. If its file is gone already, the state has changed, and the lookup is repeated.</summary>
    public void HoldFileOf(ColdItem item)
    {
        var file = item.Address.File;
        lock (_filesGate) (_files ??= new DataFileHold(file.Store.Files, isForReader: true)).TryAdd(file.Id);
    }

    public override void Measure(KeyValueState state)
    {
        Items.Measure(state);
        var bytes = 0L;
        foreach (var table in _tables) bytes += state.Contains(table) ? 0 : table.ResidentBytes;
        Volatile.Write(ref _flushedBytes, bytes);
    }

    private protected override void Release()
    {
        _hold?.Dispose();
        _tables = [];
        Items.Clear();
        lock (_filesGate) _files?.Dispose();
    }
}
