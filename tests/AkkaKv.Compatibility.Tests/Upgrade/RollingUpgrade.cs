using AkkaKv.Compatibility.Tests.Recording;
using AkkaKv.Core;

namespace AkkaKv.Compatibility.Tests.Upgrade;

/// <summary>Replaces three real servers of a release by the current build, one at a time and under load.</summary>
internal sealed class RollingUpgrade : IDisposable
{
    private const int IncrementsPerStep = 100;
    private const int LeaderKillsMax = 10;

    private static readonly int[] Ids = [1, 2, 3];

    private readonly MixedBuildCluster _cluster = new(Ids.Length);
    private readonly List<AuditedClient> _clients = [];

    public static void Run(ServerBuild release)
    {
        using var upgrade = new RollingUpgrade();
        upgrade.RunFrom(release);
    }

    public void Dispose()
    {
        foreach (var client in _clients) client.Dispose();
        _cluster.Dispose();
    }

    private void RunFrom(ServerBuild release)
    {
        _cluster.Configure("snapshot-after = 1MiB");
        foreach (var id in Ids) _cluster.Start(id, release);
        WaitUntilReady();
        using (var client = _cluster[1].Connect()) RecordingWorkload.Fill(client, "log");
        _clients.AddRange(Ids.Select(id => new AuditedClient(_cluster, id)));
        var releasedLevel = Level();
        Verify($"three old servers at level {releasedLevel}");

        // The old leader goes last, so that it replicates to a new follower before a new leader replicates to an old one.
        var leader = Leader();
        var order = Ids.OrderBy(id => id == leader).ToList();
        Upgrade(order[0]);
        RunCorpus(order[0]);
        RollBack(order[0], release, releasedLevel);
        Upgrade(order[0]);
        KillLeader();
        Upgrade(order[1]);
        KillLeadersUntilNewBuildLeads();
        RunCorpus(order[2]);
        Assert.Equal(releasedLevel, Level());

        Upgrade(order[2]);
        _cluster[1].Process.WaitUntil(() => Level() == FeatureLevel.Current, $"level {FeatureLevel.Current} is committed");
        Verify($"level {FeatureLevel.Current} is committed");

        foreach (var id in Ids) TakeSnapshot(id, isCheckpoint: true);
        foreach (var id in Ids) _cluster[id].Kill();
        if (releasedLevel < FeatureLevel.Current) AssertRefusesData(release);
        foreach (var id in Ids) _cluster.Start(id, ServerBuild.Current);
        Verify("killed all servers, and restarted them from checkpoints");
        Console.WriteLine("The rolling upgrade passed.");
    }

    private void Upgrade(int id)
    {
        _cluster.Stop(id);
        _cluster.Start(id, ServerBuild.Current);
        Verify($"upgraded server {id}");
    }

    private void AssertRefusesData(ServerBuild release)
    {
        _cluster.Start(1, release);
        Wait.For(async () => Assert.NotEqual(0, await _cluster[1].WaitForExitAsync()));
        Assert.NotEmpty(_cluster[1].LogLinesWith($"level {FeatureLevel.Current}"));
    }

    private void RollBack(int id, ServerBuild release, int level)
    {
        TakeSnapshot(id, isCheckpoint: level >= FeatureLevel.V7);
        _cluster.Stop(id);
        _cluster.Start(id, release);
        Verify($"rolled server {id} back, after it had written a snapshot");
    }

    private void TakeSnapshot(int id, bool isCheckpoint)
    {
        _cluster[id].Ask("BGREWRITEAOF");
        Wait.For(() => _cluster[id].Process.WaitForOutputAsync("The requested snapshot is written"));
        Assert.Equal(isCheckpoint, Directory.GetFiles(_cluster[id].DataDirectory, "data-*").Length > 0);
    }

    private void KillLeadersUntilNewBuildLeads()
    {
        for (var kill = 0; kill < LeaderKillsMax; kill++)
        {
            KillLeader();
            if (_cluster[Leader()].Build == ServerBuild.Current) return;
        }

        Assert.Fail($"The old server leads after each of {LeaderKillsMax} kills.");
    }

    private void KillLeader()
    {
        var leader = Leader();
        _cluster[leader].Kill();
        foreach (var client in _clients) client.AwaitProgress(IncrementsPerStep);
        _cluster[leader].Start();
        Verify($"killed the leader, {Describe(leader)}");
    }

    /// <summary>Makes old and new servers apply every command and produce most errors.</summary>
    private void RunCorpus(int id)
    {
        using (var client = _cluster[id].Connect())
        {
            // An earlier run has created these, unless the release has no indexes and refuses the command.
            client.Pipeline([["FT.DROPINDEX", "corpus:hashes"], ["FT.DROPINDEX", "corpus:json"]]);
            RecordingWorkload.ExhaustBudgets(client);
            Corpus.RunCommands(client);
            Corpus.RunScripts(client);
        }

        Verify($"ran the corpus through {Describe(id)}, led by {Describe(Leader())}");
    }

    private void Verify(string step)
    {
        WaitUntilReady();
        foreach (var client in _clients) client.AwaitProgress(IncrementsPerStep);
        foreach (var client in _clients) client.Pause();
        try
        {
            var contents = Ids.Select(AuditAndDump).ToList();
            foreach (var id in Ids.Skip(1)) Lines.AssertEqual(contents[0], contents[id - 1], $"Servers 1 and {id} ({step})");
            Console.WriteLine($"ok: {step} ({_clients.Sum(static client => client.Increments)} increments acknowledged so far)");
        }
        finally
        {
            foreach (var client in _clients) client.Resume();
        }
    }

    private List<string> AuditAndDump(int id)
    {
        using var server = _cluster[id].Connect();
        foreach (var client in _clients) client.Audit(server);
        return [.. ContentDump.Keys(server), .. ContentDump.Users(server), .. ContentDump.Functions(server)];
    }

    private int Level()
    {
        var backup = _cluster.At("backup");
        File.Delete(backup);
        ServerBuild.Current.Run("backup", backup, "--servers", _cluster[1].Address);
        return Fixture.Load(backup).Level;
    }

    private int Leader()
    {
        using var client = _cluster[1].Connect();
        var leader = 0;
        _cluster[1].Process.WaitUntil(
            () =>
            {
                var info = client.Require("INFO", "all").Text.Split("\r\n");
                leader = Ids.FirstOrDefault(id => info.Contains($"leader:{_cluster[id].Address}"));
                return leader > 0;
            },
            "a leader is known");
        return leader;
    }

    private void WaitUntilReady()
    {
        // A server of 0.1.0 closes its client port for a second if it finds that the others have formed an Akka.NET cluster without it.
        foreach (var server in _cluster.Servers.Where(static server => server.Build == ServerBuild.Current))
            server.Process.WaitUntil(() => server.AkkaMembers == Ids.Length, "all servers are in one Akka.NET cluster");
        foreach (var id in Ids) _cluster.WaitUntilReady(id);
    }

    private string Describe(int id) => $"{(_cluster[id].Build == ServerBuild.Current ? "new" : "old")} server {id}";
}
