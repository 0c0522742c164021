using AkkaKv.Core;
using AkkaKv.Core.Search;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>
/// Keeps a target equal to a state that is being replayed. It sends values, not requests, so scripts, random choices and clocks need no
/// translation. After each <see cref="Send"/> that leaves no database to copy, the target has the data of one instant.
/// </summary>
internal sealed class Mirror : IWriteObserver
{
    /// <summary>How much of a database is copied before the log is applied again.</summary>
    private const int CopiedBytesMax = 1024 * 1024;

    /// <summary>A value of this size is patched, unless it is a record. Its last version is kept, and shares its memory.</summary>
    private const int PatchedBytesMin = 4 * 1024;

    /// <summary>With tiering, a smaller value may leave memory, and a kept version would prevent that.</summary>
    private const int TieredPatchedBytesMin = 1024 * 1024;

    /// <summary>The target removes keys and fields by its own clock, so a patch must not rely on one that expires this soon.</summary>
    private const long ExpiryMarginMilliseconds = 60_000;

    public static readonly SystemTable[] Definitions = [SystemTables.Libraries, SystemTables.LoadedScripts, IndexTable.Table];

    private readonly KeyValueState _state;
    private readonly ExportTarget _target;
    private readonly ImportWarnings _warnings;
    private readonly ItemExporter _exporter;
    private readonly ItemPatcher _patcher;
    private readonly HashSet<KeyName> _changed = new(KeyName.Comparer);
    private readonly HashSet<int> _replaced = [];
    private readonly Dictionary<KeyName, Item> _sent = [];
    private readonly Dictionary<SystemTable, Tree> _sentDefinitions = [];
    private readonly List<(KeyName Name, Item Item, long DueAt)> _patched = [];

    /// <summary>Only these are ever flushed, because the target may lack the others.</summary>
    private readonly HashSet<int> _usedDatabases = [0];

    /// <summary>The databases that have yet to be copied, each with the cursor of its scan.</summary>
    private readonly SortedDictionary<int, long> _cursors = [];

    /// <param name="target">Must be empty.</param>
    public Mirror(KeyValueState state, ExportTarget target, ImportWarnings warnings)
    {
        (_state, _target, _warnings) = (state, target, warnings);
        (_exporter, _patcher) = (new ItemExporter(target.Commands), new ItemPatcher(target.Commands));
        for (var database = 0; database < Limits.DatabasesMax; database++)
            _cursors[database] = 0;
        state.Observers.Add(this);
    }

    /// <summary>True if the target lacks a part of the data after the last <see cref="Send"/>.</summary>
    public bool IsIncomplete => _cursors.Count > 0 || _changed.Count > 0;

    public static Tree DefinitionsIn(KeyValueState state, SystemTable table) =>
        (state.Find(table.Name, Databases.SystemDatabase) as CollectionItem)?.Elements ?? default;

    public void OnWrite(int database, Item? old, Item? item)
    {
        if (database < Limits.DatabasesMax)
            _changed.GetAlternateLookup<(int, Item)>().Add((database, item ?? old!));
    }

    public void OnReplace(int database)
    {
        if (database < Limits.DatabasesMax)
            _replaced.Add(database);
    }

    /// <summary>Sends all changes since the last call, and the next part of the databases that are being copied.</summary>
    /// <exception cref="IOException">The target has failed.</exception>
    public void Send(bool evenIfUnchanged)
    {
        foreach (var database in _replaced)
            Flush(database);
        _replaced.Clear();
        foreach (var table in Definitions)
        {
            var current = DefinitionsIn(_state, table);
            _exporter.WriteDefinitions(table.Name, _sentDefinitions.GetValueOrDefault(table), current);
            _sentDefinitions[table] = current;
        }

        foreach (var name in _changed)
            Write(name, isWritten: true);
        _changed.Clear();
        CopyNextPart();
        _target.IsBeingFilled |= _cursors.Count > 0;
        _target.Send(evenIfUnchanged);
        _target.IsBeingFilled = _cursors.Count > 0;
        CheckPatches();
    }

