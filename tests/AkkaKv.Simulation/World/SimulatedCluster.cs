using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.Mutants;
using AkkaKv.Simulation.Search;
using AkkaKv.Simulation.Tiering;
using AkkaKv.Storage;
using AkkaKv.Verification;

namespace AkkaKv.Simulation.World;

/// <summary>
/// A whole cluster with its machines, network, clients and faults. It is created from a seed and runs on one thread, so the same seed gives
/// the same events in every process.
/// </summary>
internal sealed class SimulatedCluster
{
    private readonly Prng _random;
    private readonly Nemesis _nemesis;
    private readonly FileNemesis _fileNemesis;
    private readonly SimulatedSingleton _singleton;
    private readonly SickMinority? _minority;
    private readonly SimulatedClient[] _clients;
    private readonly List<RecordedOperation> _history = [];
    private readonly Mutant _mutant;
    private long _logicalTime;

    /// <param name="seed">Determines the whole run.</param>
    /// <param name="mutant">The bug to inject, if any.</param>
    /// <param name="recordsLines">Whether to record a readable trace.</param>
    /// <param name="change">Adjusts the plan that the seed drew.</param>
    /// <param name="timeline">The timeline that the cluster shares with others; null for one of its own.</param>
    public SimulatedCluster(
        ulong seed, Mutant? mutant = null, bool recordsLines = false, Func<Plan, Plan>? change = null, Timeline? timeline = null)
    {
        _random = new Prng(seed);
        _mutant = mutant ?? Mutant.None;
        var files = new Prng(~seed);
        Plan = Plan.Draw(_random.Fork());
        Plan = Plan with { Faults = Plan.Faults | ((Faults)files.NextBits() & Faults.OfFiles) };
        Plan = Plan with { Upgrades = Upgrades.IsDrawnBy(seed) };
        Plan = _mutant.AdjustPlan(Plan);
        if (_mutant.ClockSpreadPerMillion is { } spread) Plan = Plan with { ClockSpreadPerMillion = spread };
        if (change is not null) Plan = change(Plan);
        if (Plan.HasSickMinority) Plan = SickMinority.AdjustPlan(Plan);
        if (Plan is { Founders: not null, IsScenario: false }) Plan = SimulatedAdministrator.AdjustPlan(Plan);
        if (Plan.Restores) Plan = SimulatedRestorer.AdjustPlan(Plan);
        if (Plan.ChangesSettings) Plan = SimulatedOperator.AdjustPlan(Plan);
        if (Plan.ChangesUsers) Plan = AccessWorkload.AdjustPlan(Plan);
        if (Plan.UsesAllCommands) Plan = SimulatedScripter.AdjustPlanToAllCommands(Plan);
        if (Plan.Scripters > 0) Plan = SimulatedScripter.AdjustPlan(Plan);
        if (Plan.UsesModuleTypes) Plan = ModuleRegister.AdjustPlan(Plan);
        if (Plan.Searches) Plan = SearchWorkload.AdjustPlan(Plan, _random);
        if (Plan.HasTiering) Plan = ServerTiering.AdjustPlan(Plan);
        Timeline = timeline ?? new Timeline();
        Trace = new Trace(Timeline, recordsLines);
        Network = new SimulatedNetwork(this, Plan, _random.Fork()) { Tamper = _mutant.Tamper?.Invoke() };
        Rosters = new RosterChecks(this, Roster.Configured(Plan.Founders ?? Plan.Servers));
        Checks = new ClusterChecks(this);
        Corruption = new StateCorruption(this);
        Keys = new KeySpace(Plan.Keys, Checks.Reference, seed, Plan.RegisterKinds);
        Servers = new SimulatedServer[Plan.Servers];
        for (byte ordinal = 0; ordinal < Servers.Length; ordinal++)
            Servers[ordinal] = new SimulatedServer(this, new ReplicaId(ordinal), _random.Fork(), new Prng(seed + 37 + ordinal));
        _clients = new SimulatedClient[Plan.Servers * Plan.ClientsPerServer];
        for (var i = 0; i < _clients.Length; i++) _clients[i] = new SimulatedClient(this, i, i % Plan.Servers, _random.Fork());
        var transfers = new Prng(seed + 1); // A separate generator, so that these clients do not change the other draws.
        Transfers = new SimulatedTransfer[Plan.Transfers];
        for (var i = 0; i < Transfers.Length; i++) Transfers[i] = new SimulatedTransfer(this, i % Plan.Servers, transfers.Fork());
        var scripters = new Prng(seed + 3);
        Scripters = new SimulatedScripter[Plan.Scripters];
        for (var i = 0; i < Scripters.Length; i++) Scripters[i] = new SimulatedScripter(this, i % Plan.Servers, scripters.Fork());
        var watchers = new Prng(seed + 7);
        Watchers = [.. Enumerable.Range(0, Plan.Watchers).Select(_ => new SimulatedWatcher(this, watchers.Fork()))];
        Search = Plan.Searches ? new SearchWorkload(this, new Prng(seed + 29)) : null;
        Restorer = new SimulatedRestorer(this, new Prng(seed + 11));
        Operator = new SimulatedOperator(this, new Prng(seed + 17));
        Access = new AccessWorkload(this, new Prng(seed + 31));
        Administrator = new SimulatedAdministrator(this, new Prng(seed + 23));
        _nemesis = new Nemesis(this, _random.Fork());
        _singleton = new SimulatedSingleton(this, _random.Fork());
        _fileNemesis = new FileNemesis(this, files);
        Upgrades = new Upgrades(this, new Prng(seed + 2));
        _minority = Plan.HasSickMinority ? new SickMinority(this, new Prng(seed + 19)) : null;
        Availability = _minority is null ? null : new AvailabilityCheck(this, _minority);
    }

