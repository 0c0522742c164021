using System.Text.RegularExpressions;

namespace AkkaKv.Faults.Tests.Troubleshooting;

/// <summary>
/// Types the <c>$</c> lines of a section of docs/troubleshoot.md into a terminal, and requires the output that the page shows. Numbers
/// and their units may differ, and <c>…</c> stands for omitted text. A failure prints the real output with the page's names.
/// </summary>
internal sealed partial class Transcript
{
    private readonly Queue<string> _blocks;
    private readonly ProcessCluster _cluster;
    private readonly Dictionary<string, string> _environment;

    /// <summary>Creates the PATH of the terminal. It has only the programs that a transcript may run, so no <c>ssh</c>.</summary>
    /// <param name="tools">The programs that the section needs, besides <c>akkakv</c> and <c>grep</c>.</param>
    public Transcript(string title, ProcessCluster cluster, params string[] tools)
    {
        Prerequisite.RequireLinux("a terminal");
        _cluster = cluster;
        _blocks = new(Operator.SectionOf(title).Split("```\n").Where(static part => part.StartsWith("$ ", StringComparison.Ordinal)));
        var path = Directory.CreateDirectory(cluster.At("bin")).FullName;
        foreach (var tool in tools.Concat(["script", "grep"]))
        {
            Prerequisite.Require(ChildProcess.Find(tool) is null ? $"{tool} is not on the PATH" : null);
            File.CreateSymbolicLink(Path.Combine(path, tool), ChildProcess.Find(tool)!);
        }

        var program = Path.Combine(path, "akkakv");
        var command = ServerBuild.Current.Command.Select(static word => $"'{(word == "dotnet" ? ChildProcess.Find(word) : word)}'");
        File.WriteAllText(program, $"#!/bin/sh\nexec {string.Join(' ', command)} \"$@\"\n");
        Assert.True(ChildProcess.TryRun("chmod", "+x", program).Succeeded);
        _environment = new()
        {
            ["PATH"] = path,
            ["SHELL"] = "/bin/sh",
            ["TERM"] = "dumb",
            ["NO_COLOR"] = "1",
            ["AKKAKV_AUTH"] = Operator.Password,
            ["REDISCLI_AUTH"] = Operator.Password,
        };

        foreach (var server in cluster.Servers)
        {
            Replacements[$"kv{server.Id}:6379"] = server.Address;
            Replacements[$"-h kv{server.Id}"] = $"-h {server.Host} -p {server.ClientPort}";
        }
    }

    /// <summary>What the test types in place of a text of the page. The output is translated back.</summary>
    public Dictionary<string, string> Replacements { get; } = [];

    /// <summary>Runs the next code block. Each of its commands is repeated until it prints what the page shows.</summary>
    public async Task RunNextAsync()
    {
        foreach (var step in $"\n{_blocks.Dequeue()}".Split("\n$ ").Skip(1))
        {
            var (command, shown) = (step.Split('\n')[0], string.Join('\n', step.Split('\n').Skip(1)));
            var pattern = Regex.Escape(Mask(shown)).Replace("…\\n", "(.*\\n)*").Replace("…", ".*");
            var output = "";
            try
            {
                await Wait.UntilAsync(
                    async () => Regex.IsMatch(Mask(output = await TypeAsync(command)), $@"\A{pattern}\z"), interval: Wait.HttpInterval);
            }
            catch (TimeoutException failure)
            {
                throw new TimeoutException($"The page shows:\n$ {step}\nThe output was:\n{output}", failure);
            }
        }
    }

    public void ExpectEnd() => Assert.Empty(_blocks);

    private static string Mask(string text) => string.Concat(
        text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => $"{Spaces().Replace(Varying().Replace(line, "#"), " ")}\n"));

    /// <summary>A number that is not in a server's name, or quotes, which differ among the versions of redis-cli.</summary>
    [GeneratedRegex(@"(?<!kv)[+-]?\d+([.,]\d+)*( ?(B|[KMG](iB)?)\b)?|['""]+")]
    private static partial Regex Varying();

    [GeneratedRegex(" +")]
    private static partial Regex Spaces();

    private async Task<string> TypeAsync(string command)
    {
        command = Replacements.Aggregate(command, static (text, pair) => text.Replace(pair.Key, pair.Value));

        // Any other host, or a default address, is not the test's own.
        Assert.DoesNotMatch(@"\bkv\d", command);
        var clients = command.Split(" | ").Where(static part => part.Contains("akkakv ") || part.Contains("redis-cli "));
        Assert.All(clients, client => Assert.Contains(_cluster[1].Host, client));

        using var terminal = new ChildProcess([ChildProcess.Find("script")!, "--quiet", "--command", command, "/dev/null"], _environment);
        await terminal.ExitCodeAsync();
        return Replacements.Aggregate(terminal.Output, static (text, pair) => text.Replace(pair.Value, pair.Key));
    }
}
