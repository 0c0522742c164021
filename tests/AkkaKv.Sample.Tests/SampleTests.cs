using System.Diagnostics;

namespace AkkaKv.Sample.Tests;

/// <summary>Runs the sample application as a process, because users copy its code.</summary>
public sealed class SampleTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private readonly string _folder = Directory.CreateTempSubdirectory("akkakv-sample-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Sample_stores_values_and_streams_changes()
    {
        var ports = FreePorts.Take(4);
        var config = Path.Combine(_folder, "sample.conf");
        File.WriteAllText(config, $$"""
            akkakv {
              data-directory = "{{_folder}}"
              servers = [{
                id = 1, host = "127.0.0.1"
                cluster-port = {{ports[0]}}, stream-port = {{ports[1]}}, client-port = {{ports[2]}}, http-port = {{ports[3]}}
              }]
            }
            """);
        var program = Path.Combine(AppContext.BaseDirectory, "AkkaKv.Sample.dll");
        using var sample = Process.Start(new ProcessStartInfo("dotnet", [program, config, "1"])
        {
            RedirectStandardOutput = true,
        })!;
        var output = sample.StandardOutput.ReadToEndAsync();
        try
        {
            using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{ports[3]}") };
            using var timeout = new CancellationTokenSource(Timeout);
            while (!await IsHealthyAsync(http))
            {
                Assert.False(sample.HasExited);
                await Task.Delay(50, timeout.Token);
            }

            using var changes = new StreamReader(await http.GetStreamAsync(At("/color/changes"), timeout.Token));
            Assert.Equal("(none)", await changes.ReadLineAsync(timeout.Token));
            using var blue = new StringContent("blue");
            using var put = await http.PutAsync(At("/color"), blue, timeout.Token);
            put.EnsureSuccessStatusCode();

            Assert.Equal("blue", await http.GetStringAsync(At("/color"), timeout.Token));
            Assert.Equal("blue", await changes.ReadLineAsync(timeout.Token));
        }
        finally
        {
            sample.Kill();
            Assert.DoesNotContain("Exception", await output, StringComparison.Ordinal);
        }
    }

    private static Uri At(string path) => new(path, UriKind.Relative);

    private static async Task<bool> IsHealthyAsync(HttpClient http)
    {
        try
        {
            return await http.GetStringAsync(At("/healthz")) == "Healthy";
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
