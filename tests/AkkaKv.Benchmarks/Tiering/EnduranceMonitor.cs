using System.Diagnostics;
using AkkaKv.Benchmarks.Monitoring;
using AkkaKv.Benchmarks.Reports;
using AkkaKv.Benchmarks.Targets;

namespace AkkaKv.Benchmarks.Tiering;

/// <summary>How a phase of the endurance run changes the epoch.</summary>
internal enum EpochChange
{
    None,

    /// <summary>The leader stays, and starts one epoch to fill a follower's empty storage.</summary>
    Rebuild,

    /// <summary>Another server becomes the leader.</summary>
    Failover,
}

/// <summary>Times the phases of the endurance run, and watches the servers for crashes, failovers and excess memory.</summary>
internal sealed class EnduranceMonitor(LocalCluster cluster, TieringSetup setup)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly List<string[]> _rows = [];
    private Epoch? _epoch;

    /// <summary>The reasons why the run fails. It continues after those that leave the data usable.</summary>
    public List<string> Failures { get; } = [];

    public string Render() =>
        Table.Render([setup.Title, "Seconds", "Ops/s", "Errors", "Longest wait (ms)", "Peak resident memory (MiB)"], _rows);

    /// <summary>Runs a phase. It may kill a server only at its start, when that server's peak memory has just been checked.</summary>
    /// <exception cref="InvalidOperationException">A server has crashed.</exception>
    public async Task RunAsync(string phase, Func<Task<Traffic>> start, EpochChange change = EpochChange.None)
    {
        _epoch ??= await EpochAsync();
        await Console.Error.WriteLineAsync($"{DateTime.UtcNow:HH:mm:ss} {phase}");
        var (clock, work) = (Stopwatch.StartNew(), start());
        while (await Task.WhenAny(work, Task.Delay(Interval)) != work)
            await SamplePeakAsync(clock.Elapsed);
        var (seconds, peak) = (clock.Elapsed.TotalSeconds, await SamplePeakAsync(clock.Elapsed));
        var traffic = await work;
        _rows.Add([
            phase, Table.Number(seconds), Table.Number(traffic.Operations / seconds), $"{traffic.Errors}",
            Table.Number(traffic.LongestWaitMs), Table.Number(peak / TieringSetup.Mebibyte)]);
        await Console.Error.WriteLineAsync($"  {string.Join(" | ", _rows[^1])}");

        var epoch = await EpochAsync();
        var expected = change == EpochChange.Rebuild ? _epoch with { Round = _epoch.Round + 1 } : _epoch;
        if (epoch != expected && change != EpochChange.Failover)
            Fail($"{phase}: expected {expected}, but found {epoch}.");
        if (peak > setup.MemoryBytes)
            Fail($"{phase}: a server's peak resident memory is {peak:N0} bytes, above {setup.MemoryMebibytes} MiB.");
        if (traffic.Operations == 0 && change != EpochChange.Failover)
            Fail($"{phase}: no request succeeded.");
        _epoch = epoch;
    }

    public void Fail(string reason)
    {
        Failures.Add(reason);
        Console.Error.WriteLine($"  FAILED: {reason}");
    }

    /// <summary>Prints the memory of the running servers, and returns the highest peak since their starts.</summary>
    private async Task<long> SamplePeakAsync(TimeSpan elapsed)
    {
        if (cluster.Processes.FirstOrDefault(static process => process.HasExited) is { } crashed)
            throw new InvalidOperationException($"A server exited with code {crashed.ExitCode}: {crashed.Errors}");
        var samples = await Task.WhenAll(cluster.Processes.Select(static process => ProcessSample.TakeAsync(process.Id)));
        await Console.Error.WriteLineAsync($"  {elapsed.TotalSeconds,4:F0} s, MiB of each server: resident {Each(s => s.ResidentBytes)}, "
            + $"peak {Each(s => s.PeakResidentBytes)}, read {Each(s => s.ReadBytes)}, written {Each(s => s.WrittenBytes)}");
        return samples.Max(static sample => sample.PeakResidentBytes);

        string Each(Func<ProcessSample, long> bytes) => string.Join('/', samples.Select(sample => bytes(sample) / TieringSetup.Mebibyte));
    }

    private async Task<Epoch> EpochAsync()
    {
        var leader = await cluster.FindLeaderAsync();
        return new Epoch((long)(await cluster.MetricsAsync(leader))["akkakv_epoch_round"], Leader: leader + 1);
    }

    private sealed record Epoch(long Round, int Leader);
}
