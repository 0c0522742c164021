namespace AkkaKv.Server.Tests.Processes;

/// <summary>Restarts a real server without tiering that has enough long values to preload them (rule R38).</summary>
public sealed class PreloadingTests : ProcessTestBase
{
    private const int Offset = 70_000;
    private static readonly List<int> Keys = [.. Enumerable.Range(0, 2_000)];

    [HeavyFact]
    public async Task A_server_without_tiering_serves_before_its_values_are_loaded_and_keeps_only_a_damaged_one_on_disk()
    {
        var server = await StartServerAsync("log-segment-size = 16MiB");
        using (var writer = server.Connect())
        {
            writer.RequireAll(Keys.ConvertAll(static key => (string[])["SETRANGE", $"k{key}", $"{Offset}", $"<{key}>"]));
            writer.Require("SET", "damaged", "<damaged>".PadRight(Offset));
            writer.Require("BGREWRITEAOF");
            await server.Process.WaitForOutputAsync("The requested snapshot is written");
            writer.Require("SETRANGE", "k0", "0", "replayed");
        }

        server.Kill();
        foreach (var path in Directory.GetFiles(server.DataDirectory, "data-*")) Damage(path);
        server.Start();
        await server.WaitUntilReadyAsync();

        using var client = server.Connect();
        Assert.Equal(("replayed", "<1>"), (server.Ask("GETRANGE k0 0 7"), server.Ask($"GETRANGE k1 {Offset} -1")));
        await server.Process.WaitForOutputAsync("values, and 1 are only on disk");
        Assert.Contains("the key 'damaged' cannot be read", server.Ask("GET damaged"));
        await Wait.UntilAsync(() => client.Do("INFO", "memory").Contains("tiering_damaged_values:1", StringComparison.Ordinal));
        client.Require("DEL", "damaged");
        await server.Process.WaitForOutputAsync("No damaged value is left");
        Assert.DoesNotContain("tiering_", server.Ask("INFO memory"));
        Assert.Contains("values_to_preload:0", server.Ask("INFO persistence"));
        var ends = client.RequireAll(Keys.ConvertAll(static key => (string[])["GETRANGE", $"k{key}", $"{Offset}", "-1"]));
        Assert.Equal(Keys.Select(static key => $"<{key}>"), ends.Select(static end => end.Text));
    }

    private static void Damage(string path)
    {
        if (File.ReadAllBytes(path).AsSpan().IndexOf("<damaged>"u8) is not (>= 0 and var offset)) return;
        using var file = File.OpenHandle(path, access: FileAccess.Write);
        RandomAccess.Write(file, "!"u8, offset);
    }
}
