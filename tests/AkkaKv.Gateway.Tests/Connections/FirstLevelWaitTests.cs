using AkkaKv.Core;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Tests.Connections;

/// <summary>Commands at a new store that is ready, but whose leader has not raised the feature level yet.</summary>
public sealed class FirstLevelWaitTests : IDisposable
{
    private const string Create = "FT.CREATE i SCHEMA w TEXT";

    private readonly GatewayFixture _fixture = new(
        static settings => settings with { ValueBytesMax = 512 << 20, Time = new TestClock() }, level: FeatureLevel.Initial);

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData(Create)]
    [InlineData("CONFIG SET maxmemory-policy noeviction")]
    [InlineData("ACL SETUSER app on")]
    public void First_command_waits_for_the_level(string command)
    {
        var client = SendUntilWaiting(command);
        _fixture.Connect().Run("PING => PONG");

        _fixture.Replica.RaiseLevel(FeatureLevel.Current);
        _fixture.Advance(_fixture.Context.Settings.RequestTimeout / 2);

        Assert.Equal("OK", client.Read().ToString());
    }

    [Fact]
    public void Store_whose_level_is_not_raised_serves_all_clients_after_one_timeout()
    {
        var client = SendUntilWaiting(Create);

        _fixture.Advance(_fixture.Context.Settings.RequestTimeout);

        Assert.StartsWith("-TRYAGAIN ", client.Read().ToString(), StringComparison.Ordinal);
        _fixture.Connect().Run("SET k v => OK");
    }

    /// <summary>Clients do not retry a protocol error.</summary>
    [Fact]
    public void Request_beyond_the_initial_limits_gets_LOADING() => Assert.StartsWith(
        "-LOADING ", _fixture.Connect().Do("SET", "k", new string('v', Limits.ValueBytesDefault + 1)), StringComparison.Ordinal);

    private RawClient SendUntilWaiting(string command)
    {
        var client = _fixture.Connect();
        client.SendInline(command);
        Assert.True(SpinWait.SpinUntil(
            () => _fixture.Context.Clients.All.Any(static one => one.Connection.Status.Wait == WaitReason.Level), RawClient.Timeout));
        return client;
    }
}
