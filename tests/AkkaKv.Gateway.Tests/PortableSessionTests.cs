namespace AkkaKv.Gateway.Tests;

/// <summary>What holds for sessions holds where there is no epoll, which is tried here as far as it can be on Linux.</summary>
public sealed class PortableSessionTests : SessionTests
{
    private protected override GatewayFixture Open(Func<GatewaySettings, GatewaySettings>? change = null) =>
        new(settings => (change?.Invoke(settings) ?? settings) with { IsPortable = true });
}
