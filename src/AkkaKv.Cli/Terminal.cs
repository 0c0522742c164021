namespace AkkaKv.Cli;

/// <summary>The entry points of the console for other programs.</summary>
internal static class Terminal
{
    /// <summary>Runs the console.</summary>
    /// <returns>The exit code.</returns>
    public static int Run(IReadOnlyList<string> arguments) => CliProgram.Run(arguments, CliHost.ForCurrentProcess());

    /// <summary>Creates a connection that fails over between the servers, with the TLS settings and credentials of each.</summary>
    public static FailoverConnection Connect(IReadOnlyList<ServerAddress> servers) => new(servers) { IsPatient = true };
}
