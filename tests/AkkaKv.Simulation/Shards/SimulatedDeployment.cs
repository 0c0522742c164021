using AkkaKv.Core.Sharding;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Shards;

/// <summary>
/// Several simulated clusters on one timeline, each with its own faults and checks, which an administrator makes the shards of one
/// deployment. Like a <see cref="SimulatedCluster"/>, it is fully determined by its seed.
/// </summary>
internal sealed class SimulatedDeployment
{
    /// <summary>The longest that a wait for liveness may take. A lost call alone costs ten seconds.</summary>
    private const int WaitMillisecondsMax = 90_000;

    private readonly Prng _random;
    private readonly DeploymentNemesis _nemesis;

    /// <param name="plan">Replaces the plan that the seed draws.</param>
    public SimulatedDeployment(ulong seed, DeploymentMutant? mutant = null, bool recordsLines = false, DeploymentPlan? plan = null)
    {
        _random = new Prng(seed);
        Mutant = mutant ?? DeploymentMutant.None;
        Plan = plan ?? (Mutant.Scenario is null ? DeploymentPlan.Draw(_random.Fork()) : Mutant.Plan);
        if (Mutant.UsesModuleTypes) Plan = Plan.WithModuleTypes();
        if (Mutant.HasTiering) Plan = Plan with { Stores = [.. Plan.Stores.Select(static store => store with { HasTiering = true })] };
        Trace = new Trace(Timeline, recordsLines);
        Links = new SimulatedShardLinks(this, _random.Fork());
        Keys = new ShardedKeys(_random.Fork(), Plan.UsesModuleTypes);
        Checks = new DeploymentChecks(this);
        Stores = [.. Plan.Stores.Select(CreateStore)];
        Clients = [.. Enumerable.Range(0, Plan.Clients).Select(number => new ShardedClient(this, number, _random.Fork()))];
        Administrator = new DeploymentAdministrator(this, _random.Fork());
        _nemesis = new DeploymentNemesis(this, _random.Fork());
        Search = Mutant.UsesSearch ? new ShardedSearchWorkload(this, _random.Fork()) : null;
        Checks.MoveStepped += _nemesis.OnMoveStep;
    }

    public DeploymentPlan Plan { get; }

    public DeploymentMutant Mutant { get; }

    public Timeline Timeline { get; } = new();

    public Trace Trace { get; }

    public SimulatedShardLinks Links { get; }

    public ShardedKeys Keys { get; }

    public DeploymentChecks Checks { get; }

    public IReadOnlyList<SimulatedShard> Stores { get; }

    public IReadOnlyList<ShardedClient> Clients { get; }

    public DeploymentAdministrator Administrator { get; }

    /// <summary>Null unless the run has queries.</summary>
    public ShardedSearchWorkload? Search { get; }

    /// <summary>Whether fault injection has ended.</summary>
    public bool IsHealed { get; private set; }

    public bool ClientsStop { get; private set; }

    /// <summary>The stores that are shards, according to shard 0.</summary>
    public IEnumerable<SimulatedShard> Members => Stores.Where(store => store is { State: not null, IsLost: false } && !IsRemoved(store));

    /// <summary>The store that is or will be shard 0.</summary>
    public SimulatedShard First => Stores[0].IsLost && Stores[^1].State is not null ? Stores[^1] : Stores[0];

    /// <summary>True while a store is lost and has no successor.</summary>
    public bool LacksShard => Stores.Any(static store => store.IsLost) && Stores[^1].State is null;

    public bool Injects(DeploymentFaults fault) => !IsHealed && Plan.Has(fault);

    public SimulatedShard StoreOf(ShardListing listing) => Stores.Last(store => store.Host == listing.Primary.PeerHost);

    /// <summary>Returns whether shard 0 lists the store as removed.</summary>
    public bool IsRemoved(SimulatedShard store) =>
        First.State?.Directory.Shards.Any(listing => listing.IsRemoved && StoreOf(listing) == store) == true;

    /// <summary>Runs the plan: a phase with faults, an outage of one shard, a phase without faults, and the final checks.</summary>
    /// <exception cref="SafetyViolationException">A checker found a violation.</exception>
    public void Run()
    {
        if (Mutant.Scenario is { } scenario)
        {
            scenario(this);
            Finish();
            return;
        }

        Start();
        Administrator.Begin();
        var definitions = new DefinitionWorkload(this, _random.Fork());
        definitions.Begin();
        Search?.Begin();
        while (Members.Count() < 2 && Timeline.Now < Timeline.Milliseconds(10_000)) RunFor(20);
        for (var step = 0; step < Plan.Steps; step++) Timeline.Step();
        IsHealed = true;
        _nemesis.Heal();
        if (Members.Count() > 1 && _random.Chance(0.5)) RunOutage();
        Finish();
        RunUntil(() => definitions.IsIdle ? null : "a change of definitions is not answered");
    }

