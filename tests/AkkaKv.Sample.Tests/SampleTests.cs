namespace AkkaKv.Sample.Tests;

/// <summary>Runs the sample application as a process, because users copy its code.</summary>
public sealed class SampleTests
{
    [Fact]
    public async Task Sample_stores_values_and_streams_changes()
    {
        using var folder = new TemporaryFolder();
        var ports = FreePorts.Take(4);
        var config = folder.Write("sample.conf", $$"""
            akkakv {
              data-directory = "{{folder.Root}}"
              servers = [{
                id = 1, host = "127.0.0.1"
                cluster-port = {{ports[0]}}, stream-port = {{ports[1]}}, client-port = {{ports[2]}}, http-port = {{ports[3]}}
              }]
            }
            """);
        using var sample = new ChildProcess([ServerBuild.DotNet, Path.Combine(AppContext.BaseDirectory, "AkkaKv.Sample.dll"), config, "1"]);
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{ports[3]}") };
        await sample.EventuallyAsync(async () => await http.TryGetStringAsync(At("/healthz")) == "Healthy", "the sample is healthy");

        using var timeout = new CancellationTokenSource(Wait.Timeout);
        using var changes = new StreamReader(await http.GetStreamAsync(At("/color/changes"), timeout.Token));
        Assert.Equal("(none)", await changes.ReadLineAsync(timeout.Token));
        using var blue = new StringContent("blue");
        using var put = await http.PutAsync(At("/color"), blue, timeout.Token);
        put.EnsureSuccessStatusCode();

        Assert.Equal("blue", await http.GetStringAsync(At("/color"), timeout.Token));
        Assert.Equal("blue", await changes.ReadLineAsync(timeout.Token));
        sample.Kill();
        Assert.DoesNotContain("Exception", sample.Output, StringComparison.Ordinal);
    }

    private static Uri At(string path) => new(path, UriKind.Relative);
}
