using System.Net.Sockets;
using System.Text.RegularExpressions;

namespace AkkaKv.Server.Tests.FullHeap;

/// <summary>
/// Real servers with the heap of a container, whose store is kept just below its limit: by a <see cref="Ballast"/>, and by padding that
/// comes and goes with the other data. A server that ends fails the step that has run, and the test goes on with a new store.
/// </summary>
/// <param name="heap">The heap limit in MiB.</param>
/// <param name="maxMemory">The setting in MiB; null for the default of the heap, which large collections lower.</param>
/// <param name="isTiered">True for several times as much data as memory.</param>
internal sealed class FullStore(int heap, int? maxMemory, bool isCache, bool isTiered, Action<string> log) : IDisposable
{
    /// <summary>Overrides the number of servers, to reproduce a fault faster.</summary>
    private const string ServersVariable = "AKKAKV_TEST_SERVERS";

    /// <summary>A regular expression that selects steps by their names.</summary>
    private const string StepsVariable = "AKKAKV_TEST_STEPS";

    private const int FaultsMax = 8, RefusalsMax = 100;
    private const string PaddingDatabase = "8";
    private const int PaddingBytes = 64 * 1024;

    /// <summary>The distance from the limit at which commands that create data are still accepted.</summary>
    private const int GapBytes = 1024 * 1024;

    /// <summary>A start, or a query that reads all data, takes minutes on a busy machine.</summary>
    public static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(10);

    private readonly List<string> _faults = [];
    private ProcessCluster? _cluster;
    private Ballast? _ballast;
    private int _padding;

    public IReadOnlyList<ServerUnderTest> Servers => _cluster!.Servers;

    public ServerUnderTest First => Servers[0];

    /// <summary>The number of items of the ballast.</summary>
    public int Items { get; private set; }

    /// <summary>Counts the stores, so that a test notices that its data is gone.</summary>
    public int Generation { get; private set; }

    /// <summary>Another build on the JIT may be an earlier release, which ignores the request.</summary>
    private static bool WritesRequestedSnapshots => ServerBuild.Current == ServerBuild.BesideTests || ServerBuild.Current.IsNative;

    public async Task StartAsync()
    {
        _cluster?.Dispose();
        var size = int.TryParse(Environment.GetEnvironmentVariable(ServersVariable), out var count) ? count : LongRun.Count(1, 3);
        var settings = $"max-memory-policy = {(isCache ? "allkeys-lru" : "noeviction")}, log-retention = 0"
            + (maxMemory is null ? "" : $", max-memory = {maxMemory}MiB")
            + (isTiered ? $", tiering = on, max-data = {2 * heap}MiB" : "");
        _cluster = new ProcessCluster(size, settings, new ProcessClusterOptions { BaseSettings = "" });
        foreach (var server in Servers) server.Environment["DOTNET_GCHeapHardLimit"] = $"0x{heap << 20:X}";
        (Items, _padding, Generation) = (0, 0, Generation + 1);
        await _cluster.StartAllAsync(StepTimeout);
        await First.ExpectAsync("JSON.SET ready $ 1", "+OK"); // An earlier release is ready before it has its level.
        await Wait.UntilAsync(() => !isTiered || First.Ask("INFO memory")!.Contains("tiering_active:1", StringComparison.Ordinal));
        if (_ballast is not null) await FillAsync(_ballast);
    }

