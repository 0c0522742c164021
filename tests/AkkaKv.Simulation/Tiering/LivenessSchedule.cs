using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.Scenarios;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Simulation.Tiering;

/// <summary>
/// Fills the small disks of servers whose data is many times their memory. It then draws changes, backups that stall, scripts that are
/// rolled back, restarts and, on a single server, the loss of the reserve. Afterwards a deletion must be applied, and must free the disks
/// (rules R19, R38).
/// </summary>
internal sealed class LivenessSchedule
{
    private const int ValueBytes = 3_500, DiskBytes = 2_000_000, Rounds = 10;
    private const int DeletionMilliseconds = 20_000;

    private const string FailingCleanup = "for key = 0, ARGV[1] do redis.call('DEL', 'queue' .. key) end return string.rep('x', 2^28)";

    private readonly ScenarioDriver _driver;
    private readonly Prng _random;
    private int _keys;

    public LivenessSchedule(ulong seed, Mutant mutant)
    {
        _random = new Prng(seed);
        _driver = new ScenarioDriver(mutant, PlanFor(servers: seed % 3 == 0 ? 3 : 1));
    }

    /// <summary>What has happened, for checks of the coverage.</summary>
    public SortedSet<string> Events { get; } = [];

    public static Plan PlanFor(int servers) => Plan.ForScenario(servers) with
    {
        IsCurrentLevel = true,
        HasTiering = true,
        DataFileBytes = 4 * ValueBytes,
        EntriesPerSnapshot = 100,
        SnapshotMilliseconds = 200,
        MemoryBytesMax = 800_000, // An empty table takes 200,000, and so does that of scripts.
        EvictionPolicy = EvictionPolicy.VolatileLru,
    };

    public void Run()
    {
        Fill();
        var backups = new List<PointInTimeView>();
        for (var round = 0; round < Rounds; round++)
        {
            var server = _driver.Servers[_random.Next(_driver.Servers.Length)];
            switch (_random.Next(8))
            {
                case 0 or 1: server.PostToReplica(() => BeginBackup(server, backups)); break;
                case 2: Send("EVAL", FailingCleanup, "0", $"{_keys}"); break;
                case 3: Restart(_driver.Servers.Length == 1 && _random.Chance(0.6) ? 2 * _driver.Cluster.Plan.SegmentBytes : null); break;
                case 4: SendToAnyKeys("EXPIRE", "86400"); break;
                default: SendToAnyKeys("LPOP"); break;
            }
        }

        if (backups.Exists(static view => view.IsAbandonedForDiskSpace)) Events.Add("backup ended");
        Finish(backups);
    }

    /// <summary>Another program takes so much of the disk that no checkpoint fits, and clients go on changing all values.</summary>
    public void RunWithoutSpace()
    {
        Fill();
        Restart(freeBytes: 4 * ValueBytes);
        for (var key = 0; key < _keys && Send("LPOP", $"queue{key}") != ReplyStatus.Uncertain; key++) _driver.Run(1);
        Finish(backups: []);
    }

    private void Finish(List<PointInTimeView> backups)
    {
        Require(["DEL", "queue0"], "a deletion is not applied");
        if (_driver.Servers[0].Replica!.State.Count < _keys - 1) throw new ScenarioFailedException("a script was not rolled back");
        backups.ForEach(static view => view.Dispose());
        Require(["FLUSHALL"], "a flush is not applied");
        Require(["RPUSH", "queue0", new string('v', ValueBytes)], "the flush has not freed the disks");
        _driver.Finish();
    }

    private static void BeginBackup(SimulatedServer server, List<PointInTimeView> backups)
    {
        if (server.Replica is { IsExecutingLargeWork: false, State: { IsMetadataOnly: false } state }) backups.Add(state.OpenView());
    }

    private void Fill()
    {
        foreach (var server in _driver.Servers)
            (server.Tiering.FixedMode, server.Disk.CapacityBytes) = (TieringMode.KeepsBusy, DiskBytes);
        _driver.Begin(0);
        _driver.RunUntil(() => _driver.Servers[0].Replica!.State.IsTiered, "the limits gain tiering");

        // A pop dirties the whole value, and leaves its size as it is.
        var elements = Enumerable.Repeat("e", 40).Append(new string('v', ValueBytes)).ToArray();
        for (var refusals = 0; refusals < 2;)
        {
            refusals = _driver.Execute(0, ["RPUSH", $"queue{_keys}", .. elements]) == ReplyStatus.Committed ? 0 : refusals + 1;
            if (refusals == 0) _keys++;
            else _driver.Run(2_000);
        }
    }

    /// <param name="freeBytes">Unless null, the reserve is deleted, and another program takes all but this much of the free space.</param>
    private void Restart(int? freeBytes)
    {
        foreach (var server in _driver.Servers)
        {
            _driver.Kill(server.Id.Ordinal);
            if (freeBytes is { } left && DiskReserve.TryDelete(server.Disk)) server.Disk.CapacityBytes = server.Disk.UsedBytes + left;
            server.Start();
        }

        _driver.Lead(0);
        _driver.Run(2_000);
    }

    private void SendToAnyKeys(string command, params string[] arguments)
    {
        for (var left = 40 + _random.Next(160); left > 0; left--)
            if (Send([command, $"queue{_random.Next(_keys)}", .. arguments]) != ReplyStatus.Committed) left /= 2;
    }

    private ReplyStatus Send(params string[] command)
    {
        var status = _driver.Execute(0, command);
        Events.Add($"{command[0]} {status}");
        return status;
    }

    /// <summary>Repeats a command until it is committed, and all servers have applied what they have of the log.</summary>
    private void Require(string[] command, string problem)
    {
        var (timeline, isDone) = (_driver.Cluster.Timeline, false);
        for (var deadline = timeline.Now + Timeline.Milliseconds(DeletionMilliseconds); timeline.Now < deadline; _driver.Run(500))
        {
            isDone = isDone || _driver.Execute(0, command) == ReplyStatus.Committed;
            if (isDone && _driver.Servers.All(static server => server.Replica!.Status.ApplyWait == ApplyWait.None)) return;
        }

        var waits = _driver.Servers.Select(static server => $"{server.Replica!.Status.ApplyWait} ({server.DescribeDisk()})");
        throw new SafetyViolationException($"R38: {problem}. The servers wait for: {string.Join(", ", waits)}");
    }
}
