namespace AkkaKv.Core.State;

/// <summary>
/// Knows for each key of one <see cref="KeyTable"/> which data file has its current version (rule R37). Every key is in exactly one
/// <see cref="KeyGroup"/>: that of a file, the dirty keys, or one that a <see cref="TableCapture"/> is moving into new files. A write moves
/// its key to the dirty ones, unless it leaves the value as it was. This is local state, except for <see cref="OffloadableBytes"/>, on
/// which replies depend.
/// </summary>
/// <remarks>
/// The writer and a capture's reader both change places, under <see cref="Gate"/>. The writer takes a key out of its group before it
/// changes or frees the block, so whoever holds the lock may read any block that is in a captured group.
/// </remarks>
internal sealed class TableFiles
{
    /// <summary>The dirty keys have the numbers 1 and 2 by turns, so that a capture takes them over in constant time.</summary>
    private const int FirstFileNumber = 3;

    /// <summary>The groups by their numbers. A group that has absorbed others also has their numbers.</summary>
    private readonly List<KeyGroup?> _groups = [null, null, null];

    private KeySize _all;
    private KeyGroup _dirty = new();
    private TableCapture? _capture;

    public TableFiles() => _groups[Dirty.Group] = _dirty;

    public Lock Gate { get; } = new();

    public PlaceMap Places { get; } = new();

    /// <summary>The place of a key that has changed since the last capture began.</summary>
    public Place Dirty { get; private set; } = new(1);

    public StateSize Size =>
        new(_all.Bytes, _dirty.Bytes, _all.LargeBytes, _dirty.Size.LargeBytes, _all.LongStringBytes - _dirty.Size.LongStringBytes);

    /// <inheritdoc cref="KeySize.OffloadableBytes"/>
    public long OffloadableBytes => _all.OffloadableBytes;

    public long DirtyOffloadableBytes => _dirty.Size.OffloadableBytes;

    /// <summary>The memory of the files' <see cref="FileGroup.Overrides"/>.</summary>
    public long OverrideBytes { get; private set; }

    /// <summary>Returns the groups that have a file. For any thread.</summary>
    public List<FileGroup> ListFiles()
    {
        lock (Gate) return [.. _groups.OfType<FileGroup>()];
    }

    /// <summary>Returns true if an item of a file is the current version of its key. For any thread.</summary>
    /// <param name="returns">An earlier value of <see cref="FileGroup.Returns"/>. The result is false if that has changed.</param>
    public bool IsCurrent(FileGroup file, int entry, long returns)
    {
        lock (Gate) return _groups[file.Number] == file && file.IsLive(entry) && !file.HasOverride(entry) && file.Returns == returns;
    }

    /* The writer. */

    /// <summary>Called before a key changes. Both versions have the same address if it changes in place.</summary>
    /// <param name="loadedFrom">The place of a key that is being loaded; with the group 0, the key becomes dirty.</param>
    /// <returns>The place that the key had.</returns>
    public Place OnChanging(in TableChange change, Place loadedFrom = default)
    {
        var (place, capture) = (default(Place), (TableCapture?)null);
        lock (Gate)
        {
            if (change.Old.Exists)
            {
                if (_capture?.TryPreserve(change.Hash, change.Old.Address, change.New.Address) == true) capture = _capture;
                place = Leave(change.Old.Address, change.Old.Size);
                _all = _all.Plus(change.Old.Size, -1);
            }

            if (change.New.Exists)
            {
                Enter(change.New.Address, change.New.Size, loadedFrom);
                _all = _all.Plus(change.New.Size, +1);
            }
        }

        capture?.OnPreserved(change.Old.Memory.Bytes);
        return place;
    }

    /// <summary>
    /// Moves a key back into the file that it has left during the current entry, because its value is the same as there. It stays dirty if
    /// that place is in no file, or if a failed checkpoint has given the file up.
    /// </summary>
    /// <param name="hasNewExpiry">False if the key had its version and expiry when it left.</param>
    public void Return(Item item, Place place, bool hasNewExpiry)
    {
        lock (Gate)
        {
            if (_groups[place.Group] is not FileGroup file) return;
            Move(item.Location.Address, item, place);
            file.Returns++;
            if (!hasNewExpiry && !file.HasOverride(place.Entry)) return;
            var earlierBytes = file.OverrideBytes;
            file.Overrides ??= new ExpiryOverrides(file.ItemCount);
            file.Overrides[place.Entry] = new ExpiryOverride(item.Version, item.ExpireAt);
            OverrideBytes += file.OverrideBytes - earlierBytes;
        }
    }

    /// <summary>Returns the place of a key whose value can become cold there; otherwise the default.</summary>
    public Place FindPlaceOfValue(BlockAddress address)
    {
        lock (Gate)
        {
            var place = Places[address];
            return _groups[place.Group] is FileGroup { Values: not null } file && file.ValueOffsets[place.Entry] != 0 ? place : default;
        }
    }

