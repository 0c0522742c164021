using System.Net.Sockets;
using AkkaKv.Server.Commands;
using AkkaKv.Server.Tests.Processes;

namespace AkkaKv.Server.Tests.RoundTrip;

[Collection(nameof(RealProcesses))]
public sealed class RoundTripTests : IDisposable
{
    private readonly TemporaryFolder _sourceFolder = new();
    private readonly TemporaryFolder _targetFolder = new();

    public void Dispose()
    {
        _sourceFolder.Dispose();
        _targetFolder.Dispose();
    }

    [Theory]
    [InlineData(1)]
    public async Task Content_is_equal_after_backup_and_restore_and_after_export_and_replay(int seed)
    {
        await using var sourceServer = Start(_sourceFolder, out var sourcePort);
        await using var targetServer = Start(_targetFolder, out var targetPort);
        await sourceServer.EventuallyAsync(async () => await RedisClient.SendAsync(sourcePort, "FLUSHALL") == "+OK", "the source serves");
        await targetServer.EventuallyAsync(async () => await RedisClient.SendAsync(targetPort, "FLUSHALL") == "+OK", "the target serves");
        using var source = new BinaryClient(sourcePort);
        using var target = new BinaryClient(targetPort);
        var dataset = new RandomDataset(seed);
        var scripts = Fill(source, [.. dataset.Small(), .. dataset.Large()]);
        var expected = StoreContent.Read(source, scripts);
        Assert.Contains(expected, line => line.StartsWith($"value 0 'large%20set' {RandomDataset.LargeCount} ", StringComparison.Ordinal));

        var (backup, commands) = (_sourceFolder.At("backup"), _sourceFolder.At("commands"));
        await RunAsync(sourcePort, "export", commands);
        await ReplayAsync(commands, targetPort);
        AssertEqual(WithoutConsumerTimes(expected), WithoutConsumerTimes(StoreContent.Read(target, scripts)));

        target.SendAll([["FLUSHALL"], ["FUNCTION", "FLUSH"], ["SCRIPT", "FLUSH"]]);
        Fill(target, [.. new RandomDataset(seed + 1).Small()]);
        await RunAsync(sourcePort, "backup", backup);
        await RunAsync(targetPort, "restore", backup, "--force");
        AssertEqual(expected, StoreContent.Read(target, scripts));

        await RunAsync(sourcePort, "export", _sourceFolder.At("from backup"), "--from", backup);
        Assert.True(File.ReadAllBytes(commands).AsSpan().SequenceEqual(File.ReadAllBytes(_sourceFolder.At("from backup"))));
    }

    private static ServerProgram Start(TemporaryFolder folder, out int clientPort)
    {
        var (config, ports) = folder.Configure(1);
        File.AppendAllText(config, $"akkakv.max-value-size = {RandomDataset.ValueBytesMax}\n");
        clientPort = ports[1];
        return new ServerProgram("--config", config, "--server", "1", "--data", folder.At("data"));
    }

    /// <returns>The hashes of the scripts that the commands load.</returns>
    private static List<string> Fill(BinaryClient client, List<string[]> commands) =>
        [.. commands.Zip(client.SendAll(commands)).Where(static pair => pair.First[0] == "SCRIPT").Select(static pair => pair.Second.Text)];

    private static async Task RunAsync(int port, params string[] arguments)
    {
        await using var program = new ServerProgram([.. arguments, "--servers", $"127.0.0.1:{port}"]);
        Assert.True(await program.ExitCodeAsync() == ExitCode.Success, program.Output);
    }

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
            (await replies.WaitAsync(ServerProgram.WaitTimeout)).Split("\r\n").Where(static line => line.StartsWith('-')).Distinct());
    }

    private static List<string> WithoutConsumerTimes(List<string> lines) =>
        lines.FindAll(static line => !line.StartsWith(StoreContent.ConsumerTimes, StringComparison.Ordinal));

    private static void AssertEqual(List<string> expected, List<string> actual) => Assert.True(
        expected.SequenceEqual(actual),
        $"Missing:\n{string.Join('\n', expected.Except(actual).Take(10))}\n"
        + $"Unexpected:\n{string.Join('\n', actual.Except(expected).Take(10))}");
}
