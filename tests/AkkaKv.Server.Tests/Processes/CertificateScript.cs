using System.Diagnostics;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Runs <c>deploy/certificates.sh</c>, with which operators create certificates. It skips the test without OpenSSL.</summary>
internal static class CertificateScript
{
    public static void Run(params string[] arguments)
    {
        var hasOpenSsl = Environment.GetEnvironmentVariable("PATH")!.Split(':').Any(static path => File.Exists($"{path}/openssl"));
        Prerequisite.Require(hasOpenSsl ? null : "openssl is not on the PATH");
        using var script = Process.Start(Path.Combine(AppContext.BaseDirectory, "deploy", "certificates.sh"), arguments);
        script.WaitForExit();
        Assert.Equal(0, script.ExitCode);
    }
}
