using AkkaKv.Core;
using AkkaKv.Core.State;
using BenchmarkDotNet.Attributes;

namespace AkkaKv.Benchmarks.Micro;

/// <summary>Measures applying log entries to the state machine. Results are per command, and include its share of the entry.</summary>
[MemoryDiagnoser]
public class ApplyBenchmarks
{
    private const int EntriesPerIteration = 1000;
    private const int RequestsPerEntry = 16;

    private readonly Entry[] _entries = new Entry[EntriesPerIteration];
    private KeyValueState _state = null!;
    private long _lastIndex;
    private int _nextKey;

    /// <summary>SET overwrites one of many keys. HSET updates a field of one large hash. The others add to one large collection.</summary>
    [Params("SET", "HSET", "SADD", "RPUSH", "ZADD", "XADD")]
    public string Command { get; set; } = "";

    [GlobalSetup]
    public void Prepare() => _state = Entries.CreateState(out _lastIndex, ref _nextKey);

    [IterationSetup]
    public void CreateEntries()
    {
        for (var i = 0; i < EntriesPerIteration; i++)
            _entries[i] = Entries.Create(++_lastIndex, RequestsPerEntry, ref _nextKey, Command);
    }

    [Benchmark(OperationsPerInvoke = EntriesPerIteration * RequestsPerEntry)]
    public void One()
    {
        foreach (var entry in _entries)
            Entries.Apply(_state, entry);
    }
}
