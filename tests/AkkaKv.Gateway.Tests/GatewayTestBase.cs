namespace AkkaKv.Gateway.Tests;

/// <summary>The base class of tests that each get a gateway of their own.</summary>
public abstract class GatewayTestBase : TransportTestBase, IDisposable
{
    protected GatewayTestBase() => Fixture = Open();

    private protected GatewayFixture Fixture { get; }

    public void Dispose()
    {
        Fixture.Dispose();
        GC.SuppressFinalize(this);
    }
}

/// <summary>The base class of tests that begin with one connected client.</summary>
public abstract class ClientTestBase : GatewayTestBase
{
    protected ClientTestBase() => Client = Fixture.Connect();

    private protected RawClient Client { get; }
}
