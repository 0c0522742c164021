using System.Net;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Gateway.Sentinel;

namespace AkkaKv.Gateway.Tests.Sentinel;

/// <summary>The Sentinel port of the first of three servers. They are announced as kv1 to kv3.</summary>
public sealed class SentinelPortTests
{
    private const string GetAddress = "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster";

    [Theory]
    [InlineData("2")]
    [InlineData("3")]
    public void Servers_are_described_as_a_primary_with_replicas_and_sentinels(string protocol)
    {
        using var fixture = Start(leader: 1);
        Report(fixture, leader: 1, unreachable: 2);
        var client = Connect(fixture);
        var primary = $"[name, mymaster, ip, kv2, port, 6379, runid, {2:d40}, flags, master, role-reported, master, config-epoch, 0, "
            + "num-slaves, 2, num-other-sentinels, 2, quorum, 2]";

        Assert.EndsWith($"proto, {protocol}, id, 1, mode, sentinel, modules, []]", client.Do("HELLO", protocol), StringComparison.Ordinal);
        Assert.True(SpinWait.SpinUntil(() => client.Do("SENTINEL", "CKQUORUM", "mymaster") == "OK 2 of 3 servers are ready", 30_000));
        client.Run(
            $"{GetAddress} => [kv2, 6379]",
            $"SENTINEL MASTER mymaster => {primary}",
            $"sentinel masters => [{primary}]",
            $"SENTINEL REPLICAS mymaster => [{Replica(1, "slave", "ok")}, {Replica(3, "s_down,slave", "err")}]",
            $"SENTINEL SLAVES mymaster => [{Replica(1, "slave,disconnected", "ok")}, {Replica(3, "s_down,slave,disconnected", "err")}]",
            $"SENTINEL SENTINELS mymaster => [{OtherSentinel(2, "sentinel")}, {OtherSentinel(3, "s_down,sentinel")}]",
            $"SENTINEL MYID => {1:d40}",
            "ROLE => [sentinel, [mymaster]]");
        Assert.Matches(
            "(?s)redis_mode:sentinel\r\n.*master0:name=mymaster,status=ok,address=kv2:6379,slaves=2,sentinels=3\r\n", client.Do("INFO"));
        client.Send("SENTINEL GET-MASTER-ADDR-BY-NAME other\r\nSENTINEL MASTERS\r\n");
        client.Expect(protocol == "2" ? "*-1\r\n*1\r\n*20\r\n" : "_\r\n*1\r\n%10\r\n");

        static string Replica(int id, string flags, string link) => $"[name, kv{id}:6379, ip, kv{id}, port, 6379, runid, {id:d40}, "
            + $"flags, {flags}, role-reported, master, master-link-status, {link}, master-host, kv2, master-port, 6379]";

        static string OtherSentinel(int id, string flags) =>
            $"[name, kv{id}:26379, ip, kv{id}, port, 26379, runid, {id:d40}, flags, {flags}]";
    }

    [Fact]
    public void Chosen_primary_is_announced_instead_of_the_leader_and_its_replicas_are_usable()
    {
        using var fixture = Start();
        Report(fixture, leader: 0, primary: new PrimaryChoice(1, new ReplicaId(2)));
        var client = Connect(fixture);

        client.Run($"{GetAddress} => [kv3, 6379]");
        Assert.Matches(
            @"^\[(\[name, kv[12]:6379, [^]]* flags, slave, role-reported, slave, [^]]* master-host, kv3, master-port, 6379\](, )?){2}\]$",
            client.Do("SENTINEL", "SLAVES", "mymaster"));
    }

    [Theory]
    [InlineData(GetAddress)]
    [InlineData("SENTINEL MASTER mymaster")]
    [InlineData("SENTINEL MASTERS")]
    public void Other_servers_learn_that_a_client_has_asked_for_the_primary(string query)
    {
        using var fixture = Start();

        Connect(fixture).Do(query.Split(' '));

        Assert.True(SpinWait.SpinUntil(() => fixture.Replica.Broadcasts.Any(IsQuery), RawClient.Timeout));

        static bool IsQuery(ReadOnlyMemory<byte> broadcast)
        {
            for (var rest = broadcast.Span; Publications.TryRead(ref rest, out var kind, out _, out _);)
                if (kind == PublicationKind.SentinelQueried) return true;
            return false;
        }
    }

