using System.Diagnostics;
using System.Text.Json.Nodes;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Gateway.Health;
using AkkaKv.Hosting;
using AkkaKv.Server.Hosting;

namespace AkkaKv.Server.Http;

/// <summary>Builds the JSON status of this server, which the status pages of all servers show.</summary>
internal static class ServerStatus
{
    /// <param name="authorization">The viewer's Authorization header.</param>
    public static JsonObject Create(KeyValueStore store, RecentEvents events, string? authorization)
    {
        var shownEvents = HttpLogin.AllowsEvents(store.Users, authorization) ? events.All : [];
        var (options, statistics) = (store.Options, store.ReadStatistics());
        var status = statistics.Status;
        var problems = Diagnosis.Of(status, Liveness.LongestStall(store.View, store.Gateway), store.Servers.IdOf);
        using var process = Process.GetCurrentProcess();
        var json = new JsonObject
        {
            ["id"] = options.ServerId,
            ["cluster"] = status.ClusterId == ClusterId.None ? null : status.ClusterId.ToString(),
            ["shard"] = statistics.State.Shard?.Id,
            ["version"] = typeof(ServerStatus).Assembly.GetName().Version!.ToString(3),
            ["started"] = new DateTimeOffset(process.StartTime).ToUnixTimeMilliseconds(),
            ["time"] = store.View.UnixMicroseconds / 1000,
            ["clockLead"] = (long)status.ClockLead.TotalMilliseconds,
            ["ready"] = status.Ready,
            ["state"] = status.Role.ToString().ToLowerInvariant(),
            ["leader"] = status.Leader is { } leader ? store.Servers.IdOf(leader) : null,
            ["leaderStandby"] = status.IsLeaderStandby,
            ["notReadyReason"] = status.OperatorReason,
            ["serverState"] = ServerFacts.NameOf(ServerFacts.StateOf(status)),
            ["writeRefusal"] = ServerFacts.NameOf(ServerFacts.RefusalOf(status)),
            ["memoryLimitedBy"] = ServerFacts.NameOf(status.MemoryBound),
            ["hasEviction"] = status.EvictionPolicy != EvictionPolicy.NoEviction,
            ["hasNoSlots"] = ServerFacts.HasNoSlotsAt(store.Gateway.Gateway),
            ["problems"] = new JsonArray([.. problems.Select(Describe)]),
            ["epoch"] = status.Epoch.Round,
            ["epochSince"] = status.EpochSince / 1000,
            ["lease"] = status.LeaseValid,
            ["isBlank"] = status.Mode == StoreMode.Blank,
            ["divergence"] = status.Divergence.ToString().ToLowerInvariant(),
            ["checksumDisputed"] = status.IsChecksumDisputed,
            ["snapshotUnreadable"] = status.IsSnapshotUnreadable,
            ["refusesGrowth"] = status.RefusesGrowth || status.IsOutOfMemory,
            ["commit"] = status.Commit.Value,
            ["lag"] = LagOf(status),
            ["keys"] = statistics.State.Count,
            ["data"] = statistics.State.MemoryBytes,
            ["dataMax"] = statistics.Tiering.IsActive ? statistics.Tiering.DataBytesMax : status.Memory.Max,
            ["process"] = process.WorkingSet64,
            ["processor"] = process.TotalProcessorTime.TotalSeconds,
            ["disk"] = DescribeDisk(options.DataDirectory, store.FindFreeBytes() ?? 0, isFull: status.Room <= DiskRoom.Short),
            ["storage"] = Describe(statistics.Storage, status.Snapshot),
            ["clients"] = statistics.Gateway.Clients,
            ["commands"] = statistics.Gateway.Commands,
            ["syncs"] = statistics.Disk.Syncs,
            ["syncTime"] = statistics.Disk.SyncTime.TotalSeconds,
            ["reads"] = Flatten(statistics.Gateway.Times(ofWrites: false)),
            ["writes"] = Flatten(statistics.Gateway.Times(ofWrites: true)),
            ["events"] = new JsonArray([.. shownEvents.Select(logged => (JsonNode)new JsonArray(
                new DateTimeOffset(logged.Time).ToUnixTimeMilliseconds(), logged.Level.ToString().ToLowerInvariant(), logged.Text))]),
        };
        if (statistics.Storage.Tiering is { } tiering)
            json["tiering"] = Describe(tiering, statistics);
        return json;
    }

