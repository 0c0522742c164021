using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Hosting;

/// <summary>The definition of a server metric, used for both Prometheus and OpenTelemetry.</summary>
/// <param name="Name">The OpenTelemetry name, such as <c>akkakv.log.syncs</c>.</param>
/// <param name="Unit">Empty, <c>s</c> (seconds) or <c>By</c> (bytes).</param>
/// <param name="IsCounter">True for a counter, which only increases while the process runs; false for a gauge.</param>
/// <param name="Help">A one-sentence description.</param>
/// <param name="Read">Extracts the value from a set of statistics.</param>
public sealed record Figure(string Name, string Unit, bool IsCounter, string Help, Func<Moment, double> Read)
{
    /// <summary>All metrics of a server that have a single value, except those of tiering.</summary>
    public static ImmutableArray<Figure> All { get; } =
    [
        Gauge("ready", "1 while linearizable reads and writes are served.", m => m.Status.Ready ? 1 : 0),
        Gauge("leader", "1 while the leader runs on this server.", m => m.Status.Role == ReplicaRole.Leader ? 1 : 0),
        Gauge("leader.standby", "1 while the leader runs apart from the cluster singleton.", m => m.Status.IsLeaderStandby ? 1 : 0),
        Gauge("stall", "Longest current step of replication, a client thread or a log write.", m => m.Stall.Duration.TotalSeconds, "s"),
        Gauge("lease.valid", "1 while this server holds a read lease and serves reads locally.", m => m.Status.LeaseValid ? 1 : 0),
        Gauge("disk.full", "1 while this server's disk is too full for more data.", m => m.Status.Room <= DiskRoom.Short ? 1 : 0),
        Gauge("clock.lead", "How far the cluster time is ahead of the servers' clocks.", m => m.Status.ClockLead.TotalSeconds, "s"),
        Gauge("diverged", "1 while this server's data differs from the majority's.", m => m.Status.Divergence == Divergence.None ? 0 : 1),
        Gauge("checksum.disputed", "1 while the servers' data differs and no majority agrees.", m => m.Status.IsChecksumDisputed ? 1 : 0),
        Gauge("epoch.round", "Round of the epoch that this replica follows.", m => m.Status.Epoch.Round),
        Gauge("roster.version", "Steps of membership changes so far. Each step begins an epoch.", m => m.Status.Roster?.Version ?? 0),
        Gauge("commit.index", "Last committed and applied log index.", m => m.Status.Commit.Value),
        Gauge("last.index", "Last index in this replica's log.", m => m.Status.Last.Index.Value),
        Gauge("snapshot.index", "Index of the newest snapshot.", m => m.Status.Snapshot.Value),
        Gauge("snapshot.unreadable", "1 while the last snapshot failed its read-back.", m => m.Status.IsSnapshotUnreadable ? 1 : 0),
        Gauge("snapshot.damaged", "1 while a file of the current snapshot is known to be damaged.", m => m.Storage.IsDamaged ? 1 : 0),
        Gauge("last.checkpoint.timestamp", "Unix time of this run's last checkpoint; 0 if none.", m => m.Storage.CheckpointTime / 1e3, "s"),
        Gauge("last.checkpoint.duration", "Time that the last checkpoint took.", m => m.Storage.CheckpointDuration.TotalSeconds, "s"),
        Gauge("last.checkpoint.written", "Bytes written by the last checkpoint.", m => m.Storage.CheckpointBytes, "By"),
        Counter("checkpoint.written", "Bytes written by successful checkpoints.", m => m.Storage.WrittenBytes, "By"),
        Gauge("data.files", "Data files of the current snapshot.", m => m.Storage.DataFiles),
        Gauge("data.files.size", "Size of the data files, including dead bytes.", m => m.Storage.DataFileBytes, "By"),
        Gauge("data.files.dead", "Bytes in data files whose keys have since been changed or deleted.", m => m.Storage.DeadBytes, "By"),
        Gauge("dirty", "Size of the keys that the next checkpoint must write.", m => m.Storage.DirtyBytes, "By"),
        Gauge("disk.reserve", "Disk space held back for checkpoints and the log.", m => m.Storage.ReserveBytes, "By"),
        Gauge("last.scrub.timestamp", "Unix time of this run's last complete scrub; 0 if none.", m => m.Storage.ScrubTime / 1e3, "s"),
        Counter("damaged.files", "Damaged files found by scrubs and snapshot transfers.", m => m.Storage.DamagedFiles),
        Gauge("loading.size", "Size of the snapshot that is being loaded; 0 if none is.", m => m.Storage.Load.Total, "By"),
        Gauge("loading.loaded", "Bytes read of the snapshot that is being loaded.", m => m.Storage.Load.Done, "By"),
        Gauge("loading.entries", "Log entries that a start has to replay; 0 afterwards.", m => m.Storage.Replay.Total),
        Gauge("loading.replayed.entries", "Log entries that a start has replayed so far; 0 afterwards.", m => m.Storage.Replay.Done),
        Gauge("last.backup.timestamp", "Unix time of the last verified backup; 0 if none.", m => m.State.Parts.BackupTime.Value / 1e3, "s"),
        Gauge("keys", "Number of keys.", m => m.State.Count),
        Gauge("data", "Memory used by the data. With tiering, it includes what cold values would use.", m => m.State.MemoryBytes, "By"),
        Gauge("out.of.memory", "1 while max-memory or max-data is reached and writes are rejected.", m => m.Status.IsOutOfMemory ? 1 : 0),
        Counter("evicted.keys", "Keys evicted because of max-memory or max-data.", m => m.State.EvictedCount),
        Gauge("shard.slots", "Hash slots that this server's shard owns; 0 outside a deployment.", m => m.State.Shard?.Owned.Count ?? 0),
        Gauge("shard.slots.leaving", "Owned slots that are yet to move to other shards.", m => m.State.Shard?.Leaving.Count ?? 0),
        Gauge("shard.paused", "1 while clients wait for slots that change their owner.", m => m.State.Shard?.IsPausing == true ? 1 : 0),
        Gauge("shard.move.failing", "1 while this shard retries a move that has failed.", m => m.State.Shard?.IsStuck == true ? 1 : 0),
        Gauge("pending.requests", "Client requests waiting to be committed.", m => m.Status.PendingRequests),
        Gauge("parked.reads", "Reads waiting for a commit or for the leader.", m => m.Status.ParkedReads),
        Gauge("clients", "Connected clients.", m => m.Gateway.Clients),
        Counter("commands", "Client commands executed.", m => m.Gateway.Commands),
        Counter("rejected.connections", "Connections rejected because of a client limit.", m => m.Gateway.Rejections),
        Gauge("clients.held", "Memory held for clients: connections, buffers, subscriptions and tables.", m => m.Gateway.HeldBytes, "By"),
        Gauge("clients.waiting.for.memory", "Clients whose command waits for memory.", m => m.Gateway.ClientsWaitingForMemory),
        Counter("evicted.clients", "Clients disconnected because others needed their memory.", m => m.Gateway.EvictedClients),
        Gauge("heap.limit", "Size of the heap that is divided into shares.", m => m.Gateway.HeapBytes, "By"),
        Counter("log.syncs", "Calls to fdatasync on the log.", m => m.Disk.Syncs),
        Counter("log.records", "Records written to the log.", m => m.Disk.Records),
        Counter("log.sync", "Time spent writing and syncing the log.", m => m.Disk.SyncTime.TotalSeconds, "s"),
        Counter("log.slow.syncs", "Log writes that took longer than 50 ms.", m => m.Disk.SlowSyncs),
        Gauge("log.records.waiting", "Log records that are queued but not yet durable.", m => m.Disk.Waiting),
    ];

