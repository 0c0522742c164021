using AkkaKv.RespClient;

namespace AkkaKv.Cli;

/// <summary>Runs the client console: parses the arguments, runs the commands and returns the exit code.</summary>
internal static class CliProgram
{
    /// <summary>The exit code when no command failed, or when an interactive session ends.</summary>
    public const int Success = 0;

    /// <summary>The exit code when a server replied with an error.</summary>
    public const int ErrorReply = 1;

    /// <summary>The exit code when no server replied, or the arguments are invalid.</summary>
    public const int NoServer = 2;

    public static int Run(IReadOnlyList<string> arguments, CliHost host)
    {
        if (CliOptions.Parse(arguments, out var error) is not { } options)
        {
            host.Error.WriteLine(error);
            host.Error.WriteLine(CliOptions.Usage);
            return NoServer;
        }

        if (options.ShowsHelp)
        {
            host.Output.WriteLine(CliOptions.Usage);
            return Success;
        }

        var credentials = Credentials.From(options.User, options.Password ?? host.Password);
        var timeout = TimeSpan.FromSeconds(ServerAddress.UsualConnectSeconds);
        var servers = options.Servers
            .Select(server => server with { Tls = options.Tls, Credentials = credentials, ConnectTimeout = timeout })
            .ToList();
        using var connection = new RedirectingConnection(servers, options.Database);
        var style = options.Style ?? (host.OutputIsTerminal ? OutputStyle.Human : OutputStyle.Raw);
        var shell = new Shell(connection, host, style, hasColor: host.OutputIsTerminal && !options.NoColor && !host.NoColor);
        if (options.Command.Length > 0)
            return Repeat(shell, host, options);

        return host.IsInteractive ? shell.RunInteractive() : shell.RunPiped();
    }

    private static int Repeat(Shell shell, CliHost host, CliOptions options)
    {
        var command = options.Command.Select(Arg.Of).ToList();
        if (options.ReadsLastArgumentFromInput)
            command.Add(host.ReadAll());
        var exitCode = Success;
        for (var run = 0; run != options.RepeatCount && exitCode != NoServer; run++)
        {
            if (run > 0)
                Thread.Sleep(options.Interval);
            exitCode = Math.Max(exitCode, shell.Execute(command));
        }

        return exitCode;
    }
}
