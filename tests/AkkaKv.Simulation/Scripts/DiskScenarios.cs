using AkkaKv.Core;
using AkkaKv.SimulatedStorage;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Scripts;

/// <summary>Stories of disks: put back, lost, full.</summary>
internal static class DiskScenarios
{
    /// <summary>Hole H33: a backup of the same epoch is put back under a server that had acknowledged more.</summary>
    public static void BackupOfTheSameEpoch(ScenarioDriver stage)
    {
        stage.Begin(0);
        var image = stage.Servers[1].Disk.Copy();
        WriteEverywhere(stage, 0);
        RollBackAndReseed(stage, image);
    }

    /// <summary>Hole H33: the backup is older than the promise to the present leader.</summary>
    public static void BackupOfAnOlderEpoch(ScenarioDriver stage)
    {
        stage.Begin(0);
        var image = stage.Servers[1].Disk.Copy();
        stage.Servers[0].StopLeader(cleanly: true);
        stage.Lead(2);
        stage.RunUntil(
            () => stage.Servers.All(static server => server.Replica!.Status is { Ready: true, Leader.Slot: 2 }), "server 3 leads");
        WriteEverywhere(stage, 2);
        RollBackAndReseed(stage, image);
    }

    /// <summary>
    /// Hole H33: a disk is lost and filled again, and then a copy from before the loss is put back, under a leader that never heard of
    /// that store. Its server may be the one that is to lead.
    /// </summary>
    public static void CopyFromBeforeTheLoss(ScenarioDriver stage, bool leads)
    {
        stage.Begin(0);
        var image = stage.Servers[1].Disk.Copy();
        stage.LoseDisk(1);
        stage.RunUntil(() => stage.Servers[1].Durable?.Mode == StoreMode.Voter, "the new store of server 2 is filled", 15_000);
        stage.Kill(1);
        stage.Servers[0].StopLeader(cleanly: true);
        if (leads)
        {
            stage.RollBackDisk(1, image);
            stage.Lead(1);
            stage.RunUntil(() => stage.Servers[1].Leader is null, "server 2 finds that it cannot lead");
        }

        stage.Lead(2);
        stage.RunUntil(() => stage.Servers[2].Replica!.Status is { Ready: true, Leader.Slot: 2 }, "server 3 leads");
        if (!leads) stage.RollBackDisk(1, image);
        AwaitReseeding(stage);
    }

    /// <summary>
    /// A disk is lost under one leader and filled again, lost under another and filled again. Then the first leads once more, before it
    /// hears of that server: what it knew of its store is not so any more.
    /// </summary>
    public static void LossesUnderTwoLeaders(ScenarioDriver stage)
    {
        stage.Begin(0);
        LoseDiskAndReseed(stage, leader: 0);
        stage.Lead(2);
        stage.RunUntil(() => AllFollow(stage, leader: 2), "server 3 leads", 15_000);
        LoseDiskAndReseed(stage, leader: 2);

        stage.Filter = static envelope => envelope.IsFrom(1) || envelope.IsTo(1) ? Delivery.Lost : Delivery.Normal;
        stage.Servers[2].StopLeader(cleanly: false);
        stage.RunUntil(() => stage.Servers[0].Replica!.Status is { Ready: true, Leader.Slot: 0 }, "server 1 leads again", 15_000);
        stage.Filter = static _ => Delivery.Normal;
        stage.RunUntil(() => AllFollow(stage, leader: 0), "server 2 is one of them");
        stage.Finish();
    }

    /// <summary>A disk is lost again and again, and power goes at the next call each time while the new store is made.</summary>
    public static void NewStoreAtEveryCall(ScenarioDriver stage)
    {
        const int CallsToMakeStore = 18;
        stage.Begin(0);
        for (var calls = 1; calls <= CallsToMakeStore; calls++)
        {
            stage.Servers[1].CrashInside(new FileCrash(FileWork.Start, calls, FaultKind.CrashAfter, PowerLoss.LosesAll));
            stage.LoseDisk(1);
            stage.RunUntil(() => stage.Servers[1].Durable?.Mode == StoreMode.Voter, "the new store of server 2 is filled", 15_000);
        }

        stage.Finish();
        var crashes = stage.Cluster.Crashes[(int)FileWork.Start];
        if (crashes < CallsToMakeStore - 3) throw new ScenarioFailedException($"power went in {crashes} calls only");
    }

