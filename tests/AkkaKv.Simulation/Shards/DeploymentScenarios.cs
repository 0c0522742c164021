using System.Buffers;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Search;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Resp;
using AkkaKv.Simulation.Checks;
using static AkkaKv.Core.Operations.Sharding.ShardOperation;

namespace AkkaKv.Simulation.Shards;

/// <summary>Scripted runs, for situations that random schedules rarely reach.</summary>
internal static class DeploymentScenarios
{
    private const int Slot = 0;

    /// <summary>Two stores whose clients cannot run large commands.</summary>
    public static DeploymentPlan SmallestLimits { get; } = new()
    {
        Stores =
        [
            .. DeploymentPlan.Quiet(stores: 2).Stores.Select(static plan => plan with { CommandTimeMax = LargeCommandLimits.OrdinaryTime }),
        ],
    };

    public static DeploymentPlan SmallHeaps { get; } = new()
    {
        Stores = [.. DeploymentPlan.Quiet(stores: 2).Stores.Select(static plan => plan with { SmallHeapBytes = 3_000_000 })],
    };

    /// <summary>Rule S5. A key expires each millisecond, so some do after they were copied and before their slot is released.</summary>
    public static void KeysExpireWhileTheyMoveToALateClock(SimulatedDeployment deployment)
    {
        var source = deployment.Stores[0];
        foreach (var server in source.Cluster.Servers) server.Clock.Shift(500);
        deployment.Assemble();
        for (var milliseconds = 1; milliseconds <= 200; milliseconds++)
            source.Submit(source.Leader!, $"SET {{{HashSlot.TagFor(Slot)}}}{milliseconds} value PX {milliseconds}");
        deployment.Change(Request<ShardMove>(Slot, 1));
    }

    /// <summary>Shard 1 follows an outdated plan, and offers a slot to shard 2 after that has left.</summary>
    public static void SourceMissesTheRemovalOfItsTarget(SimulatedDeployment deployment)
    {
        deployment.Assemble();
        deployment.Change(Request<ShardMove>(Slot, 1));
        deployment.Settle();
        var shards = deployment.Stores.OrderBy(static store => store.State!.Id).ToList();
        var (first, source, target, links) = (shards[0], shards[1], shards[2], deployment.Links);

        links.Cut(source, target);
        deployment.Change(Request<ShardMove>(Slot, 2));
        deployment.RunUntil(() => source.State!.Outgoing is null ? "the move has not begun" : null);
        links.Cut(first, source);
        links.Cut(target, source);
        deployment.Change(Request<ShardRemove>(2));
        deployment.RunUntil(() => target.State!.Listing.IsRemoved ? null : "shard 2 has not left");
        links.Cut(source, target, isCut: false);
        deployment.RunFor(AgentContext.CallTimeout.TotalMilliseconds + 1_000);
        links.RestoreLinks();
    }

    /// <summary>A target dies during a copy. Its source must stop tracking writes, and move another slot to a third shard.</summary>
    public static void TargetNeverReturns(SimulatedDeployment deployment)
    {
        deployment.Assemble();
        var shards = deployment.Stores.OrderBy(static store => store.State!.Id).ToList();
        var (source, dead, healthy) = (shards[0], shards[1], shards[2]);
        Fill(deployment, source, Slot, keys: 40);
        deployment.Change(Request<ShardMove>(Slot, 1, MovePlan.BytesPerSecondMin));
        deployment.RunUntil(() => dead.State!.Incoming is null ? "the move has not begun" : null);
        dead.Cluster.PowerOff();

        deployment.Change(Request<ShardMove>(Slot + 1, 2));
        deployment.RunUntil(() => healthy.State!.Owned.IsEmpty ? "a move between two healthy shards waits for a third" : null);
        deployment.RunFor(100);
        if (source.Leader!.Replica!.State.Tracker is { IsClosed: false })
            throw new SafetyViolationException("liveness: the source tracks writes while its move waits");

        deployment.Change(Request<ShardStop>());
        dead.Cluster.PowerOn();
    }

