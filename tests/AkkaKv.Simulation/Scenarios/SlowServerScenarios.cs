using AkkaKv.Core;
using AkkaKv.Core.Replication;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>Scenarios in which one server is slow, or all are distant (R10, R18). They measure writes in simulated time.</summary>
internal static class SlowServerScenarios
{
    /// <summary>The factor by which one sick server may raise the median latency of writes.</summary>
    private const double SlowdownMax = 1.5;

    public static WriteLoad Light { get; } = new(IntervalMilliseconds: 40);

    public static WriteLoad Heavy { get; } = new(Clients: 3);

    public static void SlowDisk(StoreRules rules, WriteLoad load, int ordinal, double syncMilliseconds) =>
        OneSickServer(rules, load, ordinal, cluster => SetSyncTime(cluster, ordinal, syncMilliseconds));

    public static void DistantFollower(StoreRules rules, WriteLoad load, double roundTrip) =>
        OneSickServer(rules, load, 2, cluster => cluster.MoveAway(2, roundTrip));

    /// <summary>A follower stops for 200 ms of every second. It soon has to keep up for longer than it runs.</summary>
    public static void StutteringFollower(StoreRules rules)
    {
        var cluster = Start(rules);
        var healthy = cluster.Write(Light, 1_000);
        for (var second = 0; second < 5; second++)
        {
            cluster.Servers[2].Pause();
            var paused = cluster.Write(Light, 200);
            cluster.Servers[2].Resume();
            var running = cluster.Write(Light, 800);
            if (second < 2) continue; // The simulation readmits a replica after half a second at first.
            ExpectUnaffected(healthy, paused);
            Expect(running.LeaseShare == 0, "the follower is readmitted between its pauses");
        }

        cluster.Finish();
    }

    /// <summary>With option R a slow disk delays no write, so its replica keeps its lease.</summary>
    public static void SlowDiskWithCountReceived(StoreRules rules)
    {
        var cluster = new TimedCluster(rules, TimedCluster.DefaultPlan with { CountReceived = true });
        var healthy = cluster.Write(Light, 1_000);
        SetSyncTime(cluster, 2, 30);
        var sick = cluster.Write(Light, 3_000);
        ExpectUnaffected(healthy, sick);
        Expect(sick.LeaseShare == 1, "the replica loses its lease");
        cluster.Finish();
    }

    /// <summary>Every server is descheduled now and then for several times the duration of a write.</summary>
    public static void BusyMachine(StoreRules rules, WriteLoad load, double milliseconds)
    {
        var cluster = Start(rules);
        var random = new Prng(1);
        cluster.Delay = _ => random.Chance(0.1) ? 15 * random.NextDouble() : 0.3 * random.NextDouble();
        SetSyncTime(cluster, 2, 1); // One server is usually the last, but only by a little.
        ExpectAllLeases(cluster, load, milliseconds);
    }

    /// <summary>The servers share a disk that takes 5 ms for each of them, always in the same order.</summary>
    public static void SharedDisk(StoreRules rules)
    {
        var cluster = Start(rules);
        cluster.Delay = static envelope => envelope.Message is Message.Acknowledged ? 5 * (envelope.From.Ordinal + 1) : 0;
        ExpectAllLeases(cluster, Light, 3_000);
    }

    /// <summary>One follower's link carries only 25 MB/s, which is supported.</summary>
    public static void LargeEntries(StoreRules rules)
    {
        var cluster = Start(rules);
        cluster.Delay = static envelope => envelope.Message is Message.Replicate replicate && envelope.IsTo(2)
            ? replicate.Entries.Sum(static entry => entry.EncodedLength) / 25_000.0 : 0;
        ExpectAllLeases(cluster, Light with { ValueBytes = 120_000 }, 1_000);
    }

    /// <summary>Heartbeats show whether a follower is still distant, so it needs no writes to be judged.</summary>
    public static void DistantFollowerInIdleCluster(StoreRules rules)
    {
        var cluster = Start(rules);
        cluster.MoveAway(2, 40);
        cluster.Write(Light, 1_000);
        cluster.Idle(5_000);
        Expect(!cluster.HoldsLease(2), "the distant follower is readmitted");
        cluster.MoveAway(2, 0);
        cluster.Idle(1_500);
        Expect(cluster.HoldsLease(2), "the follower is not readmitted after its recovery");
        cluster.Finish();
    }

    /// <summary>Only a write shows whether a disk is still slow. The replica is readmitted, and delays one write if it is.</summary>
    public static void SlowDiskInIdleCluster(StoreRules rules)
    {
        var cluster = Start(rules);
        var healthy = cluster.Write(Light, 1_000);
        SetSyncTime(cluster, 2, 15);
        cluster.Write(Light, 1_000);
        cluster.Idle(2_000);
        Expect(cluster.HoldsLease(2), "the follower is not readmitted");
        ExpectUnaffected(healthy, cluster.Write(Light, 280));
        cluster.Finish();
    }