    /// <summary>
    /// A store was damaged and set aside; while the leader's new epoch waits for its first entry to commit, the disk of the only other
    /// voter is full, and its server starts again in the middle of it.
    /// </summary>
    public static void RejoinBesideFullDisk(ScenarioDriver stage, bool leaderIsFull, bool restarts)
    {
        stage.Begin(0);
        stage.LoseDisk(2);
        var full = stage.Servers[leaderIsFull ? 0 : 1];
        var epoch = stage.Servers[0].Leader!.Epoch;
        stage.RunUntil(() => epoch < stage.Servers[0].Leader!.Epoch, "the leader begins an epoch for the blank store");
        full.Fill(isFull: true);
        stage.Run(300);
        if (restarts)
        {
            stage.Kill(1);
            stage.Run(200);
            stage.Servers[1].Start();
        }

        for (var i = 0; i < 40; i++)
        {
            stage.Put(0);
            stage.Run(100);
        }

        full.Fill(isFull: false);
        var write = stage.Put(0);
        stage.RunUntil(() => write.IsDone, "the client is answered");
        stage.RunUntil(() => stage.Servers[2].Durable!.Mode == StoreMode.Voter, "the blank store is filled", 15_000);
        stage.Finish();
    }

    /// <summary>
    /// Rule R19. Disks are small, and a client writes until nothing more is taken; then the leader dies. The others find another one,
    /// answer reads, and take deletions, until there is room again.
    /// </summary>
    public static void FullCluster(ScenarioDriver stage)
    {
        stage.Begin(0);
        foreach (var server in stage.Servers) server.Disk.CapacityBytes = server.Disk.UsedBytes + (1024 * 1024);
        var keys = 0;
        while (Succeeds(stage, stage.Put(0, $"large-{keys}", bytes: 16 * 1024))) keys++;
        if (keys < 10) throw new ScenarioFailedException($"only {keys} values are taken");

        stage.Kill(0);
        stage.Lead(1);
        stage.RunUntil(
            () => stage.Servers.Skip(1).All(static server => server.Replica!.Status is { Ready: true, Leader.Slot: 1 }), "server 2 leads");
        if (!Succeeds(stage, stage.Get(2))) throw new ScenarioFailedException("a read is refused");
        for (var i = 0; i < keys; i++)
        {
            if (!Succeeds(stage, stage.Delete(2, $"large-{i}"))) throw new ScenarioFailedException($"deletion {i} of {keys} is refused");
        }

        stage.RunUntil(() => Succeeds(stage, stage.Put(2)), "there is room again", 15_000);
        stage.Finish();
    }

    private static bool Succeeds(ScenarioDriver stage, SimulatedRequest request)
    {
        stage.RunUntil(() => request.IsDone, "the client is answered", 15_000);
        return request.HasResult;
    }

    private static bool AllFollow(ScenarioDriver stage, int leader) =>
        stage.Servers.All(server => server.Replica!.Status is { Ready: true, Leader: { } followed } && followed.Slot == leader);

    private static void LoseDiskAndReseed(ScenarioDriver stage, int leader)
    {
        stage.LoseDisk(1);
        stage.RunUntil(() => stage.Servers[1].Durable?.Mode == StoreMode.Voter, "the new store of server 2 is filled", 15_000);
        stage.RunUntil(() => AllFollow(stage, leader), "all are ready");
    }

    private static void WriteEverywhere(ScenarioDriver stage, int leader)
    {
        for (var i = 0; i < 3; i++)
        {
            var write = stage.Put(leader);
            stage.RunUntil(() => write.HasResult, "a write commits");
        }

        stage.Run(200);
    }

    private static void RollBackAndReseed(ScenarioDriver stage, SimulatedFileSystem image)
    {
        stage.RollBackDisk(1, image);
        AwaitReseeding(stage);
    }

    private static void AwaitReseeding(ScenarioDriver stage)
    {
        stage.RunUntil(() => stage.Servers[1].HasRefusedDisk, "server 2 notices that its disk went back", 200);
        stage.Servers[1].Start();
        stage.RunUntil(() => stage.Servers[1].Durable?.Mode == StoreMode.Voter, "server 2 is filled", 15_000);
        stage.Finish();
    }
}