    /// <summary>Fills a share of the store with a ballast, and the rest with padding.</summary>
    public async Task FillAsync(Ballast ballast)
    {
        _ballast = ballast;
        using var client = Connect(ballast.Database);
        client.Ask(ballast.Setup);
        var (refusals, evicted) = (0, client.Info("stats", "evicted_keys"));

        // With tiering, short values fill the store at that size, and removing padding makes no room beside them. A cache evicts sooner.
        var gapBytes = isTiered ? 4 * GapBytes : 0;
        while (UsedOf(client) < (LimitOf(client) * ballast.Share) - gapBytes && client.Info("stats", "evicted_keys") == evicted)
        {
            var calls = Enumerable.Range(0, 10).Select(call => ballast.Call(ballast.Item, Items + (call * ballast.ItemsPerCall))).ToList();
            var errors = Array.FindAll(client.Pipeline(calls), static reply => reply.IsError);
            refusals = errors.Length > 0 ? refusals + 1 : 0;
            if (refusals == RefusalsMax) Assert.Fail($"The store refuses the ballast after {Items} items: {errors[0].Text}");
            if (refusals > 0) await SurviveAsync();
            else Items += calls.Count * ballast.ItemsPerCall;
        }

        await PadAsync();
        log($"{Items} items of {ballast.Name} and {_padding} of padding take {UsedOf(client) >> 20} MiB");
    }

    /// <summary>Creates the ballast again if a cache may have evicted it.</summary>
    public async Task RefillAsync()
    {
        if (!isCache) return;
        await First.ExpectAsync("FLUSHALL", "+OK");
        (Items, _padding) = (0, 0);
        await FillAsync(_ballast!);
    }

    /// <summary>Adds or removes padding until the data is just below its limit.</summary>
    /// <param name="freeBytes">Additional room to leave.</param>
    public async Task PadAsync(long freeBytes = 0)
    {
        for (var attempt = 0; attempt < 20; attempt++)
        {
            // A server closes the connection of a write that has timed out behind other clients' commands.
            using var client = First.Connect();
            client.Require("SELECT", PaddingDatabase);
            var missing = (int)Math.Max(-_padding, (LimitOf(client) - GapBytes - freeBytes - UsedOf(client)) / (PaddingBytes * 17 / 16));
            if (Math.Abs(missing) < GapBytes / PaddingBytes / 2) return;
            var (first, count) = missing < 0 ? (_padding + missing, -missing) : (_padding, Math.Min(missing, 500));
            var replies = client.Pipeline([.. Enumerable.Range(first, count).Select(key =>
                missing < 0 ? ["DEL", $"p{key}"] : new[] { "SETRANGE", $"p{key}", $"{PaddingBytes - 100}", "x" })]);
            _padding += Math.Sign(missing) * count;
            if (Array.Exists(replies, static reply => reply.IsError)) await Task.Delay(100);
        }
    }

    /// <summary>Deletes the padding, and creates as much data of another size with the same request.</summary>
    public async Task ReplacePaddingAsync()
    {
        await PadAsync();
        using (var client = Connect())
        {
            var keys = Enumerable.Range(0, _padding / 50).Select(static key => $"long{key}").ToList();
            client.Pipeline(
            [
                ["SELECT", PaddingDatabase], ["BGREWRITEAOF"],
                ["DEL", "p", .. Enumerable.Range(0, _padding).Select(static key => $"p{key}")],
                .. keys.Select(static key => new[] { "SETRANGE", key, $"{50 * PaddingBytes}", "x" }), ["FLUSHDB"],
            ]);
        }

        _padding = 0;
    }

    public RawClient Connect(int database = 0, ServerUnderTest? server = null)
    {
        var client = (server ?? First).Connect();
        client.Require("SELECT", $"{database}");
        return client;
    }

    /// <summary>Runs a step, after which every server must be running and must execute a deletion.</summary>
    public async Task StepAsync(string name, Func<Task> step)
    {
        if (!Regex.IsMatch(name, Environment.GetEnvironmentVariable(StepsVariable) ?? "")) return;
        var began = Environment.TickCount64;
        try
        {
            await step();
            await SurviveAsync();
            log($"{Environment.TickCount64 - began,6} ms  {name}");
        }
        catch (Exception failure) when (failure is IOException or SocketException or TimeoutException or Xunit.Sdk.XunitException)
        {
            // The connections of a failing server end before its process does.
            for (var second = 0; second < 10 && Servers.All(static server => server.IsRunning); second++) await Task.Delay(1000);
            var ended = Servers.FirstOrDefault(static server => !server.IsRunning);
            _faults.Add($"{name}: {Shorten(ended is null ? failure.Message : $"server {ended.Id} ended: {ended.Process.Errors}")}");
            log($"FAULT {_faults[^1]}");
            log(failure.StackTrace ?? "");
            foreach (var server in Servers)
            {
                foreach (var line in server.LogLinesWith("AkkaKv").TakeLast(10)) log($"server {server.Id}: {Shorten(line)}");
            }

            if (_faults.Count == FaultsMax) AssertNoFaults();
            await StartAsync();
        }
    }

