using System.Net.Sockets;
using AkkaKv.Cli;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Moves data between two servers with <c>import</c> and <c>export</c>.</summary>
[Collection(nameof(RealProcesses))]
public sealed class ImportTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly TemporaryFolder _otherFolder = new();

    public void Dispose()
    {
        _folder.Dispose();
        _otherFolder.Dispose();
    }

    [Fact]
    public async Task Import_and_export_preserve_all_data_and_bench_leaves_no_keys()
    {
        var (config, ports) = _folder.Configure(1);
        await using var first = new ServerProgram("--config", config, "--server", "1", "--data", _folder.At("first"));
        var (otherConfig, otherPorts) = _otherFolder.Configure(1);
        await using var second = new ServerProgram("--config", otherConfig, "--server", "1", "--data", _otherFolder.At("second"));
        var (source, target) = ($"127.0.0.1:{ports[1]}", $"127.0.0.1:{otherPorts[1]}");
        foreach (var server in (string[])[source, target])
            await first.EventuallyAsync(async () => await RunAsync("status", "--servers", server) is (ExitCode.Success, _), "both serve");
        using (var filled = Terminal.Connect([new ServerAddress("127.0.0.1", ports[1])]))
            Assert.DoesNotContain(BackupCommandTests.Writes.Select(line => filled.Execute(line.Split(' '))), static reply => reply.IsError);
        var before = ReadContent(ports[1]);

        Assert.Equal(
            (ExitCode.Success, true), Contains(await RunAsync("import", $"redis://{source}", "--servers", target), "as many keys"));
        Assert.Equal(before, ReadContent(otherPorts[1]));

        Assert.Equal((ExitCode.Success, true), Contains(await RunAsync("export", _folder.At("commands"), "--servers", target), "9 keys"));
        using (var socket = new TcpClient("127.0.0.1", otherPorts[1]))
        using (var commands = File.OpenRead(_folder.At("commands")))
        using (var replies = new StreamReader(socket.GetStream()))
        {
            await socket.GetStream().WriteAsync("FLUSHALL\r\n"u8.ToArray());
            await commands.CopyToAsync(socket.GetStream());
            socket.Client.Shutdown(SocketShutdown.Send);
            Assert.DoesNotContain((await replies.ReadToEndAsync()).Split("\r\n"), static line => line.StartsWith('-'));
        }

        Assert.Equal(before, ReadContent(otherPorts[1]));
        var benchmark =
            await RunAsync("bench", "GET", "SETEX akkakv-bench:# 60 value", "--servers", target, "--seconds", "1", "--keys", "100");
        Assert.Equal((ExitCode.Success, true), Contains(benchmark, "SETEX"));
        Assert.Equal(before, ReadContent(otherPorts[1]));
    }

    private static List<string> ReadContent(int port)
    {
        using var client = Terminal.Connect([new ServerAddress("127.0.0.1", port)]);
        return [.. BackupCommandTests.Reads.Append("DBSIZE").Select(line => client.Execute(line.Split(' ')).ToString())];
    }

    private static async Task<(int Code, string Output)> RunAsync(params string[] arguments)
    {
        await using var program = new ServerProgram(arguments);
        var code = await program.ExitCodeAsync();
        return (code, program.Output);
    }

    private static (int Code, bool HasText) Contains((int Code, string Output) result, string expected) =>
        (result.Code, result.Output.Contains(expected, StringComparison.Ordinal));
}
