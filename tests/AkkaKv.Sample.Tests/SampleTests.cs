using System.Diagnostics;
using AkkaKv.TestSupport;

namespace AkkaKv.Sample.Tests;

/// <summary>Runs the sample application as a process, because users copy its code.</summary>
public sealed class SampleTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private readonly string _folder = Directory.CreateTempSubdirectory("akkakv-sample-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_sample_keeps_what_it_is_given_and_tells_of_changes()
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
            using var patience = new CancellationTokenSource(Patience);
            while (!await IsHealthyAsync(http))
            {
                Assert.False(sample.HasExited);
                await Task.Delay(50, patience.Token);
            }

            using var changes = new StreamReader(await http.GetStreamAsync(At("/color/changes"), patience.Token));
            Assert.Equal("(none)", await changes.ReadLineAsync(patience.Token));
            using var blue = new StringContent("blue");
            using var put = await http.PutAsync(At("/color"), blue, patience.Token);
            put.EnsureSuccessStatusCode();

            Assert.Equal("blue", await http.GetStringAsync(At("/color"), patience.Token));
            Assert.Equal("blue", await changes.ReadLineAsync(patience.Token));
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
