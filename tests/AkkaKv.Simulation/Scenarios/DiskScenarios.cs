using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Scenarios;

/// <summary>Scenarios with disks that are rolled back, lost or full.</summary>
internal static class DiskScenarios
{
    /// <summary>
    /// Hazard H33: a server's disk is rolled back to a copy from the same epoch, after the server has acknowledged more entries.
    /// </summary>
    public static void BackupOfTheSameEpoch(ScenarioDriver driver)
    {
        driver.Begin(0);
        var image = driver.Servers[1].Disk.Copy();
        WriteEverywhere(driver, 0);
        RollBackAndReseed(driver, image);
    }

    /// <summary>Hazard H33: a server's disk is rolled back to a copy that predates its promise to the current leader.</summary>
    public static void BackupOfAnOlderEpoch(ScenarioDriver driver)
    {
        driver.Begin(0);
        var image = driver.Servers[1].Disk.Copy();
        driver.Servers[0].StopLeader(cleanly: true);
        driver.Lead(2);
        driver.RunUntil(
            () => driver.Servers.All(static server => server.Replica!.Status is { Ready: true, Leader.Ordinal: 2 }), "server 3 leads");
        WriteEverywhere(driver, 2);
        RollBackAndReseed(driver, image);
    }

    /// <summary>
    /// Rule R24. A server delivers a script's message, and its disk is rolled back. After its restart it first receives an old commit
    /// index, and then the script's entry from a new leader, which cannot detect the rollback.
    /// </summary>
    public static void LateCommitAfterARollback(ScenarioDriver driver)
    {
        const string Publish = "redis.call('publish', 'news', 'text')";
        var delivered = (PublishRecorder)driver.Servers[1].Changes.Subscribers!;
        driver.Begin(0);
        driver.Filter = static sent => sent.IsTo(1) && sent.Message is Message.Advance ? Delivery.Duplicated : Delivery.Normal;
        WriteEverywhere(driver, 0);
        var (image, late) = (driver.Servers[1].Disk.Copy(), driver.Held[^1]);
        driver.Filter = static _ => Delivery.Normal;
        driver.PutByScript(0, Publish);
        driver.RunUntil(() => delivered.Count == 1, "server 2 delivers the message");

        driver.Servers[0].StopLeader(cleanly: true);
        driver.Run(200);
        driver.RollBackDisk(1, image);
        driver.RunUntil(() => driver.Servers[1].Replica is not null, "server 2 has recovered");
        driver.Deliver(late);
        driver.Run(20);
        driver.Lead(2);
        driver.RunUntil(() => AllFollow(driver, leader: 2), "server 3 leads");

        driver.PutByScript(2, Publish);
        driver.RunUntil(() => delivered.Count == 2, "server 2 delivers a new message");
        driver.Finish();
    }

    /// <summary>
    /// Hazard H33: a disk is lost and reseeded, and then rolled back to a copy from before the loss, under a leader that has never seen
    /// that storage. If <paramref name="leads"/> is true, the affected server tries to lead first.
    /// </summary>
    public static void CopyFromBeforeTheLoss(ScenarioDriver driver, bool leads)
    {
        driver.Begin(0);
        var image = driver.Servers[1].Disk.Copy();
        driver.LoseDisk(1);
        driver.RunUntil(() => driver.Servers[1].Durable?.Mode == StoreMode.Voter, "the new storage of server 2 is seeded", 15_000);
        driver.Kill(1);
        driver.Servers[0].StopLeader(cleanly: true);
        if (leads)
        {
            driver.RollBackDisk(1, image);
            driver.Lead(1);
            driver.RunUntil(() => driver.Servers[2].Durable!.Promised.Leader.Ordinal == 1, "server 3 promises to server 2");
            driver.RunUntil(() => driver.Servers[1].Leader!.Phase == LeaderPhase.Dormant, "server 2 finds that it cannot lead", 100);
        }

        driver.Lead(2);
        driver.RunUntil(() => driver.Servers[2].Replica!.Status is { Ready: true, Leader.Ordinal: 2 }, "server 3 leads");
        if (!leads) driver.RollBackDisk(1, image);
        AwaitReseeding(driver);
    }

