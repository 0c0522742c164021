using System.Diagnostics;
using AkkaKv.Faults.Tests.Clients;
using AkkaKv.RespClient;
using AkkaKv.Verification.Load;

namespace AkkaKv.Faults.Tests.Shards;

/// <summary>The options of a <see cref="ShardJourney"/>.</summary>
/// <param name="Keys">The number of keys that the store has at the start.</param>
internal sealed record ShardJourneyOptions(int Keys)
{
    /// <summary>A release's build, which writes the keys. Rolling restarts then upgrade it and switch cluster mode on.</summary>
    public string? Release { get; init; }

    /// <summary>Whether leaders are also killed while slots change their owner, and all keys are compared after each step.</summary>
    public bool IsThorough { get; init; }

    public Pace Pace { get; init; } = Pace.Full;

    /// <summary>A program with its arguments that runs alongside; see <see cref="CompanionCommand"/>. Empty for none.</summary>
    public string[] Companion { get; init; } = [];
}

/// <summary>
/// Grows a store of real servers to three shards and shrinks it to two with the <c>shard</c> subcommands. Meanwhile cluster clients record
/// a history, and the leaders of the source, of the target and of shard 0 are killed during moves.
/// </summary>
internal sealed class ShardJourney(ShardJourneyOptions options, Action<string> output) : IDisposable
{
    /// <summary>With fewer keys, a throttled move may end before its kill.</summary>
    public const int KeysMin = 12_000;

    /// <summary>The longest wait for a state of the servers or clients.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private const int HandOverAttempts = 5;

    /// <summary>At the lowest rate, a move lasts until the kills are over.</summary>
    private const string SlowRate = "64KiB";

    private readonly ProcessShard[] _shards = [new(0), new(1), new(2)];
    private readonly long _started = Stopwatch.GetTimestamp();

    /// <summary>The shards that have been added, including one that has been removed.</summary>
    private readonly List<ProcessShard> _added = [];

    private KeyInventory _original = new();

    public static void AssertNone(IEnumerable<string> violations)
    {
        var all = violations.ToList();
        Assert.True(all.Count == 0, $"{all.Count} violations:\n{string.Join('\n', all.Take(20))}");
    }

    public async Task RunAsync()
    {
        var (first, second, third) = (_shards[0], _shards[1], _shards[2]);

        // The other shards start before the clients, whose load would slow them down.
        await Task.WhenAll(StartEmptyAsync(second), StartEmptyAsync(third), PrepareAsync(first));
        var firstSlots = first.ReadSlots();
        await using var clients = await ClusterClients.StartAsync(first, options.Pace);
        await using var search = new SearchingClient(first);
        using var companion = options.Companion is [] ? null : new CompanionCommand(options.Companion, first.Servers);

        await AddAsync(second);
        await MoveAsync(["rebalance"], ["rebalance"], source: first, victims: [first, second]);
        await SettleAsync(clients);

        // These slots are the second shard's part of the rebalance. They go first, so that shard 0 is neither source nor target.
        await AddAsync(third);
        await MoveAsync(["move", "13653-16383", $"{third.Id}"], ["rebalance"], source: second, victims: [first]);
        await SettleAsync(clients);
        if (options.IsThorough)
        {
            await InterruptHandOversAsync(second, third);
            await SettleAsync(clients);
        }

        await AssertSlotCountsAsync(5462, 5461, 5461);
        string[] remove = ["remove", $"{second.Id}"];
        await MoveAsync(remove, remove, source: second, victims: [second]);
        await SettleAsync(clients);
        await AssertSlotCountsAsync(8192, 0, 8192);

        if (companion is not null)
            await companion.FinishAsync();
        await search.CheckAsync(third);
        await clients.StopAndCheckAsync(Log);
        await CompareKeysAsync();
        await CheckSurvivorsAsync(first, third);
        await CheckToolsAsync(firstSlots);
        Log("The history is linearizable, and no key or write is lost or doubled");
    }

    public void Dispose()
    {
        foreach (var shard in _shards)
            shard.Dispose();
    }

    private async Task PrepareAsync(ProcessShard first)
    {
        if (options.Release is null)
            first.EnableClusterMode();
        await first.StartAsync(options.Release);
        _added.Add(first);
        using (var connection = first.Connect())
            SeedData.Write(connection, options.Keys);
        _original = KeyInventory.Read(first);
        Log($"Wrote {_original.Count} keys");
        if (options.Release is null)
            return;

        await using var workload = new RegisterWorkload(first.Endpoints, "upgrade", clients: 4, seed: 1);
        await RestartInTurnAsync(first, "with this build");
        first.EnableClusterMode();
        await RestartInTurnAsync(first, "in cluster mode");
        await workload.StopAsync();
        AssertNone((await HistoryCheck.CheckAsync(first.ReadSlots(), workload)).Problems);
        Log($"{workload.Done} operations during the restarts are linearizable");
    }

    private async Task RestartInTurnAsync(ProcessShard shard, string change)
    {
        foreach (var server in shard.Servers)
        {
            await server.StopCleanlyAsync();
            server.Build = ServerBuild.Current;
            server.Start();
            await shard.WaitUntilReadyAsync();
            Log($"Restarted server {server.Id} {change}");
        }
    }

    private static Task StartEmptyAsync(ProcessShard shard)
    {
        shard.EnableClusterMode();
        return shard.StartAsync();
    }

    private async Task AddAsync(ProcessShard shard)
    {
        await shard.WaitUntilReadyAsync();
        await RunSubcommandAsync("shard", "add", shard.Servers[0].Address);
        _added.Add(shard);
    }

