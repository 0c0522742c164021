using AkkaKv.Actors;
using AkkaKv.Core;
using AkkaKv.Core.State;
using AkkaKv.Polling;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaKv.Hosting.Tests;

/// <summary>An embedded server in which an allocation fails.</summary>
public sealed class OutOfMemoryTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Server_stops_and_reports_unhealthy_while_the_process_continues(bool isOnReplicaThread)
    {
        await using var servers = new EmbeddedServers();
        await servers.StartAsync(EmbeddedServers.OptionsFor(servers.DirectoryOf(1)));
        var (store, system) = (servers[1], servers.SystemOf(1));
        await store.PutAsync("key", "value"u8.ToArray());

        if (isOnReplicaThread)
        {
            store.View.Changes.Add(new GreedyListener());
            _ = store.PutAsync("key", "other"u8.ToArray());
        }
        else
        {
            await Wait.UntilAsync(() => store.Gateway.Gateway?.Statistics.Loops is not null);
            new GreedyMember(store.Gateway.Gateway!.Statistics.Loops!.All[0]).Post(1);
        }

        await system.WhenTerminated.WaitAsync(Wait.Timeout);
        Assert.IsType<OutOfMemoryException>(store.Failure);
        Assert.False(store.View.Status.Ready);
        Assert.Equal(HealthStatus.Unhealthy, (await new StoreHealthCheck(store).CheckHealthAsync(new HealthCheckContext())).Status);
        var report = System.Text.Encoding.ASCII.GetString(store.View.DescribeOutOfMemory());
        Assert.Matches(isOnReplicaThread ? @"Entry \d+ was being applied, at the command SET\." : @"Entry \d+ ", report);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Writing_the_report_allocates_nothing(bool isLoading)
    {
        var (report, state) = (new OutOfMemoryReport(), new ReplicaView(default).State);
        (report.Loading.Length, report.Loading.LoadedBytes) = isLoading ? (300 << 20, 100 << 20) : (0, 0);
        _ = state.MemoryBytes; // A replica measures its state at every flush.

        var before = GC.GetAllocatedBytesForCurrentThread();
        var length = report.Write(state).Length;

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
        Assert.InRange(length, 300, 600);
    }

    [Fact]
    public void Data_that_the_running_script_has_added_needs_no_larger_heap()
    {
        const string Script = "redis.call('SETRANGE', KEYS[2], 8000000, 'x') redis.call('SET', KEYS[1], 1)";
        var (log, neededBytes) = (new SampledLog(), -1L);

        log.During(
            () => neededBytes = OutOfMemoryReport.FindLargerHeap(log.State, HeapTable.BesideDataBytesMin + (4 << 20)), script: Script);

        Assert.InRange(log.State.ResidentBytes, 8_000_000, long.MaxValue);
        Assert.Equal(0, neededBytes);
    }

    /// <param name="loggedMegabytes">The heap for which the log has limits; 0 if it has none.</param>
    [Theory]
    [InlineData(128, 0, true)]
    [InlineData(128, 1024, true)]
    [InlineData(128, 128, false)]
    [InlineData(128, 48, true)]
    [InlineData(512, 1024, false)]
    [InlineData(512, 0, false)]
    public void Larger_heap_is_advised_only_if_the_data_does_not_fit(long heapMegabytes, long loggedMegabytes, bool isAdvised)
    {
        var (log, report) = (new SampledLog(), new OutOfMemoryReport(heapMegabytes << 20));
        for (var key = 0; key < 40; key++)
            log.Apply(writer => writer.Add("SETRANGE", $"{key}", "1000000", "x"));
        var servers = ServerLimits.Of(max: 0, lowestMax: 0, new HeapTable(loggedMegabytes << 20, maxMemory: 0).Limit);
        var (text, allocated) = ("", 0L);

        log.During(() =>
        {
            if (loggedMegabytes > 0)
                log.State.Parts.MemoryLimits.Reset(new(default(MemoryLimits) with { Servers = servers }));
            _ = log.State.ResidentBytes; // A replica measures its state at every flush.
            var before = GC.GetAllocatedBytesForCurrentThread();
            var written = report.Write(log.State);
            allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            text = System.Text.Encoding.UTF8.GetString(written);
        });

        Assert.Equal(0, allocated);
        Assert.Equal(isAdvised, text.Contains("start it once with a heap of", StringComparison.Ordinal));
        Assert.Equal(!isAdvised, text.Contains($"--skip {log.State.AppliedIndex}.0 ", StringComparison.Ordinal));
    }

    [Fact]
    public void Report_with_tiering_says_what_the_keys_need_whatever_the_size_of_the_values()
    {
        var report = new OutOfMemoryReport { Loading = { Length = 1L << 50, Keys = 3000, LoadedKeys = 1000 } };
        var needed = Math.Ceiling(3.0 * GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / (1 << 20));

        var before = GC.GetAllocatedBytesForCurrentThread();
        var text = report.Write(null);

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
        Assert.Matches($"1000 of its 3000 keys .* keys alone.* need about {needed} MiB", System.Text.Encoding.ASCII.GetString(text));
    }

    private static bool Exhaust() => new byte[int.MaxValue].Length > 0; // No array can be this long.

    private sealed class GreedyListener : IChangeListener
    {
        public bool IsListening => true;

        public bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent) => Exhaust();

        public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes)
        {
        }

        public void OnReplaced()
        {
        }
    }

    private sealed class GreedyMember(EventLoop loop) : LoopMember(loop)
    {
        public override void OnSignals(int signals) => Exhaust();

        public override void OnFailure(Exception failure)
        {
        }
    }
}
