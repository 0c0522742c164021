namespace AkkaKv.Server.Tests.Processes;

/// <summary>Runs <c>deploy/certificates.sh</c>, with which operators create certificates. It skips the test without OpenSSL.</summary>
internal static class CertificateScript
{
    public static void Run(params string[] arguments)
    {
        Prerequisite.Require(ChildProcess.Find("openssl") is null ? "openssl is not on the PATH" : null);
        var (succeeded, output) = ChildProcess.TryRun(Path.Combine(AppContext.BaseDirectory, "deploy", "certificates.sh"), arguments);
        Assert.True(succeeded, output);
    }
}
