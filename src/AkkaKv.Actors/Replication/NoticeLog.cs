using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Storage.Wal;

namespace AkkaKv.Actors;

/// <summary>
/// Writes all log lines about replication. They name servers by their id and epochs by their round, because operators do not see
/// ordinals or nonces.
/// </summary>
internal static class NoticeLog
{
    public static void Write(ILoggingAdapter log, Roster roster, List<Notice> notices)
    {
        foreach (var notice in notices)
            Write(log, roster, notice);
    }

    public static void WriteSnapshotRejection(ILoggingAdapter log, Roster roster, ReplicaId peer, string reason) =>
        log.Warning("The snapshot from server {0} could not be installed: {1}", roster.IdOf(peer), reason);

    /// <param name="running">See <see cref="ReplicaOptions.OwnAddress"/>.</param>
    public static void WriteRoster(ILoggingAdapter log, ReplicaId self, Roster before, Roster now, string? running)
    {
        var roles = now.Members.GroupBy(member => now.RoleOf(member.Ordinal), static member => member.Id).OrderBy(static role => role.Key)
            .Select(static role => $"{Describe(role.Key)} {string.Join(", ", role.Order())}");
        log.Info("The servers have changed (roster {0}{1}): {2}", now.Version, now.IsJoint ? ", joint" : "", string.Join("; ", roles));
        if (now.Find(self) is { } own && own.Address != before.Find(self)?.Address && own.Address != running)
            log.Warning("This server's address has changed to '{0}'. Restart it to use that address", own.Address);
    }

    public static void WriteDiskSpace(ILoggingAdapter log, DiskRoom before, DiskRoom now)
    {
        var (wasShort, isShort) = (before <= DiskRoom.Short, now <= DiskRoom.Short);
        if (isShort && !wasShort)
            log.Warning("The disk is full and accepts no more data until space is freed. Deletions work while its reserve lasts");
        else if (wasShort && !isShort)
            log.Warning("The disk has free space again");
    }

    public static void WriteDiskReport(ILoggingAdapter log, DiskReport report)
    {
        switch (report)
        {
            case DiskReport.Hanging r:
                log.Warning(
                    "A log write (fsync) is still outstanding after {0}. This server acknowledges no writes until it completes. "
                    + "Check the disk and the kernel log",
                    DurationText.Of(r.Duration));
                break;
            case DiskReport.Completed r:
                log.Warning("The outstanding log write (fsync) completed after {0}", DurationText.Of(r.Duration));
                break;
            case DiskReport.Slow r:
                log.Warning(
                    "Slow log writes (fsync over {0:F0} ms): {1} since the last report, the longest took {2:F0} ms. Check the disk's load",
                    LogWriter.SlowSync.TotalMilliseconds, r.Count, r.Longest.TotalMilliseconds);
                break;
            case DiskReport.Recovered:
                log.Info("Log writes (fsync) are fast again");
                break;
        }
    }

