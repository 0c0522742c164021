using System.Text;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using AkkaKv.Simulation.World;
using static AkkaKv.Core.Operations.Sharding.ShardOperation;

namespace AkkaKv.Simulation.Shards;

/// <summary>
/// Loses one of three shards while slots move, and replaces it with an empty store (rule S7). Checks I19: every slot is then served, and
/// only the keys of which the lost shard had the only complete copy are gone.
/// </summary>
/// <param name="returnsEmpty">True if the servers return on empty disks. Otherwise the old store returns once replaced.</param>
internal sealed class LostShardRun(SimulatedDeployment deployment, bool returnsEmpty = false)
{
    private const int Slots = 9;
    private const int KeysPerSlot = 3;

    /// <summary>The last store is the successor.</summary>
    public static DeploymentPlan Plan { get; } = DeploymentPlan.Quiet(stores: 4) with
    {
        Limits = new MoveLimits { Keys = KeysPerSlot, ChunkBytes = 48 },
        Faults = DeploymentFaults.Repetition,
    };

    private SimulatedShard Successor => deployment.Stores[^1];

    public static void LoseAnyShard(SimulatedDeployment deployment, Prng random, bool returnsEmpty)
    {
        var (run, steps, lost) = (new LostShardRun(deployment, returnsEmpty), 1 + random.Next(40), random.Next(3));
        run.Run(lost, () => --steps == 0);
    }

    public static void LoseSourceAfterSeal(SimulatedDeployment deployment)
    {
        var run = new LostShardRun(deployment);
        run.Run(1, () => run.Shard(2).State!.Incoming is { Source: 1, IsSealed: true });
    }

    /// <summary>Shard 2 misses the abort of a move that it has sealed. Shard 1 then sends the slot to shard 0, and is lost.</summary>
    /// <param name="isReleased">False if shard 0 too has only a sealed copy by then.</param>
    public static void LoseSourceAfterAnAbort(SimulatedDeployment deployment, bool isReleased)
    {
        const int Slot = 3;

        var run = new LostShardRun(deployment);
        run.Prepare();
        var (first, lost, bypassed) = (run.Shard(0), run.Shard(1), run.Shard(2));
        deployment.Checks.MoveStepped += (source, target) =>
        {
            if (!lost.IsLost && target.State!.Incoming is { IsSealed: true } && (target == bypassed || !isReleased))
                deployment.Links.Cut(source, target);
        };
        deployment.Change(Request<ShardMove>(Slot, 2));
        deployment.RunUntil(() => lost.State!.Deferred.IsEmpty ? "the move is not aborted" : null);
        deployment.Change(Request<ShardMove>(Slot, 0));
        var expected = isReleased ? SlotAccess.Served : SlotAccess.Paused;
        deployment.RunUntil(() => first.State!.AccessTo(Slot) == expected ? null : "shard 0 has not received the slot");
        lost.Cluster.PowerOff();
        deployment.RunFor(50);
        deployment.Links.RestoreLinks();
        run.Replace(lost);
    }

    /// <summary>Shard 1 misses a change of the definitions, and is the first to reach the successor of shard 0.</summary>
    public static void LoseShardZeroAfterAChange(SimulatedDeployment deployment)
    {
        var run = new LostShardRun(deployment);
        run.Prepare();
        var (lost, lagging, current) = (run.Shard(0), run.Shard(1), run.Shard(2));
        deployment.Links.Cut(lost, lagging);
        lost.Submit(lost.Leader!, "SCRIPT LOAD return(2)");
        deployment.RunUntil(() => current.Data!.ScriptsKept.Scripts == 2 ? null : "shard 2 has not received the script");
        lost.Cluster.PowerOff();
        deployment.Links.Cut(current, run.Successor);
        deployment.Timeline.After(Timeline.Milliseconds(3_000), deployment.Links.RestoreLinks);
        run.Replace(lost, scripts: 2);
    }

    /// <summary>
    /// The last but one store stands for shard 1 as recovered from data that is older than a move. It must stop serving, and is replaced.
    /// </summary>
    public static void RecoverOutdatedData(SimulatedDeployment deployment)
    {
        var run = new LostShardRun(deployment);
        run.Prepare();
        var (lost, recovered) = (run.Shard(1), deployment.Stores[^2]);
        var outdated = lost.State!.Directory;
        run.Rotate(by: 1);
        deployment.Settle();
        lost.Cluster.PowerOff();
        (lost.IsLost, recovered.IsLost) = (true, true);

        var replacement = new Replacement(outdated, 1, recovered.ListingWith(recovered.Leader!.Id));
        foreach (var other in deployment.Members.ToList()) deployment.Submit(other, replacement.Replace);
        var listed = outdated.With(1, deployment.First.State!.Directory.Shards[1]);
        deployment.Submit(recovered, Request<ShardTakeOver>(1, ShardEncoder.Encode(listed), 0));
        deployment.Submit(recovered, replacement.Replace);
        deployment.Change(Request<ShardStop>());
        deployment.RunUntil(() => recovered.State!.IsSuspended ? null : "a store serves slots that have moved on");
        run.Replace(recovered);
    }

    private static byte[] KeyOf(int slot, int number) => Encoding.ASCII.GetBytes($"{{{HashSlot.TagFor(slot)}}}{number}");

    private SimulatedShard Shard(int id) => deployment.Members.Single(store => store.State!.Id == id);

