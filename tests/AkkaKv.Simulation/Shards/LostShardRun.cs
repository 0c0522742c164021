using System.Text;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using static AkkaKv.Core.Operations.Sharding.ShardOperation;

namespace AkkaKv.Simulation.Shards;

/// <summary>
/// Loses one of three shards while slots move, and replaces it with an empty store (rule S7). Checks I19: every slot is then served, and
/// only the keys of which the lost shard had the only complete copy are gone.
/// </summary>
internal sealed class LostShardRun(SimulatedDeployment deployment)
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

    public static void LoseAnyShard(SimulatedDeployment deployment, Prng random)
    {
        var (run, steps, lost) = (new LostShardRun(deployment), 1 + random.Next(40), random.Next(3));
        run.Run(lost, () => --steps == 0);
    }

    public static void LoseSourceAfterSeal(SimulatedDeployment deployment)
    {
        var run = new LostShardRun(deployment);
        run.Run(1, () => run.Shard(2).State!.Incoming is { Source: 1, IsSealed: true });
    }

    private static byte[] KeyOf(int slot, int number) => Encoding.ASCII.GetBytes($"{{{HashSlot.TagFor(slot)}}}{number}");

    private SimulatedShard Shard(int id) => deployment.Members.Single(store => store.State!.Id == id);

    /// <param name="isDue">Called after each step of a move. Returns true if the shard is to be lost now.</param>
    private void Run(int id, Func<bool> isDue)
    {
        deployment.Assemble(spares: 1);
        for (var slot = 0; slot < Slots; slot++)
        {
            for (var number = 0; number < KeysPerSlot; number++) Write(Shard(0), KeyOf(slot, number));
        }

        deployment.First.Submit(deployment.First.Leader!, "SCRIPT LOAD return(1)");
        Rotate(by: 0);
        deployment.Settle();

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

    private void Replace(SimulatedShard lost)
    {
        var (id, others) = (lost.State!.Id, deployment.Members.Except([lost]).ToList());
        lost.IsLost = true;
        var replacement = new Replacement(Merge(others), id, Successor.ListingWith(Successor.Leader!.Id));
        var kept = new List<int>();
        foreach (var other in others)
        {
            if (other.State!.Incoming is { IsSealed: true } move) kept.AddRange(move.Slots);
            deployment.Submit(other, replacement.Abandon);
        }

        deployment.Submit(Successor, replacement.TakeOver(Merge(others)));
        kept.AddRange(Enumerable.Range(0, Slots).Except(Successor.State!.Owned));
        deployment.Submit(Successor, replacement.Replace);

        // The moves continue with the successor, and neither late commands nor the lost store disturb them.
        lost.Cluster.PowerOn();
        foreach (var other in others) Repeat(other, replacement.Abandon);
        deployment.RunUntil(() => lost.State.IsSuspended ? null : "the replaced store still serves its slots");
        deployment.Settle();
        Check(kept);
    }

    private void Repeat(SimulatedShard store, OwnedRequest request) => deployment.Checks.MoveStepped += (_, _) =>
        deployment.Timeline.After(0, () => store.Call(store.Leader, request, static _ => { }));

    private static ShardDirectory Merge(List<SimulatedShard> stores) =>
        stores.Select(static store => store.State!.Directory).Aggregate(static (merged, other) => merged.Merge(other));

    private void Check(List<int> kept)
    {
        for (var slot = 0; slot < Slots; slot++)
        {
            var owner = Shard(deployment.First.State!.Directory.Slots[slot].Shard);
            if (kept.Contains(slot) && owner.Data!.CountIn(slot) != KeysPerSlot)
                throw new SafetyViolationException($"I19: slot {slot} has lost keys, although another shard had them all");
            Write(owner, KeyOf(slot, 0));
        }

        if (deployment.Members.Any(static store => store.Data!.ScriptsKept.Scripts != 1))
            throw new SafetyViolationException("I19: a shard has lost the loaded script");
    }

    private void Write(SimulatedShard store, byte[] key)
    {
        var isDone = false;
        store.Submit(store.Leader!, $"SET {Encoding.ASCII.GetString(key)} value", isExecuted => isDone = isExecuted);
        deployment.RunUntil(() => isDone ? null : $"{store} does not serve slot {HashSlot.Of(key)}");
    }
}