    private static long LengthOf(Item item) => item is CollectionItem ? item.ElementCount : item.Value.Length;

    private void Flush(int database)
    {
        if (_usedDatabases.Contains(database))
        {
            _exporter.Select(database);
            _target.Commands.Add("FLUSHDB"u8).Add("ASYNC"u8).End();
        }

        _changed.RemoveWhere(name => name.Database == database);
        foreach (var name in _sent.Keys.Where(name => name.Database == database))
            _sent.Remove(name);
        _cursors[database] = 0;
        if (database == 0)
            _sentDefinitions.Remove(IndexTable.Table); // Flushing that database drops the indexes.
    }

    private void CopyNextPart()
    {
        var keys = new List<Item>();
        for (var bytes = 0L; _cursors.Count > 0 && bytes < CopiedBytesMax; keys.Clear())
        {
            var (database, cursor) = _cursors.First();
            if ((_cursors[database] = _state.TableOf(database)?.Scan(cursor, count: 16, timestamp: 0, keys) ?? 0) == 0)
                _cursors.Remove(database);
            bytes += keys.Sum(key => Write(KeyName.Of(database, key), isWritten: false));
        }
    }

    /// <summary>Returns about the bytes of the key.</summary>
    private long Write(KeyName name, bool isWritten)
    {
        var stored = _state.TableOf(name.Database)?.FindStored(name.Key, name.Hash);
        var item = stored is ColdItem cold ? cold.Read(ItemAccess.Copy) : stored?.Pin();
        var now = _state.ExpiryTime;
        _exporter.Select(name.Database);
        _usedDatabases.Add(name.Database);
        if (_sent.Remove(name, out var old) && item is not null && Math.Min(old.DueAt, item.DueAt) is var dueAt
            && IsFurtherThan(dueAt, ExpiryMarginMilliseconds) && _patcher.TryWrite(old, item))
        {
            _patched.Add((name, item, dueAt));
        }
        else
        {
            if (item is not { Type: ItemType.String } || item.IsExpired(now))
                _target.Commands.Add("DEL"u8).Add(name.Key).End();
            if (item is null)
                return 0;
            _exporter.Write(name.Database, item, now);
        }

        // Most long strings never change, and one that is kept must be copied when it does. Pinning a record has copied it already.
        var bytes = ItemDiff.BytesOf(item);
        var isWorthKeeping = _state.IsTiered
            ? item is CollectionItem && bytes > TieredPatchedBytesMin
            : (item is CollectionItem || isWritten) && bytes >= PatchedBytesMin;
        if (isWorthKeeping && stored is not RecordItem && ItemPatcher.LengthCommandOf(item.Type) is not null)
            _sent[name] = item;
        return item.SnapshotBytes;
    }

    private bool IsFurtherThan(long time, long milliseconds) =>
        time > Math.Max(_state.Timestamp, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()) + milliseconds;

    private void SendAgain(KeyName name)
    {
        _sent.Remove(name);
        _changed.Add(name);
    }

    /// <summary>A patch relies on what the target had, which may have expired during a delay, or been changed by a client.</summary>
    private void CheckPatches()
    {
        foreach (var late in _patched.Where(key => !IsFurtherThan(key.DueAt, ExpiryMarginMilliseconds / 2)))
            SendAgain(late.Name);
        _patched.RemoveAll(key => _changed.Contains(key.Name));
        var reads = _patched.SelectMany(static key => new[]
        {
            Arg.Command("SELECT", key.Name.Database), [Arg.Of(ItemPatcher.LengthCommandOf(key.Item.Type)!), key.Name.Key],
        }).ToList();
        foreach (var ((name, item, _), reply) in _patched.Zip((reads.Count == 0 ? null : _target.TryRead(reads))?.Chunk(2) ?? []))
        {
            if (!reply[1].IsError && reply[1].Integer == LengthOf(item))
                continue;
            _warnings.Add($"Key {Arg.Quote(name.Key)} has another length in the target, and is sent again. Does a client write there?");
            SendAgain(name);
        }

        _patched.Clear();
    }
}