    private void Prepare()
    {
        deployment.Assemble(spares: deployment.Stores.Count - 3);
        for (var slot = 0; slot < Slots; slot++)
        {
            for (var number = 0; number < KeysPerSlot; number++) Write(Shard(0), KeyOf(slot, number));
        }

        deployment.First.Submit(deployment.First.Leader!, "SCRIPT LOAD return(1)");
        Rotate(by: 0);
        deployment.Settle();
    }

    /// <param name="isDue">Called after each step of a move. Returns true if the shard is to be lost now.</param>
    private void Run(int id, Func<bool> isDue)
    {
        Prepare();
        var (lost, hasStopped) = (Shard(id), false);
        deployment.Checks.MoveStepped += (_, _) =>
        {
            if (hasStopped || !isDue()) return;
            hasStopped = true;
            deployment.Timeline.After(0, lost.Cluster.PowerOff);
        };
        Rotate(by: 1, unless: () => hasStopped);
        deployment.RunUntil(() => hasStopped ? null : "the moves have too few steps");
        deployment.RunFor(50);
        Replace(lost);
    }

    /// <summary>Gives each shard a third of the slots. The changes reach shard 0 together, so that all shards move at once.</summary>
    private void Rotate(int by, Func<bool>? unless = null)
    {
        var pending = 3;
        for (var third = 0; third < 3; third++)
            deployment.Administrator.Send(Request<ShardMove>($"{third * 3}-{(third * 3) + 2}", (third + by) % 3), _ => pending--);
        deployment.RunUntil(() => pending == 0 || unless?.Invoke() == true ? null : "shard 0 has not replied");
    }

    private void Replace(SimulatedShard lost, int scripts = 1)
    {
        var (id, others) = (lost.State!.Id, deployment.Members.Except([lost]).ToList());
        lost.IsLost = true;
        var kept = others.SelectMany(static other => other.State!.Owned.Where(slot => other.State.AccessTo(slot) == SlotAccess.Served))
            .Where(static slot => slot < Slots).ToList();
        if (returnsEmpty) ReturnEmpty(lost, kept);
        var replacement = new Replacement(Merge(others), id, Successor.ListingWith(Successor.Leader!.Id));
        var states = others.ConvertAll(static other => other.State!);
        var abandons = others.Zip(states.ConvertAll(state => replacement.Abandon(state, states))).ToList();
        foreach (var (other, abandon) in abandons)
        {
            if (other.State!.Incoming is { IsSealed: true } move) kept.AddRange(move.Slots);
            deployment.Submit(other, abandon);
        }

        deployment.Submit(Successor, replacement.TakeOver([.. others.Select(static other => other.State!)]));
        kept.AddRange(Enumerable.Range(0, Slots).Except(Successor.State!.Owned));
        deployment.Submit(Successor, replacement.Replace);

        // The moves continue with the successor, and neither late commands nor the lost store disturb them.
        foreach (var (other, abandon) in abandons) Repeat(other, abandon);
        if (!returnsEmpty)
        {
            lost.Cluster.PowerOn();
            deployment.RunUntil(() => lost.State.IsSuspended ? null : "the replaced store still serves its slots");
        }

        deployment.Settle();
        Check(kept, scripts);
    }

    /// <summary>Lets the other shards call the empty store before the operator acts. They must go on serving their slots.</summary>
    private void ReturnEmpty(SimulatedShard lost, List<int> served)
    {
        Successor.Host = lost.Host;
        deployment.RunFor(AgentContext.CallTimeout.TotalMilliseconds + 1_000);
        if (Successor.Data is not { Shard: null, Count: 0, StagedBytes: 0 })
            throw new SafetyViolationException("I19: an empty store has become a shard, or has accepted keys, without the operator");
        foreach (var slot in served)
        {
            var owner = deployment.Members.FirstOrDefault(store => store.State!.Owned.Contains(slot))
                ?? throw new SafetyViolationException($"I19: slot {slot} was given to an empty store");
            Write(owner, KeyOf(slot, 0));
        }
    }

    private void Repeat(SimulatedShard store, OwnedRequest request) => deployment.Checks.MoveStepped += (_, _) =>
        deployment.Timeline.After(0, () => store.Call(store.Leader, request, static _ => { }));

    private static ShardDirectory Merge(List<SimulatedShard> stores) =>
        stores.Select(static store => store.State!.Directory).Aggregate(static (merged, other) => merged.Merge(other));

    private void Check(List<int> kept, int scripts)
    {
        for (var slot = 0; slot < Slots; slot++)
        {
            var owner = Shard(deployment.First.State!.Directory.Slots[slot].Shard);
            if (kept.Contains(slot) && owner.Data!.CountIn(slot) != KeysPerSlot)
                throw new SafetyViolationException($"I19: slot {slot} has lost keys, although another shard had them all");
            Write(owner, KeyOf(slot, 0));
        }

        if (deployment.Members.Any(store => store.Data!.ScriptsKept.Scripts != scripts))
            throw new SafetyViolationException("I19: a shard has lost a loaded script");
    }

    private void Write(SimulatedShard store, byte[] key)
    {
        var isDone = false;
        store.Submit(store.Leader!, $"SET {Encoding.ASCII.GetString(key)} value", isExecuted => isDone = isExecuted);
        deployment.RunUntil(() => isDone ? null : $"{store} does not serve slot {HashSlot.Of(key)}");
    }
}
