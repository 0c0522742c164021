namespace AkkaKv.Gateway.Tests;

/// <summary>
/// The trait that says when AkkaKv.Gateway.Tls.Tests repeats a test. It repeats a test without the trait in every run.
/// </summary>
internal static class OverTls
{
    public const string When = "OverTls";

    /// <summary>For tests that do not depend on how bytes are sent and connections end, or that already repeat others.</summary>
    public const string InLongRun = "InLongRun";

    /// <summary>For a test that depends on the transport, in a class that is marked <see cref="InLongRun"/>.</summary>
    public const string Always = "Always";
}