    [Fact]
    public void Invalid_requests_get_the_errors_of_Redis_Sentinel()
    {
        using var fixture = Start(settings => settings with { SentinelName = "shop" });
        var client = Connect(fixture);

        client.Run(
            "SENTINEL GET-MASTER-ADDR-BY-NAME shop => [kv1, 6379]",
            "SENTINEL MASTER mymaster => -ERR No such master with that name",
            "SENTINEL REPLICAS SHOP => -ERR No such master with that name",
            "SENTINEL => -ERR wrong number of arguments for 'sentinel' command",
            "SENTINEL MASTER => -ERR wrong number of arguments for 'sentinel|master' command",
            "SENTINEL FAILOVER shop => -ERR unknown subcommand 'FAILOVER'. Try SENTINEL HELP.",
            "CLIENT KILL ID 1 => -ERR unknown subcommand 'KILL'. Try CLIENT HELP.");
        Assert.Contains("SENTINEL CKQUORUM name", client.Do("SENTINEL", "HELP"), StringComparison.Ordinal);
        Assert.DoesNotContain("KILL", client.Do("CLIENT", "HELP"), StringComparison.Ordinal);
        fixture.Connect().Run("SENTINEL MASTERS => -ERR unknown command 'SENTINEL', with args beginning with: 'MASTERS' ");
    }

    [Fact]
    public void No_command_reaches_the_data()
    {
        using var fixture = Start();
        var client = Connect(fixture);

        var known = CommandTable.All.Select(command => command.Name).Where(name => name is not ("put" or "quit"))
            .Where(name => !client.Do(name).StartsWith("-ERR unknown command", StringComparison.Ordinal)).Order(StringComparer.Ordinal);

        Assert.Equal("auth client echo hello info ping psubscribe punsubscribe role subscribe unsubscribe", string.Join(' ', known));
    }

    [Fact]
    public void Password_is_optional_but_must_be_correct()
    {
        using var fixture = Start(settings => settings with { Users = UserList.WithPassword("secret"), Time = new TestClock() });
        var anonymous = Connect(fixture);
        var admin = fixture.Connect();
        admin.Run("AUTH secret => OK", "ACL SETUSER app on >word -@all resetchannels => OK");
        var restricted = Connect(fixture);

        restricted.Run(
            "AUTH wrong => -WRONGPASS invalid username-password pair or user is disabled.", "AUTH secret => OK", "AUTH app word => OK",
            $"{GetAddress} => [kv1, 6379]", "SUBSCRIBE +sdown => [subscribe, +sdown, 1]");
        admin.Run("ACL SETUSER other on => OK");
        var late = fixture.Connect();
        Assert.StartsWith("-NOAUTH", late.Do("GET", "a"), StringComparison.Ordinal);
        fixture.Advance(fixture.Context.Settings.LoginDeadline);
        Assert.Equal("", late.ReadToEnd()); // The login timeout has expired for a later client of the client port.

        Assert.Contains("mode, sentinel", anonymous.Do("HELLO", "3", "SETNAME", "web"), StringComparison.Ordinal);
        anonymous.Run($"{GetAddress} => [kv1, 6379]", "CLIENT GETNAME => web");
        restricted.Run("PING => [pong, ]");
    }

    [Fact]
    public void Only_logins_wait_for_current_users()
    {
        using var fixture = Start(settings => settings with { Users = UserList.WithPassword("secret"), Time = new TestClock() });
        var client = Connect(fixture);
        client.Run("PING => PONG");
        fixture.Replica.MustReadUsers = true;

        client.Run($"{GetAddress} => [kv1, 6379]");
        Assert.Equal(0, fixture.Replica.ReadsReceived);
        client.Run("AUTH secret => OK");
        Assert.Equal(1, fixture.Replica.ReadsReceived);
    }

    [Fact]
    public void Anonymous_client_counts_toward_the_limit_and_yields_to_a_client_with_a_password()
    {
        using var fixture = Start(settings => settings with { Users = UserList.WithPassword("secret"), MaxClients = 1 });
        var anonymous = Connect(fixture);
        anonymous.Run("PING => PONG");

        fixture.Connect().Run("AUTH secret => OK");

        Assert.Equal("", anonymous.ReadToEnd());
        Assert.Equal("-ERR max number of clients reached\r\n", Connect(fixture).ReadToEnd());
    }

    [Fact]
    public void Subscriptions_are_limited()
    {
        using var fixture = Start();
        var client = Connect(fixture);

        Assert.StartsWith("-ERR ", client.Do("PSUBSCRIBE", new string('x', SentinelCommandTable.ChannelBytesMax + 1)));
        for (var i = 1; i <= SentinelCommandTable.SubscriptionsMax; i++)
            client.Run($"SUBSCRIBE c{i} => [subscribe, c{i}, {i}]");
        client.Run("SUBSCRIBE more => -ERR a client of the Sentinel port cannot have more than 64 subscriptions");
    }