    /// <summary>
    /// A disk is lost and reseeded under one leader, and again under another. Then the first server leads again before it receives a
    /// message from the affected server, so its knowledge of that storage is outdated.
    /// </summary>
    public static void LossesUnderTwoLeaders(ScenarioDriver driver)
    {
        driver.Begin(0);
        LoseDiskAndReseed(driver, leader: 0);
        driver.Lead(2);
        driver.RunUntil(() => AllFollow(driver, leader: 2), "server 3 leads", 15_000);
        LoseDiskAndReseed(driver, leader: 2);

        driver.Filter = static envelope => envelope.IsFrom(1) || envelope.IsTo(1) ? Delivery.Lost : Delivery.Normal;
        driver.Servers[2].StopLeader(cleanly: false);
        driver.RunUntil(() => driver.Servers[0].Replica!.Status is { Ready: true, Leader.Ordinal: 0 }, "server 1 leads again", 15_000);
        driver.Filter = static _ => Delivery.Normal;
        driver.RunUntil(() => AllFollow(driver, leader: 0), "server 2 follows server 1");
        driver.Finish();
    }

    /// <summary>
    /// A disk is lost repeatedly. Each time, the power fails one file system call later during the creation of the new storage.
    /// </summary>
    public static void NewStorageAtEveryCall(ScenarioDriver driver)
    {
        const int CallsToMakeStorage = 18;
        driver.Begin(0);
        for (var calls = 1; calls <= CallsToMakeStorage; calls++)
        {
            driver.Servers[1].CrashInside(new FileCrash(FileWork.Start, calls, FaultKind.CrashAfter, PowerLoss.LosesAll));
            driver.LoseDisk(1);
            driver.RunUntil(() => driver.Servers[1].Durable?.Mode == StoreMode.Voter, "the new storage of server 2 is seeded", 15_000);
        }

        driver.Finish();
        var crashes = driver.Cluster.Crashes[(int)FileWork.Start];
        if (crashes < CallsToMakeStorage - 3) throw new ScenarioFailedException($"the power failed in only {crashes} calls");
    }

    /// <summary>
    /// One server's storage is lost. While the leader's new epoch waits for its first entry to commit, the disk of one of the two remaining
    /// voters is full. If <paramref name="restarts"/> is true, the follower also restarts meanwhile.
    /// </summary>
    public static void RejoinBesideFullDisk(ScenarioDriver driver, bool leaderIsFull, bool restarts)
    {
        driver.Begin(0);
        driver.LoseDisk(2);
        var full = driver.Servers[leaderIsFull ? 0 : 1];
        var epoch = driver.Servers[0].Leader!.Epoch;
        driver.RunUntil(() => epoch < driver.Servers[0].Leader!.Epoch, "the leader starts an epoch for the uninitialized storage");
        full.Fill(isFull: true);
        driver.Run(300);
        if (restarts)
        {
            driver.Kill(1);
            driver.Run(200);
            driver.Servers[1].Start();
        }

        for (var i = 0; i < 40; i++)
        {
            driver.Put(0);
            driver.Run(100);
        }

        full.Fill(isFull: false);
        var write = driver.Put(0);
        driver.RunUntil(() => write.IsDone, "the client is answered");
        driver.RunUntil(() => driver.Servers[2].Durable!.Mode == StoreMode.Voter, "the uninitialized storage is seeded", 15_000);
        driver.Finish();
    }

    /// <summary>
    /// Rule R19. A client writes to small disks until writes are refused, and then the leader dies. The other servers elect a leader, serve
    /// reads and accept deletions until there is free space again.
    /// </summary>
    public static void FullCluster(ScenarioDriver driver)
    {
        driver.Begin(0);
        foreach (var server in driver.Servers) server.Disk.CapacityBytes = server.Disk.UsedBytes + (1024 * 1024);
        var keys = 0;
        while (Succeeds(driver, driver.Put(0, $"large-{keys}", bytes: 16 * 1024))) keys++;
        if (keys < 10) throw new ScenarioFailedException($"only {keys} writes were accepted");

        driver.Kill(0);
        driver.Lead(1);
        driver.RunUntil(
            () => driver.Servers.Skip(1)
                .All(static server => server.Replica!.Status is { Ready: true, Leader.Ordinal: 1 }), "server 2 leads");
        if (!Succeeds(driver, driver.Get(2))) throw new ScenarioFailedException("a read is refused");
        for (var i = 0; i < keys; i++)
        {
            if (!Succeeds(driver, driver.Delete(2, $"large-{i}"))) throw new ScenarioFailedException($"deletion {i} of {keys} is refused");
        }

        driver.RunUntil(() => Succeeds(driver, driver.Put(2)), "writes are accepted again", 15_000);
        driver.Finish();
    }