    /// <summary>Follows a record that has been copied to another block.</summary>
    public void OnMoved(SlabHeap heap, ulong hash, BlockAddress original, BlockAddress copy)
    {
        lock (Gate)
        {
            if (_capture?.Contains(original) != true)
            {
                // A dirty key must not take a number with it that EndCapture is about to free.
                Places[copy] = GroupAt(original) == _dirty ? Dirty : Places[original];
                Places[original] = default;
                return;
            }
        }

        // The capture may have passed the new block already.
        OnChanging(new TableChange(heap.Read(original, hash), heap.Read(copy, hash)));
    }

    /// <summary>Returns where a durable file has the value of a block's key; null if the value cannot leave memory now.</summary>
    public ValueAddress? FindValue(BlockAddress address)
    {
        lock (Gate)
        {
            if (GroupAt(address) is not FileGroup { IsDurable: true, Values: { } file } group) return null;
            return group.ValueOffsets[Places[address].Entry] is not 0 and var offset ? new ValueAddress(file, offset) : null;
        }
    }

    /// <summary>Frees what <see cref="FindValue"/> needs. Returns false during a capture, whose files would bring it back.</summary>
    public bool TryForgetValues()
    {
        lock (Gate)
        {
            if (_capture is not null) return false;
            foreach (var file in _groups.OfType<FileGroup>()) (file.Values, file.ValueOffsets) = (null, []);
            return true;
        }
    }

    /// <inheritdoc cref="PlaceMap.Trim"/>
    public void Trim(int sizeClass, int count)
    {
        lock (Gate) Places.Trim(sizeClass, count);
    }

    /* For a caller that holds the lock, or that loads the table. */

    public KeyGroup? GroupAt(BlockAddress address) => _groups[Places[address].Group];

    /// <summary>Adds the group of a new file. If no number is left, the group gets 0, and the file's keys stay dirty.</summary>
    /// <param name="overrides">See <see cref="FileGroup.Overrides"/>.</param>
    public FileGroup AddFile(ExpiryOverrides? overrides)
    {
        var number = _groups.IndexOf(null, FirstFileNumber) is >= 0 and var free ? free : _groups.Count;
        if (number > ushort.MaxValue) return new FileGroup(0, overrides: null);
        if (number == _groups.Count) _groups.Add(null);
        var file = new FileGroup((ushort)number, overrides);
        OverrideBytes += file.OverrideBytes;
        _groups[number] = file;
        return file;
    }

    /// <summary>Records where a key has been written. With the group 0, the key becomes dirty.</summary>
    public void Move(BlockAddress address, Item item, Place place)
    {
        var size = KeySize.Of(item);
        Leave(address, size);
        Enter(address, size, place);
    }

    /// <summary>Hands the dirty keys over to a capture, and returns their group.</summary>
    public KeyGroup BeginCapture(TableCapture capture)
    {
        Invariant.Holds(_capture is null);
        var captured = _dirty;
        (_capture, Dirty) = (capture, new Place((ushort)(FirstFileNumber - Dirty.Group)));
        _groups[Dirty.Group] = _dirty = new KeyGroup();
        return captured;
    }

    /// <summary>Moves the keys of a file into a captured group, and forgets the file.</summary>
    public void Dissolve(FileGroup file, KeyGroup into)
    {
        into.AddAll(file);
        _groups[file.Number] = into;
    }

    /// <summary>Says for each group number whether it belongs to one of these groups.</summary>
    public bool[] NumbersOf(params KeyGroup[] groups) => [.. _groups.Select(group => Array.IndexOf(groups, group) >= 0)];

    /* The owner of a capture. */

    /// <summary>Ends the capture, and forgets some groups. The keys that they still have become dirty.</summary>
    public void EndCapture(KeyGroup[] obsolete)
    {
        bool[] numbers;
        lock (Gate)
        {
            numbers = NumbersOf(obsolete);
            foreach (var group in obsolete) _dirty.AddAll(group);
            Assign(numbers, _dirty);
        }

        foreach (var address in obsolete.Any(static group => group.Count > 0) ? Places.Search(numbers) : [])
        {
            lock (Gate)
                if (GroupAt(address) == _dirty) Places[address] = Dirty;
        }

        lock (Gate)
        {
            Assign(numbers, null);
            foreach (var file in _groups.OfType<FileGroup>()) file.Overrides?.EndSharing();
            OverrideBytes = _groups.OfType<FileGroup>().Sum(static file => file.OverrideBytes);
            _capture = null;
        }
    }

    private void Assign(bool[] numbers, KeyGroup? group)
    {
        for (var number = 0; number < numbers.Length; number++)
            if (numbers[number]) _groups[number] = group;
    }

    private void Enter(BlockAddress address, in KeySize size, Place place)
    {
        if (place.Group == 0) place = Dirty;
        Places[address] = place;
        _groups[place.Group]!.Change(size, place.Entry, +1);
    }

    private Place Leave(BlockAddress address, in KeySize size)
    {
        var place = Places[address];
        Invariant.Holds(place != default);
        _groups[place.Group]!.Change(size, place.Entry, -1);
        Places[address] = default;
        return place;
    }
}