    /// <summary>Raised when the process of a server has ended.</summary>
    public event Action<SimulatedServer>? ServerDied;

    /// <summary>Raised after each step of a replica.</summary>
    public event Action<SimulatedServer>? ReplicaStepped;

    public Plan Plan { get; }

    public Timeline Timeline { get; }

    public Trace Trace { get; }

    public SimulatedNetwork Network { get; }

    public ClusterChecks Checks { get; }

    public RosterChecks Rosters { get; }

    /// <summary>The committed roster.</summary>
    public Roster Roster => Rosters.Committed;

    /// <summary>The machines that run a member of the committed roster.</summary>
    public IEnumerable<SimulatedServer> Members => Servers.Where(server => server.Membership.Self is { } self && !Roster.Excludes(self));

    public AccessWorkload Access { get; }

    public SimulatedAdministrator Administrator { get; }

    public AvailabilityCheck? Availability { get; }

    public StateCorruption Corruption { get; }

    public KeySpace Keys { get; }

    public SimulatedServer[] Servers { get; }

    public SimulatedTransfer[] Transfers { get; }

    public SimulatedWatcher[] Watchers { get; }

    public SimulatedScripter[] Scripters { get; }

    public SearchWorkload? Search { get; }

    public SimulatedRestorer Restorer { get; }

    public SimulatedOperator Operator { get; }

    public Upgrades Upgrades { get; }

    /// <summary>The injected bug.</summary>
    public Mutant Mutant => _mutant;

    /// <summary>For each promise of each storage id, its previous promise. Only a mutant uses this; a real server cannot know it.</summary>
    public Dictionary<(StoreId Storage, Epoch Promised), Epoch> PromisedBefore { get; } = [];

    /// <summary>Whether fault injection has ended.</summary>
    public bool IsHealed { get; private set; }

    /// <summary>Whether no server can start, see <see cref="PowerOff"/>.</summary>
    public bool IsPoweredOff { get; private set; }

    public bool ClientsStop { get; private set; }

    public int Operations => _history.Count;

    public int FaultCount => _nemesis.Count + _fileNemesis.Count;

    /// <summary>The number of crashes during file operations, indexed by <see cref="FileWork"/>.</summary>
    public int[] Crashes { get; } = new int[Enum.GetValues<FileWork>().Length];

    /// <summary>The number of disks that were rolled back to an older copy.</summary>
    public int DiskRollbacks { get; set; }

    /// <summary>The number of rollbacks that were detected, so that the server exited. The other servers caught up.</summary>
    public int DiskRollbacksDetected { get; set; }

    /// <summary>The time from the end of the faults until every client had two replies.</summary>
    public double MillisecondsToRecover { get; private set; }

    public SnapshotContents SnapshotContents { get; } = new();

