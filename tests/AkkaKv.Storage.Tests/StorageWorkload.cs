using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Storage.Watching;

namespace AkkaKv.Storage.Tests;

/// <summary>
/// A seeded random workload that imitates a replica: appends, truncations followed by entries of a new epoch, promises, local and received
/// snapshots, and rotation. After any interruption, <see cref="Check"/> expects the durable state plus some prefix of the step that was in
/// flight.
/// </summary>
/// <param name="payloadBytesMax">
/// The largest payload. Large values fill a segment in a few steps, so that truncations span several segments.
/// </param>
internal sealed class StorageWorkload(SimulatedFileSystem disk, ulong seed, int payloadBytesMax = 450)
{
    private ulong _random = seed;
    private ulong _round = 1;
    private StorageModel? _durable;
    private List<StorageModel> _inFlight = [];
    private ReplicaStorage? _storage;

    /// <summary>Whether snapshots cover the whole log, and come so often that most segments are reused.</summary>
    public bool ReusesSegments { get; init; }

    /// <summary>Whether the storage restores the files that are deleted while it runs.</summary>
    public bool IsWatched { get; init; }

    /// <summary>Runs when <see cref="Run"/> has opened the storage.</summary>
    public Action? OnOpened { get; set; }

    public void Run(int steps)
    {
        var watched = IsWatched ? new WatchedFileSystem(disk, dataFilesMax: 10) : null;
        _storage = ReplicaStorage.Open((IFileSystem?)watched ?? disk, Records.Options);
        OnOpened?.Invoke();
        if (_durable is not null) Assert.Equal(_durable.ToString(), StorageModel.Describe(_storage));
        _durable ??= new StorageModel();
        if (_storage.Log.Mode == StoreMode.Blank) Write(Records.Join(), Records.Promise(_round));
        for (var step = 0; step < steps; step++) Step();
        disk.Inject = watched is null ? disk.Inject : null;
        watched?.Watch!.Stop();
        _storage.Dispose();
    }

    /// <summary>
    /// Reopens the storage after a fault, asserts that its state is one of the allowed ones, and continues from that state.
    /// </summary>
    public void Check(string context)
    {
        ReplicaStorage storage;
        try
        {
            storage = Records.Open(disk);
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException($"{context}: the storage could not be opened", failure);
        }

        var found = StorageModel.Describe(storage);
        storage.Dispose();
        if (_durable is null) return; // The crash happened during creation, so any uninitialized storage is valid.
        _durable = _inFlight.Find(state => state.ToString() == found) ?? _durable;
        Assert.True(
            found == _durable.ToString(), $"{context}: expected\n{_durable}\nor\n{string.Join("\nor\n", _inFlight)}\nbut found\n{found}");
        _inFlight = [];
        _round = _durable.Promised.Round + 1;
    }

    private void Step()
    {
        switch (Next(10))
        {
            case 0:
                _round++;
                Write(Records.Promise(_round));
                break;
            case 1 when _durable!.Last > _durable.Base.Index:
                Rewrite();
                break;
            case 2 or 5 or 6 when ReusesSegments && _durable!.Entries.Count > 0:
                Checkpoint(_durable.Entries[^1].Position);
                break;
            case 2 when _durable!.Entries.Count > 3:
                Checkpoint(_durable.Entries[_durable.Entries.Count / 2].Position);
                break;
            case 3 when Next(3) == 0:
                Install();
                break;
            case 4:
                _storage!.Log.MarkDurable();
                break;
            default:
                var first = _durable!.Last.Value + 1;
                Write(Records.Appends(_round, first, first + Next(5), 50 + Next(payloadBytesMax - 50)));
                break;
        }
    }

    /// <summary>Replaces a suffix of the log with another leader's entries (same indexes, new epoch).</summary>
    private void Rewrite()
    {
        _round++;
        var from = _durable!.Last.Value - Next((int)(_durable.Last - _durable.Base.Index));
        Write([Records.Promise(_round), Records.Truncate(from), .. Records.Appends(_round, from, from + Next(3), payloadBytesMax / 4)]);
    }

    private void Checkpoint(LogPosition position)
    {
        _storage!.WriteSnapshot(position, Next(3) * 40_000);
        var next = _durable!.WithCheckpoint(position);
        _inFlight = [next];
        if (_storage!.Log.TryCheckpoint(position)) _durable = next;
        _inFlight = [];
        _storage.CleanUp();
    }

    private void Install()
    {
        _round++;
        var position = Records.At(_round, _durable!.Last.Value + 1 + Next(50) - Next(3));
        if (position.Index <= _durable.Base.Index) return;
        _storage!.WriteSnapshot(position, Next(3) * 40_000, received: true);
        var next = position.Index.Value + 1;
        Write([Records.Restart(position), Records.Promise(_round), .. Records.Appends(_round, next, next + 1)]);
        _storage!.CleanUp();
    }

    private void Write(params DurableRecord[] records)
    {
        while (records.Length > 0)
        {
            _inFlight = [.. Enumerable.Range(1, records.Length).Select(count => _durable!.With(records.AsSpan(0, count)))];
            var written = _storage!.Log.Write(records);
            if (written == 0) break;
            _durable = _inFlight[written - 1];
            records = records[written..];
        }

        _inFlight = [];
    }

    private int Next(int bound)
    {
        _random += 0x9E3779B97F4A7C15;
        var mixed = (_random ^ (_random >> 30)) * 0xBF58476D1CE4E5B9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EB;
        return (int)((mixed ^ (mixed >> 31)) % (ulong)bound);
    }
}