    /// <summary>Has every server write a snapshot, and waits for them.</summary>
    public Task SnapshotAsync() => Task.WhenAll(Servers.Where(static server => !server.IsFrozen && WritesRequestedSnapshots)
        .Select(static server =>
        {
            const string Written = "The requested snapshot is written";
            var before = server.LogLinesWith(Written).Length;
            server.Ask("BGREWRITEAOF");
            return server.Process.EventuallyAsync(
                () => Task.FromResult(server.LogLinesWith(Written).Length > before), Written, StepTimeout, Wait.HttpInterval);
        }));

    /// <summary>Kills all servers and starts them with the same heap. All must have the data and the indexes of the first.</summary>
    public async Task RestartAsync()
    {
        // Writes of disconnected clients may still wait for their turn.
        foreach (var server in Servers)
            await server.Process.EventuallyAsync(() => server.HasMetricAsync("akkakv_pending_requests 0"), "no write waits");
        await (isCache ? PadAsync(freeBytes: 16 * GapBytes) : Task.CompletedTask);
        await First.Process.EventuallyAsync(() => !isCache || IsBelowLimit(), "eviction ends");
        var expected = BackupOf(First);
        foreach (var server in Servers) server.Kill();
        await _cluster!.StartAllAsync(StepTimeout);
        var queries = new Traffic(expected.BuiltIndexes.Select(static index => new[] { "FT.SEARCH", index, "*", "LIMIT", "0", "0" }));
        foreach (var server in Servers)
        {
            await server.Process.EventuallyAsync(async () => await queries.SendAsync(server) is null, "the indexes are built", StepTimeout);
            expected.AssertSameData(BackupOf(server));
        }
    }

    public void AssertNoFaults() => Assert.True(_faults.Count == 0, string.Join('\n', _faults));

    public void Dispose() => _cluster?.Dispose();

    private long UsedOf(RawClient client) => client.Info("memory", isTiered ? "tiering_data_bytes" : "used_memory");

    /// <summary>With tiering, the store is also full when what cannot leave memory has reached <c>maxmemory</c>.</summary>
    private long LimitOf(RawClient client)
    {
        var max = client.Info("memory", "maxmemory");
        if (!isTiered) return max;
        return Math.Min(client.Info("memory", "tiering_max_data"), max + UsedOf(client) - client.Info("memory", "used_memory"));
    }

    private static ServerBackup BackupOf(ServerUnderTest server) => Assert.IsType<ServerBackup>(ServerBackup.TryTake(server));

    private static string Shorten(string text) => text[..Math.Min(text.Length, 1200)].ReplaceLineEndings(" ");

    private bool IsBelowLimit()
    {
        using var client = First.Connect();
        return UsedOf(client) < LimitOf(client);
    }

    private async Task SurviveAsync()
    {
        foreach (var server in Servers)
        {
            await server.ExpectAsync("DEL absent", ":0");

            using var client = server.Connect();
            var dataBytes = client.Info("memory", isTiered ? "tiering_resident_bytes" : "used_memory");
            Assert.InRange(dataBytes >> 20, 0, (client.Info("memory", "heap_limit") >> 20) * 85 / 100);

            // Earlier releases survive some failed allocations.
            if (server.LogLinesWith("OutOfMemory") is [var line, ..]) Assert.Fail(line);
        }
    }
}