    /// <summary>The number of snapshots that replicas took of their own state.</summary>
    public int Snapshots { get; set; }

    /// <summary>The number of entries with large commands that were executed, on all servers together.</summary>
    public int LargeEntries { get; set; }

    /// <summary>Runs the plan: a phase with faults, a phase without, and the final checks.</summary>
    /// <exception cref="SafetyViolationException">A checker found a violation.</exception>
    /// <exception cref="InvariantException">An assertion in the product failed.</exception>
    public void Run()
    {
        Start();
        while (Timeline.Steps < Plan.Steps && Timeline.Step())
        {
        }

        Heal();
        var healed = Timeline.Now;
        RunUntil(() => Array.TrueForAll(_clients, static client => client.RepliesSinceHeal >= 2), "every client gets replies");
        RunUntil(() => Search?.HasRecovered != false, "every client of the indexes gets a reply");
        MillisecondsToRecover = (Timeline.Now - healed) / 1e6;
        RunUntil(IsRosterFinal, "the last change is complete and the removed servers have stopped");
        ClientsStop = true;
        RunUntil(
            () => Array.TrueForAll(_clients, static client => client.IsIdle)
                && Array.TrueForAll(Transfers, static client => client.IsIdle)
                && Array.TrueForAll(Watchers, static client => client.IsIdle)
                && Array.TrueForAll(Scripters, static client => client.IsIdle)
                && Restorer.IsIdle && Search?.IsIdle != false,
            "every request is answered");
        if (Corruption.Count == 0) RunUntil(() => !Members.Any(HasUpload), "members drop abandoned uploads", millisecondsMax: 20_000);
        RunUntil(() => Checks.Reference.State?.Staging.Area is null, "an abandoned staging area is dropped", millisecondsMax: 90_000);
        RunUntil(() => Checks.Reference.State?.Uploads.MemoryBytes is null or 0, "all other uploads expire", millisecondsMax: 90_000);
        if (Corruption.Count == 0) RunUntil(IsLedBySingleton, "the leader runs under the singleton");
        if (Plan.ReadMode == ReadMode.Lease)
            RunUntil(() => Members.All(server => server.Replica?.HoldsLease == IsVoter(server)), "all voters, and only they, hold leases");
        Finish();
    }

    /// <summary>Ends all faults and leaves one singleton.</summary>
    public void Heal()
    {
        IsHealed = Network.IsHealed = true;
        Network.RestoreLinks();
        Trace.Log("all faults are healed");
        foreach (var server in Servers) server.Heal();
        if (Plan.IsScenario || _minority is not null)
        {
            foreach (var server in Servers) server.Start();
            foreach (var server in Servers) server.StartLeader();
            _singleton.Begin();
        }

        _singleton.Settle();
    }

    /// <summary>Runs the final checks after the clients have stopped: all replicas converge, and the history is linearizable.</summary>
    public void Finish()
    {
        if (Corruption.Count > 0) RunUntil(() => Servers.All(IsCorrect) || Corruption.IsDisputed, "the wrong state is replaced");
        if (Corruption.IsDisputed) return;
        RunUntil(IsQuiet, "all replicas have applied everything");
        if (Search is not null) RunUntil(() => IsQuiet() && Search.IsBuilt, "all replicas have built their indexes");
        if (Plan.DamagesValues) RunUntil(() => IsQuiet() && Members.All(HasIntactValues), "all damaged values are repaired");
        CheckEnd();
        Search?.CheckEnd();
    }

    /// <summary>Runs events until the condition holds. A timeout is a liveness violation.</summary>
    public void RunUntil(Func<bool> condition, string description, double millisecondsMax = 60_000)
    {
        var deadline = Timeline.Now + Timeline.Milliseconds(millisecondsMax);
        while (!condition())
        {
            if (Timeline.Now > deadline || !Timeline.Step())
                throw new SafetyViolationException($"liveness: after all faults were healed, timed out waiting until {description}");
        }
    }

