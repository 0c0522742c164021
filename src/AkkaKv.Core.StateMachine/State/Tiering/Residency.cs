namespace AkkaKv.Core.State;

/// <summary>
/// Decides which values of a state are in memory (rule R38), and keeps the files of the others on disk. It works in short steps between
/// entries, on the replica's thread, and never reads a file. Without tiering it drops nothing, and leaves the state with the last stub.
/// </summary>
internal sealed class Residency : IDisposable
{
    /// <summary>The blocks that each part of a step looks at. That takes well below a millisecond.</summary>
    private const int BlocksPerStep = 256;

    /// <summary>The least recently used of this many sampled values is dropped.</summary>
    private const int SampledPerDrop = 4;

    /// <summary>Any loaded value is promoted while the limit divided by this number is free.</summary>
    private const int AmpleDivisor = 16;

    /// <summary>Promotions may exceed the limit by the limit divided by this number, until the next step drops other values.</summary>
    private const int OvershootDivisor = 256;

    private const long UnlimitedBytes = long.MaxValue / 2;

    private readonly KeyValueState _state;
    private readonly BlockSampler _sampler;
    private readonly RecordItem _view = new();
    private DataFileHold? _files;
    private ValuePreloader? _preloader;
    private long _preloaded;

    /// <summary>The blocks whose stubs may refer to a replaced file; null once they have been looked at.</summary>
    private IEnumerator<(KeyTable Table, BlockAddress Address)>? _copied;

    /// <summary>When the last dropped value had been used. At first that is the start, as for all loaded keys.</summary>
    private Usage _dropped;

    /// <summary>The blocks that have been sampled since one could be dropped; null if no block is left to try.</summary>
    private long? _fruitless = 0;
    private long _offsetBytes;
    private long _checkpoints;

    /// <param name="rule">The rule by which the state has been loaded; null for <see cref="PreloadRule.OnDemand"/>.</param>
    public Residency(KeyValueState state, ValueStore values, PreloadRule? rule = null)
    {
        rule ??= PreloadRule.OnDemand;
        (_state, Values, HasTiering) = (state, values, rule.HasTiering);
        if (rule != PreloadRule.OnDemand) BeginPreloading();
        _sampler = new BlockSampler(state, values.SeparatesShortValues ? 0 : DataFileFormat.SeparateBytesMin);
        HoldNeededFiles();
    }

    public ValueStore Values { get; }

    /// <inheritdoc cref="PreloadRule.HasTiering"/>
    public bool HasTiering { get; }

    public bool IsPreloading => _preloader is not null;

    /// <summary>The memory of the values' offsets and of the cache.</summary>
    public long OwnBytes => _offsetBytes + Values.CacheBytes;

    /// <summary>What a manifest needs if every key whose value can be cold gets another expiry.</summary>
    public long OverrideBytesMax => HasTiering ? _offsetBytes / sizeof(int) * ExpiryOverride.EncodedBytes : 0;

    /// <summary>The memory that dropping values has freed since the last checkpoint was written.</summary>
    public long DroppedBytes { get; private set; }

    /// <summary>False from a checkpoint until the files that it has replaced have been let go.</summary>
    public bool IsSettled => _copied is null && Values.Checkpoints == _checkpoints;

    /// <summary>Moves <see cref="KeyValueState.ResidentBytes"/> toward a limit. Returns true if there is more to do.</summary>
    public bool Step(long bytesMax)
    {
        // The values of a new checkpoint may be dropped, and the files that it replaces let go.
        if (Values.Checkpoints is var count && count != _checkpoints)
        {
            _checkpoints = count;
            _copied = ListCopiedBlocks().GetEnumerator();
            _fruitless = DroppedBytes = 0;
        }

        FollowCopies();
        if (!HasTiering) bytesMax = UnlimitedBytes;
        if (_preloader?.Step(bytesMax - (bytesMax / AmpleDivisor) - _state.ResidentBytes) == false) _preloader = null;
        var excess = _state.ResidentBytes - bytesMax;
        if (excess > 0 && _fruitless is not null) excess -= Drop(excess + (bytesMax / OvershootDivisor));
        for (var left = BlocksPerStep; excess <= bytesMax / OvershootDivisor && Values.TryTakeAccessed() is var (item, value);)
        {
            // A value that is used less often than those that it would displace stays cold, so a scan displaces none.
            var isAmple = excess + item.MemoryBytes <= -bytesMax / AmpleDivisor;
            var isWanted = isAmple || item.Usage.IdleAt(_state.UsageClock) < _dropped.IdleAt(_state.UsageClock);
            if (isWanted && HomeOf(item).Table is { } table && TryPromote(table, item, value)) excess += StubTable.SavedBy(item);
            if (--left == 0) return true;
        }

        if (!HasTiering && !IsPreloading) LeaveUnlessNeeded();
        return IsPreloading || _copied is not null || (excess > 0 && _fruitless is not null);
    }

    /// <summary>Returns the number of preloaded values once, after the preloading has ended; otherwise 0.</summary>
    public long TakePreloadedCount() => IsPreloading ? 0 : Interlocked.Exchange(ref _preloaded, 0);

    /// <summary>Returns the current stub for an earlier one, if its key still has that address.</summary>
    public (int Database, KeyTable Table, ColdItem Stub)? Find(ColdItem item)
    {
        var (database, table) = HomeOf(item);
        var stub = table?.FindStored(item.Key, table.Hash(item.Key)) as ColdItem;
        return stub?.Address == item.Address ? (database, table!, stub) : null;
    }

