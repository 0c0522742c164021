using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Health;
using AkkaKv.RespClient;

namespace AkkaKv.Server.Commands;

/// <summary>One server's reply to INFO, or the reason why it could not be queried.</summary>
internal sealed record ServerReport(ServerAddress Server, ImmutableDictionary<string, string> Fields, string? Problem)
{
    private const int LongApplyWaitMilliseconds = 2000;

    public bool IsReady => Text("ready") == "1";

    /// <summary>The server is ready, and has applied all that its store had committed when it started.</summary>
    public bool IsCurrent => IsReady && Text("caught_up") != "0";

    /// <summary>The server is running, but has refused the connection, the login or INFO.</summary>
    public bool IsRefusing { get; init; }

    public ServerState State => IsRefusing ? ServerState.Refusing
        : Problem is not null ? ServerState.Silent
        : ServerFacts.Parse<ServerState>(Text("server_state")) ?? StateOfOlderRelease;

    public WriteRefusal Refusal => ServerFacts.Parse<WriteRefusal>(Text("write_refusal")) ?? RefusalOfOlderRelease;

    /// <summary>Older releases do not report it.</summary>
    public MemoryBound MemoryBound => ServerFacts.Parse<MemoryBound>(Text("memory_limited_by")) ?? MemoryBound.None;

    public bool HasEviction => Text("maxmemory_policy") is not ("" or "noeviction");

    /// <summary>The size of the data, including cold values.</summary>
    public long DataBytes => Math.Max(Number("used_memory"), Number("tiering_data_bytes"));

    /// <summary>The server speaks the Redis Cluster protocol.</summary>
    public bool IsClusterMode => Text("cluster_enabled") == "1";

    /// <summary>The server's data differs from the majority's.</summary>
    public bool IsDiverged => Text("divergence") is not ("" or "none");

    /// <summary>The servers' data differs, and no majority agrees.</summary>
    public bool IsChecksumDisputed => Text("checksum_disputed") == "1";

    /// <summary>The problem that the server's last snapshot did not read back; null if it did.</summary>
    public Finding? UnreadableSnapshot => Text("rdb_last_bgsave_status") != "err" ? null : new(
        Severity.Problem, $"{Server}: its last snapshot did not read back, so its log is growing",
        "No data is lost. Its log has the reason. See \"Unreadable snapshots\" in docs/troubleshoot.md.");

    /// <summary>The cluster's servers are no longer those with which it was configured.</summary>
    public bool HasRosterChanged => Number("roster_version") > 0;

    /// <summary>The server's id; null when it did not answer.</summary>
    public int? Id => int.TryParse(Text("server"), CultureInfo.InvariantCulture, out var id) ? id : null;

    /// <summary>All servers of its cluster. Older releases list only the peers of a leader, and without addresses.</summary>
    public IEnumerable<ClusterMember> Members => IdsAfter("member").Union(IdsAfter("peer")).Order().Select(MemberOf);

    /// <summary>The sick servers that this server knows of, itself included. Older releases report none.</summary>
    public IEnumerable<SickServer> SickServers => IdsAfter("problem").Select(id => new SickServer(
        MemberOf(id), new ServerProblem(id, Text($"problem{id}"), Text($"problem{id}_cause"), Text($"problem{id}_advice"))));

    /// <summary>How far the server's cluster time is ahead of this machine's clock; null if the server does not report its time.</summary>
    public TimeSpan? ClockAhead { get; init; }

    /// <summary>How wrong <see cref="ClockAhead"/> can be: half of the time that the reply took.</summary>
    public TimeSpan ClockError { get; init; }

    /// <summary>How far its cluster time is ahead of the clocks of the majority.</summary>
    public TimeSpan ClockLead => TimeSpan.FromMilliseconds(Number("clock_lead_ms"));

    /// <summary>The number of keys in all databases.</summary>
    public long Keys => Fields.Where(pair => pair.Key.StartsWith("db", StringComparison.Ordinal))
        .Sum(pair => Parse(pair.Value.Split(',')[0].Split('=')[^1]));

    /// <summary>The store that the server belongs to.</summary>
    public ClusterSighting Sighting => new($"{Server}", Text("cluster_id"), IsReady)
    {
        Shard = Text("deployment_id") is { Length: > 0 } deployment ? (deployment, Number("shard")) : null,
        KnowsShard = IsCurrent || State == ServerState.Stopped,
        Members = [.. Members.Select(static member => member.ShortName)],
    };

    /// <summary>What has kept the server from applying its next entry for longer than it does under load; otherwise null.</summary>
    public string? LongApplyWait => Number("apply_wait_ms") < LongApplyWaitMilliseconds ? null
        : $"{Server} has applied no write for {Number("apply_wait_ms") / 1000} s. {Explain(Text("apply_wait"))}";

    /// <summary>Why the server will not serve until an operator acts; null if it needs no operator.</summary>
    public string? OperatorReason => Fields.GetValueOrDefault("not_ready_reason");

    /// <summary>Why a server without an <see cref="OperatorReason"/> is not ready, and what to do.</summary>
    public string NotReadyReason => Fields.GetValueOrDefault("not_ready_cause", Readiness.Unexplained);

    /// <summary>A server lists the roles of the members once it has read its data directory.</summary>
    private ServerState StateOfOlderRelease => IsReady ? ServerState.Serving
        : Text("store") == "voter" ? ServerState.Waiting
        : Text("store") == "blank" && Text("cluster_id") == "" && Fields.ContainsKey($"member{Id}_role") ? ServerState.Empty
        : ServerState.Loading;

