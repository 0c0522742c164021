using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace AkkaKv.Faults.Tests.Troubleshooting;

/// <summary>Reads what the tools say about a cluster, and runs the commands that their advice quotes.</summary>
internal sealed class Operator(ProcessCluster cluster, ICollection<string> seen)
{
    public const string Password = "secret";

    private const int Keys = 200;

    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false })
    {
        DefaultRequestHeaders = { Authorization = new("Basic", Convert.ToBase64String(Encoding.ASCII.GetBytes($"default:{Password}"))) },
    };

    public ProcessCluster Cluster => cluster;

    public static string SectionOf(string title) => File.ReadAllText(Path.Combine(Checkout.Root, "docs", "troubleshoot.md"))
        .Split("\n## ").Single(part => part.StartsWith(title, StringComparison.Ordinal));

    /// <summary>Returns the names in the table of a section of the guide, sorted.</summary>
    public static IEnumerable<string> ConditionsIn(string title) =>
        Regex.Matches(SectionOf(title), @"\n\| `(\w+)`").Select(static row => row.Groups[1].Value).Order();

    public static RawClient LogIn(ServerUnderTest server)
    {
        var client = server.Connect();
        client.Require("AUTH", "default", Password);
        return client;
    }

    public static Task<string> RunAsync(string[] arguments, int? exitCode = 0, Dictionary<string, string>? environment = null) =>
        ServerBuild.Current.RunAsync(arguments, exitCode, environment: new(environment ?? []) { ["AKKAKV_AUTH"] = Password });

    /// <summary>Writes the keys and the password that must survive.</summary>
    public static void Fill(ServerUnderTest server)
    {
        using var client = server.Connect();
        client.Require(["MSET", .. Enumerable.Range(0, Keys).SelectMany(static key => new[] { $"{{k}}{key}", $"{key}" })]);
        client.Require("CONFIG", "SET", "requirepass", Password);
    }

    public static void MoveAside(ServerUnderTest server) =>
        Directory.Move(server.DataDirectory, $"{server.DataDirectory}.{Guid.NewGuid():N}");

    /// <summary>Repeats the cause of a condition until it has been observed.</summary>
    public static async Task RepeatUntilAsync(Action cause, Task observation)
    {
        while (await Task.WhenAny(observation, Task.Delay(5)) != observation)
            cause();
        await observation;
    }

    /// <summary>Waits until the page of a server, <c>status</c> and <c>doctor</c> agree on a condition.</summary>
    /// <param name="isLocal">True if the server also finds the condition by itself, for <c>/readyz</c> and its log.</param>
    /// <returns>The output of <c>status</c>.</returns>
    public async Task<string> ExpectAsync(string name, ServerUnderTest server, bool isLocal = false)
    {
        var (cause, advice, status, serves) = ("", "", "", name is "healthy" or "degraded");
        await EventuallyAsync("the page and status", async () =>
        {
            var condition = JsonNode.Parse(await Http.TryGetStringAsync(server.UriOf("cluster")) ?? "{}")!["condition"];
            (cause, advice) = ($"{condition?["cause"]}", serves ? "" : $"{condition?["advice"]}");
            if ($"{condition?["name"]}" != name)
                return false;
            (var code, status) = await Subcommand.InvokeAsync(["status", "--servers", server.Address, "-a", Password]);
            return Tells(status) && code == (name == "healthy" ? 0 : 1);
        });
        if (!serves)
        {
            string[] doctor = ["doctor", "--servers", server.Address, "-a", Password, "--data", cluster.Folder];
            await EventuallyAsync("doctor", async () => Tells(await Subcommand.RunAsync(doctor, exitCode: 1)));
        }

        if (isLocal)
        {
            await EventuallyAsync("/readyz and the log", async () =>
            {
                using var response = await Http.GetAsync(server.UriOf("readyz"));
                return Tells(await response.Content.ReadAsStringAsync()) && server.LogLinesWith(cause).Any(Tells);
            });
        }

        seen.Add(name);
        return status;

        bool Tells(string text) =>
            text.Contains(cause, StringComparison.OrdinalIgnoreCase) && text.Contains(advice.TrimEnd('.'), StringComparison.Ordinal);

        Task EventuallyAsync(string tools, Func<Task<bool>> check) =>
            server.Process.EventuallyAsync(check, $"{tools} report {name}", interval: Wait.HttpInterval);
    }

    /// <summary>Waits until the page of a healthy server, <c>status</c> and <c>doctor</c> all print a text about a sick one.</summary>
    public async Task ExpectAdviceAsync(string advice, ServerUnderTest healthy, string? onPage = null)
    {
        string[] servers = ["--servers", healthy.Address, "-a", Password];
        await EventuallyAsync("the page", onPage ?? advice, async () => await Http.TryGetStringAsync(healthy.UriOf("cluster")) ?? "");
        await EventuallyAsync("status", advice, () => Subcommand.RunAsync(["status", .. servers], exitCode: null));
        await EventuallyAsync(
            "doctor", advice, () => Subcommand.RunAsync(["doctor", .. servers, "--data", cluster.Folder], exitCode: null));

        Task EventuallyAsync(string tool, string text, Func<Task<string>> read) => healthy.Process.EventuallyAsync(
            async () => (await read()).Contains(text, StringComparison.Ordinal), $"{tool} prints '{text}'", interval: Wait.HttpInterval);
    }

    /// <summary>Expects that no server answers, so that there is no page.</summary>
    public async Task ExpectUnreachableAsync()
    {
        Assert.Contains("Start the servers", await RunAsync(["status", "--servers", cluster[1].Address], exitCode: 2));
        seen.Add("unreachable");
    }

    /// <summary>Expects a healthy store with all that <see cref="Fill"/> has written.</summary>
    public async Task ExpectIntactAsync(ServerUnderTest server)
    {
        await ExpectAsync("healthy", server);
        Assert.StartsWith("-NOAUTH", server.Ask("GET {k}0"), StringComparison.Ordinal);
        using var client = LogIn(server);
        var values = client.Require(["MGET", .. Enumerable.Range(0, Keys).Select(static key => $"{{k}}{key}")]);
        Assert.Equal(Enumerable.Range(0, Keys).Select(static key => $"{key}"), values.Items.Select(static value => value.Text));
        client.Require("SET", "{k}written", "1");
    }

    /// <summary>Runs the command that the advice quotes, with its placeholders filled in for a server.</summary>
    /// <param name="more">What the subcommand's help asks for, such as the servers or a confirmation.</param>
    public Task<string> FollowAsync(string advice, string subcommand, ServerUnderTest server, params string[] more)
    {
        var quoted = Regex.Match(advice, $"`akkakv ({subcommand}[^`]*)`");
        Assert.True(quoted.Success, $"The advice does not name '{subcommand}':\n{advice}");
        var words = quoted.Groups[1].Value.Split(' ').Select(word => word switch
        {
            "DIR" => server.DataDirectory,
            "FILE" when subcommand == "recover" => cluster.ConfigFile,
            "FILE" or "BACKUP" => cluster.At("saved.backup"),
            _ => word,
        });
        return RunAsync([.. words, .. more]);
    }
}
