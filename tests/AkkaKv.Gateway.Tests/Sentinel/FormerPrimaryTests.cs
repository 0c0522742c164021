using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.InProcess;
using AkkaKv.Gateway.PubSub;

namespace AkkaKv.Gateway.Tests.Sentinel;

/// <summary>The client port of the first of three servers, when the primary moves from it to the second.</summary>
public sealed class FormerPrimaryTests
{
    [Fact]
    public void Clients_are_disconnected_after_their_replies()
    {
        using var fixture = Start();
        var (idle, subscriber, blocked, writer) = (fixture.Connect(), fixture.Connect(), fixture.Connect(), fixture.Connect());
        idle.Run("PING => PONG");
        subscriber.Run("SUBSCRIBE news => [subscribe, news, 1]");
        writer.Send("PING\r\nDEBUG SLEEP 600\r\nINCR n\r\n");
        writer.Expect("+PONG\r\n");
        blocked.Send("BLPOP jobs 0\r\n");
        Assert.True(SpinWait.SpinUntil(() => fixture.Context.BlockedClients.Count == 1, RawClient.Timeout));

        MovePrimary(fixture);

        Assert.Equal("", idle.ReadToEnd());
        Assert.Equal("", subscriber.ReadToEnd());
        Assert.Equal("*-1\r\n", blocked.ReadToEnd());
        Assert.Equal("+OK\r\n:1\r\n", writer.ReadToEnd());
        fixture.Connect().Run("INCR n => 2");
    }

    [Fact]
    public async Task Clients_that_would_not_follow_stay_connected()
    {
        using var fixture = Start();
        var (multiplexer, backup, other) = (fixture.Connect(), fixture.Connect(), fixture.Connect());
        await fixture.Gateway.Ask<GatewayMessage>(new GatewayMessage.Connect(new InProcessTransport()), RawClient.Timeout);
        multiplexer.Run("CLIENT SETINFO lib-name SE.Redis => OK");
        backup.Run("BACKUP BEGIN => 1");
        other.Run("PING => PONG");

        MovePrimary(fixture);

        Assert.Equal("", other.ReadToEnd());
        multiplexer.Run("PING => PONG", "INCR n => 1", "PING => PONG");
        backup.Run("PING => PONG", "INCR n => 2", "PING => PONG");
        Assert.Contains("name=in-process", multiplexer.Do("CLIENT", "LIST"), StringComparison.Ordinal);
    }

    [Fact]
    public void Clients_stay_until_any_sentinel_has_been_asked_for_the_primary()
    {
        using var fixture = Start(wasQueried: false);
        var client = fixture.Connect();
        client.Run("PING => PONG");

        MovePrimary(fixture);
        client.Run("INCR n => 1", "INCR n => 2", "PING => PONG");
        new Publications(sent => fixture.Replica.BroadcastToGateway(sent.Bytes.ToArray()), fixture.Context.ClientMemory)
            .TryAdd(PublicationKind.SentinelQueried, default, default);

        Assert.Equal("", client.ReadToEnd());
    }

    [Theory]
    [InlineData(false, false, "master")]
    [InlineData(true, true, "slave")]
    public void Clients_stay_without_Sentinel_ports_and_in_cluster_mode(bool hasSentinels, bool isClusterMode, string role)
    {
        using var fixture = Start(hasSentinels, isClusterMode);
        var client = fixture.Connect();
        client.Run("PING => PONG");

        MovePrimary(fixture);

        Assert.StartsWith($"[{role}, ", client.Do("ROLE"), StringComparison.Ordinal);
        client.Run("INCR n => 1", "INCR n => 2", "PING => PONG");
    }

    [Theory]
    [InlineData("ioredis", "slave")]
    [InlineData("SE.Redis", "master")]
    [InlineData("", "master")]
    public void Role_is_slave_except_where_clients_would_stop_writing(string library, string roleInInfo)
    {
        using var fixture = Start();
        MovePrimary(fixture);
        var client = fixture.Connect();
        client.Do("CLIENT", "SETINFO", "lib-name", library);

        Assert.StartsWith("[slave, kv2, 6379, connected, ", client.Do("ROLE"), StringComparison.Ordinal);
        Assert.Matches($"(?s)\nrole:{roleInInfo}\r.*\nprimary:2\r", client.Do("INFO"));
        Assert.Contains("role, master", client.Do("HELLO", "2"), StringComparison.Ordinal);
        client.Run("INCR n => 1");
    }

    [Fact]
    public void Role_is_master_while_an_earlier_release_may_run()
    {
        using var fixture = Start();
        SentinelPortTests.Report(fixture, leader: 1);

        Assert.StartsWith("[master, ", fixture.Connect().Do("ROLE"), StringComparison.Ordinal);
    }

    /// <summary>Starts the server as the primary. Outside cluster mode, only the other servers listen on their Sentinel ports.</summary>
    private static GatewayFixture Start(bool hasSentinels = true, bool isClusterMode = false, bool wasQueried = true)
    {
        var fixture = new GatewayFixture(settings => settings with
        {
            RedisCluster = isClusterMode,
            Servers = hasSentinels ? static () => GatewayFixture.Listings(3) : settings.Servers,
            SentinelEndpoint = isClusterMode ? settings.Endpoint : null,
        });
        SentinelPortTests.Report(fixture, leader: 0, primary: new PrimaryChoice(1, new ReplicaId(0)));
        Assert.Equal(hasSentinels, fixture.Context.Sentinel!.IsInUse);
        Assert.Null(fixture.Context.Sentinel.FindOtherPrimary());
        Assert.True(fixture.Context.Topology.IsPrimary);
        if (wasQueried)
            fixture.Context.Sentinel.OnQueried(isHere: false);
        return fixture;
    }

    private static void MovePrimary(GatewayFixture fixture)
    {
        SentinelPortTests.Report(fixture, leader: 1, primary: new PrimaryChoice(2, new ReplicaId(1)));
        fixture.Context.Sentinel!.FindOtherPrimary();
        Assert.False(fixture.Context.Topology.IsPrimary);
    }
}