    /// <summary>The throttled subcommand must wait through the kills. The final one then completes the plan at the default rate.</summary>
    private async Task MoveAsync(string[] throttled, string[] final, ProcessShard source, ProcessShard[] victims)
    {
        var command = RunSubcommandAsync(["shard", .. throttled, "--rate", SlowRate]);
        var killer = new LeaderKiller(_added, source, command, Log);
        foreach (var victim in victims)
            await killer.KillDuringCopyAsync(victim);
        await Task.WhenAll(command, RunSubcommandAsync(["shard", .. final]));
    }

    /// <summary>Moves some slots away and back, until each shard has lost its leader during a hand-over in each direction.</summary>
    private async Task InterruptHandOversAsync(ProcessShard owner, ProcessShard other)
    {
        foreach (var victim in _added)
        {
            var (isHitOnWayOut, isHitOnWayBack) = (false, false);
            for (var attempt = 0; !isHitOnWayOut || !isHitOnWayBack; attempt++)
            {
                Assert.True(attempt < HandOverAttempts, $"No hand-over was observed in time to kill the leader of shard {victim.Id}.");
                isHitOnWayOut |= await TryInterruptAsync(owner, other, victim);
                isHitOnWayBack |= await TryInterruptAsync(other, owner, victim);
            }
        }
    }

    private async Task<bool> TryInterruptAsync(ProcessShard source, ProcessShard target, ProcessShard victim)
    {
        await WaitUntilReadyAsync();
        var command = RunSubcommandAsync("shard", "move", "8192-9830", $"{target.Id}");
        var isHit = await new LeaderKiller(_added, source, command, Log).TryKillDuringHandOverAsync(victim);
        await command;
        return isHit;
    }

    private Task WaitUntilReadyAsync() => Task.WhenAll(_added.Select(static shard => shard.WaitUntilReadyAsync()));

    private async Task SettleAsync(ClusterClients clients)
    {
        await WaitUntilReadyAsync();
        await clients.WaitForProgressAsync();
        if (options.IsThorough)
            await CompareKeysAsync();
    }

    private async Task AssertSlotCountsAsync(params int[] counts)
    {
        foreach (var (shard, count) in _shards.Zip(counts))
            await shard.WaitForAsync($"{count} slots", report => report.State?.Owned.Count == count);
    }

    /// <summary>Released keys are hidden from SCAN, so the shards must first report that they have deleted them.</summary>
    private async Task CompareKeysAsync()
    {
        var reports = await Task.WhenAll(_added.Select(static shard => shard.WaitForAsync(
            "the end of its moves", static report => report is { State: { IsMoving: false, Leaving.IsEmpty: true }, StagedBytes: 0 })));
        var owned = Array.ConvertAll(reports, static report => report.State!.Owned);
        var inventory = KeyInventory.Read(_added);
        AssertNone(inventory.FindMisplaced(slot => _added.Single(shard => owned[shard.Id].Contains(slot)).Id));
        AssertNone(inventory.FindChangesSince(_original));
        Log($"All {inventory.Count} keys are in place; by shard: {string.Join(", ", reports.Select(static report => report.Keys))}");
    }

    /// <summary>The remaining shards must have the function library, and must not need the removed shard.</summary>
    private async Task CheckSurvivorsAsync(params ProcessShard[] survivors)
    {
        foreach (var server in _shards.Except(survivors).SelectMany(static shard => shard.Servers))
            server.Kill();
        var slots = survivors[^1].ReadSlots();
        Assert.Equal(survivors.Length, slots.Shards.Count);
        using var client = new ClusterClient(slots, rank: 1, Timeout);
        foreach (var (key, value) in SeedData.Samples.DistinctBy(sample => slots.ShardOf(ClusterClient.SlotOf(sample.Key))))
            Assert.Equal(value, (await HistoryCheck.RetryAsync(client, "FCALL", SeedData.Function, "1", key)).Outcome.ToString());
    }

    /// <summary>The load generator must follow MOVED, and <c>verify</c> and <c>bench</c> must leave no key in any shard.</summary>
    private async Task CheckToolsAsync(SlotTable outdated)
    {
        var data = new Dataset(keys: 2000, valueBytes: 20);
        var commands = new CollectionCommands("SET akkakv-bench:# value", "GET akkakv-bench:#", Elements: 1);
        var fill = new LoadOptions { Servers = [], Slots = outdated, Connections = 3, Depth = 8, IsFill = true };
        if (OperatingSystem.IsLinux())
        {
            var result = await LoadRun.RunAsync(fill, data, () => new CollectionWire(data, commands));
            Assert.Empty(result.Problems);
            Assert.Equal(data.Keys, result.Replies);
            await RunSubcommandAsync(
                "bench", "GET", "MSET akkakv-bench-a:# value akkakv-bench-b:# value", "--seconds", "1", "--clients", "3", "--keys", "200");
        }

        await RunSubcommandAsync("verify", "--seconds", "1", "--clients", "3");
        foreach (var shard in _shards.Where(static shard => shard.Servers[0].IsRunning))
        {
            using var connection = shard.Connect();
            Assert.Empty(SeedData.ExecuteAll(connection, [["KEYS", "akkakv-*"]])[0].Items);
        }
    }

    private async Task RunSubcommandAsync(params string[] arguments)
    {
        var timeout = Timeout * (2 + (options.Keys / 100_000));
        var text = await Subcommand.RunAsync([.. arguments, "--servers", _shards[0].Addresses], timeout: timeout);
        Log($"> {string.Join(' ', arguments)}\n{text.TrimEnd()}");
    }

    private void Log(string text) => output($"{Stopwatch.GetElapsedTime(_started).TotalSeconds,6:0.0} s  {text}");
}
