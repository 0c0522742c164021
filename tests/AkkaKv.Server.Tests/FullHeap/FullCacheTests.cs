using AkkaKv.Core.Operations;
using AkkaKv.Server.Tests.Processes;

namespace AkkaKv.Server.Tests.FullHeap;

/// <summary>A server whose data fills as much of a limited heap as it may by default.</summary>
[Collection(nameof(Alone))]
public sealed class FullCacheTests : ProcessTestBase
{
    private const int HeapBytes = 384 << 20;
    private const int DataBytes = 256 << 20;
    private const int ValueBytesMean = 8_000;
    private const int Keys = DataBytes / ValueBytesMean;

    [HeavyFact]
    public async Task Server_survives_stalled_backups_and_a_long_value_and_then_returns_the_memory()
    {
        var cluster = NewCluster(1, "max-memory-policy = allkeys-lru, max-value-size = 512MiB, log-segment-size = 64MiB");
        var server = cluster[1];
        server.Environment["DOTNET_GCHeapHardLimit"] = $"0x{HeapBytes:X}";
        await cluster.StartAllAsync();
        using var client = server.Connect();
        Fill(client);

        var overwritten = BeginBackup(client);
        Fill(client, overwritten);
        Assert.StartsWith("-OOM the backup was cancelled", client.Do("BACKUP", "NEXT", overwritten), StringComparison.Ordinal);

        var flushed = BeginBackup(client);
        client.Require("FLUSHALL");
        Fill(client, flushed);
        Assert.StartsWith("-OOM the backup was cancelled", client.Do("BACKUP", "NEXT", flushed), StringComparison.Ordinal);

        Assert.Equal($"-{MemoryErrors.Command}", client.Do("SET", "long", new string('v', 60 << 20)));
        Assert.Equal("OK", client.Do("SET", "long", new string('v', 15 << 20)));

        client.Require(["RPUSH", "list", .. Enumerable.Repeat(new string('v', 1 << 20), 10)]);
        await server.Process.EventuallyAsync(
            () => Task.FromResult(client.Info("memory", "maxmemory") <= DataBytes - (10 << 20)), "a large collection lowers the limit");

        var resident = client.Info("memory", "used_memory_rss");
        client.Require("FLUSHALL");
        await server.Process.EventuallyAsync(
            () => Task.FromResult(client.Info("memory", "used_memory_rss") < resident - (DataBytes / 2)), "memory is returned");
    }

    [HeavyTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Memory_that_a_slow_backup_has_kept_is_returned_when_it_ends(bool isLoadedAgain)
    {
        var cluster = NewCluster(1, "log-segment-size = 64MiB");
        var server = cluster[1];
        server.Environment["DOTNET_GCHeapHardLimit"] = $"0x{16L * HeapBytes:X}";
        await cluster.StartAllAsync();
        using var client = server.Connect();
        Fill(client);
        long resident;

        using (var reader = server.Connect())
        {
            var backup = BeginBackup(reader);
            client.Require("FLUSHALL");
            if (isLoadedAgain) Fill(client, backup);
            resident = client.Info("memory", "used_memory_rss");

            // This outlasts the collections that follow a deletion.
            for (var second = 0; second < 15; second++)
            {
                reader.Require("BACKUP", "NEXT", backup);
                await Task.Delay(TimeSpan.FromSeconds(1));
            }
        }

        await server.Process.EventuallyAsync(
            () => Task.FromResult(client.Info("memory", "used_memory_rss") < resident - (DataBytes / 2)), "memory is returned");
    }

    [HeavyFact]
    public async Task Old_versions_that_stay_do_not_prevent_the_return_of_other_memory()
    {
        const int KeptMebibytes = 96;
        var cluster = NewCluster(1, "log-segment-size = 64MiB");
        var server = cluster[1];
        server.Environment["DOTNET_GCHeapHardLimit"] = $"0x{16L * HeapBytes:X}";
        await cluster.StartAllAsync();
        using var client = server.Connect();
        foreach (var key in Enumerable.Range(0, KeptMebibytes))
            client.Require("SET", $"kept{key}", new string('v', 1 << 20));
        var backup = BeginBackup(client);
        client.Require("FLUSHALL");
        Fill(client, backup);
        await Task.Delay(TimeSpan.FromSeconds(2)); // The server samples the size of its data once a second.
        var resident = client.Info("memory", "used_memory_rss");

        client.Require("FLUSHALL");

        await server.Process.EventuallyAsync(
            () =>
            {
                client.Require("BACKUP", "NEXT", backup);
                return Task.FromResult(client.Info("memory", "used_memory_rss") < resident - (DataBytes / 2));
            },
            "memory is returned", interval: TimeSpan.FromSeconds(2));
        Assert.InRange(client.Info("memory", "heap_old_versions_used"), (KeptMebibytes / 2) << 20, long.MaxValue);
    }

    /// <summary>Writes somewhat more than fits, with values of varied lengths.</summary>
    /// <param name="backup">A backup of which one chunk is read now and then, so that it does not expire on a slow machine.</param>
    private static void Fill(RawClient client, string? backup = null)
    {
        var readAt = Environment.TickCount64;
        foreach (var keys in Enumerable.Range(0, Keys).Chunk(100))
        {
            client.RequireAll([.. keys.Select(static key => new[] { "SET", $"k{key}", new string('v', 4_000 + (key * 37 % 8_000)) })]);
            if (backup is null || Environment.TickCount64 - readAt < 10_000) continue;
            client.Do("BACKUP", "NEXT", backup);
            readAt = Environment.TickCount64;
        }
    }

    /// <summary>Starts a backup, reads its first chunk, and returns its number.</summary>
    private static string BeginBackup(RawClient client)
    {
        var number = client.Do("BACKUP", "BEGIN");
        while (client.Require("BACKUP", "NEXT", number).Bytes.Length == 0)
            Thread.Yield();
        return number;
    }
}
