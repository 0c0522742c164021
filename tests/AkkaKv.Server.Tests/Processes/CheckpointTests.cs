namespace AkkaKv.Server.Tests.Processes;

/// <summary>Compares real servers with a model of their acknowledged writes, through many checkpoints, kills and damaged files.</summary>
public sealed class CheckpointTests : ProcessTestBase
{
    private const int Keys = 10_000;
    private const int KeysPerBatch = 50;
    private const string Settings = "snapshot-after = 256KiB, log-retention = 0";

    private readonly Random _random = new(1);

    /// <summary>The value of each key. The keys are by turns strings and hashes of their own, and fields of a few large hashes.</summary>
    private readonly string?[] _model = new string?[Keys];

    private (int Key, string? Value)[] _inFlight = [];
    private long _batches;

    /// <summary>Between two kills, more than half of the keys are overwritten.</summary>
    [HeavyFact]
    public async Task Directory_equals_the_acknowledged_writes_after_kills_during_checkpoints()
    {
        var server = await StartServerAsync(Settings);
        for (var kill = 0; kill < LongRun.Count(4, 100); kill++)
        {
            Write(server, Keys * 6 / 10);
            var delay = _random.Next(40);
            var writing = Task.Run(() => Write(server, int.MaxValue));
            Assert.True(SpinWait.SpinUntil(() => FilesOf(server, "snapshot-*.tmp").Length > 0, Wait.Timeout));
            await Task.Delay(delay);
            Assert.False(writing.IsCompleted, $"{writing.Exception}");
            server.Kill();
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

            await StartAndCompareAsync(server);
        }

        // The start repeats the interrupted checkpoint, which replaces files.
        var liveBytes = _model.Sum(static value => value?.Length + 50 ?? 0);
        await Wait.UntilAsync(() => DataBytes() is var bytes && bytes >= liveBytes / 2 && bytes <= liveBytes * 3);

        long DataBytes() => FilesOf(server, "data-*").Sum(static path => new FileInfo(path) is { Exists: true } file ? file.Length : 0);
    }

    [Fact]
    public async Task Missing_data_file_stops_the_start()
    {
        var server = await StartServerAsync();
        await WriteCheckpointAsync(server);
        server.Kill();
        var file = FilesOf(server, "data-*")[0];
        File.Move(file, Folder.At("moved"));

        server.Start();

        Assert.Equal(3, await server.WaitForExitAsync());
        Assert.NotEmpty(server.LogLinesWith(Path.GetFileName(file)));
        File.Move(Folder.At("moved"), file);
        await StartAndCompareAsync(server);
    }

    [HeavyFact]
    public async Task Lost_disk_is_refilled_by_servers_whose_data_files_are_damaged()
    {
        var cluster = NewCluster(3);
        await cluster.StartAllAsync();
        var lost = cluster.Others(await cluster.LeaderAsync()).First();
        foreach (var server in cluster.Others(lost))
        {
            await WriteCheckpointAsync(server);
            using var file = File.OpenHandle(FilesOf(server, "data-*")[0], access: FileAccess.Write);
            RandomAccess.Write(file, "damage"u8, fileOffset: 30);
        }

        lost.Kill();
        Directory.Delete(lost.DataDirectory, recursive: true);

        await StartAndCompareAsync(lost);

        // The failed transfer may have held the damaged file, which a later cleanup then deletes.
        await Wait.UntilAsync(() => cluster.Others(lost)
            .Any(sender => sender.LogLinesWith("replaces the file").Length > 0 && NamesOf(sender).SetEquals(NamesOf(lost))));

        static HashSet<string?> NamesOf(ServerUnderTest server) => [.. FilesOf(server, "data-*").Select(Path.GetFileName)];
    }

    private static string[] FilesOf(ServerUnderTest server, string pattern) => Directory.GetFiles(server.DataDirectory, pattern);

    private static string[] CommandFor(string verb, int key) => (key % 10) switch
    {
        < 6 => [verb, $"string{key}"],
        < 9 => [$"H{verb}", $"hash{key}", "field"],
        _ => [$"H{verb}", $"large{key % 7}", $"{key}"],
    };

    private async Task WriteCheckpointAsync(ServerUnderTest server)
    {
        Write(server, Keys / 4);
        server.Ask("BGREWRITEAOF");
        await server.Process.WaitForOutputAsync("The requested snapshot is written");
    }

    private void Write(ServerUnderTest server, int count)
    {
        using var client = server.Connect();
        for (; count > 0; count -= KeysPerBatch)
        {
            _inFlight = [.. Enumerable.Range(0, KeysPerBatch).Select(_ => (_random.Next(Keys), NextValue()))];
            var commands = _inFlight.Select(static change =>
                change.Value is null ? CommandFor("DEL", change.Key) : [.. CommandFor("SET", change.Key), change.Value]);
            client.RequireAll([["MULTI"], ["INCR", "batches"], .. commands, ["EXEC"]]);
            Acknowledge();
        }
    }

    private string? NextValue() => _random.Next(10) == 0 ? null : $"{_batches}".PadRight(_random.Next(600), '.');

    private void Acknowledge()
    {
        foreach (var (key, value) in _inFlight) _model[key] = value;
        _batches++;
    }

    private async Task StartAndCompareAsync(ServerUnderTest server)
    {
        server.Start();
        await server.WaitUntilReadyAsync();
        using var client = server.Connect();
        var batches = client.Require("GET", "batches").Text;
        if (batches == $"{_batches + 1}") Acknowledge();
        Assert.Equal($"{_batches}", batches);
        var values = client.RequireAll([.. Enumerable.Range(0, Keys).Select(static key => CommandFor("GET", key))]);
        Assert.Equal(_model, values.Select(static value => value.IsNull ? null : value.Text));
    }
}
