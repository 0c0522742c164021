namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Runs the connection tests on the portable transport, which is used where epoll is unavailable.</summary>
[Trait(OverTls.When, OverTls.InLongRun)]
public sealed class PortableConnectionTests : ClientConnectionTests
{
    private protected override GatewayFixture Open(Func<GatewaySettings, GatewaySettings>? change = null) =>
        new(settings => (change?.Invoke(settings) ?? settings) with { IsPortable = true });
}
