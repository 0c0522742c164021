using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using AkkaKv.Core.Replication;
using static AkkaKv.Testing.EmbeddedServers;
using static AkkaKv.Hosting.Tests.Rosters.ChangingCluster;

namespace AkkaKv.Hosting.Tests.Rosters;

/// <summary>The addresses that a server binds, brings from its configuration, and announces.</summary>
public sealed class OwnAddressTests
{
    private const string Ports = "cluster-port=4050 stream-port=4150 client-port=6379";

    [Theory]
    [InlineData("kv1", "", "http-port=8080 sentinel-port=26379", "http-port=8080 sentinel-port=26379", null)]
    [InlineData("kv1", "http-port=1", "http-host=::1 http-port=1 announce-host=a", "http-host=::1 http-port=1 announce-host=a", null)]
    [InlineData("0.0.0.0", "", "http-port=8080 announce-client-port=7", "http-port=8080 announce-client-port=7", null)]
    [InlineData("kv1", "sentinel-port=1", "sentinel-port=2", "sentinel-port=1", "has sentinel-port = 2 .* has sentinel-port = 1")]
    [InlineData("kv1", "http-port=8080", "", "http-port=8080", "has no http-port for server 1")]
    [InlineData("kv1", "", "sentinel-port=6380", "", "because the cluster has no sentinel-port")]
    [InlineData("old", "", "http-port=8080 announce-host=old", "http-port=8080", "host = old, announce-host = old.*update the file[^-]*$")]
    [InlineData("old", "", "http-host=10.0.0.1 http-port=8080", "", "no http-host, no http-port")]
    [InlineData("old", "", "http-host=127.0.0.1 http-port=8080", "http-host=127.0.0.1 http-port=8080", "has host = old for")]
    public void Joining_server_takes_what_the_roster_lacks(string entryHost, string listed, string entry, string combined, string? conflict)
    {
        var (member, neighbour) = (Parse($"host=kv1 {Ports} {listed}"), new ServerEndpoint(2, "kv1", 4051, 6380));

        var own = new OwnAddress(member, Parse($"host={entryHost} {Ports} {entry}"), [member, neighbour]) { IsJoining = true };

        Assert.Equal($"host=kv1 {Ports} {combined}".TrimEnd(), RosterAddress.Format(own.Combined));
        Assert.Matches(conflict ?? "^$", own.Conflict ?? "");
    }

    [Theory]
    [InlineData("", "0.0.0.0")]
    [InlineData("http-host=127.0.0.1", "127.0.0.1")]
    [InlineData("http-host=127.0.0.2", "127.0.0.2")]
    public void Explicit_HTTP_host_wins_over_the_bind_host(string httpHost, string bound)
    {
        var entry = Parse($"host=127.0.0.1 {Ports} http-port=8080 {httpHost}");
        var configured = new KeyValueStoreOptions { Servers = [entry], ServerId = 1, BindHost = "0.0.0.0" };
        var listed = configured with { Servers = [], StoredRoster = configured.Roster };

        Assert.All([configured, listed], options => Assert.Equal($"{bound}:8080", $"{options.Self.ResolveEndpoint(8080)}"));
        Assert.Equal(IPAddress.Any, configured.Self.ResolveEndpoint(6379).Address);
    }

    [Fact]
    public async Task Exposed_cluster_ports_are_named_by_the_bind_host()
    {
        await using var cluster = new ChangingCluster();
        var options = (cluster.Settings with { Servers = [cluster.First], BindHost = "0.0.0.0" }).For(1);

        var refusal = Assert.Throws<ConfigurationProblemException>(new ClusterPortGuard(options).Enforce);

        Assert.Contains($"or 0.0.0.0:{cluster.First.StreamPort} (bind-host)", refusal.Message);
    }

    [Fact]
    public void Entry_of_a_former_server_with_the_same_id_supplies_nothing()
    {
        var member = new ServerEndpoint(1, "kv1", 4060, 6390);

        var own = new OwnAddress(member, Parse($"host=kv1 {Ports} http-port=8080"), [member]);

        Assert.Equal(member, own.Combined);
        Assert.EndsWith("If the server has moved, update the file. To move it, use `akkakv member replace`", own.Conflict);
    }

    [Theory]
    [InlineData("sentinel-port=1", "http-port=2 sentinel-port=1 announce-host=a", "http-port=2 sentinel-port=1")]
    [InlineData("", "announce-client-port=7", "")]
    [InlineData("http-port=2", "http-host=::1 http-port=2", "http-port=2")]
    [InlineData("http-port=2", "http-host=kv1 http-port=2", "http-host=kv1 http-port=2")]
    [InlineData("", "sentinel-port=1 announce-host=a announce-sentinel-port=3", "sentinel-port=1 announce-host=a announce-sentinel-port=3")]
    public void Established_member_redirects_clients_only_for_a_new_port(string listed, string entry, string combined)
    {
        var (member, configured) = (Parse($"host=kv1 {Ports} {listed}"), Parse($"host=kv1 {Ports} {entry}"));

        var own = new OwnAddress(member, configured, [member]);

        Assert.Equal($"host=kv1 {Ports} {combined}".TrimEnd(), RosterAddress.Format(own.Combined));
        var command = $"{RosterAddress.FormatMoveCommand(configured)} --servers kv1:6379$";
        Assert.Matches(entry == combined ? "^$" : command, own.Conflict ?? "");
    }

