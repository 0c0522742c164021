using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Assertions on the HTTP endpoints of a single server that is ready and holds one key.</summary>
internal static partial class HttpChecks
{
    public static async Task RunAsync(HttpClient http)
    {
        Assert.Equal("ok\n", await http.GetStringAsync(At("/healthz")));
        Assert.Equal("ready\n", await http.GetStringAsync(At("/readyz")));
        await CheckMetricsAsync(http);
        await CheckPageAsync(http);
        await CheckKeysAsync(http);
        Assert.Equal("primary\n", await http.GetStringAsync(At("/primaryz")));
        using var missing = await http.GetAsync(At("/no-such-page"));
        Assert.Equal(HttpStatusCode.NotFound, missing.StatusCode);
    }

    /// <summary>Once clients need a password, the status page needs it too, while probes and metrics stay public.</summary>
    public static async Task RunWithPasswordAsync(HttpClient http, string login)
    {
        Assert.Equal("ok\n", await http.GetStringAsync(At("/healthz")));
        await CheckMetricsAsync(http);
        using (var refusal = await http.GetAsync(At("/")))
        {
            Assert.Equal(HttpStatusCode.Unauthorized, refusal.StatusCode);
            Assert.Equal("Basic", Assert.Single(refusal.Headers.WwwAuthenticate).Scheme);
        }

        using (var probe = await http.GetAsync(At("/primaryz")))
            Assert.NotEqual(HttpStatusCode.Unauthorized, probe.StatusCode);

        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
        await CheckPageAsync(http);
        Assert.Equal((HttpStatusCode.OK, """["blue"]"""), await PostKeysAsync(http, """[["GET","color"]]"""));
    }

    private static async Task CheckMetricsAsync(HttpClient http)
    {
        using var response = await http.GetAsync(At("/metrics"));
        Assert.Equal("text/plain", response.Content.Headers.ContentType?.MediaType);

        var text = await response.Content.ReadAsStringAsync();
        Assert.EndsWith("\n", text, StringComparison.Ordinal);
        var described = new HashSet<string>();
        var values = new Dictionary<string, double>();
        foreach (var line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (Description().Match(line) is { Success: true } description)
            {
                described.Add(description.Groups[1].Value);
                continue;
            }

            var sample = Value().Match(line);
            Assert.True(sample.Success, $"Invalid Prometheus line: {line}");
            var name = sample.Groups[1].Value;
            Assert.Contains(HistogramSuffix().Replace(name, ""), described);
            Assert.True(values.TryAdd(name, double.Parse(sample.Groups[2].Value, CultureInfo.InvariantCulture)), $"{name} appears twice.");
        }

        Assert.Equal(1, values["akkakv_ready"]);
        Assert.Equal(1, values["akkakv_leader"]);
        Assert.Equal(1, values["akkakv_keys"]);
        Assert.True(values["akkakv_command_seconds_count{kind=\"write\"}"] > 0);
        foreach (var part in new[] { "queue", "replicate", "sync", "apply" })
            Assert.True(values[$"akkakv_write_seconds_bucket{{part=\"{part}\",le=\"+Inf\"}}"] > 0, part);
        Assert.Equal(1, values["akkakv_peer_condition{peer=\"1\",condition=\"healthy\"}"]);
        Assert.Equal(0, values["akkakv_peer_lag{peer=\"1\"}"]);
        // The status may be a heartbeat old.
        Assert.True(values["akkakv_commit_index"] >= 1);
    }

    /// <summary>Checks the status page, its assets and the JSON that it polls.</summary>
    private static async Task CheckPageAsync(HttpClient http)
    {
        using var response = await http.GetAsync(At("/"));
        Assert.Equal("text/html", response.Content.Headers.ContentType?.MediaType);

        var page = await response.Content.ReadAsStringAsync();
        foreach (var part in new[] { "page.css", "page.js", "indexes.js" })
        {
            Assert.Contains($"\"{part}\"", page, StringComparison.Ordinal);
            Assert.NotEmpty(await http.GetStringAsync(At($"/{part}")));
        }

        var cluster = JsonNode.Parse(await http.GetStringAsync(At("/cluster")))!;
        var server = Assert.Single(cluster["servers"]!.AsArray())!;
        Assert.Equal(
            (1, 1, true, "leader", 1L), ((int)cluster["self"]!, (int)server["id"]!, (bool)server["ready"]!, (string)server["state"]!,
                (long)server["keys"]!));
        Assert.True((long)server["storage"]!["reserve"]! > 0);
        Assert.True((long)server["disk"]!["free"]! > 0);
        Assert.Null(server["storage"]!["load"]);
        Assert.Contains(
            server["events"]!.AsArray(), logged => ((string)logged![2]!).StartsWith("This server now leads", StringComparison.Ordinal));
    }

    /// <summary>The key browser reads keys, but refuses writes and DNS rebinding.</summary>
    private static async Task CheckKeysAsync(HttpClient http)
    {
        Assert.Equal((HttpStatusCode.OK, """["blue",-1]"""), await PostKeysAsync(http, """[["GET","color"],["PTTL","color"]]"""));
        Assert.Equal(HttpStatusCode.BadRequest, (await PostKeysAsync(http, """[["SET","color","red"]]""")).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await PostKeysAsync(http, "7")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await PostKeysAsync(http, """[["GET","color"]]""", "evil.example")).Status);
    }

    private static async Task<(HttpStatusCode Status, string Text)> PostKeysAsync(HttpClient http, string commands, string? host = null)
    {
        using var content = new StringContent($$"""{"database":0,"commands":{{commands}}}""", Encoding.UTF8, "application/json");
        using var request = new HttpRequestMessage(HttpMethod.Post, At("/keys")) { Content = content };
        request.Headers.Host = host;
        using var response = await http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private static Uri At(string path) => new(path, UriKind.Relative);

    [GeneratedRegex("^# (?:HELP|TYPE) ([a-z_]+) .+$")]
    private static partial Regex Description();

    [GeneratedRegex("(_bucket|_sum|_count)?\\{.*$")]
    private static partial Regex HistogramSuffix();

    [GeneratedRegex("^([a-z_]+(?:\\{[a-z_]+=[^ ]+\\})?) ([-+0-9.eE]+)$")]
    private static partial Regex Value();
}