    /// <summary>Null unless the server is ready. The page then compares its applied entries with those of the others.</summary>
    private static long? LagOf(ReplicaStatus status) => !status.Ready || !status.Peers.Any(peer => peer.Id == status.Id)
        ? null
        : PeerFacts.CommittedLagOf(
            status.Peers.First(peer => peer.Id == status.Id).Match.Value,
            status.Peers.Where(peer => status.RoleOf(peer.Id) == RosterRole.Voter).Select(static peer => peer.Match.Value));

    private static JsonObject Describe(TieringStatus tiering, Moment statistics) => new()
    {
        ["isActive"] = tiering.IsActive,
        ["resident"] = tiering.ResidentBytes,
        ["required"] = statistics.State.RequiredBytes,
        ["memoryMax"] = statistics.State.Settings.Override(statistics.Status.ConfiguredMemoryLimit).Max,
        ["coldValues"] = tiering.ColdValues,
        ["damagedValues"] = tiering.DamagedValues,
        ["lookups"] = statistics.Gateway.KeyspaceHits,
        ["misses"] = tiering.Misses,
        ["reads"] = Flatten(tiering.ReadTimes),
    };

    private static JsonObject Describe(ServerProblem problem) =>
        new() { ["server"] = problem.Server, ["condition"] = problem.Condition, ["cause"] = problem.Cause, ["advice"] = problem.Advice };

    private static JsonObject Describe(StorageStatus storage, LogIndex snapshot) => new()
    {
        ["checkpoint"] = new JsonObject
        {
            ["index"] = snapshot.Value,
            ["time"] = storage.CheckpointTime,
            ["duration"] = storage.CheckpointDuration.TotalSeconds,
            ["written"] = storage.CheckpointBytes,
            ["totalWritten"] = storage.WrittenBytes,
        },
        ["files"] = new JsonObject { ["count"] = storage.DataFiles, ["size"] = storage.DataFileBytes, ["dead"] = storage.DeadBytes },
        ["dirty"] = storage.DirtyBytes,
        ["reserve"] = storage.ReserveBytes,
        ["scrubTime"] = storage.ScrubTime,
        ["damagedFiles"] = storage.DamagedFiles,
        ["isDamaged"] = storage.IsDamaged,
        ["load"] = Describe(storage.Load),
        ["replay"] = Describe(storage.Replay),
    };

    private static JsonObject? Describe((long Done, long Total) progress) =>
        progress.Total == 0 ? null : new() { ["done"] = progress.Done, ["total"] = progress.Total };

    private static JsonObject DescribeDisk(string directory, long free, bool isFull)
    {
        var used = 0L;
        try
        {
            used = new DirectoryInfo(directory).EnumerateFiles("*", new EnumerationOptions { RecurseSubdirectories = true })
                .Sum(static file => file.Length);
        }
        catch (IOException)
        {
            // A file was deleted meanwhile, or the directory does not exist yet. The next poll corrects the value.
        }

        return new JsonObject { ["used"] = used, ["free"] = free, ["isFull"] = isFull };
    }

    /// <summary>
    /// Flattens a histogram into pairs of nanoseconds and count. The page subtracts two samples to get the latencies of an interval.
    /// </summary>
    private static JsonArray Flatten(Histogram histogram) =>
        new([.. histogram.Buckets.SelectMany(static bucket => (JsonNode[])[bucket.Nanoseconds, bucket.Count])]);
}