    [Fact]
    public async Task Busy_port_that_only_the_file_has_is_left_out_with_a_warning()
    {
        await using var cluster = new ChangingCluster();
        await cluster.StartAsync((cluster.Settings with { Servers = [cluster.First] }).For(1));
        await cluster.RequestAsync(1, Voter(cluster.First), ReadReplica(NewEndpoint(2)));
        await cluster.StopAsync(1);
        var (ports, listed) = (FreePorts.Take(2), cluster.First);
        using var other = new TcpListener(IPAddress.Loopback, ports[0]);
        other.Start();

        var entry = listed with { SentinelPort = ports[0], HttpPort = ports[1], AnnounceHost = "old" };
        await cluster.StartAsync((cluster.Settings with { Servers = [entry] }).For(1));

        await Wait.UntilAsync(() => cluster[1].Servers.Endpoints.First().HttpPort == ports[1]);
        Assert.Equal(listed with { HttpPort = ports[1] }, cluster[1].Servers.Endpoints.First());
        Assert.Contains($"Port {ports[0]} cannot be bound", cluster[1].Options.OwnAddress!.Conflict);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Servers_bind_all_addresses_and_publish_their_ports_on_joining_and_at_a_later_start(bool usesTls)
    {
        using var certificates = new CertificateFolder();
        var (certificate, key) = certificates.Write("server");
        await using var cluster = new ChangingCluster();
        var settings = cluster.Settings with { BindHost = "0.0.0.0", InsecureCluster = !usesTls };
        if (usesTls)
            settings = settings with { Tls = new() { CertificateFile = certificate, KeyFile = key, CaFile = certificates.AuthorityFile } };
        var (second, sentinels) = (NewEndpoint(2), FreePorts.Take(2));
        await cluster.StartAsync((settings with { Servers = [cluster.First] }).For(1));

        var added = cluster[1].Members.AddAsync(second);
        var joining = settings with { Servers = [second with { SentinelPort = sentinels[1] }] };
        await cluster.StartAsync(await joining.JoinAsync(2, Through(cluster.First)));
        await added;
        await Wait.UntilAsync(() => cluster[1].Servers.Endpoints.Last().SentinelPort == sentinels[1]);
        await cluster[1].Members.AddAsync(second);
        await Wait.UntilAsync(() => cluster.AkkaOf(2).State.Members.Count == 2);
        Assert.All(cluster.AkkaOf(2).State.Members, member => Assert.Equal("127.0.0.1", member.Address.Host));
        var listeners = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
        Assert.All(cluster[2].Options.Self.Ports, port => Assert.Contains(
            listeners, listener => listener.Port == port && listener.Address.MapToIPv4().Equals(IPAddress.Any)));

        await cluster.StopAsync(1);
        await cluster.StartAsync((settings with { Servers = [cluster.First with { SentinelPort = sentinels[0] }] }).For(1));
        await Wait.UntilAsync(() => cluster[2].Servers.Endpoints.First().SentinelPort == sentinels[0]);
        Assert.All(cluster[2].Servers.Members, member => Assert.Equal(RosterRole.Voter, member.Role));
    }

    [Fact]
    public async Task Dual_stack_server_accepts_both_families_and_shows_IPv4_clients_as_such()
    {
        await using var cluster = new ChangingCluster();
        var server = cluster.First with { SentinelPort = FreePorts.Take(1)[0] };
        var settings = cluster.Settings with { Servers = [server], BindHost = "0.0.0.0", DualStack = true, InsecureCluster = true };
        await cluster.StartAsync(settings.For(1));
        await Wait.UntilAsync(() => cluster[1].Gateway.Gateway?.Topology.OwnListing is not null);

        // A container may lack the IPv6 loopback address.
        var loopbacks = IPGlobalProperties.GetIPGlobalProperties().GetUnicastAddresses().Select(unicast => unicast.Address)
            .Where(IPAddress.IsLoopback);
        foreach (var endpoint in loopbacks.SelectMany(address => server.Ports.Select(port => new IPEndPoint(address, port))))
        {
            using var client = new TcpClient(endpoint.AddressFamily);
            await client.ConnectAsync(endpoint);
        }

        using var connection = new RawClient(server.ClientPort);
        Assert.Matches(@" addr=127\.0\.0\.1:\d+ laddr=127\.0\.0\.1:", connection.Ask("CLIENT INFO")[0]);
    }

    [Fact]
    public async Task Wildcard_host_is_never_announced()
    {
        await using var cluster = new ChangingCluster();
        var server = NewEndpoint(1, "0.0.0.0") with { SentinelPort = FreePorts.Take(1)[0] };
        await cluster.StartAsync((cluster.Settings with { Servers = [server], InsecureCluster = true, RedisCluster = true }).For(1));
        await Wait.UntilAsync(() => cluster[1].Gateway.Gateway?.Topology.OwnListing is not null);

        (int Port, string Command)[] questions =
        [
            (server.ClientPort, "CLUSTER SLOTS"), (server.ClientPort, "CLUSTER SHARDS"), (server.ClientPort, "CLUSTER NODES"),
            (server.SentinelPort, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster"), (server.SentinelPort, "SENTINEL MASTERS"),
            (server.SentinelPort, "INFO sentinel"),
        ];
        foreach (var (port, command) in questions)
        {
            using var connection = new RawClient(port);
            var reply = connection.Ask(command)[0];
            Assert.True(reply.Contains("127.0.0.1") && !reply.Contains("0.0.0.0"), reply);
        }

        var refusal = await Assert.ThrowsAsync<KeyValueStoreException>(() => cluster[1].Members.AddAsync(NewEndpoint(2, "kv2")));
        Assert.Matches("member replace 1 1 --host HOST --cluster-port .*bind-host", refusal.Message);
    }

    private static ServerEndpoint Parse(string address) => RosterAddress.Parse(1, address, out _)!;
}