    /// <summary>Starts the servers, the clients and fault injection.</summary>
    public void Start()
    {
        foreach (var server in Servers) server.Start();
        if (Plan.IsScenario) return;
        if (Plan.Has(Faults.ClockRate))
            foreach (var server in Servers) server.Clock.SetRate(Plan.DrawRate(_random));
        if (_minority is null) _singleton.Begin();
        _minority?.Begin();
        Availability?.Begin();
        foreach (var client in _clients) client.Begin();
        foreach (var client in Transfers) client.Begin();
        foreach (var client in Watchers) client.Begin();
        foreach (var client in Scripters) client.Begin();
        Search?.Begin();
        Restorer.Begin();
        Operator.Begin();
        Access.Begin();
        Administrator.Begin();
        _nemesis.Begin();
        _fileNemesis.Begin();
        Upgrades.Begin();
    }

    /// <summary>Takes all servers down until <see cref="PowerOn"/>.</summary>
    public void PowerOff()
    {
        IsPoweredOff = true;
        foreach (var server in Servers) server.LosePower();
    }

    public void PowerOn()
    {
        IsPoweredOff = false;
        foreach (var server in Servers) server.Start();
    }

    public void OnDied(SimulatedServer server)
    {
        ServerDied?.Invoke(server);
        foreach (var client in _clients) client.OnServerDied(server);
        foreach (var client in Transfers) client.OnServerDied(server);
        foreach (var client in Watchers) client.OnServerDied(server);
        foreach (var client in Scripters) client.OnServerDied(server);
        Restorer.OnServerDied(server);
        if ((Plan.IsScenario || _minority is not null) && !IsHealed) return;
        Timeline.After(Timeline.Milliseconds(5 + _random.Next(_random.Chance(0.3) ? 3_000 : 200)), server.Start);
    }

    /// <summary>Adds a sent message to the trace hash.</summary>
    public void OnSent(ReplicaId from, Outgoing sent) =>
        Trace.Add(8, (from.Ordinal * 16) + sent.To.Ordinal, (long)sent.Message.Epoch.Round,
            sent.Message is Message.Replicate r ? r.Entries.Length : -1);

    public bool IsVoter(SimulatedServer server) => Roster.Voters.Contains(server.Id);

    /// <summary>Returns whether the server may lose its disk. Only a voter may, and at most a minority at a time.</summary>
    public bool MayLoseDisk(SimulatedServer server)
    {
        if (server.Durable?.Mode != StoreMode.Voter || server.IsDamaged) return false;
        var gone = Members.Count(static other => other.Durable?.Mode != StoreMode.Voter || other.IsDamaged || other.Lost is not null);
        return gone < (Plan.Founders is null ? (Servers.Length - 1) / 2 : 1);
    }

    /// <summary>
    /// Returns whether the server's disk can be rolled back safely. That requires a majority of other servers that have its whole log and a
    /// promise at least as high, so that every quorum includes one of them.
    /// </summary>
    public bool MayRollBackDisk(SimulatedServer server)
    {
        if (_mutant.AllowsUnsafeRollback) return server.HasVoterOnDisk;
        if (!MayLoseDisk(server) || server.Lost is not null) return false;
        var forgotten = server.Durable!;
        var others = Servers.Count(other =>
            other != server && other.HasVoterOnDisk
            && forgotten.Promised <= other.Durable!.Promised && other.Durable.Holds(forgotten.Last));
        return others * 2 > Servers.Length;
    }

    /// <summary>Returns a strictly increasing time for the invocations and responses in the history.</summary>
    public long NextLogicalTime() => ++_logicalTime;

    public ulong NextNonce() => _mutant.Nonce ?? _random.NextBits();

    public StoreRules RulesFor(Instant start) => _mutant.Rules(this, start);

    public void OnReplicaStep(SimulatedServer server)
    {
        _mutant.AfterReplicaStep?.Invoke(server);
        Checks.OnReplicaStep(server);
        Corruption.OnReplicaStep(server);
        ReplicaStepped?.Invoke(server);
    }

    public IFileSystem DiskFor(SimulatedFileSystem disk) => _mutant.Disk(disk);

    public void Record(RecordedOperation operation) => _history.Add(operation);

