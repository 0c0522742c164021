using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Sentinel;
using AkkaKv.Polling;

namespace AkkaKv.Gateway.Tests.Sentinel;

/// <summary>Plays StackExchange.Redis at the first of three servers. The test's clock is ahead, so the gateway's checks pause.</summary>
public sealed class SentinelMultiplexerTests : IDisposable
{
    private const string SentinelId = "in-sentinel-mode";
    private const string ListId = "with-server-list";
    private const string Recheck = "[message, __Booksleeve_MasterChanged, *]";

    private readonly GatewayFixture _fixture = new(static settings => settings with { Servers = static () => GatewayFixture.Listings(3) });
    private long _now = EventLoop.Clock + 1_000_000;
    private int _generation;

    private SentinelMultiplexers Multiplexers => _fixture.Context.Sentinel!.Multiplexers;

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Primary_broadcasts_the_multiplexers_that_have_verified_its_role_and_send_it_commands()
    {
        const string BalancedId = "only-subscribing";
        ChoosePrimary(0);
        _fixture.Connect().Run("CLIENT SETINFO lib-name SE.Redis => OK", $"ECHO {BalancedId} => {BalancedId}");
        Multiplexers.OnBroadcast(Encoding.ASCII.GetBytes(BalancedId), EventLoop.Clock);
        Connect(ListId, "master");
        Connect(SentinelId, "master").Do("ROLE");

        Assert.True(SpinWait.SpinUntil(() => Broadcasts().Contains(SentinelId, StringComparison.Ordinal), RawClient.Timeout));
        Assert.DoesNotContain(ListId, Broadcasts(), StringComparison.Ordinal);
        Assert.DoesNotContain(BalancedId, Broadcasts(), StringComparison.Ordinal);

        string Broadcasts() => string.Concat(_fixture.Replica.Broadcasts.Select(static batch => Encoding.Latin1.GetString(batch.Span)));
    }

    [Fact]
    public void Multiplexer_that_names_only_this_server_can_always_write()
    {
        ChoosePrimary(0);
        var client = Connect(ListId, "master");
        client.Do("ROLE");

        ChoosePrimary(1);

        AssertRole(client, "master");
    }

    [Fact]
    public void Replica_corrects_the_role_before_it_sends_the_subscriptions_away()
    {
        ChoosePrimary(1);
        var (client, list) = (Connect(SentinelId, "master"), Connect(ListId, "master"));
        Assert.All([client, list], static subscriber => subscriber.Do("SUBSCRIBE", "news"));
        Assert.True(SpinWait.SpinUntil(() => _fixture.Replica.Gateway is not null, RawClient.Timeout));

        new Publications(sent => _fixture.Replica.BroadcastToGateway(sent.Bytes.ToArray()), _fixture.Context.ClientMemory)
            .TryAdd(PublicationKind.SentinelMultiplexers, default, Encoding.ASCII.GetBytes(SentinelId));

        Assert.Equal(Recheck, client.Read().ToString());
        client.Send("INFO replication\r\n");
        Assert.Contains("\nrole:slave\r", client.ReadToEnd(), StringComparison.Ordinal);
        AssertRole(list, "master");
    }

    [Fact]
    public void Subscriptions_that_keep_returning_may_stay()
    {
        var client = ConnectToReplica();
        for (var move = 0; move < SentinelMultiplexers.MovesMax; move++)
        {
            client.Do("SUBSCRIBE", "news");
            Check(SentinelMultiplexers.MoveIntervalMilliseconds);
            Assert.Equal("", client.ReadToEnd());
            client.Dispose();
            Assert.True(SpinWait.SpinUntil(() => _fixture.Context.Clients.Count == 0, RawClient.Timeout));
            client = Connect(SentinelId, "slave");
        }

        client.Do("SUBSCRIBE", "news");
        Check(SentinelMultiplexers.MoveIntervalMilliseconds);
        client.Run("INCR n => 1", "INCR n => 2", "PING => PONG");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Multiplexer_reconnects_when_this_server_becomes_the_primary_or_it_has_lost_the_primary(bool isPromoted)
    {
        var client = ConnectToReplica();

        if (isPromoted)
            ChoosePrimary(0);
        Multiplexers.Check(_fixture.Context.Sentinel!.Refresh(), _now + (isPromoted ? 0 : SentinelMultiplexers.BroadcastValidMilliseconds));

        Assert.Equal("", client.ReadToEnd());
        Connect(SentinelId, "master");
    }

    private static void AssertRole(RawClient client, string role) =>
        Assert.Contains($"\nrole:{role}\r", client.Do("INFO", "replication"), StringComparison.Ordinal);

    private RawClient Connect(string id, string role)
    {
        var client = _fixture.Connect();
        client.Do("HELLO", "3");
        client.Run("CLIENT SETINFO lib-name SE.Redis => OK");
        AssertRole(client, role);
        client.Run($"ECHO {id} => {id}");
        return client;
    }

    private RawClient ConnectToReplica()
    {
        ChoosePrimary(1);
        Check(0);
        var client = Connect(SentinelId, "master");
        AssertRole(client, "slave");
        return client;
    }

    /// <summary>Advances the clock, and runs a check after a broadcast of the primary.</summary>
    private void Check(int milliseconds)
    {
        _now += milliseconds;
        Multiplexers.OnBroadcast(Encoding.ASCII.GetBytes(SentinelId), _now);
        Multiplexers.Check(_fixture.Context.Sentinel!.Refresh(), _now);
    }

    private void ChoosePrimary(byte ordinal) =>
        SentinelPortTests.Report(_fixture, leader: ordinal, primary: new PrimaryChoice(++_generation, new ReplicaId(ordinal)));
}
