using System.Collections.Immutable;
using AkkaKv.RespClient;

namespace AkkaKv.Cli;

/// <summary>The output format of replies.</summary>
internal enum OutputStyle
{
    /// <summary>Human-readable, with types and quotes.</summary>
    Human,

    /// <summary>Unmodified bytes, one value per line.</summary>
    Raw,

    /// <summary>One JSON value per reply.</summary>
    Json,

    /// <summary>Quoted, comma-separated values, one line per reply.</summary>
    Csv,
}

/// <summary>The parsed command line of the console.</summary>
internal sealed record CliOptions
{
    /// <summary>The servers to try, in order.</summary>
    public ImmutableArray<ServerAddress> Servers { get; init; } = ServerAddress.Local;

    /// <summary>The output format; null for the default, which is human-readable on a terminal and raw in a pipe.</summary>
    public OutputStyle? Style { get; init; }

    public bool NoColor { get; init; }

    /// <summary>The password; null to use the variable AKKAKV_AUTH.</summary>
    public string? Password { get; init; }

    public string User { get; init; } = Credentials.DefaultUser;

    /// <summary>The database to select after connecting.</summary>
    public string Database { get; init; } = "0";

    /// <summary>The TLS settings; null for plain TCP.</summary>
    public Tls? Tls { get; init; }

    /// <summary>The number of times to run the command; a negative number repeats it forever.</summary>
    public int RepeatCount { get; init; } = 1;

    /// <summary>The delay between two runs of the command.</summary>
    public TimeSpan Interval { get; init; }

    /// <summary>Whether all of standard input is appended to the command as its last argument.</summary>
    public bool ReadsLastArgumentFromInput { get; init; }

    public bool ShowsHelp { get; init; }

    /// <summary>The command to run; empty to read commands from standard input.</summary>
    public ImmutableArray<string> Command { get; init; } = [];

    public const string Usage = """
        Usage: akkakv [OPTION ...] [COMMAND [ARG ...]]

        With a command, runs it and prints the reply. Exit code: 0 on success, 1 for an error reply, 2 if no server replies.
        Without a command, starts an interactive console, or reads one command per line if standard input is not a terminal.

          --servers LIST   servers to try, in this order (default 127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003)
          -h HOST, -p PORT one server (default 127.0.0.1 and 7001)
          -u URI           one server, as redis://[user:password@]host[:port][/database], or rediss:// for TLS
          -a PASSWORD      the password; prefer the variable AKKAKV_AUTH, which does not show in the process list
          --tls            connect with TLS
          --cacert FILE    CA certificates to trust, in PEM (default: the system's trust store)
          --cert FILE      client certificate, in PEM
          --key FILE       private key of the client certificate, in PEM (default: read from the --cert file)
          --user NAME      the ACL user to authenticate as
          -n DATABASE      the database to select
          -x               read the last argument from standard input, unmodified
          -r COUNT         run the command COUNT times (-1: forever)
          -i SECONDS       wait between repeated commands
          --raw            print unformatted values, one per line (the default when output is not a terminal)
          --json, --csv    print each reply as one line of JSON or CSV
          --no-color       disable colors (or set the variable NO_COLOR)

        For the subcommands that run and administer servers, see akkakv --help.
        """;

    /// <summary>Parses the command line. The command starts at the first argument that is not an option.</summary>
    /// <param name="error">The error message when the result is null.</param>
    public static CliOptions? Parse(IReadOnlyList<string> arguments, out string error)
    {
        // Without options the parser is not loaded, so that the program starts sooner.
        error = "";
        return arguments is [var first, ..] && IsOption(first)
            ? new ConsoleCommandLine().Parse(arguments, out error)
            : new CliOptions { Command = [.. arguments] };
    }

    public static bool IsOption(string argument) => argument is ['-', _, ..];
}
