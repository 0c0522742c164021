namespace AkkaKv.Server.Tests.Processes;

internal static class Strace
{
    /// <summary>Skips the test unless strace is installed and may trace.</summary>
    public static void Require() => Prerequisite.Require(ChildProcess.Find("strace") is null ? "strace is not installed"
        : ChildProcess.TryRun("strace", "-o", "/dev/null", "true") is (false, var error) ? $"strace cannot trace: {error}"
        : null);
}
