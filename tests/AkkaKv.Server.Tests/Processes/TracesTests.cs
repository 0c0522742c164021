using System.Net;
using System.Text;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Checks the traces that an OpenTelemetry collector receives.</summary>
[Collection(nameof(RealProcesses))]
public sealed class TracesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Collector_receives_command_spans_with_write_stages()
    {
        var collector = $"http://127.0.0.1:{FreePorts.Take(1)[0]}/";
        using var listener = new HttpListener { Prefixes = { collector } };
        listener.Start();
        var (config, ports) = _folder.Configure(1);
        await File.AppendAllTextAsync(config, $$"""akkakv.traces { endpoint = "{{collector}}", one-in = 1 }""");
        await using var program = new ServerProgram("--config", config, "--server", "1", "--data", _folder.At("1"));
        await program.EventuallyAsync(
            async () => await RedisClient.SendAsync(ports[1], "SET traced 1") == "+OK", "the server accepts writes");
        Assert.StartsWith("-WRONGTYPE", await RedisClient.SendAsync(ports[1], "LPOP traced"), StringComparison.Ordinal);
        program.Terminate(); // Shutdown flushes the remaining spans.

        var received = "";
        while (!received.Contains("LPOP", StringComparison.Ordinal))
            received += await AcceptAsync(listener);
        Assert.Equal(ExitCode.Success, await program.ExitCodeAsync());

        string[] expected = ["SET", "queue", "replicate", "sync", "apply", "WRONGTYPE"];
        Assert.All(expected, name => Assert.Contains(name, received, StringComparison.Ordinal));
    }

    private static async Task<string> AcceptAsync(HttpListener listener)
    {
        var call = await listener.GetContextAsync().WaitAsync(ServerProgram.WaitTimeout);
        Assert.Equal("/v1/traces", call.Request.Url!.AbsolutePath);
        using var reader = new StreamReader(call.Request.InputStream, Encoding.Latin1);
        var text = await reader.ReadToEndAsync();
        call.Response.Close();
        return text;
    }
}
