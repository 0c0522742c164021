using AkkaKv.Faults.Tests.Processes;

namespace AkkaKv.Faults.Tests.Faults;

/// <summary>Injects faults one at a time, chosen by a seed. After each fault is undone, the cluster must recover by itself.</summary>
internal sealed class FaultInjector(FaultCluster cluster, Prng random)
{
    private const int ExitDamaged = 3;
    private const int ExitFailed = 1;

    private static readonly TimeSpan ClientTimeout = TimeSpan.FromSeconds(7);

    private static readonly ClusterFault[] FileFaults = [ClusterFault.TruncateFile, ClusterFault.FlipBit];

    private readonly LastingFaults _lasting = new(cluster, random.Fork());

    /// <summary>The faults that are available for this cluster on this machine.</summary>
    public IReadOnlyList<ClusterFault> Available { get; } =
        [.. Enum.GetValues<ClusterFault>().Where(kind => kind.UnavailableReason(cluster) is null)];

    /// <summary>Chooses a random available fault.</summary>
    public ClusterFault Choose() => Available[random.Next(Available.Count)];

    /// <summary>Injects a fault, undoes it, and waits until every server is ready.</summary>
    /// <returns>The unaffected servers, at which stalls are measured.</returns>
    public async Task<IReadOnlyList<ServerUnderTest>> InjectAsync(ClusterFault kind)
    {
        var leader = await cluster.LeaderAsync();
        var victim = ChooseVictim(kind, leader);
        foreach (var server in cluster.Servers)
            server.Annotate($"fault: {kind} of server {victim.Id}; server {leader.Id} leads");
        IReadOnlyList<ServerUnderTest> unaffected = kind == ClusterFault.KillAll ? [] : [.. cluster.Others(victim)];
        switch (kind)
        {
            case ClusterFault.KillFollower or ClusterFault.KillLeader:
                victim.Kill();
                await PauseAsync(500, 4_000);
                break;
            case ClusterFault.KillAll:
                foreach (var server in cluster.Servers)
                    server.Kill();
                break;
            case ClusterFault.PauseFollower or ClusterFault.PauseLeader:
                await FreezeAsync(victim, 450, 1_800);
                break;
            case ClusterFault.FreezeFollower or ClusterFault.FreezeLeader:
                await FreezeAsync(victim, 3_500, 8_000);
                break;
            case ClusterFault.FreezeUntilDowned:
                await FreezeAsync(victim, 27_000, 32_000);
                break;
            case ClusterFault.Stutter:
                await StutterAsync(victim);
                break;
            case ClusterFault.Restart:
                await victim.StopCleanlyAsync();
                await PauseAsync(100, 1_000);
                break;
            case ClusterFault.TruncateFile or ClusterFault.FlipBit:
                await DamageAsync(kind, victim);
                break;
            case ClusterFault.FillDisk:
                await FillDiskAsync(victim);
                break;
            default:
                unaffected = await _lasting.BeginAsync(kind, victim, leader);
                await PauseAsync(500, 8_000);
                break;
        }

        await cluster.HealAsync();
        return unaffected;
    }

    private ServerUnderTest ChooseVictim(ClusterFault kind, ServerUnderTest leader) => kind.Victim() switch
    {
        VictimRole.Leader => leader,
        VictimRole.Follower => cluster.Others(leader).ElementAt(random.Next(cluster.Servers.Count - 1)),
        VictimRole.Successor => cluster.Others(leader).MinBy(static server => server.StartedAt)!,
        _ => cluster.Servers[random.Next(cluster.Servers.Count)],
    };

    private Task PauseAsync(int fromMilliseconds, int toMilliseconds) =>
        Task.Delay(fromMilliseconds + random.Next(toMilliseconds - fromMilliseconds));

    private async Task FreezeAsync(ServerUnderTest victim, int fromMilliseconds, int toMilliseconds)
    {
        victim.Freeze();
        await PauseAsync(fromMilliseconds, toMilliseconds);
        victim.Thaw();
    }

    private async Task StutterAsync(ServerUnderTest victim)
    {
        for (var pauses = 4 + random.Next(8); pauses > 0; pauses--)
        {
            await FreezeAsync(victim, 50, 400);
            await PauseAsync(100, 900);
        }
    }

    /// <summary>
    /// Damages a file. The server must either start normally, or report the damage and recover from the others with
    /// <c>--discard-damaged</c>.
    /// </summary>
    private async Task DamageAsync(ClusterFault kind, ServerUnderTest victim)
    {
        victim.Kill();
        var files = FileDamage.Files(victim.DataDirectory);
        var file = files[random.Next(files.Count)];
        var offset = kind == ClusterFault.FlipBit
            ? FileDamage.FlipBit(file, random.Next(1_000) / 1_000.0, random.Next(8))
            : FileDamage.Truncate(file, random);
        victim.Annotate($"{kind} of {file} at {offset}");
        victim.Start();
        try
        {
            await victim.WaitUntilReadyAsync(FaultCluster.Timeout);
        }
        catch (TimeoutException) when (victim.Process.ExitCode == ExitDamaged)
        {
            if (FileFaults.Contains(kind) && !victim.Process.Errors.Contains("offset", StringComparison.Ordinal))
                throw new InvalidOperationException($"Server {victim.Id} did not report the offset of the damage: {victim.Process.Errors}");
            victim.Start("--discard-damaged");
            await victim.WaitUntilReadyAsync(FaultCluster.Timeout);

            // Delete the quarantined files as an operator would, because a small disk holds only a few copies.
            foreach (var quarantined in Directory.GetDirectories(victim.DataDirectory, "damaged-*"))
                Directory.Delete(quarantined, recursive: true);
        }
    }

    /// <summary>
    /// Fills the disk and writes until a write fails. If the server exits because of the full disk, it is restarted later.
    /// </summary>
    private async Task FillDiskAsync(ServerUnderTest victim)
    {
        var filler = SmallDisk.Fill(victim.DataDirectory);
        var value = new string('x', 64 * 1024);
        using var client = victim.NewClient(ClientTimeout);
        for (var i = 0; i < 300; i++)
        {
            if (!(await client.ExecuteAsync("SET", $"large-{i % 16}", value)).IsDone)
                break;
        }

        filler.Dispose();
        if (!victim.IsRunning && victim.Process.ExitCode != ExitFailed)
        {
            throw new InvalidOperationException(
                $"On a full disk server {victim.Id} ended with exit code {victim.Process.ExitCode}: {victim.Process.Errors}");
        }
    }
}
