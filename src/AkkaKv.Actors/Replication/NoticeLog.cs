using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Event;
using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Actors;

/// <summary>
/// Writes all log lines about replication. They name servers by their configured id and epochs by their round, because operators do not see
/// slots or nonces.
/// </summary>
internal static class NoticeLog
{
    public static void Write(ILoggingAdapter log, ImmutableArray<Address> servers, List<Notice> notices)
    {
        foreach (var notice in notices)
            Write(log, servers, notice);
    }

    public static void WriteRefusal(ILoggingAdapter log, ImmutableArray<Address> servers, ReplicaId peer, string reason) =>
        log.Warning("The snapshot that {0} sends could not be taken: {1}", NameOf(servers, peer), reason);

    public static void WriteRoom(ILoggingAdapter log, DiskSpace before, DiskSpace now)
    {
        var (wasShort, isShort) = (before <= DiskSpace.Short, now <= DiskSpace.Short);
        if (isShort && !wasShort)
            log.Warning("The disk has too little room: nothing that needs more is written to it. Reads and deletions go on");
        else if (wasShort && !isShort)
            log.Warning("The disk has room again");
    }

    private static void Write(ILoggingAdapter log, ImmutableArray<Address> servers, Notice notice)
    {
        string Name(ReplicaId replica) => NameOf(servers, replica);

        switch (notice)
        {
            case Notice.ConfigurationRefused n when n.TheirConfiguration == n.OurConfiguration:
                log.Error(
                    "{0} belongs to another cluster and is ignored: its data is of {1}, here it is of {2}",
                    Name(n.Other), n.TheirCluster, n.OurCluster);
                break;
            case Notice.ConfigurationRefused n:
                log.Error(
                    "{0} has another configuration and is ignored: cluster {1}, configuration {2:x16}; "
                    + "here cluster {3}, configuration {4:x16}",
                    Name(n.Other), n.TheirCluster, n.TheirConfiguration, n.OurCluster, n.OurConfiguration);
                break;
            case Notice.StateDiverged { Mismatch: var mismatch }:
                log.Error(
                    "This server's data has diverged: its checksum at entry {0} is {1}, the majority's is {2}. It serves no clients "
                    + "until it is repaired, which is automatic if all servers run the same build or repair-across-builds is on",
                    mismatch.Index, mismatch.Own, mismatch.Agreed);
                break;
            case Notice.StateRepaired:
                log.Warning("This server's data was repaired and matches the majority's. It serves clients again");
                break;
            case Notice.PeerDiverged n:
                log.Warning("The data of {0} differs from the majority's. It serves no clients until it is repaired", Name(n.Replica));
                break;
            case Notice.ChecksumsDisputed:
                log.Error("The servers' data differs and no majority agrees. Nothing is repaired. Start any server that is down");
                break;
            case Notice.ClusterBootstrapped n:
                log.Info("A new cluster comes to life: {0}. All servers were empty.", n.Cluster);
                break;
            case Notice.OwnStoreUninitialized n:
                log.Warning("This server cannot lead: its store {0} is blank and the cluster is not new", n.Store);
                break;
            case Notice.StoreRejected n:
                log.Warning("{0} answers from store {1}, the cluster knows {2}: it is not counted", Name(n.Replica), n.Store, n.Known);
                break;
            case Notice.LeaderLostQuorum n:
                log.Warning("The leader of {0} has lost touch with a majority or with its own replica and stops leading", n.Epoch);
                break;
            case Notice.BadRequests n:
                log.Warning("{0} sent {1} bytes that no server of this version would send; they were ignored", Name(n.From), n.Length);
                break;
            case Notice.HolderSuspended n:
                log.Warning("{0} keeps writes waiting and gets no read lease for {1} s", Name(n.Replica), n.ReadmitAfter.TotalSeconds);
                break;
            case Notice.ClockSkewed n:
                log.Warning(
                    "The clock of this machine is {0} {1} the cluster's time, which those of most servers decide. No key expires by "
                    + "it, but set it right",
                    LengthOf(n.Ahead.Duration()), n.Ahead > TimeSpan.Zero ? "ahead of" : "behind");
                break;
            default:
                log.Info("{0}", Describe(servers, notice));
                break;
        }
    }

    private static string Describe(ImmutableArray<Address> servers, Notice notice) => notice switch
    {
        Notice.StoreSeeded n => $"The blank store was filled up to {n.Position} and votes again",
        Notice.EpochPromised n => $"Follows {n.Epoch}",
        Notice.LogTruncated n => $"Dropped uncommitted entries {n.From} to {n.Last}",
        Notice.SnapshotInstalled n => $"A snapshot at {n.Position} from another server replaced the state",
        Notice.TakeoverStarted n => $"Asks all replicas to promise {n.Epoch}",
        Notice.Leading n => $"Leads {n.Epoch} from {n.Adopted}",
        Notice.BarrierCommitted n => $"Everything before {n.Epoch} is committed, at {n.Barrier}",
        Notice.Deposed n => $"{n.Epoch} ended, {n.By} is later",
        Notice.RejoinStarted n => $"A new epoch begins so that the blank store of {NameOf(servers, n.Replica)} can be filled",
        Notice.HolderReadmitted n => $"{NameOf(servers, n.Replica)} may have a read lease again",
        Notice.SnapshotOrdered n => $"{NameOf(servers, n.Replica)} needs a snapshot; {NameOf(servers, n.Source)} sends it",
        Notice.LevelRaised n => $"All servers know feature level {n.Level}: it holds from now on",
        Notice.ChecksumsAgree => "A majority of the servers agrees on the data again",
        Notice.ClockRecovered => "The clock of this machine is right again",
        _ => notice.ToString(),
    };

    private static string LengthOf(TimeSpan time)
    {
        var (value, unit) = time.TotalHours >= 2 ? (time.TotalHours, "hours")
            : time.TotalMinutes >= 2 ? (time.TotalMinutes, "minutes")
            : (time.TotalSeconds, "seconds");
        return string.Create(CultureInfo.InvariantCulture, $"{value:F1} {unit}");
    }

    private static string NameOf(ImmutableArray<Address> servers, ReplicaId replica) =>
        $"{servers[replica.Slot].Host}:{servers[replica.Slot].Port}";
}