    public ReplicationSettings SettingsOf(ReplicaId id) => new()
    {
        Self = id,
        Roster = Servers[id.Ordinal].Membership.Hint,
        Ordinals = Plan.Servers,
        Configuration = 1,
        SharedSettings = Plan.Bootstrap is null ? null : 2,
        Bootstrap = Plan.Bootstrap ?? BootstrapMode.Automatic,
        BootstrapDelay = Plan.Bootstrap is null ? TimeSpan.Zero : TimeSpan.FromSeconds(1),
        ClaimInterval = Plan.Bootstrap is null ? null : TimeSpan.FromMilliseconds(500),
        CountReceived = Plan.CountReceived,
        Reads = Plan.ReadMode,
        LogTailBytes = Plan.EffectiveLogTailBytes,
        MessageBytes = Plan.MessageBytes,
        SnapshotChunkBytes = Plan.SnapshotChunkBytes,
        OverlapBytes = Plan.OverlapBytes,
        UploadChunkBytes = Plan.UploadChunkBytes,
        Budget = _mutant.Budget?.Invoke(id) ?? Plan.Budget,
        Operations = Servers[id.Ordinal].Software,
        Build = Servers[id.Ordinal].Build,
        RepairAcrossBuilds = Servers[id.Ordinal].RepairsAcrossBuilds,
        MemoryBytesMax = Plan.MemoryBytesMax,
        Heap = id.Ordinal != 1 && Plan.SmallHeapBytes > 0
            ? new HeapTable(Plan.SmallHeapBytes, maxMemory: 0, hasTiering: Servers[id.Ordinal].Tiering.Mode != TieringMode.Off)
            : new HeapTable(),
        DataBytesMax = Servers[id.Ordinal].Tiering.Mode == TieringMode.Off ? 0 : 1L << 40,
        DropsAllValues = Servers[id.Ordinal].Tiering.Mode == TieringMode.DropsAll,
        EvictionPolicy = Plan.EvictionPolicy,
        EvictionLagBytes = Plan.EvictionLagBytes,
        CommandTimeMax = Plan.CommandTimeMax,
        CommandMemoryBytesMax = (16 + id.Ordinal) * 1024 * 1024,
        RequestTimeout = TimeSpan.FromSeconds(2),
        HandOverAfter = TimeSpan.FromMilliseconds(300),
        ReadmitAfter = TimeSpan.FromMilliseconds(500),

        // A schedule lasts for seconds, in which shards must follow their clocks.
        ClockStepDelay = Plan.IsScenario ? TimeSpan.FromSeconds(8) : TimeSpan.Zero,
    };

    private static bool IsCorrect(SimulatedServer server) =>
        server.Replica is { Status.Divergence: Divergence.None } replica && !StateCorruption.IsIn(replica.State);

    private static bool HasIntactValues(SimulatedServer server) => server.Replica is { DamagedValues: 0, State: var state }
        && server.Tiering.TryRead(() => StateDigest.Of(state));

    private bool HasUpload(SimulatedServer server) => Checks.Reference.State?.Uploads.HasUploadOf(server.Id) == true;

    /// <summary>A removed server that knows none of the present ones cannot be notified, and need not stop.</summary>
    private bool IsRosterFinal() => Roster.IsStable && Members.Count() == Roster.Members.Length
        && Servers.Except(Members).All(server => !server.IsUp || !CanBeNotified(server));

    private bool CanBeNotified(SimulatedServer removed) =>
        Roster.Former.Contains(removed.Membership.Self!) && removed.Membership.KnowsOtherMemberOf(Roster);

    private bool IsLedBySingleton() =>
        Array.Exists(Servers, static server => server is { HostsSingleton: true, Leader.CommitIndex.Value: > 0 });

    private bool IsQuiet()
    {
        var visible = Checks.Visible;
        foreach (var server in Members)
        {
            if (server.Replica is not { State.IsMetadataOnly: false } replica) return false;
            if (replica.State.Applied != visible || server.Durable!.Last != visible) return false;
        }

        return true;
    }

    private void CheckEnd()
    {
        foreach (var server in Members)
        {
            if (ReferenceState.Difference(server.Replica!.State, Checks.Reference.State!) is { } difference)
                throw new SafetyViolationException($"I5: {server.Id} and the visible log disagree: {difference}");
        }

        foreach (var (key, verdict, operations) in Checker.CheckKeys(_history.Where(static operation => !KeySpace.Expires(operation.Key))))
        {
            if (verdict == Verdict.Illegal)
                throw new SafetyViolationException($"the history of {key} is not linearizable: {Counterexample.Describe(operations)}");
            if (verdict == Verdict.Unknown)
                throw new SafetyViolationException($"the history of {key} is too concurrent to be checked: {operations.Count} operations");
        }
    }
}