    /// <summary>A source dies during a copy. Its target must drop that, and receive a slot from a third shard.</summary>
    public static void SourceNeverReturns(SimulatedDeployment deployment)
    {
        deployment.Assemble();
        var shards = deployment.Stores.OrderBy(static store => store.State!.Id).ToList();
        var (dead, target) = (shards[1], shards[2]);
        deployment.Change(Request<ShardMove>(Slot, 1));
        deployment.Settle();
        Fill(deployment, dead, Slot, keys: 40);
        deployment.Change(Request<ShardMove>(Slot, 2, MovePlan.BytesPerSecondMin));
        deployment.RunUntil(() => target.State!.Incoming is null ? "the move has not begun" : null);
        dead.Cluster.PowerOff();

        deployment.Change(Request<ShardMove>(Slot + 1, 2));
        deployment.RunUntil(() => target.State!.Owned.IsEmpty ? "a move between two healthy shards waits for a third" : null);
        dead.Cluster.PowerOn();
    }

    /// <summary>A client of shard 1 makes one change while shard 2 is down, and another once it is back.</summary>
    public static void ShardMissesAChangeOfDefinitions(SimulatedDeployment deployment)
    {
        deployment.Assemble();
        var shards = deployment.Stores.OrderBy(static store => store.State!.Id).ToList();
        var forwarder = new SimulatedForwarder(deployment, shards[1], shards[1].Leader!);
        shards[2].Cluster.PowerOff();
        Expect($"{DefinitionCoordinator.AcceptedPrefix}, but shard 2");
        shards[2].Cluster.PowerOn();
        deployment.Settle();
        Expect("OK");

        void Expect(string prefix)
        {
            RespValue? reply = null;
            forwarder.Forward(new OwnedRequest("SCRIPT", "FLUSH"u8.ToArray()), result => reply = result);
            deployment.RunUntil(() => reply is null ? "a change of definitions is not answered" : null);
            if (!reply!.Text.StartsWith(prefix, StringComparison.Ordinal))
                throw new SafetyViolationException($"a change of definitions gets '{reply}' instead of '{prefix}'");
        }
    }

    /// <summary>Clients of shard 0 load ever new scripts. Shard 1 must receive no more than it could hold if it were full.</summary>
    public static void ScriptsAreLoadedWithoutEnd(SimulatedDeployment deployment)
    {
        deployment.Assemble();
        var (first, other) = (deployment.Stores[0], deployment.Stores[1]);
        for (var script = 0; script < 150; script++) Execute(deployment, first, $"SCRIPT LOAD return({script})--{new string('x', 3_000)}");
        RequireCodeToFit(deployment, other);
    }

    /// <summary>A backup with more libraries than a full shard could hold is restored.</summary>
    public static void ManyLibrariesAreRestored(SimulatedDeployment deployment)
    {
        deployment.Assemble();
        var (first, records) = (deployment.Stores[0], new ArrayBufferWriter<byte>());
        var writer = new RecordWriter((record, _) => records.Write(record));
        Execute(deployment, first, "STAGE BEGIN 1 REPLACE");
        for (var library = 0; library < 100; library++)
        {
            var source = $"#!lua name=l{library}\nredis.register_function('f{library}', function() end) --{new string('x', 3_000)}";
            var (offset, load) = (records.WrittenCount, new OwnedRequest("FUNCTION", Bytes("LOAD"), Bytes(source)));
            writer.Write(0, OperationTable.Find(load.Arguments)!, load.Arguments);
            var record = records.WrittenSpan[offset..].ToArray();
            deployment.Submit(first, new OwnedRequest("STAGE", Bytes("APPEND"), Bytes("1"), Bytes($"{offset}"), record));
        }

        var isCommitted = TryExecute(deployment, first, $"STAGE COMMIT 1 {records.WrittenCount} {Crc32C.Compute(records.WrittenSpan)}");
        Execute(deployment, first, "STAGE END 1");
        RequireCodeToFit(deployment, deployment.Stores[1]);
        if (isCommitted) throw new SafetyViolationException($"{first} has accepted libraries that the other shard lacks");

        static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
    }

