using AkkaKv.Core;
using AkkaKv.Core.State;
using BenchmarkDotNet.Attributes;

namespace AkkaKv.Benchmarks.Parts;

/// <summary>What the log brings to the map. Each command carries its share of the entry that brings it.</summary>
[MemoryDiagnoser]
public class ApplyBenchmarks
{
    private const int EntriesAtOnce = 1000;
    private const int RequestsInEntry = 16;

    private readonly Entry[] _entries = new Entry[EntriesAtOnce];
    private KeyValueState _state = null!;
    private long _last;
    private int _next;

    /// <summary>SET overwrites one of many keys; the others add to one large collection, or change a field of it.</summary>
    [Params("SET", "HSET", "SADD", "RPUSH", "ZADD", "XADD")]
    public string Command { get; set; } = "";

    [GlobalSetup]
    public void Prepare() => _state = Entries.Filled(out _last, ref _next);

    [IterationSetup]
    public void MakeEntries()
    {
        for (var i = 0; i < EntriesAtOnce; i++)
            _entries[i] = Entries.Make(++_last, RequestsInEntry, ref _next, Command);
    }

    [Benchmark(OperationsPerInvoke = EntriesAtOnce * RequestsInEntry)]
    public void One()
    {
        foreach (var entry in _entries)
            Entries.Apply(_state, entry);
    }
}
