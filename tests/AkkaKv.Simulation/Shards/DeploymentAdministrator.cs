using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;
using AkkaKv.Simulation.World;
using static AkkaKv.Core.Operations.Sharding.ShardOperation;

namespace AkkaKv.Simulation.Shards;

/// <summary>Creates the deployment, and adds, rebalances, moves and removes without waiting for earlier changes to complete.</summary>
internal sealed class DeploymentAdministrator(SimulatedDeployment deployment, Prng random)
{
    private const double RetryMilliseconds = 30;

    /// <summary>The number of stores, from the first on, that are to be part of the deployment.</summary>
    private int _added;

    /// <summary>Whether each store that was added has joined.</summary>
    public bool IsIdle => deployment.Stores.Take(_added).All(static store => store.State is not null);

    private SimulatedShard First => deployment.First;

    /// <summary>Adds a second shard, and then makes random changes until the faults end.</summary>
    public void Begin() => After(random.Next(400), () =>
    {
        Grow(2);
        Change();
    });

    /// <summary>Adds stores until the deployment has had this many.</summary>
    public void Grow(int count)
    {
        while (_added < Math.Min(count, deployment.Stores.Count)) Enlist(deployment.Stores[_added++]);
    }

    /// <summary>Sends a command to shard 0 once.</summary>
    public void Send(OwnedRequest request, Action<RespValue?>? onReply = null) => First.Call(First.PickServer(random), request, reply =>
    {
        deployment.Trace.Log($"the administrator sends {System.Text.Encoding.ASCII.GetString(request[1].Span)}: {reply?.Kind}");
        onReply?.Invoke(reply);
    });

    /// <summary>Plans to move a slot that clients use, with some of its neighbours, to a random shard.</summary>
    public void MoveSomeSlots(ShardDirectory directory)
    {
        var (slot, targets) = (ShardedKeys.Slots[random.Next(ShardedKeys.Slots.Count)], directory.Assignable.ToList());
        var slots = SlotSet.Of([(slot, Math.Min(HashSlot.Count - 1, slot + (random.Chance(0.5) ? 0 : random.Next(4_000))))]);
        Send(Request<ShardMove>(slots, targets[random.Next(targets.Count)], deployment.Plan.BytesPerSecond));
    }

    /// <summary>
    /// From now on, removes each listing whose store has joined under another id, as <c>shard add</c> advises. That happens if a shard is
    /// removed while it joins, and is then added again.
    /// </summary>
    public void RemoveDuplicates() => After(1_000, () =>
    {
        RemoveDuplicates();
        foreach (var (id, listing) in (First.State?.Directory.Shards ?? []).Index())
        {
            if (listing is { HasJoined: false, IsRemoved: false } && deployment.StoreOf(listing).State is { } state && state.Id != id)
                Send(Request<ShardRemove>(id));
        }
    });

    private void Change()
    {
        if (deployment.IsHealed) return;
        After(deployment.Plan.MillisecondsBetweenChanges * (0.1 + (2 * random.NextDouble())), Change);
        if (First.State?.Directory is not { Shards.Length: > 1 } directory) return;
        var mayRemove = IsIdle && directory.Members.Except(directory.Plan.Draining).Count() > 2;
        switch (random.Next(12))
        {
            case 0 or 1: Grow(_added + 1); break;
            case 2 or 3: Send(Request<ShardRebalance>()); break;
            case 4 when mayRemove: Send(Request<ShardRemove>(1 + random.Next(directory.Shards.Length - 1))); break;
            case 5 when random.Chance(0.3): Send(Request<ShardStop>()); break;
            default: MoveSomeSlots(directory); break;
        }

        // The machines of a removed shard may be shut down as soon as shard 0 shows the removal.
        foreach (var store in deployment.Stores)
            if (deployment.IsRemoved(store) && random.Chance(0.3)) store.Cluster.PowerOff();
    }

    /// <summary>Repeats the commands that make a store a shard until they have taken effect.</summary>
    private void Enlist(SimulatedShard store)
    {
        if (store.State is not null) return;
        var listing = store.Data is null ? null : ShardEncoder.Encode(store.ListingWith(default));
        if (listing is null) Retry(null);
        else if (store == First) Send(Request<ShardCreate>(listing), Retry);
        else Send(Request<ShardAdd>(listing), Join);

        void Join(RespValue? reply)
        {
            if (reply is not { Items: [var id, var directory] }) Retry(null);
            else store.Call(store.PickServer(random), Request<ShardJoin>(id.Integer, directory.Bytes.ToArray()), Retry);
        }

        void Retry(RespValue? _) => After(RetryMilliseconds, () => Enlist(store));
    }

    private void After(double milliseconds, Action action) => deployment.Timeline.After(Timeline.Milliseconds(milliseconds), action);
}
