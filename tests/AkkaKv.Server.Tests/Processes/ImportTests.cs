using AkkaKv.Server.Commands;
using AkkaKv.Server.Tests.Import;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Moves data between two servers with <c>import</c> and <c>export</c>.</summary>
[Collection(nameof(WithImportTarget))]
public sealed class ImportTests(ImportTarget shared) : ProcessTestBase
{
    [Fact]
    public async Task Import_and_export_preserve_all_data_and_bench_leaves_no_keys()
    {
        var (source, target) = (await StartServerAsync(), shared.Emptied());
        foreach (var server in (ServerUnderTest[])[source, target])
            await Wait.UntilAsync(async () => await Subcommand.InvokeAsync(["status", "--servers", server.Address]) is (0, _));
        using (var filled = source.ConnectConsole())
            Assert.DoesNotContain(BackupCommandTests.Writes.Select(line => filled.Execute(line.Split(' '))), static reply => reply.IsError);
        var before = ReadContent(source);

        await RunAsync(["import", $"redis://{source.Address}", "--servers", target.Address], ExitCode.Success, "as many keys");
        Assert.Equal(before, ReadContent(target));

        await RunAsync(["export", Folder.At("commands"), "--servers", target.Address], ExitCode.Success, "9 keys");
        using (var client = target.Connect())
        {
            client.SendInline("FLUSHALL");
            client.Send(await File.ReadAllBytesAsync(Folder.At("commands")));
            client.EndSending();
            Assert.DoesNotContain(client.ReadToEnd().Split("\r\n"), static line => line.StartsWith('-'));
        }

        Assert.Equal(before, ReadContent(target));
        await RunAsync(
            ["bench", "GET", "SETEX akkakv-bench:# 60 value", "--servers", target.Address, "--seconds", "1", "--keys", "100"],
            ExitCode.Success, "SETEX");
        Assert.Equal(before, ReadContent(target));
    }

    private static List<string> ReadContent(ServerUnderTest server)
    {
        using var client = server.ConnectConsole();
        return [.. BackupCommandTests.Reads.Append("DBSIZE").Select(line => client.Execute(line.Split(' ')).ToString())];
    }
}
