using System.Diagnostics;
using System.Net;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Hosting.Tests.Shards;
using static AkkaKv.Testing.EmbeddedServers;
using static AkkaKv.Hosting.Tests.Rosters.ChangingCluster;

namespace AkkaKv.Hosting.Tests.Rosters;

/// <summary>A server that has lost its data does not found a second store.</summary>
public sealed class SecondStoreTests
{
    private static readonly byte[] Value = [1, 2, 3];

    /// <summary>So long that only a claim or an operator ends the wait, however slow the machine is.</summary>
    private static readonly TimeSpan LongDelay = TimeSpan.FromMinutes(10);

    [HeavyFact]
    public async Task Emptied_first_server_is_claimed_over_TLS_and_yields_if_the_claim_is_late()
    {
        using var certificates = new CertificateFolder();
        var (certificate, key) = certificates.Write("server");
        await using var cluster = new ChangingCluster();
        var tls = new TlsOptions { CertificateFile = certificate, KeyFile = key, CaFile = certificates.AuthorityFile, Clients = true };
        var settings = cluster.Settings with { Servers = [cluster.First], Tls = tls, StartupTimeout = TimeSpan.Zero };
        var second = NewEndpoint(2);
        await cluster.StartAsync(settings.For(1));
        await cluster.RequestAsync(1, Voter(cluster.First), Voter(second));
        await cluster.StartAsync(await settings.JoinAsync(2, Through(cluster.First)));
        await cluster.SettledAsync(1, 2);
        Assert.False(File.Exists(Path.Combine(cluster.DirectoryOf(1), "unconfirmed")));

        await cluster.StopAsync(1);
        Directory.Delete(cluster.DirectoryOf(1), recursive: true);
        await cluster.StartAsync((settings with { BootstrapDelay = LongDelay }).For(1));
        await Wait.UntilAsync(() => cluster[1].View.Status.OperatorReason?.Contains($"--join 127.0.0.1:{second.ClientPort}") == true);
        Assert.Matches("^LOADING .* does not bootstrap .*init --force", await ErrorAsync(() => cluster[1].PutAsync("key", Value)));
        Assert.Contains("does not bootstrap", await ErrorAsync(() => cluster[1].InitAsync()));
        Assert.False(cluster[1].Servers.Roster.IsLogged);

        await cluster.StopAsync(2);
        Assert.Contains($"0 1 {RosterAddress.Format(cluster.First)}", File.ReadLines(Path.Combine(cluster.DirectoryOf(2), "proven")));
        await cluster.StopAsync(1);
        await cluster.StartAsync(settings.For(1));
        await cluster.SettledAsync(1);
        await cluster[1].PutAsync("second", Value);
        await cluster.StartAsync(settings.For(2));
        await Wait.UntilAsync(() => cluster[1].View.Status.Stage == StoreStage.Yielded);
        Assert.Contains("has stopped serving", await ErrorAsync(() => cluster[1].GetAsync("second")));

        await cluster.StopAsync(2);
        await cluster.StopAsync(1);
        await cluster.StartAsync(settings.For(1));
        Assert.Contains("has stopped serving", await ErrorAsync(() => cluster[1].InitAsync()));
        Assert.False(await cluster[1].InitAsync(new InitOptions { Force = true }));
        await cluster.SettledAsync(1);
        Assert.Equal(Value, await cluster[1].GetAsync("second"));
        Assert.False(File.Exists(Path.Combine(cluster.DirectoryOf(1), "unconfirmed")));
    }

    [Fact]
    public async Task Idle_shard_claims_the_emptied_server_of_another()
    {
        await using var deployment = new EmbeddedDeployment();
        await deployment.StartAsync(2);
        var lost = deployment[1].View.Status.ClusterId;
        await deployment.PlanAsync("REBALANCE");

        await deployment.EmptyAsync(1, LongDelay);
        await Wait.UntilAsync(() => deployment[1].View.Status.OperatorReason?.Contains($"another shard (cluster {lost})") == true);
        await deployment.EmptyAsync(1, TimeSpan.Zero);
        await Wait.UntilAsync(() => deployment[1].View.Status.Stage is StoreStage.Claimed or StoreStage.Yielded);
    }

