namespace AkkaKv.Hosting.Tests;

/// <summary>What a running server does when its files are deleted, and when it is to erase deleted values from them.</summary>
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
        Assert.Equal(2, (await store.ExecuteAsync("EXISTS", ["before", "after"])).AsInteger());
    }

    private async Task<KeyValueStore> StartAsync()
    {
        await _servers.StartAsync(EmbeddedServers.OptionsFor(Data));
        await Wait.UntilAsync(() => _servers[1].View.Status.Ready);
        return _servers[1];
    }
}
