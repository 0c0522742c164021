using System.Diagnostics;
using AkkaKv.Benchmarks.Monitoring;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Tiering;

/// <summary>Loads a new server with more data than it has memory, runs each workload, and kills and restarts the server.</summary>
internal sealed class TieringTrial(IRestartableTarget target, TieringSetup setup, TimeSpan warmUp, TimeSpan duration)
{
    private const int BusyPercent = 90;

    /// <summary>A cache may admit a value only when it is read again.</summary>
    private const int WarmingPasses = 3;

    private const int SettleSecondsMax = 20;

    private readonly TieringWorkload _workload = new(setup);
    private readonly LoadOptions _reads = new() { Servers = target.Servers, PutPercent = 0, WarmUp = warmUp, Duration = duration };
    private readonly OrderedDictionary<string, double?> _figures = [];

    private int Port => target.Servers[0].Port;

    /// <summary>Returns the figures by the labels of their rows.</summary>
    /// <exception cref="InvalidOperationException">A reply was wrong or missing, or the restart changed the data.</exception>
    public async Task<OrderedDictionary<string, double?>> RunAsync()
    {
        using var evictor = new PageCacheEvictor(target.DataDirectory(0));
        Add("Load (keys/s)", (await _workload.LoadAsync(_reads)).PerSecond);
        await SettleAsync();
        for (var pass = 0; pass < WarmingPasses; pass++)
            _workload.Read(Port, _workload.BusyKeys);

        var busy = new KeyChooser(setup.BusyKeys, Distribution.Uniform, seed: 1);
        await MeasureAsync("GET, all in memory", _reads, NextBusyKey);
        await MeasureAsync("GET, 90% busy keys", _reads, () => busy.NextBool(BusyPercent) ? NextBusyKey() : _workload.NextColdKey());
        await MeasureAsync("GET, all cold", _reads, _workload.NextColdKey);
        var alone = await _workload.RunAsync(_reads with { Connections = 1, WarmUp = TimeSpan.Zero }, _workload.NextColdKey);
        Add("GET, all cold, one connection: p50 (ms)", alone.Milliseconds(50));
        Add("GET, all cold, one connection: p99 (ms)", alone.Milliseconds(99));
        Add("APPEND, all cold (ops/s)", (await _workload.AppendAsync(_reads)).PerSecond);
        var zipfian = new KeyChooser(setup.Keys, Distribution.Zipfian, seed: 2);
        await MeasureAsync("Zipfian, 10% SET", _reads with { PutPercent = TieringWorkload.PutPercent }, zipfian.Next);
        await RestartAsync([.. Enumerable.Range(0, setup.BusyKeys).Select(_ => zipfian.Next()).Distinct()]);
        return _figures;

        int NextBusyKey() => _workload.BusyKeys[busy.Next()];
    }

    /// <summary>Waits for a second almost without disk writes, so that the load's compactions do not slow down the reads.</summary>
    private async Task SettleAsync()
    {
        for (var second = 0; second < SettleSecondsMax; second++)
        {
            var before = await SampleAsync();
            await Task.Delay(TimeSpan.FromSeconds(1));
            if ((await SampleAsync()).WrittenBytes - before.WrittenBytes < TieringSetup.Mebibyte)
                return;
        }
    }

    private async Task MeasureAsync(string name, LoadOptions options, Func<int> nextKey)
    {
        await _workload.RunAsync(options with { Duration = TimeSpan.Zero }, nextKey);
        var (before, missesBefore) = (await SampleAsync(), CountMisses());
        var result = await _workload.RunAsync(options with { WarmUp = TimeSpan.Zero }, nextKey);
        var (after, misses) = (await SampleAsync(), CountMisses() - missesBefore);
        var gets = result.Replies - result.Puts.TotalCount;
        Add($"{name} (ops/s)", result.PerSecond);
        Add($"{name}: hit rate (%)", 100.0 * (gets - misses) / gets);
        Add($"{name}: read from disk (bytes/GET)", (double)(after.ReadBytes - before.ReadBytes) / gets);
    }

    private async Task RestartAsync(int[] checkedKeys)
    {
        var versions = _workload.Read(Port, checkedKeys);
        Add("Peak resident memory (MiB)", (await SampleAsync()).PeakResidentBytes / TieringSetup.Mebibyte);
        target.Kill(0);
        Add("Space on disk (MiB)", target.DiskBytes(0) / TieringSetup.Mebibyte);
        var clock = Stopwatch.StartNew();
        await target.StartAndWaitAsync(0);
        _workload.Read(Port, checkedKeys.Take(1));
        Add("Restart after `kill -9` (s)", clock.Elapsed.TotalSeconds);
        Add("Peak memory in the restart (MiB)", (await SampleAsync()).PeakResidentBytes / TieringSetup.Mebibyte);
        if (!_workload.Read(Port, checkedKeys).SequenceEqual(versions))
            throw new InvalidOperationException("Some keys have other values than before the restart.");
    }

    /// <summary>Returns null for the other stores, which do not count the GETs that wait for the disk.</summary>
    private long? CountMisses()
    {
        using var client = new RawClient(Port);
        return target is LocalCluster ? client.Info("memory", "tiering_misses") : null;
    }

    private Task<ProcessSample> SampleAsync() => ProcessSample.TakeAsync(target.Processes.Single().Id);

    private void Add(string label, double? value)
    {
        _figures.Add(label, value);
        if (value is not null)
            Console.Error.WriteLine($"  {label}: {Table.Number(value)}");
    }
}