    /// <summary>Starts the stores of a <see cref="DeploymentPlan.Quiet"/> plan, and makes them shards.</summary>
    /// <param name="spares">The number of stores, from the last on, that stay outside the deployment.</param>
    public void Assemble(int spares = 0)
    {
        Start();
        foreach (var store in Stores) store.Cluster.Heal();
        Administrator.Grow(Stores.Count - spares);
        Settle();
    }

    /// <summary>Changes the plan, and runs until shard 0 has logged that.</summary>
    public void Change(OwnedRequest request) => Submit(First, request);

    /// <summary>Repeats a command until a store has executed it, as a subcommand does.</summary>
    public void Submit(SimulatedShard store, OwnedRequest request)
    {
        (RespValue? Reply, bool IsPending) call = default;
        RunUntil(() =>
        {
            if (call.Reply is { IsError: false }) return null;
            var wasPending = call.IsPending;
            call.IsPending = true;
            if (!wasPending) store.Call(store.PickServer(_random), request, reply => call = (reply, false));
            return $"{store} has replied '{call.Reply}'";
        });
    }

    /// <summary>Runs until the plan is complete and all shards agree.</summary>
    public void Settle() => RunUntil(Checks.FindUnsettled);

    public void RunFor(double milliseconds)
    {
        var isOver = false;
        Timeline.After(Timeline.Milliseconds(milliseconds), () => isOver = true);
        while (!isOver) Timeline.Step();
    }

    /// <summary>Runs until a function finds no obstacle. A timeout is a liveness violation.</summary>
    public void RunUntil(Func<string?> findObstacle)
    {
        var deadline = Timeline.Now + Timeline.Milliseconds(WaitMillisecondsMax);
        while (findObstacle() is { } obstacle)
        {
            if (Timeline.Now > deadline) throw new SafetyViolationException($"liveness: long after all faults were healed, {obstacle}");
            RunFor(10);
        }
    }

    private void Start()
    {
        _nemesis.Begin();
        foreach (var store in Stores) store.Cluster.Start();
        foreach (var client in Clients) client.Begin();
    }

    /// <summary>Lets the plan complete under load, stops the clients, and runs the final checks.</summary>
    private void Finish()
    {
        Administrator.RemoveDuplicates();
        Settle();
        ClientsStop = true;
        RunUntil(() => Clients.All(static client => client.IsIdle) ? null : "a request is not answered");
        foreach (var store in Members.ToList()) store.Cluster.Finish();
        Settle();
        Checks.CheckEnd();
    }

    private SimulatedShard CreateStore(Plan plan, int number)
    {
        var cluster = new SimulatedCluster(_random.NextBits(), Mutant.InShards, Trace.RecordsLines, _ => plan, Timeline);
        var store = new SimulatedShard(number, cluster);
        cluster.Trace.LineWritten = line => Trace.Log($"{store} {line.TrimStart().Split(' ', 2)[1].TrimStart()}");
        Checks.Watch(store);
        SimulatedAgent.RunOnLeaders(this, store, _random.Fork());
        return store;
    }

    /// <summary>Takes one shard down in the middle of moves. The others must then execute writes to their slots.</summary>
    private void RunOutage()
    {
        Administrator.MoveSomeSlots(Stores[0].State!.Directory);
        RunFor(_random.Next(40));
        var down = Members.ElementAt(_random.Next(Members.Count()));
        down.Cluster.PowerOff();
        for (var index = 0; index < ShardedKeys.Slots.Count; index++) AwaitWrite(index, down);
        if (!IsRemoved(down)) down.Cluster.PowerOn();
    }

    private void AwaitWrite(int index, SimulatedShard down)
    {
        var (slot, isPending, isDone) = (ShardedKeys.Slots[index], false, false);
        RunUntil(() =>
        {
            var owner = Members.FirstOrDefault(store => store.State!.Directory.Slots[slot].Shard == store.State.Id);
            if (isDone || owner is null || owner == down) return null;
            if (!isPending && owner.PickServer(_random) is { } server)
            {
                isPending = true;
                owner.Submit(server, $"INCR {ShardedKeys.ScratchKeyOf(index)}", isExecuted => (isPending, isDone) = (false, isExecuted));
            }

            return $"{owner} does not serve slot {slot} while {down} is down";
        });
    }
}
