using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Hosting.Tests;

/// <summary>What a running server does when its files are deleted, and when it is to erase deleted values from them.</summary>
[SuppressMessage("Design", "CA1001", Justification = "xUnit disposes the tests through IAsyncLifetime.")]
public sealed class DataDirectoryTests : IAsyncLifetime
{
    private readonly EmbeddedServers _servers = new();

    private string Data => _servers.DirectoryOf(1);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _servers.DisposeAsync().AsTask();

    [SkippableFact]
    public async Task Server_that_stops_right_after_its_files_were_deleted_has_written_them_again()
    {
        Prerequisite.RequireLinux("watching the data directory");
        var store = await StartAsync();
        await store.PutAsync("before", new byte[1]);

        foreach (var file in Directory.GetFiles(Data)) File.Delete(file);
        await store.PutAsync("after", new byte[1]);
        await _servers.CrashAsync(1);

        store = await StartAsync();
        Assert.Equal(2, (await store.ExecuteAsync("EXISTS", ["before", "after"])).AsInt64());
    }

    [Fact]
    public async Task Erasure_removes_a_value_from_the_log_a_full_data_file_and_the_recorded_replies()
    {
        var store = await StartAsync();
        await store.ExecuteAsync("MSET", ["secret", "hunter2", "kept", new string('k', 10_000)]);
        await RunToEndAsync("BGREWRITEAOF", "aof_rewrite_in_progress");
        await store.ExecuteAsync("GETDEL", ["secret"]);
        await RunToEndAsync("BGREWRITEAOF", "aof_rewrite_in_progress");
        Assert.Equal(["data", "log", "snapshot"], KindsOfFilesWith("hunter2"u8.ToArray()));

        await RunToEndAsync("BGERASE", "erase_in_progress");

        Assert.Empty(KindsOfFilesWith("hunter2"u8.ToArray()));
        Assert.Equal(["data"], KindsOfFilesWith("kkkkkkkk"u8.ToArray()));

        async Task RunToEndAsync(string command, string field)
        {
            await store.ExecuteAsync(command, []);
            await Wait.UntilAsync(async () => (await store.ExecuteAsync("INFO", ["persistence"])).AsString()!.Contains($"{field}:0"));
        }
    }

    private string[] KindsOfFilesWith(byte[] value) => [.. FileSearch.NamesWith(Data, value).Select(static name => name.Split('-')[0])];

    private async Task<KeyValueStore> StartAsync()
    {
        await _servers.StartAsync(EmbeddedServers.OptionsFor(Data));
        await Wait.UntilAsync(() => _servers[1].View.Status.Ready);
        return _servers[1];
    }
}