    private WriteRefusal RefusalOfOlderRelease
    {
        get
        {
            var voters = Members.Count(static member => member.Role == RosterRole.Voter);
            var full = SickServers.Count(static sick => sick.Member.Role == RosterRole.Voter && sick.Is(PeerCondition.DiskFull));
            if (full > 0 && voters - full < Quorum.Size(voters))
                return WriteRefusal.DisksFull;
            var isAtLimit = Number("maxmemory") is > 0 and var max && Number("used_memory") >= max;
            return isAtLimit && Text("maxmemory_policy") == "noeviction" ? WriteRefusal.MemoryFull : WriteRefusal.None;
        }
    }

    public static Task<ServerReport[]> QueryAllAsync(ImmutableArray<ServerAddress> servers) => new ServerSurvey().QueryAsync(servers);

    public static Task<ServerReport> QueryAsync(ServerAddress server) =>
        Task.Factory.StartNew(() => Query(server), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public static ServerReport Failed(ServerAddress server, string problem) =>
        new(server, ImmutableDictionary<string, string>.Empty, problem);

    /// <summary>Returns true if both servers report a cluster id, and the ids differ.</summary>
    public bool IsOfOtherClusterThan(ServerReport other) =>
        Text("cluster_id") is { Length: > 0 } own && other.Text("cluster_id") is { Length: > 0 } theirs && own != theirs;

    public bool IsOfSameClusterAs(ServerReport other) => Text("cluster_id") is { Length: > 0 } own && own == other.Text("cluster_id");

    /// <summary>Returns an INFO field, or an empty string if it is missing.</summary>
    public string Text(string name) => Fields.GetValueOrDefault(name, "");

    /// <summary>Returns a numeric INFO field, or 0 if it is missing.</summary>
    public long Number(string name) => Parse(Text(name));

    /// <summary>The leader's view of a member; null when this server has no leader.</summary>
    public PeerView? PeerOf(int id)
    {
        if (!Fields.TryGetValue($"peer{id}", out var peer))
            return null;
        var parts = peer.Split(',');
        var isDiverged = Text("diverged_peers").Split(',').Contains($"{id}");
        var isDiskStalled = parts.Contains($"condition={PeerCondition.DiskStalled.ToName()}");
        return new PeerView(parts.Contains("reachable=1"), NumberAfter("match="), isDiverged, isDiskStalled)
        {
            AckTime = TimeSpan.FromMicroseconds(NumberAfter("ack_usec=")),
        };

        long NumberAfter(string name) =>
            Parse(parts.FirstOrDefault(part => part.StartsWith(name, StringComparison.Ordinal), "").Split('=')[^1]);
    }

    /// <summary>Parses a reply to INFO.</summary>
    public static ServerReport Read(ServerAddress server, string info) =>
        new(server, ReplyExtensions.ParseInfo(info).ToImmutableDictionary(), null);

    private static ServerReport Query(ServerAddress server)
    {
        try
        {
            using var connection = new FailoverConnection([server]);
            connection.EnsureConnected();
            var started = Stopwatch.GetTimestamp();
            var reply = connection.Execute("INFO", "everything");
            var error = Stopwatch.GetElapsedTime(started) / 2;
            var now = DateTimeOffset.UtcNow - error;
            if (reply.IsError)
                return Failed(server, reply.Text) with { IsRefusing = true };

            var report = Read(server, reply.Text) with { ClockError = error };
            var microseconds = report.Number("server_time_usec");
            return microseconds == 0 ? report : report with { ClockAhead = DateTimeOffset.UnixEpoch.AddMicroseconds(microseconds) - now };
        }
        catch (ServerLostException lost)
        {
            var isRefusing = lost is { IsAbsent: false, Reason: not (null or ServerRotation.TimedOut) };
            return Failed(server, lost.Reason ?? lost.Message) with { IsRefusing = isRefusing };
        }
    }

    private IEnumerable<int> IdsAfter(string prefix)
    {
        foreach (var name in Fields.Keys.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)))
        {
            if (int.TryParse(name.AsSpan(prefix.Length), CultureInfo.InvariantCulture, out var id))
                yield return id;
        }
    }

    /// <summary>Older releases have only voters, and report no roles.</summary>
    private ClusterMember MemberOf(int id) => new(id, Server.At(Text($"member{id}")))
    {
        Role = Enum.GetValues<RosterRole>().FirstOrDefault(role => role.ToName() == Text($"member{id}_role"), RosterRole.Voter),
    };

    private static long Parse(string text) =>
        long.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number) ? number : 0;

    private static string Explain(string applyWait) => ServerFacts.Parse<ApplyWait>(applyWait) switch
    {
        ApplyWait.Executing => "It is executing a large command.",
        ApplyWait.DiskSpace => "It waits for the disk space that its next checkpoint needs.",
        ApplyWait.Snapshot => "It waits for its snapshot, which keeps too many old versions in memory.",
        ApplyWait.Clients => "It waits for evicted clients to release their memory.",
        ApplyWait.Checkpoint => "It waits for a checkpoint to write values, so that they can leave memory. Check its disk.",
        ApplyWait.Values => "It waits for its disk to return a value.",
        ApplyWait.IndexFile => "It is reading a saved search index.",
        _ => $"It reports the reason '{applyWait}'.",
    };
}
