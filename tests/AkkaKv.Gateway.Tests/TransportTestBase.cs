namespace AkkaKv.Gateway.Tests;

/// <summary>The base class of tests that a subclass can repeat over another transport.</summary>
public abstract class TransportTestBase
{
    protected virtual bool UsesTls => false;

    /// <summary>Opens a gateway with the transport under test.</summary>
    private protected virtual GatewayFixture Open(Func<GatewaySettings, GatewaySettings>? change = null) => new(change, usesTls: UsesTls);
}
