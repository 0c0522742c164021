using System.Diagnostics;
using AkkaKv.Benchmarks.Monitoring;
using AkkaKv.Benchmarks.Targets;
using AkkaKv.Server.Commands;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Sizing;

/// <summary>What the most heavily used server of an example has needed.</summary>
/// <param name="DataBytes">The size of all data, including cold values.</param>
/// <param name="Steady">The load on all servers, before the backup.</param>
internal sealed record SizingResult(
    long DataBytes, long PeakResidentBytes, long PeakDiskBytes, LoadResult Steady, TimeSpan Backup, TimeSpan Rebuild);

/// <summary>Runs an example on three servers: the load, and then reads and writes through a backup and the rebuild of a server.</summary>
internal sealed class SizingTrial(LocalCluster cluster, SizingExample example, TimeSpan duration)
{
    private const int PutPercent = 50;

    /// <summary>The length of the loads between which a phase is checked for its end.</summary>
    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan DiskPollInterval = TimeSpan.FromMilliseconds(250);

    private readonly Dataset _data = example.CreateData();
    private long _peakResidentBytes;
    private long _peakDiskBytes;

    /// <exception cref="InvalidOperationException">A request failed, or a server needed more than the rules give it.</exception>
    public async Task<SizingResult> RunAsync()
    {
        var options = new LoadOptions { Servers = cluster.Servers, WarmUp = TimeSpan.Zero, Duration = duration };
        await SendAsync(options with { IsFill = true, Connections = 16, Depth = 16 });
        options = options with { PutPercent = PutPercent, Distribution = example.IsTiered ? Distribution.Zipfian : Distribution.Uniform };
        var steady = await SendAsync(options);

        var backup = BackUpAsync();
        await SendDuringAsync(backup, options);

        var follower = await cluster.FindFollowerAsync();
        cluster.Kill(follower);
        cluster.DeleteData(follower);
        var rebuild = cluster.StartAndCatchUpAsync(follower);
        await SendDuringAsync(rebuild, options with { Servers = cluster.Servers.RemoveAt(follower) });
        await SendAsync(options);

        using var client = new RawClient(cluster.Servers[0]);
        var dataBytes = client.Info("memory", example.IsTiered ? "tiering_data_bytes" : "used_memory");
        if (_peakResidentBytes > (long)example.MemoryMebibytes << 20 || _peakDiskBytes > SizingRules.DiskBytesFor(dataBytes))
            throw Failure($"{dataBytes:N0} bytes of data took {_peakResidentBytes:N0} of memory and {_peakDiskBytes:N0} of disk space.");
        return new(dataBytes, _peakResidentBytes, _peakDiskBytes, steady, await backup, (await rebuild).CaughtUp);
    }

    private async Task<TimeSpan> BackUpAsync()
    {
        var (file, clock) = (Path.Combine(cluster.Root, "sizing.backup"), Stopwatch.StartNew());
        await cluster.RunSubcommandAsync("backup", file);
        File.Delete(file);
        return clock.Elapsed;
    }

    private async Task SendDuringAsync(Task work, LoadOptions options)
    {
        while (!work.IsCompleted)
            await SendAsync(options with { Duration = Slice });
        await work;
    }

    private async Task<LoadResult> SendAsync(LoadOptions options)
    {
        var run = LoadRun.RunAsync(options, _data, () => example.CreateWire(_data));
        while (await Task.WhenAny(run, Task.Delay(DiskPollInterval)) != run)
            _peakDiskBytes = Math.Max(_peakDiskBytes, Enumerable.Range(0, cluster.Servers.Length).Max(DiskBytesOf));
        var result = await run;
        if (result.Problems.Count > 0)
            throw Failure(result.ToText());

        foreach (var process in cluster.Processes)
            _peakResidentBytes = Math.Max(_peakResidentBytes, (await ProcessSample.TakeAsync(process.Id)).PeakResidentBytes);
        return result;
    }

    /// <summary>Returns 0 if the server has not created its directory yet, or deletes a file meanwhile.</summary>
    private long DiskBytesOf(int server)
    {
        try
        {
            return ((IRestartableTarget)cluster).DiskBytes(server);
        }
        catch (IOException)
        {
            return 0;
        }
    }

    private InvalidOperationException Failure(string problem) => new($"{example.Name}: {problem}");
}
