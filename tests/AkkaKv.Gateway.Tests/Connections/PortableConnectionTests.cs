namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Runs the connection tests on the portable transport, for systems without epoll. The long run uses TLS.</summary>
public sealed class PortableConnectionTests : ClientConnectionTests
{
    protected override bool UsesTls => LongRun.IsOn;

    private protected override GatewayFixture Open(Func<GatewaySettings, GatewaySettings>? change = null) =>
        base.Open(settings => (change?.Invoke(settings) ?? settings) with { IsPortable = true });
}
