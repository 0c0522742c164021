using System.Net;
using System.Text;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Checks the traces that an OpenTelemetry collector receives.</summary>
public sealed class TracesTests : ProcessTestBase
{
    [Fact]
    public async Task Collector_receives_command_spans_with_write_stages()
    {
        var collector = $"http://127.0.0.1:{FreePorts.Take(1)[0]}/";
        using var listener = new HttpListener { Prefixes = { collector } };
        listener.Start();
        var server = await StartServerAsync($$"""traces { endpoint = "{{collector}}", one-in = 1 }""");
        await server.ExpectAsync("SET traced 1", "+OK");
        Assert.StartsWith("-WRONGTYPE", server.Ask("LPOP traced"), StringComparison.Ordinal);
        var stopped = server.StopCleanlyAsync(); // Shutdown flushes the remaining spans.

        var received = "";
        while (!received.Contains("LPOP", StringComparison.Ordinal))
            received += await AcceptAsync(listener);
        await stopped;

        string[] expected = ["SET", "queue", "replicate", "sync", "apply", "WRONGTYPE"];
        Assert.All(expected, name => Assert.Contains(name, received, StringComparison.Ordinal));
    }

    private static async Task<string> AcceptAsync(HttpListener listener)
    {
        var call = await listener.GetContextAsync().WaitAsync(Wait.Timeout);
        Assert.Equal("/v1/traces", call.Request.Url!.AbsolutePath);
        using var reader = new StreamReader(call.Request.InputStream, Encoding.Latin1);
        var text = await reader.ReadToEndAsync();
        call.Response.Close();
        return text;
    }
}
