using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Storage;
using AkkaKv.Storage.FileSystem;
using BenchmarkDotNet.Attributes;

namespace AkkaKv.Benchmarks.Micro;

/// <summary>Measures group commit: one write and one fsync for a group of entries. Results are per group.</summary>
[MemoryDiagnoser]
public class LogBenchmarks
{
    private const int RequestsPerEntry = 16;

    private string _directory = string.Empty;
    private ReplicaStorage _storage = null!;
    private DurableRecord[] _records = [];
    private long _lastIndex;
    private int _key;

    /// <summary>The number of entries per group.</summary>
    [Params(1, 4, 16)]
    public int Group { get; set; }

    [GlobalSetup]
    public void Open()
    {
        _directory = Directory.CreateTempSubdirectory("akkakv-benchmark-log-").FullName;
        _storage = ReplicaStorage.Open(
            new OsFileSystem(_directory), new StorageOptions { Server = new ReplicaId(0), NewStoreId = new StoreId(Guid.NewGuid()) });
        _records = new DurableRecord[Group];
    }

    [GlobalCleanup]
    public void Close()
    {
        _storage.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [IterationSetup]
    public void CreateRecords()
    {
        for (var i = 0; i < Group; i++)
        {
            var entry = Entries.Create(++_lastIndex, RequestsPerEntry, ref _key);
            _records[i] = new DurableRecord { Kind = DurableRecordKind.Append, Ticket = _lastIndex, Entry = entry };
        }
    }

    [Benchmark]
    public int WriteAndSync()
    {
        var written = 0;
        while (written < Group)
            written += _storage.Log.Write(_records.AsSpan(written));
        return written;
    }
}