    private static void Write(ILoggingAdapter log, Roster roster, Notice notice)
    {
        switch (notice)
        {
            case Notice.ConfigurationRefused n when n.TheirConfiguration == n.OurConfiguration && n.TheirCluster != n.OurCluster:
                log.Error(
                    "Server {0} is ignored because its data belongs to cluster {1}, not to cluster {2}. Check its data directory",
                    roster.IdOf(n.Other), n.TheirCluster, n.OurCluster);
                break;
            case Notice.ConfigurationRefused n when roster.IsLogged && n.TheirCluster == ClusterId.None:
                log.Error(
                    "A server without data is ignored because its configuration differs. It acts as server {0}, but may be another. "
                    + "Start it with --join, and with the same lease and count-received settings as the others",
                    roster.IdOf(n.Other));
                break;
            case Notice.ConfigurationRefused n:
                log.Error(
                    "Server {0} is ignored because its configuration differs. Use the same servers, lease and count-received "
                    + "settings on all servers",
                    roster.IdOf(n.Other));
                break;
            case StoreNotice.ValuesDamaged damaged:
                log.Error(
                    "{0} values are damaged on disk, such as that of the key '{1}'. Reads of them fail until another server has sent them, "
                    + "their file is readable again, or they are set or deleted. Check the disk", damaged.Count, damaged.Key);
                break;
            case StoreNotice.ValuesPreloaded preloaded:
                log.Info("Preloaded {0} values, and {1} are only on disk", preloaded.Count, preloaded.ColdCount);
                break;
            case StoreNotice.ValuesRepaired:
                log.Info("No damaged value is left");
                break;
            case StoreNotice.StateUnreadable unreadable:
                log.Error(
                    "A write cannot be applied, because {0}. This server serves no clients until it has the data from another server",
                    unreadable.Reason);
                break;
            case StoreNotice.StateDiverged { Mismatch: var mismatch }:
                log.Error(
                    "This server's data has diverged: its checksum at entry {0} is {1}, the majority's is {2}. It serves no clients "
                    + "until it is repaired, which is automatic if all servers run the same build or repair-across-builds is on",
                    mismatch.Index, mismatch.Own, mismatch.Agreed);
                break;
            case StoreNotice.StateRepaired:
                log.Warning("This server's data was repaired and matches the majority's. It serves clients again");
                break;
            case StoreNotice.PeerDiverged n:
                log.Warning(
                    "The data of server {0} differs from the majority's. It serves no clients until it is repaired",
                    roster.IdOf(n.Replica));
                break;
            case StoreNotice.ChecksumsDisputed:
                log.Error("The servers' data differs and no majority agrees. Nothing is repaired. Start any server that is down");
                break;
            case Notice.ClusterBootstrapped n:
                log.Info("Bootstrapped a new cluster because all servers were empty (cluster id {0})", n.Cluster);
                break;
            case Notice.OperatorNeeded n:
                log.Warning("Not ready: {0}", n.Reason);
                break;
            case Notice.ClaimIgnored n:
                log.Warning(
                    "This server continues to serve its own cluster, although {0}. If that address is a mistake, correct it there with "
                    + "`akkakv member`. If this server has lost its data, stop it, move its data directory aside, and start it with {1}",
                    n.Claim, n.Claim.JoinArguments);
                break;
            case Notice.OriginChanged or Notice.ProofChanged:
                break; // A store that yields is logged as OperatorNeeded.
            case Notice.OwnStorageUninitialized:
                log.Warning("This server cannot lead because its storage is uninitialized and the cluster already has data");
                break;
            case Notice.StorageRejected n:
                log.Warning(
                    "Server {0} does not count towards the majority: its data directory holds storage {1}, but the cluster expects {2}",
                    roster.IdOf(n.Replica), n.Storage, n.Known);
                break;
            case Notice.StoodDown n:
                log.Warning("Stepping down as leader (epoch {0}): {1}", n.Epoch.Round, Describe(n.Reason));
                break;
            case Notice.BadRequests n:
                log.Warning("Server {0} sent {1} bytes of malformed requests, which were ignored", roster.IdOf(n.From), n.Length);
                break;
            case Notice.HolderSuspended n:
                log.Warning(
                    "Server {0} is delaying writes and loses its read lease for {1} s",
                    roster.IdOf(n.Replica), n.ReadmitAfter.TotalSeconds);
                break;
            case Notice.ClockSkewed { IsRecentStep: true } n:
                log.Warning(
                    "This machine's clock has jumped, and is {0} ahead of the cluster time. If that is a mistake, undo it now. The cluster "
                    + "time follows once the clocks of a majority have stayed there for a minute, and keys then expire",
                    DurationText.Of(n.Ahead));
                break;
            case Notice.ClockSkewed n:
                log.Warning(
                    "This machine's clock is {0} {1} the clocks of a majority of the servers, which key expiry follows. Correct the "
                    + "clocks that are wrong",
                    DurationText.Of(n.Ahead.Duration()), n.Ahead > TimeSpan.Zero ? "ahead of" : "behind");
                break;
            case Notice.RosterChanged:
                break; // Only a committed change is logged, by WriteRoster.
            case Notice.Removed:
                log.Warning("This server has been removed from the cluster, and is shutting down");
                break;
            default:
                log.Info("{0}", Describe(roster, notice));
                break;
        }
    }

    private static string Describe(Roster roster, Notice notice) => notice switch
    {
        Notice.StorageSeeded n => $"This server's storage is filled up to entry {n.Position.Index} and can vote again",
        Notice.EpochPromised n => $"Server {roster.IdOf(n.Epoch.Leader)} is the leader (epoch {n.Epoch.Round})",
        Notice.LogTruncated n => $"Dropped uncommitted entries {n.From} to {n.Last}",
        Notice.SnapshotInstalled n => $"Installed another server's snapshot at entry {n.Position.Index}",
        Notice.TakeoverStarted n => $"Requesting promises from all replicas to become the leader (epoch {n.Epoch.Round})",
        Notice.Leading n => $"This server now leads (epoch {n.Epoch.Round}), continuing the log after entry {n.Adopted.Index}",
        Notice.PrimaryChosen n => $"Server {roster.IdOf(n.Server)} is now the primary, to which Sentinel and proxies send clients",
        Notice.BarrierCommitted n => $"Committed entry {n.Barrier}, the first of epoch {n.Epoch.Round}, and all earlier entries",
        Notice.Deposed n => $"Abandoning epoch {n.Epoch.Round}: it is superseded by epoch {n.By.Round}",
        Notice.RejoinStarted n => $"Starting a new epoch to fill the uninitialized storage of server {roster.IdOf(n.Replica)}",
        Notice.HolderReadmitted n => $"Server {roster.IdOf(n.Replica)} may hold a read lease again",
        Notice.SnapshotOrdered n => $"Server {roster.IdOf(n.Replica)} needs a snapshot; server {roster.IdOf(n.Source)} sends it",
        Notice.LevelRaised n => $"Feature level {n.Level} is now active: all responding servers support it",
        StoreNotice.ChecksumsAgree => "A majority of the servers agrees on the data again",
        Notice.ClockRecovered => "This machine's clock agrees with those of the majority again",
        _ => notice.ToString(),
    };

    private static string Describe(StandDownReason reason) => reason switch
    {
        StandDownReason.DiskFull => "this server's disk is full",
        StandDownReason.DiskStalled => "this server's disk does not respond",
        StandDownReason.Diverged => "this server's data has diverged",
        _ => "lost contact with the majority or the local replica",
    };

    private static string Describe(RosterRole role) => role switch
    {
        RosterRole.Voter => "voters",
        RosterRole.Learner => "learners",
        RosterRole.ReadReplica => "read replicas",
        _ => "leaving",
    };
}