    [Fact]
    public async Task Restarted_shard_waits_for_a_newer_directory_before_it_stops_a_store()
    {
        await using var deployment = new EmbeddedDeployment();
        await deployment.StartAsync(2);
        await deployment.PlanAsync("REBALANCE");
        var sinceRestart = new Stopwatch();

        await deployment.RestartAsync(0, async options =>
        {
            await deployment.EmptyAsync(1, TimeSpan.Zero);
            await Wait.UntilAsync(() => deployment[1].View.Status.Ready);
            sinceRestart.Start();
            return options;
        });

        await Wait.UntilAsync(() => deployment[1].View.Status.Stage == StoreStage.Yielded);
        Assert.True(sinceRestart.Elapsed >= ProvenMembers.ProofDelay);
    }

    [Fact]
    public async Task Init_names_the_missing_server_and_creates_the_cluster_once()
    {
        await using var cluster = new ChangingCluster();
        ServerEndpoint[] servers = [cluster.First, NewEndpoint(2), NewEndpoint(3)];
        var settings = cluster.Settings with
        {
            Servers = [.. servers],
            Bootstrap = false,
            Join = [.. servers.Select(static server => new DnsEndPoint(server.Host, server.ClientPort))],
            Requirepass = "secret",
        };
        await cluster.StartAsync(await settings.ForAsync(1));
        await cluster.StartAsync(await settings.ForAsync(2));
        await Wait.UntilAsync(() => cluster[1].View.Status.Stage == StoreStage.Empty);

        var missing = await ErrorAsync(() => cluster[1].InitAsync(new InitOptions { Timeout = TimeSpan.Zero }));
        Assert.Matches($"no cluster was created.* missing: .*127.0.0.1:{servers[2].ClientPort}", missing);
        Assert.Contains("WRONGPASS", await ErrorAsync(() => cluster[1].InitAsync(new InitOptions { Password = "wrong" })));

        var created = cluster[2].InitAsync();
        await cluster.StartAsync(await settings.ForAsync(3));
        Assert.True(await created);
        await cluster[3].PutAsync("key", Value);
        Assert.False(await cluster[1].InitAsync());

        await cluster.StopAsync(3);
        Directory.Delete(cluster.DirectoryOf(3), recursive: true);
        await cluster.StartAsync(await settings.ForAsync(3));
        Assert.Equal(Value, await cluster[3].GetAsync("key"));
    }

    [Fact]
    public async Task Init_creates_nothing_while_the_cluster_may_be_at_a_join_address()
    {
        await using var cluster = new ChangingCluster();
        var (other, once) = (NewEndpoint(2), new InitOptions { Timeout = TimeSpan.Zero });
        var settings = cluster.Settings with { Servers = [cluster.First], Join = [cluster.First.ClientAddress, other.ClientAddress] };
        await cluster.StartAsync(await settings.ForAsync(1));
        await Wait.UntilAsync(() => cluster[1].View.Status.Stage == StoreStage.Empty && cluster[1].Gateway.Gateway is not null);

        await ExpectInitErrorAsync($"no cluster was created.* missing: 127.0.0.1:{other.ClientPort}: .*join, or use --force");
        await cluster.StartAsync((cluster.Settings with { Servers = [other], Requirepass = "secret" }).For(2));
        await cluster.SettledAsync(2);
        await ExpectInitErrorAsync("no cluster was created.*NOAUTH");
        await cluster.StopAsync(1);
        await cluster.StartAsync(await settings.ForAsync(1));
        await Wait.UntilAsync(() => cluster[1].View.Status.OperatorReason?.Contains("NOAUTH") == true);
        await cluster[2].ExecuteAsync("ACL", ["SETUSER", "default", "nopass"]);
        Assert.False(await cluster[1].InitAsync());
        Assert.Equal(StoreStage.Empty, cluster[1].View.Status.Stage);
        Assert.True(await cluster[1].InitAsync(new InitOptions { Force = true }));

        // A server that has just started may not answer in time.
        async Task ExpectInitErrorAsync(string pattern)
        {
            var error = await ErrorAsync(() => cluster[1].InitAsync(once));
            for (var attempts = 0; attempts < 10 && error.Contains("no reply within"); attempts++)
                error = await ErrorAsync(() => cluster[1].InitAsync(once));
            Assert.Matches(pattern, error);
        }
    }

