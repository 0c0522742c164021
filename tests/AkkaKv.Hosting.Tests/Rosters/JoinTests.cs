using System.Collections.Concurrent;
using System.Net;
using Akka.Cluster;
using AkkaKv.Core.Replication;
using static AkkaKv.Testing.EmbeddedServers;
using static AkkaKv.Hosting.Tests.Rosters.ChangingCluster;

namespace AkkaKv.Hosting.Tests.Rosters;

public sealed class JoinTests
{
    private static readonly byte[] Value = [1, 2, 3];

    [Fact]
    public async Task First_server_needs_no_restart_if_its_cluster_grows_before_it_stops_looking_for_one()
    {
        await using var cluster = new ChangingCluster();
        var options = (cluster.Settings with { Servers = [cluster.First] }).For(1);
        await cluster.StartAsync(options);
        await cluster.RequestAsync(1, Voter(cluster.First), Voter(NewEndpoint(2)));
        await Wait.UntilAsync(() => cluster[1].View.Status.Roster is { IsLogged: true });
        using var stop = new CancellationTokenSource();

        var restart = new ClusterJoin(options, Through(cluster.First)).WaitForRosterAsync(cluster[1], stop.Token);
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => restart);
    }

    [Fact]
    public async Task Joined_server_replaces_the_first_one_and_restarts_from_its_directory()
    {
        await using var cluster = new ChangingCluster();
        var (configured, newcomer) = (cluster.Settings with { Servers = [cluster.First] }, NewEndpoint(4));
        await cluster.StartAsync(configured.For(1));
        await cluster[1].PutAsync("before", Value);

        var progress = new ConcurrentQueue<string>();
        var joined = cluster.Settings.JoinAsync(4, Through(cluster.First) with { OnProgress = progress.Enqueue });
        await Wait.UntilAsync(() => progress.Any(line => line.StartsWith("Waiting for server 4 to be added", StringComparison.Ordinal)));
        Assert.False(Directory.Exists(cluster.DirectoryOf(4)));
        await cluster.RequestAsync(1, Voter(newcomer));
        await cluster.StartAsync(await joined);

        await cluster[1].WhenRemoved.WaitAsync(Wait.Timeout);
        await Assert.ThrowsAsync<KeyValueStoreException>(() => cluster[1].GetAsync("before"));
        Assert.False(cluster.AkkaOf(1).IsTerminated);
        await cluster.StopAsync(1);
        Assert.StartsWith("Server 1 was removed", Assert.Throws<ConfigurationProblemException>(() => configured.For(1)).Message);
        await cluster.SettledAsync(4);
        await cluster[4].PutAsync("after", Value);
        Assert.Equal($"127.0.0.1:{newcomer.ClientPort}", cluster[4].Gateway.Gateway!.Topology.LeaderEndpoint);

        // The first server is gone, which must not keep a leftover join from starting.
        await cluster.StopAsync(4);
        var restarted = await configured.JoinAsync(4, Through(cluster.First));
        Assert.NotNull(restarted.StaleServersWarning);
        await cluster.StartAsync(restarted);
        await cluster.SingletonOnAsync(4);
        Assert.Equal(Value, await cluster[4].GetAsync("before"));
        await cluster.StopAsync(4);

        var rosterFile = Path.Combine(cluster.DirectoryOf(4), "roster");
        File.WriteAllText(rosterFile, "damaged");
        Assert.Equal(restarted.Self, cluster.Settings.For(4).Self);
        File.Delete(rosterFile);
        await cluster.StartAsync(cluster.Settings.For(4));
        Assert.Equal(Value, await cluster[4].GetAsync("after"));
    }

    [HeavyFact]
    public async Task Read_replica_joins_over_TLS_and_moves_to_a_new_host()
    {
        using var certificates = new CertificateFolder();
        await using var cluster = new ChangingCluster();
        var settings = cluster.Settings with { Requirepass = "secret" };

        // A server's certificate is valid for one address, so the first server must follow the roster to accept it.
        var movedHost = OperatingSystem.IsMacOS() ? "localhost" : "127.0.0.3";
        var (replica, moved) = (NewEndpoint(2), NewEndpoint(2, movedHost));
        await cluster.StartAsync((SecureAt("127.0.0.1") with { Servers = [cluster.First] }).For(1));
        await cluster[1].PutAsync("key", Value);
        await cluster.RequestAsync(1, Voter(cluster.First), ReadReplica(replica));
        await cluster.StartAsync(await SecureAt("127.0.0.1").JoinAsync(2, Through(cluster.First)));
        Assert.Equal(Value, await cluster[2].GetAsync("key"));
        await cluster.StopAsync(2);

        await cluster.RequestAsync(1, Voter(cluster.First), ReadReplica(moved));
        await cluster.StartAsync(await SecureAt(movedHost).JoinAsync(2, Through(cluster.First)));

        Assert.Equal(moved.ClusterAddress, cluster[2].Options.Self.ClusterAddress);
        await cluster[2].PutAsync("moved", Value);
        Assert.Equal(Value, await cluster[1].GetAsync("moved"));
        await Wait.UntilAsync(() => cluster.AkkaOf(2).SelfMember.Status == MemberStatus.Up);
        Assert.Empty(cluster.AkkaOf(2).SelfRoles);

        // Discarding damaged data keeps the roster, without which the server would not know its ordinal or its peers.
        await cluster.StopAsync(2);
        File.WriteAllText(Path.Combine(cluster.DirectoryOf(2), "identity"), "damaged");
        await cluster.StartAsync((SecureAt(movedHost) with { DiscardDamaged = true }).For(2));
        Assert.Equal(Value, await cluster[2].GetAsync("moved"));
        Assert.True(File.Exists(Path.Combine(cluster.DirectoryOf(2), "roster")));

        KeyValueStoreOptions SecureAt(string host)
        {
            var address = IPAddress.TryParse(host, out var parsed) ? parsed : null;
            var (certificate, key) = certificates.Write(Guid.NewGuid().ToString(), address: address);
            return settings with
            {
                Tls = new TlsOptions { CertificateFile = certificate, KeyFile = key, CaFile = certificates.AuthorityFile, Clients = true },
            };
        }
    }

    [Fact]
    public async Task Join_is_refused_before_anything_is_written()
    {
        await using var cluster = new ChangingCluster();
        var (settings, join, stranger) = (cluster.Settings with { Requirepass = "secret" }, Through(cluster.First), NewEndpoint(9));
        await cluster.StartAsync((settings with { Servers = [cluster.First] }).For(1));
        await cluster.StartAsync((settings with { Servers = [stranger] }).For(9));
        await cluster[9].PutAsync("key", Value);
        await cluster.StopAsync(9);
        await cluster[1].PutAsync("key", Value);

        // An address that cannot be parsed only makes its server unreachable.
        var invalid = new DesiredMember(3, "host=", IsVoter: false);
        await cluster.RequestAsync(1, Voter(cluster.First), Voter(NewEndpoint(2)), invalid);
        await cluster[1].PutAsync("key", Value);

        Assert.Contains("lease is 2000ms here, but 1000ms", await RefusalAsync(settings with { Lease = TimeSpan.FromSeconds(2) }, 2, join));
        Assert.Contains("count-received is on here, but off", await RefusalAsync(settings with { CountReceived = true }, 2, join));
        Assert.Contains("is not set here, but set", await RefusalAsync(cluster.Settings, 2, join with { Password = "secret" }));
        Assert.Contains("NOAUTH", await RefusalAsync(cluster.Settings, 2, join));
        Assert.Contains("WRONGPASS", await RefusalAsync(settings, 2, join with { Password = "wrong" }));
        Assert.Contains("invalid address for server 3", await RefusalAsync(settings, 3, join));
        Assert.Contains("belongs to cluster", await RefusalAsync(settings, 9, join));
        Assert.All([2, 3, 9], id => Assert.False(File.Exists(Path.Combine(cluster.DirectoryOf(id), "roster"))));
    }

    private static async Task<string> RefusalAsync(KeyValueStoreOptions options, int id, JoinOptions join) =>
        (await Assert.ThrowsAsync<ConfigurationProblemException>(() => options.JoinAsync(id, join))).Message;
}