    /// <summary>The metrics that only a server with tiering has.</summary>
    private static ImmutableArray<Figure> OfTiering { get; } =
    [
        Gauge("tiering.active", "With tiering: 1 once all servers have it, so data may exceed memory.", m => m.Tiering.IsActive ? 1 : 0),
        Gauge("tiering.max.data", "With tiering: the smallest max-data of all servers; 0 for none.", m => m.Tiering.DataBytesMax, "By"),
        Gauge("tiering.resident", "With tiering: data in memory, normally most of max-memory.", m => m.Tiering.ResidentBytes, "By"),
        Gauge("tiering.required", "With tiering: the part of the data that counts toward max-memory.", m => m.State.RequiredBytes, "By"),
        Gauge("tiering.cold.values", "With tiering: values that are only on disk.", m => m.Tiering.ColdValues),
        Gauge("tiering.damaged.values", "With tiering: cold values that are damaged and not repaired yet.", m => m.Tiering.DamagedValues),
        Counter("tiering.lookups", "With tiering: keys that reading commands have found.", m => m.Gateway.KeyspaceHits),
        Counter("tiering.misses", "With tiering: values that reading commands have loaded from disk.", m => m.Tiering.Misses),
        Counter("tiering.rewrites", "With tiering: cold values that writes have loaded and changed.", m => m.Tiering.Rewrites),
        Counter("tiering.rewritten", "With tiering: the size of the changed cold values.", m => m.Tiering.RewrittenBytes, "By"),
    ];

    /// <summary>The Prometheus name, such as <c>akkakv_log_syncs_total</c>.</summary>
    public string PrometheusName => Name.Replace('.', '_') + PrometheusSuffixOf(Unit) + (IsCounter ? "_total" : "");

    internal static ImmutableArray<Figure> For(KeyValueStoreOptions options) => options.Tiering ? All.AddRange(OfTiering) : All;

    internal static string PrometheusSuffixOf(string unit) => unit switch { "s" => "_seconds", "By" => "_bytes", _ => "" };

    private static Figure Gauge(string name, string help, Func<Moment, double> read, string unit = "") =>
        new($"akkakv.{name}", unit, IsCounter: false, help, read);

    private static Figure Counter(string name, string help, Func<Moment, double> read, string unit = "") =>
        new($"akkakv.{name}", unit, IsCounter: true, help, read);
}