    /// <summary>A follower's disk hangs, and it falls far behind. Writes are throttled until it is clear that it does not gain.</summary>
    public static void FollowerThatDoesNotGain(StoreRules rules)
    {
        var cluster = new TimedCluster(rules, TimedCluster.DefaultPlan with { LogTailBytes = 512 * 1024 });
        var burst = new WriteLoad(ValueBytes: 60_000);
        var healthy = cluster.Write(burst, 15);
        SetSyncTime(cluster, 2, 10_000);
        cluster.Write(burst with { IntervalMilliseconds = 40 }, 400);
        Expect(cluster.Write(burst, 30).Median > 2 * healthy.Median, "writes are not throttled for a follower that has just fallen behind");
        cluster.Write(Light, 1_000);
        ExpectUnaffected(healthy, cluster.Write(burst, 15));
        cluster.Finish();
    }

    /// <summary>All servers are far apart. Concurrent writes take one round trip at the leader, and two at a follower.</summary>
    public static void LongLinks(StoreRules rules, double roundTrip, int ordinal)
    {
        var cluster = Start(rules);
        cluster.Delay = _ => roundTrip / 2;
        cluster.Idle(1_500);
        var writes = cluster.Write(new WriteLoad(Clients: 32, Ordinal: ordinal), 20 * roundTrip);
        var roundTrips = ordinal == 0 ? 1 : 2;
        Expect(writes.Median < (roundTrips + 0.2) * roundTrip, $"a write takes {writes.Median / roundTrip:F2} round trips");
        var peers = cluster.Servers[0].Replica!.Status.Peers;
        Expect(peers.All(static peer => peer.Condition == PeerCondition.Healthy), "a server is suspended");
        cluster.Finish();
    }

    /// <summary>On a fast network each entry has the writes of about half of the clients, however slow the disks are.</summary>
    public static void BatchesOnFastNetwork(StoreRules rules, double syncMilliseconds)
    {
        var cluster = Start(rules);
        for (var ordinal = 0; ordinal < cluster.Servers.Length; ordinal++) SetSyncTime(cluster, ordinal, syncMilliseconds);
        var writes = cluster.Write(new WriteLoad(Clients: 32), 60 * syncMilliseconds);
        Expect(writes.WritesPerEntry > 14, $"an entry has {writes.WritesPerEntry:F1} writes");
        cluster.Finish();
    }

    /// <summary>After the first second the sick server delays no write and has no lease. It gets its lease back when it recovers.</summary>
    private static void OneSickServer(StoreRules rules, WriteLoad load, int ordinal, Action<TimedCluster> fault)
    {
        var cluster = Start(rules);
        var healthy = cluster.Write(load, load == Heavy ? 100 : 1_000);
        fault(cluster);
        cluster.Write(load, 1_000);
        var sick = cluster.Write(load, load == Heavy ? 700 : 5_000);
        ExpectUnaffected(healthy, sick);
        Expect(sick.LeaseShare == 0, "the sick server is readmitted");

        cluster.MoveAway(ordinal, 0);
        cluster.Servers[ordinal].DiskSlowness = 1;

        // The recovery begins when the last slow sync has ended. One in fifty takes ten times as long as the others.
        var durable = cluster.Servers[ordinal].Durable!.Last;
        for (var i = 0; i < 600 && cluster.Servers[ordinal].Durable!.Last == durable; i++) cluster.Write(load, 10);
        cluster.Write(load, load == Heavy ? 1_000 : 4_000);
        Expect(cluster.HoldsLease(ordinal), "the server is not readmitted after its recovery");
        cluster.Finish();
    }

    private static TimedCluster Start(StoreRules rules) => new(rules, TimedCluster.DefaultPlan);

    private static void SetSyncTime(TimedCluster cluster, int ordinal, double milliseconds) =>
        cluster.Servers[ordinal].DiskSlowness = milliseconds / TimedCluster.DefaultPlan.SyncMilliseconds;

    private static void ExpectAllLeases(TimedCluster cluster, WriteLoad load, double milliseconds)
    {
        var share = cluster.Write(load, milliseconds).LeaseShare;
        Expect(share == 1, $"all servers hold leases at only {share:P0} of the writes");
        cluster.Finish();
    }

    private static void ExpectUnaffected(WriteStatistics healthy, WriteStatistics sick) =>
        Expect(sick.Median <= SlowdownMax * healthy.Median, $"writes take {sick.Median:F1} ms instead of {healthy.Median:F1} ms");

    private static void Expect(bool condition, string failure)
    {
        if (!condition) throw new ScenarioFailedException(failure);
    }
}
