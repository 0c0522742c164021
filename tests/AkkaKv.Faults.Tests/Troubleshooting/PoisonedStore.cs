using System.Text.RegularExpressions;
using AkkaKv.Faults.Tests.Processes;

namespace AkkaKv.Faults.Tests.Troubleshooting;

/// <summary>Servers that have the command of <see cref="PoisonModule"/>, and an operator who does exactly what they print.</summary>
internal sealed class PoisonedStore(ProcessCluster cluster)
{
    public const string Settings = "max-command-time = 100ms, bootstrap-delay = 0s";

    /// <summary>The environment of servers and subcommands.</summary>
    private readonly Dictionary<string, string> _environment = new()
    {
        ["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location,
        ["DOTNET_GCHeapHardLimit"] = $"0x{256 << 20:X}",
        [StartupHook.PoisonVariable] = "1",
        ["AKKAKV_AUTH"] = Operator.Password,
    };

    /// <summary>Returns the words of the last command that a text quotes, without the name of the program.</summary>
    public static string[] QuotedIn(string text, string start)
    {
        var quoted = Regex.Matches(text, $"`(?:akkakv )?({start}[^`]*)`");
        Assert.True(quoted.Count > 0, $"The advice does not name '{start}':\n{text}");
        return quoted[^1].Groups[1].Value.Split(' ');
    }

    /// <summary>Sends commands in one request, and does not wait for their replies.</summary>
    public static RawClient Send(ServerUnderTest server, params string[] commands)
    {
        var client = Operator.LogIn(server);
        client.SendInline(commands);
        return client;
    }

    public async Task StartAsync()
    {
        foreach (var server in cluster.Servers)
        {
            server.Build = ServerBuild.BesideTests;
            foreach (var (name, value) in _environment.ExceptBy(["AKKAKV_AUTH"], static variable => variable.Key))
                server.Environment[name] = value;
        }

        await cluster.StartAllAsync();
        Operator.Fill(cluster[1]);
    }

    public Task<string> RunAsync(string[] arguments, int? exitCode = 0) =>
        ServerBuild.BesideTests.RunAsync(arguments, exitCode, environment: _environment);

    public ChildProcess Begin(string[] arguments) => ServerBuild.BesideTests.Start(arguments, _environment);

    /// <summary>Stops all servers, runs the advised recovery, and does what that says in turn. Returns its output.</summary>
    public async Task<string> RecoverAsync(string advice)
    {
        foreach (var server in cluster.Servers)
            server.Kill();
        var words = QuotedIn(advice, "recover");
        var output = await RunAsync(words.Contains("--yes") ? words : [.. words, "--yes"]);
        var survivor = cluster.Servers.Single(server => words.Contains(server.DataDirectory));
        survivor.Start();
        await survivor.WaitUntilReadyAsync();
        foreach (var other in cluster.Others(survivor))
        {
            var steps = output.Split('\n').Single(line => line.StartsWith($"To add server {other.Id} ", StringComparison.Ordinal));
            Operator.MoveAside(other);
            other.Environment["AKKAKV_AUTH"] = Operator.Password;
            other.Start(QuotedIn(steps, "--join"));
            await RunAsync(QuotedIn(steps, "member add"));
        }

        return output;
    }
}
