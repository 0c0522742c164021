namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Runs the session tests on the portable transport, which is used where epoll is unavailable.</summary>
public sealed class PortableSessionTests : ClientSessionTests
{
    private protected override GatewayFixture Open(Func<GatewaySettings, GatewaySettings>? change = null) =>
        new(settings => (change?.Invoke(settings) ?? settings) with { IsPortable = true });
}