    /// <summary>Gives a damaged stub its value, which the next checkpoint writes again with the rest of its file.</summary>
    public void Repair(KeyTable table, ColdItem stub, Item value)
    {
        Values.Files.MarkDamaged(stub.Address.File.Id);
        table.Files.OnChanging(new TableChange(stub, stub));
        _state.Exchange(table, stub, stub.With(value, ItemAccess.View));
    }

    public void Dispose() => _files?.Dispose();

    private void BeginPreloading() =>
        _preloader = new ValuePreloader(_state, Values, (table, stub, value) => _preloaded += TryPromote(table, stub, value) ? 1 : 0);

    private void LeaveUnlessNeeded()
    {
        if (_state.HasColdValues || !_state.Tables.All(static found => found.Table.Files.TryForgetValues())) return;
        (_state.Residency, _copied) = (null, null);
        Values.Clear();
        Dispose();
    }

    /// <summary>Drops the least recently used values of one sample, and returns the freed bytes.</summary>
    private long Drop(long excess)
    {
        var found = new List<(KeyTable Table, BlockAddress Address, TimeSpan Idle)>();
        var blocks = _sampler.Sample(BlocksPerStep, (table, address) =>
        {
            if (FindUsableValue(table, address) is not null && table.Heap.Read(address, hash: 0, _view) is { } item and not ColdItem)
                found.Add((table, address, item.Usage.IdleAt(_state.UsageClock)));
        });
        _view.Clear();
        _fruitless = found.Count > 0 ? 0 : _fruitless + BlocksPerStep;
        if (_fruitless >= blocks) _fruitless = null;

        var freed = 0L;
        foreach (var (table, address, _) in found.OrderByDescending(static one => one.Idle).Take(1 + (found.Count / SampledPerDrop)))
        {
            if (freed >= excess) break;
            var item = table.Heap.Read(address, hash: 0)!;
            (freed, _dropped) = (freed + StubTable.SavedBy(item), item.Usage);
            MakeStub(table, item);
        }

        DroppedBytes += freed;
        return freed;
    }

    private (int Database, KeyTable? Table) HomeOf(ColdItem item) => _state.Tables.FirstOrDefault(found => found.Table.Heap.IsHomeOf(item));

    /// <summary>Makes a loaded value resident if its key still has that address.</summary>
    private bool TryPromote(KeyTable table, ColdItem loaded, Item value)
    {
        if (table.FindStored(loaded.Key, table.Hash(loaded.Key)) is not ColdItem stub) return false;

        // A value that a checkpoint is moving stays cold, because the new file may have only its address.
        if (table.Files.FindValue(stub.Location.Address) != loaded.Address) return false;
        _state.Exchange(table, stub, stub.With(value, ItemAccess.View));
        _fruitless = 0;
        return true;
    }

    /// <summary>Points stubs at the files into which a checkpoint has copied their values.</summary>
    private void FollowCopies()
    {
        for (var i = 0; i < BlocksPerStep && _copied is not null; i++)
        {
            if (!_copied.MoveNext())
            {
                _copied = null;
                HoldNeededFiles();

                // The stubs that were dirty, or were being moved, can be promoted only now.
                if (!HasTiering) BeginPreloading();
                return;
            }

            var (table, address) = _copied.Current;
            if (_state.Contains(table) && table.Heap.Read(address, hash: 0) is ColdItem stub) MakeStub(table, stub);
        }
    }

    private void MakeStub(KeyTable table, Item item)
    {
        if (FindUsableValue(table, item.Location.Address) is not { } address || address == (item as ColdItem)?.Address) return;
        var key = item.KeyArray ?? item.Key.ToArray();
        _state.Exchange(table, item, new ColdItem(key, table.Hash(key), ItemOutline.Of(item), address));
    }

    /// <summary>Returns where a key's value is in an intact file, and holds that file; null if it is in none.</summary>
    private ValueAddress? FindUsableValue(KeyTable table, BlockAddress block) =>
        table.Files.FindValue(block) is { File.Id: var id } address && !Values.Files.IsDamaged(id) && _files!.TryAdd(id) ? address : null;

    private IEnumerable<(KeyTable Table, BlockAddress Address)> ListCopiedBlocks()
    {
        foreach (var (_, table) in _state.Tables)
        {
            var files = table.Files.ListFiles().FindAll(static file => file.IsDurable);
            var copies = files.FindAll(static file => file.HasCopiedStubs);
            if (copies.Count == 0) continue;
            bool[] numbers;
            lock (table.Files.Gate) numbers = table.Files.NumbersOf([.. copies]);
            foreach (var address in table.Files.Places.Search(numbers)) yield return (table, address);

            // A block that has moved during the search may have been missed. The search after the next checkpoint then finds it.
            if (!table.Heap.Stubs.Files.Except(files.Select(static file => file.Values)).Any())
                copies.ForEach(static file => file.HasCopiedStubs = false);
        }
    }

    /// <summary>Releases the files that no stub of a current table refers to.</summary>
    private void HoldNeededFiles()
    {
        using var previous = _files;
        (_files, _offsetBytes) = (new DataFileHold(Values.Files), 0);
        foreach (var (_, table) in _state.Tables)
        {
            table.Heap.Stubs.ForgetUnusedFiles();
            foreach (var file in table.Heap.Stubs.Files) file.AddTo(ref _files);
            _offsetBytes += table.Files.ListFiles().Sum(static file => (long)sizeof(int) * file.ValueOffsets.Length);
        }
    }
}