    [Fact]
    public void Pause_does_not_delay_the_sentinel()
    {
        using var fixture = Start();
        fixture.Connect().Run("CLIENT PAUSE 600000 ALL => OK");

        Connect(fixture).Run($"{GetAddress} => [kv1, 6379]");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Subscribers_get_the_events_of_a_failover_and_no_published_messages(bool usesTls)
    {
        using var fixture = Start(static settings => settings with { Time = new TestClock() }, leader: 1, usesTls: usesTls);
        var (byName, byPattern, dataClient) = (Connect(fixture), Connect(fixture), fixture.Connect());
        byName.Run($"{GetAddress} => [kv2, 6379]", "SUBSCRIBE +switch-master => [subscribe, +switch-master, 1]");
        byPattern.Do("HELLO", "3");
        byPattern.Run("PSUBSCRIBE [-+]sdown => [psubscribe, [-+]sdown, 1]");
        dataClient.Run("PUBLISH +switch-master forged => 0");

        // The primary is down at the switch only if it was last seen serving long enough before.
        fixture.Replica.IsReady = false;
        fixture.Sweep();
        fixture.Advance(TimeSpan.FromMilliseconds(SentinelPolicy.DownAfterMilliseconds));
        Report(fixture, leader: 2, unreachable: 1);
        Assert.Equal("[message, +switch-master, mymaster kv2 6379 kv3 6379]", byName.Read().ToString());
        byPattern.Expect(">4\r\n$8\r\npmessage\r\n$9\r\n[-+]sdown\r\n$6\r\n+sdown\r\n$24\r\nmaster mymaster kv2 6379\r\n");

        Report(fixture, leader: 2);
        Assert.Equal("[pmessage, [-+]sdown, -sdown, slave kv2:6379 kv2 6379 @ mymaster kv3 6379]", byPattern.Read().ToString());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Server_without_a_majority_sends_its_clients_to_the_others(byte leader)
    {
        using var fixture = Start(static settings => settings with { Time = new TestClock() }, leader);
        var (subscriber, client, dataClient) = (Connect(fixture), Connect(fixture), fixture.Connect());
        dataClient.Run("PING => PONG");
        subscriber.Run($"{GetAddress} => [kv{leader + 1}, 6379]", "SUBSCRIBE +switch-master => [subscribe, +switch-master, 1]");

        fixture.Replica.IsReady = false;
        fixture.AdvanceUntil(DownAfter, () => fixture.Context.Clients.Count < 3);

        Assert.Equal("", subscriber.ReadToEnd());
        Assert.StartsWith("-IDONTKNOW ", client.Do("SENTINEL", "MASTER", "mymaster"), StringComparison.Ordinal);
        Assert.StartsWith("-NOQUORUM ", client.Do("SENTINEL", "CKQUORUM", "mymaster"), StringComparison.Ordinal);
        Assert.Contains("flags, s_down,o_down,master", client.Do("SENTINEL", "MASTERS"), StringComparison.Ordinal);
        client.Send($"PING\r\n{GetAddress}\r\n");
        Assert.Equal("+PONG\r\n", client.ReadToEnd());
        Assert.Equal("", dataClient.ReadToEnd());
        var returning = fixture.Connect();
        Assert.StartsWith("-MASTERDOWN ", returning.Do("ECHO", "x"), StringComparison.Ordinal);
        returning.Run("PING => PONG");

        fixture.Replica.IsReady = true;
        returning.Run("ECHO x => x");
        Connect(fixture).Run($"{GetAddress} => [kv{leader + 1}, 6379]");
    }

    [Fact]
    public void Follower_without_Sentinel_clients_keeps_its_connections()
    {
        using var fixture = Start(static settings => settings with { Time = new TestClock() }, leader: 1);
        var dataClient = fixture.Connect();
        dataClient.Run("ECHO x => x");
        Assert.NotNull(fixture.Context.Sentinel!.Refresh().Primary);

        fixture.Replica.IsReady = false;
        fixture.AdvanceUntil(DownAfter, () => fixture.Context.Sentinel.Refresh().Primary is null);

        dataClient.Run("ECHO x => x", "ECHO y => y");
    }

    private static TimeSpan DownAfter => TimeSpan.FromMilliseconds(SentinelPolicy.DownAfterMilliseconds);

    private static GatewayFixture Start(Func<GatewaySettings, GatewaySettings>? change = null, byte leader = 0, bool usesTls = false)
    {
        var fixture = new GatewayFixture(settings => (change?.Invoke(settings) ?? settings) with
        {
            SentinelEndpoint = new IPEndPoint(IPAddress.Loopback, 0),
            Servers = static () => GatewayFixture.Listings(3),
        }, usesTls: usesTls);
        Report(fixture, leader);
        return fixture;
    }

    private static RawClient Connect(GatewayFixture fixture) => fixture.Connect(fixture.Context.Sentinel!.Endpoint);

    /// <summary>Sets the leader's report, of which the sentinel must not see a part.</summary>
    internal static void Report(GatewayFixture fixture, byte leader, int unreachable = -1, PrimaryChoice? primary = null)
    {
        using var scope = fixture.Replica.StatusLock.EnterScope();
        fixture.Replica.Leader = new ReplicaId(leader);
        fixture.Replica.Primary = primary;
        fixture.Replica.Peers =
            [.. Enumerable.Range(0, 3)
                .Select(ordinal => new PeerStatus(new ReplicaId((byte)ordinal), default, false, ordinal != unreachable))];
        fixture.Replica.IsReady = true;
    }
}
