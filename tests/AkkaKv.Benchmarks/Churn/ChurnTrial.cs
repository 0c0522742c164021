using System.Diagnostics;
using AkkaKv.Benchmarks.Monitoring;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Resp;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Churn;

/// <summary>Loads a new server, overwrites its keys at random, kills and restarts it, and verifies its data.</summary>
/// <remarks>The load writes the first <c>loadedKeys</c> keys, and the overwrites choose among all <c>keys</c>.</remarks>
internal sealed class ChurnTrial(
    IRestartableTarget target, string store, ChurnWorkload workload, int keys, int loadedKeys, TimeSpan duration)
{
    public const int Connections = 4;
    public const int BatchLength = 100;

    /// <summary>A cache may evict further keys when it starts, so its key count only has to stay within this share.</summary>
    private const double CacheSizeTolerance = 0.1;

    /// <summary>The value of the last write before the kill.</summary>
    private const string LastValue = "last";

    /// <summary>The time in which .NET finishes starting up. Redis is idle as soon as it replies.</summary>
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan EvictionSettleTime = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan VerifyTime = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ForkPollInterval = TimeSpan.FromMilliseconds(250);

    private readonly Dataset _data = new(loadedKeys, workload.MeanBytes, variesLength: true);

    private readonly LoadOptions _options = new()
    {
        Servers = target.Servers,
        Connections = Connections,
        Depth = BatchLength,
        IsBatched = true,
        WarmUp = TimeSpan.Zero,
        Duration = duration,
    };

    /// <summary>The most copy-on-write memory that Redis has reported for a child.</summary>
    private long _forkBytes;

    private bool Forks => target.Forks;

    /// <exception cref="InvalidOperationException">A reply was wrong or missing, or the restart changed the data.</exception>
    public async Task<ChurnResult> RunAsync()
    {
        if (!Forks)
            await Task.Delay(IdleTime).ConfigureAwait(false);
        var idle = await SampleAsync().ConfigureAwait(false);
        var load = await RunPhaseAsync("loading", _options with { IsFill = true }).ConfigureAwait(false);
        _data.Grow(keys);
        var before = await SampleAsync().ConfigureAwait(false);
        var (overwrites, longestGet, longestSet) = await OverwriteAsync().ConfigureAwait(false);
        var after = await SampleAsync().ConfigureAwait(false);
        if (workload.Evicts && !Forks)
            await Task.Delay(EvictionSettleTime).ConfigureAwait(false); // AkkaKv evicts in the background, behind the writes.
        long? usedMemory = target is GarnetTarget ? null : Info("memory", "used_memory");
        var keysHeld = CountKeys();

        Request("SET", ProbeClients.KeyOf(0), LastValue);
        target.Kill(0);
        var diskBytes = target.DiskBytes(0);
        var clock = Stopwatch.StartNew();
        await target.StartAndWaitAsync(0).ConfigureAwait(false);
        VerifyLastWrite();
        var (restart, restarted) = (clock.Elapsed, await SampleAsync().ConfigureAwait(false));
        await VerifyAsync(keysHeld).ConfigureAwait(false);

        var writes = overwrites.Replies;
        return new ChurnResult
        {
            Workload = workload.Name,
            Store = store,
            Version = target.Version,
            KeysHeld = keysHeld,
            IdleBytes = idle.ResidentBytes,
            PeakBytes = after.PeakResidentBytes,

            // A running child reports its memory only every few seconds, beginning with almost none.
            ForkBytes = Forks ? Math.Max(_forkBytes, after.ChildBytes) : null,
            UsedMemoryBytes = usedMemory,
            LoadPerSecond = load.PerSecond,
            WritesPerSecond = overwrites.PerSecond,
            MicrosecondsPerWrite = CpuSample.MicrosecondsPerOperation(after.Cpu - before.Cpu, writes),
            ReplicationMicrosecondsPerWrite = (after.ReplicationCpu - before.ReplicationCpu)?.TotalMicroseconds / writes,
            ForkMicrosecondsPerWrite = Forks ? CpuSample.MicrosecondsPerOperation(after.ChildCpu - before.ChildCpu, writes) : null,
            CollectorPercent = 100 * ((after.CollectorCpu - before.CollectorCpu) / (after.Cpu - before.Cpu)),
            WriteAmplification = (double)(after.WrittenBytes - before.WrittenBytes) / writes / workload.PayloadBytes,
            DiskBytes = diskBytes,
            LongestGetMs = longestGet,
            LongestSetMs = longestSet,
            RestartSeconds = restart.TotalSeconds,
            RestartPeakBytes = restarted.PeakResidentBytes,
            RestartCollectorPercent = 100 * (restarted.CollectorCpu / restarted.Cpu),
        };
    }

    private async Task<(LoadResult Result, double LongestGetMs, double LongestSetMs)> OverwriteAsync()
    {
        var probes = new ProbeClients(target.Servers, mayBeEvicted: workload.Evicts);
        LoadResult result;
        using (probes)
            result = await RunPhaseAsync("overwriting", _options).ConfigureAwait(false);

        var (reads, writes, _, errors) = probes.Take();
        return errors == 0 ? (result, reads.Max(), writes.Max()) : throw Failure($"{errors} requests of the other clients failed.");
    }

    /// <summary>Checks that the whole log was replayed. <see cref="VerifyAsync"/> accepts any version of a value.</summary>
    private void VerifyLastWrite()
    {
        var reply = Request("GET", ProbeClients.KeyOf(0));
        if (reply.IsNull ? !workload.Evicts : reply.Text != LastValue)
            throw Failure($"the last write before the kill was lost: its key has the value {reply}.");
    }

    /// <summary>Checks the number of keys, and the values of random ones.</summary>
    private async Task VerifyAsync(long keysBefore)
    {
        var (expected, tolerance) = workload.Evicts ? (keysBefore, CacheSizeTolerance * keysBefore) : (keys, 0);
        var keysAfter = CountKeys();
        if (keysBefore != expected || Math.Abs(keysAfter - expected) > tolerance)
            throw Failure($"expected {expected} keys, but found {keysBefore} before the restart and {keysAfter} after it.");
        await RunPhaseAsync("reading after the restart", _options with { PutPercent = 0, Duration = VerifyTime }).ConfigureAwait(false);
    }

    private async Task<LoadResult> RunPhaseAsync(string phase, LoadOptions options)
    {
        var run = LoadRun.RunAsync(options, _data, () => new SessionWire(_data, workload.Format));
        while (Forks && options.PutPercent > 0 && !run.IsCompleted)
        {
            await Task.WhenAny(run, Task.Delay(ForkPollInterval)).ConfigureAwait(false);
            _forkBytes = Math.Max(_forkBytes, Math.Max(Info("persistence", "current_cow_size"), Info("persistence", "aof_last_cow_size")));
        }

        var result = await run.ConfigureAwait(false);
        return result.Problems.Count == 0 ? result : throw Failure($"{phase} failed: {result.ToText()}");
    }

    /// <summary>Counts the workload's keys.</summary>
    private long CountKeys() => Request("DBSIZE").Integer - Request("EXISTS", ProbeClients.KeyOf(0)).Integer;

    private RespValue Request(params string[] command)
    {
        using var client = new RawClient(target.Servers[0].Port);
        return client.Require(command);
    }

    private Task<ProcessSample> SampleAsync() => ProcessSample.TakeAsync(target.Processes.Single().Id);

    private long Info(string section, string field)
    {
        using var client = new RawClient(target.Servers[0].Port);
        return client.Info(section, field);
    }

    private InvalidOperationException Failure(string problem) => new($"{store}, {workload.Name}: {problem}");
}
