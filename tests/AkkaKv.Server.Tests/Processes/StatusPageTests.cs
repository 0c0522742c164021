using System.Text.RegularExpressions;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Opens the status page in a browser, which runs its scripts.</summary>
public sealed class StatusPageTests : ProcessTestBase
{
    private static readonly string[] Browsers = ["chromium", "chromium-browser", "google-chrome"];

    [SkippableFact]
    public async Task Page_shows_the_servers_and_the_advice_for_a_full_store()
    {
        var browser = Browsers.Select(ChildProcess.Find).FirstOrDefault(static path => path is not null);
        Prerequisite.Require(browser is null ? "it needs Chromium or Chrome on the PATH" : null);
        var server = await StartServerAsync();

        var healthy = await RenderAsync(browser!, server);
        Assert.Equal("All servers serve reads and writes.", TextOf(healthy, "p", "health"));
        Assert.Contains($"1 {server.Address} leader 0 local", TextOf(healthy, "table", "servers"), StringComparison.Ordinal);
        Assert.Contains("Write latency", TextOf(healthy, "section", "charts"), StringComparison.Ordinal);

        Assert.Equal((":1000000", "+OK"), (server.Ask("SETRANGE key 999999 x"), server.Ask("CONFIG SET maxmemory 1000000")));
        await Wait.UntilAsync(() => server.HasMetricAsync("akkakv_out_of_memory 1"));
        var full = await RenderAsync(browser!, server);
        Assert.Equal("Condition: memory full.", TextOf(full, "p", "health"));
        Assert.Contains("CONFIG SET maxmemory", TextOf(full, "section", "problems"), StringComparison.Ordinal);
    }

    /// <summary>Returns the text of an element, with single spaces in place of its markup.</summary>
    private static string TextOf(string page, string tag, string id) => Regex.Replace(
        Regex.Match(page, $"<{tag} id=\"{id}\"[^>]*>(.*?)</{tag}>", RegexOptions.Singleline).Groups[1].Value, @"(<[^>]*>|\s)+", " ").Trim();

    /// <summary>Returns the document after the page has polled its server.</summary>
    private async Task<string> RenderAsync(string browser, ServerUnderTest server)
    {
        // The browser does not start as root with its sandbox.
        string[] sandbox = Environment.IsPrivilegedProcess ? ["--no-sandbox"] : [];
        var process = Own(new ChildProcess(
        [
            browser, "--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
            "--disable-component-update", "--disable-sync", "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
            .. sandbox, $"--user-data-dir={Folder.At("browser")}", "--virtual-time-budget=2500", "--dump-dom", $"{server.UriOf("")}",
        ]));
        Assert.Equal(0, await process.ExitCodeAsync());
        return process.Output;
    }
}
