namespace AkkaKv.Server.Commands;

/// <summary>The exit codes of the program.</summary>
internal static class ExitCode
{
    /// <summary>The subcommand succeeded, or the server was shut down on request.</summary>
    public const int Success = 0;

    /// <summary>A failure occurred at run time.</summary>
    public const int RuntimeFailure = 1;

    /// <summary>The arguments or the configuration are invalid.</summary>
    public const int BadConfiguration = 2;

    /// <summary>Stored data is damaged. The error message names the file and the offset.</summary>
    public const int DamagedData = 3;
}
