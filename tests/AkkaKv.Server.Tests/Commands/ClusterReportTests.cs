using System.Collections.Immutable;
using AkkaKv.Gateway.Health;
using AkkaKv.RespClient;
using AkkaKv.Server.Commands;

namespace AkkaKv.Server.Tests.Commands;

public sealed class ClusterReportTests
{
    private const string Members = "member1:a:1\nmember2:b:1\nmember3:c:1\n";
    private const string UpToDate = "match=100,reachable=1";

    /// <summary>The INFO replies of each host, in order; the last one repeats. Other hosts do not answer.</summary>
    private readonly Dictionary<string, Queue<string>> _replies = [];

    [Fact]
    public async Task Unnamed_servers_are_queried_with_the_same_credentials()
    {
        SetReplies("a", Info(1));
        SetReplies("b", Info(2));
        SetReplies("c", Info(3) + "ready:0");

        var cluster = await CollectAsync("a");

        Assert.Equal(["a:1", "b:1", "c:1"], cluster.Servers.Select(report => $"{report.Server}"));
        Assert.All(cluster.Servers, report => Assert.Equal("ops", report.Server.Credentials?.User));
        Assert.Equal((2, 3), (cluster.ServingCount, cluster.Count));
    }

    [Theory]
    [InlineData(UpToDate, UpToDate, "seen by leader", "All servers serve")]
    [InlineData(UpToDate, "match=100,reachable=0", "the leader cannot reach it either", "2 of 3 servers serve")]
    [InlineData("match=100,reachable=0", "match=100,reachable=0", "c:1 (server 3) is unreachable", "2 of 3 servers serve")]
    [InlineData("match=5,reachable=1", "match=9,reachable=1", "c:1 (server 3) is catching up", "2 of 3 servers serve")]
    public async Task Unreachable_servers_are_judged_by_the_leaders_view(string first, string later, string note, string summary)
    {
        SetReplies("tunnel", Info(1, first), Info(1, later));

        var text = StatusCommand.Format(await CollectAsync("tunnel"));

        Assert.Contains(note, text, StringComparison.Ordinal);
        Assert.Contains(summary, text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_and_doctor_name_diverged_servers_and_disputes()
    {
        SetReplies("a", Info(1) + "divergence:none\ndiverged_peers:2,3\nchecksum_disputed:1");
        SetReplies("b", Info(2) + "state:follower\nready:0\ndivergence:detected");

        var cluster = await CollectAsync("a");

        Assert.Matches(
            "(?s)b:1 +follower, diverged.*c:1 \\(server 3\\) has diverged.*no majority agrees.*1 of 3 servers serve",
            StatusCommand.Format(cluster));
        Assert.Superset(
            new HashSet<string> { "The servers' data differs, and no majority agrees", "b:1: its data differs from the majority's" },
            DoctorCommand.CheckCluster(cluster).Select(finding => finding.Message).ToHashSet());
    }

    [Theory]
    [InlineData("ready:0\nstore:voter", "ready:0\nstore:voter", "no_leader")]
    [InlineData("ready:0\nstore:voter", "ready:0\nstore:blank", "no_leader")]
    [InlineData("ready:0\nstore:voter", "ready:0\nstore:blank\nmember2_role:voter\nmember3_role:voter", "majority_lost")]
    [InlineData("ready:1\nproblem2:disk_full\nproblem3:disk_full", "ready:1", "disks_full")]
    [InlineData("ready:1\nused_memory:9\nmaxmemory:8\nmaxmemory_policy:noeviction", "ready:1", "memory_full")]
    public async Task Condition_of_an_older_release_is_derived_from_its_other_fields(string first, string others, string condition)
    {
        SetReplies("a", $"server:1\n{Members}{first}");
        SetReplies("b", $"server:2\n{Members}{others}");
        SetReplies("c", $"server:3\n{Members}{others}");

        Assert.Equal(condition, ServerFacts.NameOf((await CollectAsync("a")).Condition.Kind));
    }

    [Theory]
    [InlineData("silent", "unreachable")]
    [InlineData("empty", "majority_lost")]
    public async Task Server_that_refuses_the_login_counts_as_empty_only_if_a_peer_says_so(string seen, string condition)
    {
        SetReplies("a", $"server:1\n{Members}server_state:waiting\nmember2_state:{seen}\nmember3_state:{seen}");

        var cluster = await ClusterReport.CollectAsync(
            [new("a", 1)],
            servers => Task.FromResult(servers.Select(server => Query(server) with { IsRefusing = server.Host != "a" }).ToArray()),
            TimeSpan.Zero);

        Assert.Equal(condition, ServerFacts.NameOf(cluster.Condition.Kind));
    }

    [Theory]
    [InlineData("disk_space", 1999, null)]
    [InlineData("disk_space", 7500, "a:1 has applied no write for 7 s. It waits for the disk space that its next checkpoint needs.")]
    [InlineData("newer", 2000, "a:1 has applied no write for 2 s. It reports the reason 'newer'.")]
    public async Task Status_says_why_a_server_applies_no_write(string wait, int milliseconds, string? expected)
    {
        SetReplies("a", Info(1) + $"apply_wait:{wait}\napply_wait_ms:{milliseconds}");

        var lines = StatusCommand.Format(await CollectAsync("a")).Split('\n');

        Assert.Equal(expected, Array.Find(lines, static line => line.Contains("has applied no write", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Status_and_doctor_name_a_server_whose_snapshot_did_not_read_back()
    {
        SetReplies("a", Info(1) + "rdb_last_bgsave_status:err");

        var cluster = await CollectAsync("a");

        Assert.Contains("a:1: its last snapshot did not read back", StatusCommand.Format(cluster), StringComparison.Ordinal);
        Assert.Contains(
            DoctorCommand.CheckServers(cluster.Servers),
            static finding => finding.Severity == Severity.Problem && finding.Message.Contains("snapshot", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("disk_free_bytes:500\ndisk_reserve_bytes:399", "500 B free and 399 B reserved, but a snapshot from another server")]
    [InlineData("disk_free_bytes:500\ndisk_reserve_bytes:400", null)]
    [InlineData("disk_reserve_bytes:0", null)]
    [InlineData("tiering_damaged_values:2", "damaged cold values")]
    [InlineData("tiering_rewrites:1000\ntiering_rewritten_bytes:470000000", "1000 writes have changed cold values")]
    [InlineData("tiering_rewrites:100000\ntiering_rewritten_bytes:470000000", null)]
    [InlineData("snapshot_damaged:1", "a file of its snapshot is damaged")]
    public async Task Disk_that_would_fail_a_transfer_or_a_restart_is_only_a_warning(string fields, string? warning)
    {
        SetReplies("a", Info(1) + "data_files_bytes:600\n" + fields);
        SetReplies("b", Info(2) + "data_files_bytes:900");
        SetReplies("c", Info(3));

        var cluster = await CollectAsync("a");

        var finding = DoctorCommand.CheckCluster(cluster).SingleOrDefault(static found => found.Severity != Severity.Good);
        Assert.Equal(warning is null ? null : Severity.Warning, finding?.Severity);
        Assert.Matches(warning is null ? "\n\nAll servers serve" : $"a:1: .*{warning}", StatusCommand.Format(cluster));
        Assert.True(cluster.IsHealthy);
    }

    [Fact]
    public async Task Only_server_needs_no_room_for_a_second_copy()
    {
        SetReplies("a", "server:1\nready:1\nmember1:a:1\ndata_files_bytes:900\ndisk_free_bytes:1");

        Assert.Empty(StorageChecks.Run(await CollectAsync("a")));
    }

    [Fact]
    public async Task Election_between_two_queries_does_not_make_a_member_a_stranger()
    {
        SetReplies("tunnel", Info(1) + "cluster_id:x");
        SetReplies("c", Info(3) + "cluster_id:x\nepoch:later");

        Assert.DoesNotContain((await CollectAsync("tunnel")).Unreached, static server => server.Member.Id == 3);
    }

    [Fact]
    public async Task Server_of_another_cluster_does_not_stand_in_for_a_dead_member()
    {
        SetReplies("tunnel", Info(1, "match=100,reachable=0"));
        SetReplies("c", Info(3) + "epoch:other");

        Assert.Equal(UnreachedState.Down, (await CollectAsync("tunnel")).Unreached.Single(server => server.Member.Id == 3).State);
    }

    [Theory]
    [InlineData("match=100,reachable=0", true)]
    [InlineData(UpToDate, false)]
    public async Task Stranger_at_a_members_address_is_a_conflict_unless_the_leader_reaches_the_member(string view, bool isConflict)
    {
        SetReplies("a", Info(1, view) + "cluster_id:old");
        SetReplies("b", Info(2, view) + "cluster_id:old");
        SetReplies("c", "server:3\nready:0\ncluster_id:new");

        var cluster = await CollectAsync("a");

        Assert.Equal(!isConflict, cluster.IsHealthy);
        Assert.Equal(
            isConflict ? "a:1, b:1 in cluster old (serving); c:1 in cluster new (not serving)" : null,
            cluster.Conflict?.Cause.Split("2 different clusters: ")[1]);
    }

    [Fact]
    public async Task Running_server_of_another_cluster_is_a_conflict_although_it_is_no_member()
    {
        SetReplies("a", "server:1\nready:1\nroster_version:1\nmember1:a:1\ncluster_id:new");
        SetReplies("b", $"server:2\nready:0\n{Members}cluster_id:old");

        var cluster = await CollectAsync("a", "b");

        Assert.False(cluster.IsHealthy);
        Assert.EndsWith("The servers do not form one cluster.\n", StatusCommand.Format(cluster), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_and_doctor_repeat_why_a_server_waits_for_an_operator()
    {
        SetReplies("a", "server:1\nready:0\nmember1:a:1\nnot_ready_reason:Run init.");

        var cluster = await CollectAsync("a");

        Assert.Contains("a:1 is not ready: Run init.", StatusCommand.Format(cluster), StringComparison.Ordinal);
        Assert.Contains(new Finding(Severity.Problem, "a:1 waits for an operator", "Run init."), DoctorCommand.CheckCluster(cluster));
    }

    [Fact]
    public async Task Dead_server_that_is_named_by_an_alias_counts_once()
    {
        SetReplies("a", Info(1, "match=100,reachable=0"));
        SetReplies("b", Info(2, "match=100,reachable=0"));

        var cluster = await CollectAsync("a", "b", "alias-of-c");

        Assert.Equal((2, 3), (cluster.ServingCount, cluster.Count));
    }

    [Fact]
    public async Task Server_without_a_leader_still_lists_the_missing_members()
    {
        SetReplies("a", $"server:1\nready:0\n{Members}");

        Assert.Equal(["b:1 (server 2)", "c:1 (server 3)"], (await CollectAsync("a")).Unreached.Select(server => $"{server.Member}"));
    }

    [Fact]
    public async Task Older_release_without_member_addresses_names_the_dead_server_by_id()
    {
        SetReplies("a", Info(1, "match=100,reachable=0").Replace(Members, "", StringComparison.Ordinal));

        Assert.Equal("server 3", $"{(await CollectAsync("a")).Unreached.Single(server => !server.IsServing).Member}");
    }

    [Fact]
    public async Task Status_and_doctor_name_a_stalled_disk_of_a_server_that_does_not_answer()
    {
        SetReplies("a", Info(1, $"{UpToDate},condition=disk_stalled") + Problem(3, "disk_stalled"));
        SetReplies("b", Info(2));

        var cluster = await CollectAsync("a");

        Assert.Matches(
            @"(?s)c:1 +disk stalled.*c:1 \(server 3\): cause of disk_stalled\.\n  Advice\.\n2 of 3 servers serve",
            StatusCommand.Format(cluster));
        Assert.Contains(
            new Finding(Severity.Problem, "c:1 (server 3): cause of disk_stalled", "Advice."), DoctorCommand.CheckCluster(cluster));
    }

    [Fact]
    public async Task Slow_server_and_standby_leader_are_warnings_and_all_servers_count_as_serving()
    {
        SetReplies("a", Info(1) + Problem(2, "slow") + "leader_standby:1");
        SetReplies("b", Info(2) + "state:follower");
        SetReplies("c", Info(3));

        var cluster = await CollectAsync("a");

        Assert.Matches("(?s)follower, slow.*cause of slow.*is a standby.*All servers serve", StatusCommand.Format(cluster));
        Assert.Equal(
            [Severity.Good, Severity.Warning, Severity.Good, Severity.Warning],
            DoctorCommand.CheckCluster(cluster).Select(finding => finding.Severity));
    }

    [Fact]
    public async Task Own_observation_of_a_server_overrides_the_leaders_report()
    {
        SetReplies("a", Info(1) + Problem(2, "unreachable") + Problem(3, "cut_off"));
        SetReplies("b", Info(2) + "ready:0\n" + Problem(2, "stuck") + Problem(1, "unreachable"));
        SetReplies("c", Info(3) + "ready:0\n" + Problem(3, "unreachable"));

        var cluster = await CollectAsync("b");

        Assert.Equal([(2, "stuck"), (3, "cut_off")], cluster.Sick.Select(sick => (sick.Member.Id, sick.Problem.Condition)));
    }

    [Fact]
    public async Task Outdated_report_on_a_server_that_is_ready_is_read_again()
    {
        SetReplies("a", Info(1) + Problem(2, "unreachable"), Info(1));
        SetReplies("b", Info(2));
        SetReplies("c", Info(3));

        Assert.Empty((await CollectAsync("a")).Sick);
    }

    [Fact]
    public async Task Address_of_a_removed_server_does_not_stand_in_for_its_successor()
    {
        foreach (var (id, host) in new[] { (1, "a"), (2, "b"), (3, "c") })
            SetReplies(host, Info(id) + "roster_version:4");

        var cluster = await CollectAsync("removed", "a", "b");

        Assert.Matches("(?s)c:1 .*removed:1 is not the address of a member.*All servers serve", StatusCommand.Format(cluster));
        Assert.All(DoctorCommand.CheckCluster(cluster), finding => Assert.Equal(Severity.Good, finding.Severity));
    }

    [Fact]
    public async Task Read_replica_without_a_lease_is_healthy_and_an_even_number_of_voters_is_a_warning()
    {
        const string roles = "roster_version:1\nmember3_role:read_replica\nstate:follower\nlease:0\n";
        foreach (var (id, host) in new[] { (1, "a"), (2, "b"), (3, "c") })
            SetReplies(host, Info(id) + roles);

        var cluster = await CollectAsync("a");

        Assert.Matches("(?s)c:1 +read replica .*All servers serve", StatusCommand.Format(cluster));
        Assert.Equal(
            "2 voters tolerate no more failures than 1",
            Assert.Single(DoctorCommand.CheckCluster(cluster), finding => finding.Severity != Severity.Good).Message);
    }

    [Theory]
    [InlineData("learner", "c:1 (server 3): cause of unreachable")]
    [InlineData("leaving", "c:1 (server 3) is leaving the cluster")]
    public async Task Server_that_is_down_while_it_joins_or_leaves_is_one_warning(string role, string message)
    {
        var info = $"roster_version:1\nmember3_role:{role}\n{Problem(3, "unreachable")}";
        SetReplies("a", Info(1, "match=0,reachable=0") + info);
        SetReplies("b", Info(2, "match=0,reachable=0") + info);

        foreach (var cluster in new[] { await CollectAsync("a"), await CollectAsync("a", "c") })
        {
            Assert.Matches($"c:1 +{role}, unreachable", StatusCommand.Format(cluster));
            var finding = Assert.Single(DoctorCommand.CheckCluster(cluster), found => found.Message.StartsWith('c'));
            Assert.Equal((Severity.Warning, message), (finding.Severity, finding.Message));
        }
    }

    [Fact]
    public async Task Lag_is_taken_from_one_report_of_the_leader_and_not_from_indexes_of_different_instants()
    {
        SetReplies("a", Info(1, "match=40,reachable=1"));
        SetReplies("b", Info(2, "match=40,reachable=1") + "commit_index:900\npeer2:match=102,reachable=1");
        SetReplies("c", Info(3, "match=40,reachable=1"));

        var cluster = await CollectAsync("a");

        Assert.Equal([0, 0, 60], cluster.Servers.Select(cluster.LagOf));
    }

    [Theory]
    [InlineData("max_memory max_memory max_memory", "noeviction", "Raise max-memory on every server. Otherwise delete keys, or in a cache")]
    [InlineData("other_server heap other_server", "noeviction", "The heap is the limit, so give server 2 more memory.")]
    [InlineData("max_data other_server max_data", "noeviction", "Raise max-data on servers 1, 3,")]
    [InlineData("config_set config_set config_set", "volatile-lru", "lowered it. Otherwise delete keys, because max-memory-policy cannot")]
    [InlineData("other_server other_server other_server", "noeviction", "Raise the limit of the server that has the lowest")]
    public async Task Advice_for_full_memory_names_the_limit_and_its_servers(string bounds, string policy, string advice)
    {
        foreach (var (i, bound) in bounds.Split(' ').Index())
            SetReplies($"{"abc"[i]}", $"{Info(i + 1)}write_refusal:memory_full\nmemory_limited_by:{bound}\nmaxmemory_policy:{policy}");

        Assert.Contains(advice, (await CollectAsync("a")).Condition.Advice, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1_000_000, false)]
    [InlineData(500_000_000, true)]
    public async Task Full_disks_are_blamed_on_the_keys_only_if_those_take_space(long dataBytes, bool advisesDeleting)
    {
        SetReplies("a", $"{Info(1)}write_refusal:disks_full\nused_memory:{dataBytes}");

        var advice = (await CollectAsync("a")).Condition.Advice;

        Assert.Equal(advisesDeleting, advice.Contains("add disk space. Otherwise delete keys", StringComparison.Ordinal));
    }

    private static string Problem(int id, string condition) =>
        $"problem{id}:{condition}\nproblem{id}_cause:cause of {condition}\nproblem{id}_advice:Advice.\n";

    private static string Info(int id, string third = UpToDate) =>
        $"server:{id}\nready:1\nepoch:e1.0.a\ncommit_index:100\n{Members}peer1:{UpToDate}\npeer2:{UpToDate}\npeer3:{third}\n";

    private void SetReplies(string host, params string[] replies) => _replies[host] = new Queue<string>(replies);

    private Task<ClusterReport> CollectAsync(params string[] hosts) => ClusterReport.CollectAsync(
        [.. hosts.Select(host => new ServerAddress(host, 1) { Credentials = new("ops", "secret") })],
        servers => Task.FromResult(servers.Select(Query).ToArray()),
        TimeSpan.Zero);

    private ServerReport Query(ServerAddress server) => _replies.TryGetValue(server.Host, out var replies)
        ? ServerReport.Read(server, replies.Count > 1 ? replies.Dequeue() : replies.Peek())
        : new ServerReport(server, ImmutableDictionary<string, string>.Empty, "Connection refused");
}
