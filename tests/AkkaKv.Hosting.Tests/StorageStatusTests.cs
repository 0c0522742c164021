using System.Globalization;
using System.Text.RegularExpressions;

namespace AkkaKv.Hosting.Tests;

/// <summary>What the metrics and INFO say about a server's files.</summary>
public sealed class StorageStatusTests
{
    private const int ValueBytes = 10_000;

    [Fact]
    public async Task Figures_follow_writes_and_checkpoints()
    {
        await using var server = await EmbeddedServers.StartTestServerAsync();
        var (store, started) = (server.Store, DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        await WriteAsync(store, keys: 20);
        await CheckpointAsync(store);
        await WriteAsync(store, keys: 3);

        Assert.Equal(3, await ReadAsync(store, "dirty", "dirty_bytes") / ValueBytes);
        Assert.Equal(3, await ReadAsync(store, "data.files.dead", "data_files_dead_bytes") / ValueBytes);

        await CheckpointAsync(store);

        var files = DataFilesOf(store);
        Assert.Equal(0, await ReadAsync(store, "dirty", "dirty_bytes") / ValueBytes);
        Assert.Equal(3, await ReadAsync(store, "last.checkpoint.written", "checkpoint_last_written_bytes") / ValueBytes);
        Assert.Equal(23, await ReadAsync(store, "checkpoint.written", "checkpoint_total_written_bytes") / ValueBytes);
        Assert.Equal(files.Length, await ReadAsync(store, "data.files", "data_files"));
        Assert.Equal(files.Sum(static file => file.Length), await ReadAsync(store, "data.files.size", "data_files_bytes"));
        Assert.InRange(await ReadAsync(store, "last.checkpoint.timestamp", "checkpoint_last_time"), started - 60, started + 600);
        Assert.Matches("disk_reserve_bytes:[1-9].*\ndisk_free_bytes:[1-9]", await InfoAsync(store));

        await store.ExecuteAsync("FLUSHALL", []);

        Assert.Equal(23, await ReadAsync(store, "data.files.dead", "data_files_dead_bytes") / ValueBytes);
    }

    [Fact]
    public async Task Scrub_runs_at_its_interval_and_counts_the_file_that_it_has_replaced()
    {
        await using var server = await EmbeddedServers.StartTestServerAsync(static options =>
            options with { ScrubInterval = TimeSpan.FromSeconds(1) });
        var store = server.Store;
        await WriteAsync(store, keys: 2);
        await CheckpointAsync(store);

        Assert.Single(DataFilesOf(store)).Delete();
        await Wait.UntilAsync(() => store.ReadStatistics().Storage is { DamagedFiles: > 0, IsDamaged: false, ScrubTime: > 0 });

        Assert.Equal(1, await ReadAsync(store, "damaged.files", "damaged_files_found"));
        Assert.Equal(0, await ReadAsync(store, "snapshot.damaged", "snapshot_damaged"));
        Assert.Single(DataFilesOf(store));
    }

    [Fact]
    public async Task Progress_is_shown_only_while_a_snapshot_is_loaded()
    {
        await using var server = await EmbeddedServers.StartTestServerAsync();
        var (store, progress) = (server.Store, server.Store.View.OutOfMemory.Loading);

        (progress.LoadedBytes, progress.Length) = (100, 800);

        Assert.Equal(800, await ReadAsync(store, "loading.size", "loading_total_bytes"));
        Assert.Equal(100, await ReadAsync(store, "loading.loaded", "loading_loaded_bytes"));
        Assert.Contains("loading_loaded_perc:12.50", await InfoAsync(store), StringComparison.Ordinal);

        progress.Length = 0;

        Assert.DoesNotContain("loading_", await InfoAsync(store), StringComparison.Ordinal);
        Assert.Equal((0, 0), store.ReadStatistics().Storage.Load);
    }

    [Fact]
    public async Task Rewrite_is_in_progress_from_its_reply_until_the_snapshot_is_current()
    {
        await using var server = await EmbeddedServers.StartTestServerAsync();
        var store = server.Store;
        await WriteAsync(store, keys: 200);
        var (written, info) = (store.View.State.AppliedIndex.Value, "");

        await store.ExecuteAsync("BGREWRITEAOF", []);
        do info = await InfoAsync(store);
        while (FieldOf(info, "aof_rewrite_in_progress") == 1);

        Assert.InRange(FieldOf(info, "checkpoint_last_index"), written, long.MaxValue);
        Assert.Equal(1, FieldOf(info, "aof_rewrites"));
        Assert.Equal(200, FieldOf(info, "aof_base_size") / ValueBytes);
        Assert.Contains("aof_current_rewrite_time_sec:-1\r\naof_last_bgrewrite_status:ok", info, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Collectors_find_the_paths_and_figures_that_add_up_as_in_Redis()
    {
        await using var server = await EmbeddedServers.StartTestServerAsync(static options =>
            options with { Source = options.Source with { File = "/etc/akkakv/akkakv.conf" } });
        var store = server.Store;
        await WriteAsync(store, keys: 2);
        await CheckpointAsync(store);

        var info = (await store.ExecuteAsync("INFO", [])).AsString()!;
        var directory = (await store.ExecuteAsync("CONFIG", ["GET", "dir"])).AsList()[1].AsString();

        Assert.Equal(Path.GetFullPath(store.Options.DataDirectory), directory);
        Assert.Contains("\nconfig_file:/etc/akkakv/akkakv.conf\r", info, StringComparison.Ordinal);
        Assert.InRange(FieldOf(info, "used_memory_dataset"), 2 * ValueBytes, FieldOf(info, "used_memory"));
        Assert.Equal(FieldOf(info, "used_memory"), FieldOf(info, "used_memory_dataset") + FieldOf(info, "used_memory_overhead"));
        Assert.InRange(FieldOf(info, "used_memory_startup"), 0, FieldOf(info, "used_memory_overhead"));
        Assert.InRange(FieldOf(info, "used_memory_peak"), FieldOf(info, "used_memory"), FieldOf(info, "used_memory_rss"));
        Assert.InRange(FieldOf(info, "aof_current_size") - FieldOf(info, "aof_base_size"), 0, ValueBytes);
    }

    private static long FieldOf(string info, string field) =>
        long.Parse(Regex.Match(info, $@"\n{field}:(\d+)").Groups[1].Value, CultureInfo.InvariantCulture);

    private static FileInfo[] DataFilesOf(KeyValueStore store) => new DirectoryInfo(store.Options.DataDirectory).GetFiles("data-*.kv");

    private static Task WriteAsync(KeyValueStore store, int keys) =>
        Task.WhenAll(Enumerable.Range(0, keys).Select(key => store.PutAsync($"{key}", new byte[ValueBytes])));

    private static async Task CheckpointAsync(KeyValueStore store)
    {
        var before = store.View.Status.Snapshot;
        await store.ExecuteAsync("BGREWRITEAOF", []);
        await Wait.UntilAsync(() => store.View.Status.Snapshot > before);
    }

    private static async Task<string> InfoAsync(KeyValueStore store) => (await store.ExecuteAsync("INFO", ["persistence"])).AsString()!;

    /// <summary>Returns the value on which a metric and a field of INFO agree.</summary>
    private static async Task<long> ReadAsync(KeyValueStore store, string metric, string field)
    {
        var value = FieldOf(await InfoAsync(store), field);
        Assert.Equal(value, (long)Figure.All.Single(figure => figure.Name == $"akkakv.{metric}").Read(store.ReadStatistics()));
        return value;
    }
}