    /// <summary>Clients create indexes with short definitions, each field of which takes at least 300 bytes in every shard.</summary>
    public static void IndexesAreCreatedWithoutEnd(SimulatedDeployment deployment)
    {
        const int Fields = 50, FieldBytes = 300;
        deployment.Assemble();
        var (first, other) = (deployment.Stores[0], deployment.Stores[1]);
        var schema = string.Join(' ', Enumerable.Range(0, Fields).Select(static field => $"f{field} TAG"));
        for (var index = 0; index < 30; index++) TryExecute(deployment, first, $"FT.CREATE i{index} PREFIX 1 none: SCHEMA {schema}");
        deployment.Settle();
        var data = other.Data!;
        var received = data.Indexes.Catalog.All.Count;
        if (received == 0) throw new SafetyViolationException($"{other} has received no index");
        if (received * Fields * FieldBytes > data.MemoryLimits!.Value.Servers.Heap.CommandBytes)
            throw new SafetyViolationException($"S6: {other} has received indexes beyond its memory");
    }

    /// <summary>A removal does not fit. A cache makes room for it, and any other shard waits until it is cancelled.</summary>
    public static void TargetIsFull(SimulatedDeployment deployment, string policy)
    {
        const int Slots = 8;

        deployment.Assemble();
        var (target, source) = (deployment.Stores[0], deployment.Stores[1]);
        deployment.Change(Request<ShardMove>($"1-{Slots}", 1));
        deployment.Settle();
        Fill(deployment, target, Slot, keys: 700);
        for (var slot = 1; slot <= Slots; slot++) Fill(deployment, source, slot, keys: 60);
        var max = target.Data!.MemoryBytes * 5 / 4;
        Execute(deployment, target, $"CONFIG SET maxmemory {max} maxmemory-policy {policy}");

        deployment.Change(Request<ShardRemove>(1));
        for (var write = 0; write < 200; write++) Execute(deployment, target, $"SET {{{HashSlot.TagFor(Slot)}}}own {write}");
        if (policy == "noeviction")
        {
            if (!source.State!.IsStuck) throw new SafetyViolationException("the source does not report that its target is full");
            deployment.Change(Request<ShardStop>());
        }

        deployment.Settle();
        if (source.State!.Listing.IsRemoved == (policy == "noeviction") || target.Data.MemoryBytes > max)
            throw new SafetyViolationException($"the source has slots '{source.State.Owned}', the target {target.Data.MemoryBytes} bytes");
    }

    /// <summary>The target needs more time to take over a slot than it allows any client's command.</summary>
    public static void SlotExceedsTheLimits(SimulatedDeployment deployment)
    {
        deployment.Assemble();
        Fill(deployment, deployment.Stores[0], Slot, keys: ShardOwn.InlineKeysMax + 1, valueBytes: 1);
        deployment.Change(Request<ShardMove>(Slot, 1));
        deployment.Settle();
        Execute(deployment, deployment.Stores[1], $"DEL {{{HashSlot.TagFor(Slot)}}}0");
    }

    private static void Fill(SimulatedDeployment deployment, SimulatedShard store, int slot, int keys, int valueBytes = 2_000)
    {
        foreach (var some in Enumerable.Range(0, keys).Chunk(40_000 / (valueBytes + 20)))
        {
            var pairs = some.Select(key => $"{{{HashSlot.TagFor(slot)}}}{key} {new string('v', valueBytes)}");
            Execute(deployment, store, $"MSET {string.Join(' ', pairs)}");
        }
    }

    private static void RequireCodeToFit(SimulatedDeployment deployment, SimulatedShard store)
    {
        deployment.Settle();
        if (store.Data!.ScriptsKept.MemoryBytes > store.Data.MemoryLimits!.Value.Servers.Heap.CommandBytes)
            throw new SafetyViolationException($"S6: {store} has received scripts or libraries beyond its memory");
    }

    private static void Execute(SimulatedDeployment deployment, SimulatedShard store, string command)
    {
        if (!TryExecute(deployment, store, command)) throw new SafetyViolationException($"{store} refuses a write of its own clients");
    }

    private static bool TryExecute(SimulatedDeployment deployment, SimulatedShard store, string command)
    {
        bool? isExecuted = null;
        store.Submit(store.Leader!, command, result => isExecuted = result);
        deployment.RunUntil(() => isExecuted is null ? "a write is not answered" : null);
        return isExecuted == true;
    }
}