    [Fact]
    public async Task Join_that_names_another_cluster_takes_no_running_member_s_place_and_can_be_corrected()
    {
        await using ChangingCluster other = new(), own = new();
        await other.StartAsync((other.Settings with { Servers = [other.First] }).For(1));
        await other.RequestAsync(1, Voter(other.First), ReadReplica(NewEndpoint(2)));
        await other.SettledAsync(1);
        var mistaken = own.Settings with { Servers = [own.First], Join = [other.First.ClientAddress] };

        await own.StartAsync(await mistaken.ForAsync(1));
        await Wait.UntilAsync(() => own[1].View.Status.OperatorReason is not null);
        Assert.Matches($"running server 1 at 127.0.0.1:{other.First.ClientPort}.*correct join", own[1].View.Status.OperatorReason);
        await own.StopAsync(1);

        // Nothing shows the mistake while the member with that id is down.
        var second = mistaken with { Servers = [NewEndpoint(2)] };
        Assert.NotNull((await second.ForAsync(2)).StoredRoster);
        await own.StartAsync(await (second with { Join = [second.Server(2).ClientAddress] }).ForAsync(2));
        Assert.True(await own[2].InitAsync());
    }

    [Fact]
    public async Task Start_without_join_does_not_spoil_the_empty_directory()
    {
        await using var cluster = new ChangingCluster();
        var second = NewEndpoint(2);
        await cluster.StartAsync((cluster.Settings with { Servers = [cluster.First] }).For(1));
        await cluster.RequestAsync(1, Voter(cluster.First), Voter(second));

        // Alone in its own configuration, the server assumes the ordinal that the cluster has given to server 1.
        var alone = cluster.Settings with { Servers = [second], BootstrapDelay = LongDelay };
        await cluster.StartAsync(alone.For(2));
        await Wait.UntilAsync(() => cluster[2].View.Status.Stage == StoreStage.Claimed);
        await cluster.StopAsync(2);

        await cluster.StartAsync(await alone.JoinAsync(2, Through(cluster.First)));
        await cluster.SettledAsync(1, 2);
        Assert.Equal(StoreMode.Voter, cluster[2].View.Status.Mode);
    }

    [Fact]
    public async Task Server_that_runs_before_it_is_added_is_not_removed_by_an_older_snapshot()
    {
        await using var cluster = new ChangingCluster();
        var (second, third) = (NewEndpoint(2), NewEndpoint(3));
        await cluster.StartAsync((cluster.Settings with { Servers = [cluster.First] }).For(1));
        await cluster.RequestAsync(1, Voter(cluster.First), ReadReplica(second));
        await cluster.StartAsync(await cluster.Settings.JoinAsync(2, Through(cluster.First)));
        await cluster.SettledAsync(1, 2);

        // The server's place in its configuration happens to be the ordinal that it gets.
        var unjoined = cluster.Settings with { Servers = [cluster.First, second, third], Join = Through(cluster.First).Servers };
        await cluster.StartAsync(unjoined.For(3));
        await cluster.RequestAsync(1, Voter(cluster.First), ReadReplica(second), ReadReplica(third));

        await cluster.SettledAsync(3);
        Assert.False(cluster[3].WhenRemoved.IsCompleted);
        Assert.NotNull(cluster[3].Servers.Roster.Find(cluster[3].Options.Self.Ordinal));
    }

    private static async Task<string> ErrorAsync(Func<Task> action) => (await Assert.ThrowsAsync<KeyValueStoreException>(action)).Message;
}
