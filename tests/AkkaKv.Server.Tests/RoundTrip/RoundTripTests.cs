using System.Net.Sockets;
using AkkaKv.Server.Tests.Processes;

namespace AkkaKv.Server.Tests.RoundTrip;

public sealed class RoundTripTests : ProcessTestBase
{
    [HeavyTheory]
    [InlineData(1)]
    public async Task Content_is_equal_after_backup_and_restore_and_after_export_and_replay(int seed)
    {
        var settings = $"max-value-size = {RandomDataset.ValueBytesMax}";
        var servers = await Task.WhenAll(StartServerAsync(settings), StartServerAsync(settings));
        var (sourceServer, targetServer) = (servers[0], servers[1]);
        using RawClient source = StoreContent.Connect(sourceServer), target = StoreContent.Connect(targetServer);
        var dataset = new RandomDataset(seed);
        var scripts = StoreContent.Fill(source, [.. dataset.Small(), .. dataset.Large(), .. dataset.Indexes()]);
        var indexes = StoreContent.ReadIndexes(source, "shared-alias");
        var expected = StoreContent.Read(source, scripts);
        Assert.Contains(expected, line => line.StartsWith($"value 0 'large%20set' {RandomDataset.LargeCount} ", StringComparison.Ordinal));

        var (backup, commands) = (Folder.At("backup"), Folder.At("commands"));
        await RunAsync(sourceServer, "export", commands);
        await ReplayAsync(commands, targetServer.ClientPort);
        var replayed = StoreContent.Read(target, scripts);
        StoreContent.AssertEqual(StoreContent.WithoutConsumerTimes(expected), StoreContent.WithoutConsumerTimes(replayed));
        Assert.Equal(indexes, StoreContent.ReadIndexes(target, "shared-alias"));

        target.RequireAll([["FLUSHALL"], ["FUNCTION", "FLUSH"], ["SCRIPT", "FLUSH"]]);
        StoreContent.Fill(target, [.. new RandomDataset(seed + 1).Small(), .. new RandomDataset(seed + 1).Indexes()]);
        await RunAsync(sourceServer, "backup", backup);
        await RunAsync(targetServer, "restore", backup, "--force");
        StoreContent.AssertEqual(expected, StoreContent.Read(target, scripts));
        Assert.Equal(indexes, StoreContent.ReadIndexes(target, "shared-alias"));

        await RunAsync(sourceServer, "export", Folder.At("from backup"), "--from", backup);
        Assert.True(File.ReadAllBytes(commands).AsSpan().SequenceEqual(File.ReadAllBytes(Folder.At("from backup"))));
    }

    private static Task<string> RunAsync(ServerUnderTest server, params string[] arguments) =>
        RunAsync([.. arguments, "--servers", server.Address]);

    /// <summary>Sends the file while it reads the replies, as <c>redis-cli --pipe</c> does.</summary>
    private static async Task ReplayAsync(string file, int port)
    {
        using var client = new TcpClient("127.0.0.1", port);
        using var reader = new StreamReader(client.GetStream());
        var replies = reader.ReadToEndAsync();
        await using (var commands = File.OpenRead(file))
            await commands.CopyToAsync(client.GetStream());
        await client.GetStream().WriteAsync("QUIT\r\n"u8.ToArray());
        Assert.Empty(
            (await replies.WaitAsync(Wait.Timeout)).Split("\r\n").Where(static line => line.StartsWith('-')).Distinct());
    }
}
