using AkkaKv.Cli;

namespace AkkaKv.Server.Commands;

/// <summary>Decides whether a command line is meant for a subcommand or for the console, and moves the subcommand to the front.</summary>
internal static class SubcommandArguments
{
    /// <summary>The names are case-sensitive, because some are also server commands.</summary>
    private static readonly string[] Subcommands =
    [
        "cluster", "serve", "status", "member", "shard", "restart", "backup", "restore", "recover", "import", "export", "doctor", "verify",
        "bench", "init", "scale",
    ];

    private static readonly string[] ServerCommands = ["cluster", "restore", "member", "shard"];

    /// <summary>These imply <c>serve</c>, for compatibility with releases that had no subcommands.</summary>
    private static readonly string[] ServeOptions = ["--config", "--server", "--data", "--discard-damaged"];

    /// <summary>The options of the console and the subcommands that take no value.</summary>
    private static readonly string[] Flags =
    [
        "--tls", "--raw", "--json", "--csv", "--no-color", "-x", "--discard-damaged", "--discard-removed", "--force", "--users", "--follow",
        "--yes", "--init",
    ];

    /// <summary>Returns the arguments for <see cref="ServerCommandLine"/>, or null if they are for the console.</summary>
    public static string[]? Arrange(string[] args)
    {
        if (args is ["help", .. var topic])
            return [.. topic, "--help"];
        if (args is ["--help" or "--version", ..])
            return args;

        var index = 0;
        while (index < args.Length && args[index].StartsWith('-'))
            index += TakesValue(args[index]) ? 2 : 1;
        var impliesServe = args is [var first, ..] && ServeOptions.Contains(first.Split('=')[0]);
        if (index >= args.Length || !Subcommands.Contains(args[index]))
            return impliesServe ? ["serve", .. args] : null;

        // `akkakv -p 7001 cluster info` is a server command, as it is for redis-cli.
        var end = Math.Min(args.Length, index + (args[index] is "member" or "shard" ? 2 : 1));
        string[] arranged = [.. args[index..end], .. WithServersOption(args[..index]), .. args[end..]];
        return index == 0 || impliesServe || !ServerCommands.Contains(args[index]) || ServerCommandLine.IsValid(arranged) ? arranged : null;
    }

    /// <summary>Replaces the console's <c>-h HOST</c> and <c>-p PORT</c>, because after a subcommand <c>-h</c> asks for help.</summary>
    private static List<string> WithServersOption(string[] options)
    {
        var (kept, address) = (new List<string>(), new List<string>());
        for (var i = 0; i < options.Length; i++)
        {
            var target = options[i] is "-h" or "-p" ? address : kept;
            target.Add(options[i]);
            if (TakesValue(options[i]))
                target.Add(options[++i]);
        }

        return address.Count > 0 && CliOptions.Parse(address, out _) is { Servers: [var server] }
            ? [.. kept, "--servers", server.ToString()]
            : [.. options];
    }

    private static bool TakesValue(string option) => !Flags.Contains(option) && !option.Contains('=');
}