    /// <summary>
    /// Rule R19. Short commands fill the disks with large values. Commands that add no data then fill several segments, and deletions
    /// end the shortage.
    /// </summary>
    public static void DataOutgrowsItsLog(ScenarioDriver driver)
    {
        driver.Begin(0);
        foreach (var server in driver.Servers) server.Disk.CapacityBytes = server.Disk.UsedBytes + (1024 * 1024);
        var keys = 0;
        while (driver.Execute(0, "SETBIT", $"bits-{keys}", "80000", "1") == ReplyStatus.Committed)
        {
            driver.Run(20);
            if (++keys > 100) throw new ScenarioFailedException("the data no longer fits on the disks");
        }

        var missing = new string('x', 8_000);
        for (var bytes = 0; bytes < 2 * 1024 * 1024; bytes += missing.Length)
        {
            if (driver.Execute(0, "DEL", missing) != ReplyStatus.Committed)
                throw new ScenarioFailedException($"the log is stuck after {bytes} bytes");
        }

        for (var i = 0; i < keys; i++) driver.Execute(0, "DEL", $"bits-{i}");
        driver.RunUntil(() => Succeeds(driver, driver.Put(0)), "writes are accepted again", 15_000);
        driver.Finish();
    }

    /// <summary>
    /// Rule R19. Storage is being seeded when its server dies, or is cut off from the others, for a long time. Nobody keeps a file of that
    /// transfer, and the storage is seeded when it returns.
    /// </summary>
    public static void TransferIsCutOff(ScenarioDriver driver, bool receiverDies)
    {
        driver.Begin(0);
        for (var i = 0; i < 8; i++) Succeeds(driver, driver.Put(0, $"large-{i}", bytes: 16 * 1024));
        driver.Filter = static sent => sent.Message is Message.SnapshotChunk { Offset: > 0 } ? Delivery.Lost : Delivery.Normal;
        driver.LoseDisk(2);
        driver.RunUntil(() => driver.Servers[2].TransferFiles > 0, "server 3 receives a snapshot", 15_000);
        if (receiverDies) driver.Kill(2);
        driver.Filter = static sent => sent.IsFrom(2) || sent.IsTo(2) ? Delivery.Lost : Delivery.Normal;

        driver.Run(driver.Cluster.SettingsOf(driver.Servers[0].Id).TransferTimeout.TotalMilliseconds + 1_000);
        if (Array.FindLast(driver.Servers, static server => server.TransferFiles > 0) is { } holder)
            throw new SafetyViolationException($"R19: server {holder.Id.Ordinal + 1} keeps the file of a stalled transfer");

        driver.Filter = static _ => Delivery.Normal;
        driver.Servers[2].Start();
        driver.RunUntil(() => driver.Servers[2].Durable?.Mode == StoreMode.Voter, "server 3 is seeded", 15_000);
        driver.Finish();
    }

    private static bool Succeeds(ScenarioDriver driver, SimulatedRequest request)
    {
        driver.RunUntil(() => request.IsDone, "the client is answered", 15_000);
        return request.HasResult;
    }

    private static bool AllFollow(ScenarioDriver driver, int leader) =>
        driver.Servers.All(server => server.Replica!.Status is { Ready: true, Leader: { } followed } && followed.Ordinal == leader);

    private static void LoseDiskAndReseed(ScenarioDriver driver, int leader)
    {
        driver.LoseDisk(1);
        driver.RunUntil(() => driver.Servers[1].Durable?.Mode == StoreMode.Voter, "the new storage of server 2 is seeded", 15_000);
        driver.RunUntil(() => AllFollow(driver, leader), "all are ready");
    }

    private static void WriteEverywhere(ScenarioDriver driver, int leader)
    {
        for (var i = 0; i < 3; i++)
        {
            var write = driver.Put(leader);
            driver.RunUntil(() => write.HasResult, "a write commits");
        }

        driver.Run(200);
    }

    private static void RollBackAndReseed(ScenarioDriver driver, SimulatedFileSystem image)
    {
        driver.RollBackDisk(1, image);
        AwaitReseeding(driver);
    }

    private static void AwaitReseeding(ScenarioDriver driver)
    {
        driver.RunUntil(() => driver.Servers[1].HasRefusedDisk, "server 2 detects that its disk was rolled back", 200);
        driver.Servers[1].Start();
        driver.RunUntil(() => driver.Servers[1].Durable?.Mode == StoreMode.Voter, "server 2 is seeded", 15_000);
        driver.Finish();
    }
}
