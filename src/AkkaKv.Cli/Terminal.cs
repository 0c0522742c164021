namespace AkkaKv.Cli;

/// <summary>What a program needs of the console.</summary>
public static class Terminal
{
    /// <summary>Runs the console.</summary>
    /// <returns>The exit code.</returns>
    public static int Run(IReadOnlyList<string> arguments) => CliProgram.Run(arguments, CliHost.OfProcess());

    /// <summary>Creates a connection that fails over between the servers, with the TLS settings and credentials of each.</summary>
    public static Connection Connect(IReadOnlyList<ServerAddress> servers) => new(servers);
}
